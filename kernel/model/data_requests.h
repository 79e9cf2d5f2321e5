// SPDX-License-Identifier: Apache-2.0
// Requests that read or write the records of partitions, and their outcomes.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/base/wait_signal.h"
#include "kernel/model/partition_ref.h"
#include "kernel/records/producer_state.h"
#include "kernel/records/transaction_index.h"
#include "kernel/records/validate.h"

namespace chronik::model {

// --- produce ------------------------------------------------------------------------------------------------------
enum class Acks : int8_t { kNone = 0, kLeader = 1, kAll = -1 };

struct ProduceItem {
  PartitionRef partition;
  Bytes records;  // exactly as received; the broker patches offset and epoch in place, so nobody else may hold these
                  // bytes
};

// What a Produce request says of the transaction that its batches are part of, if they are.
struct ProduceTransaction {
  std::optional<std::string> id;
  bool add = false;              // Produce version >= 12: the partition joins the transaction with its first batch
  bool knows_abortable = false;  // version >= 11 knows kTransactionAbortable
};

// The client of a Produce request.
struct Sender {
  std::string peer;  // address and port, which tell connections apart
  std::string principal;
  std::string client_id;
};

struct ProduceRequest {
  Acks acks = Acks::kAll;
  std::chrono::milliseconds timeout{30000};
  bool zstd_allowed = true;  // Produce version >= 7
  ProduceTransaction transaction;
  std::vector<ProduceItem> items;
  std::shared_ptr<const Sender> sender = {};  // null: the broker itself, whose records pass no write rule
};

// Where a leader has appended a batch.
struct LogPlace {
  Offset offset;
  int32_t leader_epoch = -1;
};

struct ProduceOutcome {
  // Another leader may take the batch, or have it.
  bool misdirected() const { return error && (error->code == ErrorCode::kNotLeader || in_doubt); }

  std::optional<Error> error;
  Offset base_offset{-1};
  int64_t log_append_time_ms = -1;  // set with message.timestamp.type=LogAppendTime
  Offset log_start_offset{-1};
  LeaderInfo leader;                                 // where to go with kNotLeader
  std::vector<records::BadRecord> bad_records = {};  // of the batch, if the error is about such
  Duration disk{};                                   // from the append until the leader had synced it
  Duration replicas{};                               // from then until enough replicas had
  std::optional<LogPlace> in_doubt = {};             // with an error: it was appended, and may yet be committed
};

// --- fetch --------------------------------------------------------------------------------------------------------
struct FetchItem {
  PartitionRef partition;
  Offset offset;
  int32_t current_leader_epoch = -1;  // -1: not checked
  int32_t last_fetched_epoch = -1;    // -1: divergence is not checked (KIP-595)
  uint32_t max_bytes = 1 << 20;
  bool read_committed = false;  // nothing of open transactions, and which of the others were aborted
  bool leader_only = false;     // the client does not know that followers may serve, too (KIP-392)
};

struct FetchRequest {
  std::chrono::milliseconds max_wait{500};
  uint32_t min_bytes = 1;
  uint32_t max_bytes = 50 << 20;
  std::vector<FetchItem> items;
  // Null, or ends the wait: whatever else the client asked for on its connection is answered after this.
  std::shared_ptr<WaitSignal> followed;
};

struct EpochEnd {
  int32_t epoch = -1;
  Offset end_offset{-1};
};

struct FetchOutcome {
  std::optional<Error> error;
  Offset high_watermark{-1};
  Offset last_stable_offset{-1};
  Offset log_start_offset{-1};
  std::optional<EpochEnd> diverging;                 // the follower must truncate to here first
  std::vector<records::AbortedTransaction> aborted;  // of read_committed: those in the range of `records`
  ByteChain records;                                 // whole batches; the first may begin before the offset asked for
  bool more = false;                                 // a limit kept committed batches out of `records`
  LeaderInfo leader;
};

// --- offsets ------------------------------------------------------------------------------------------------------
inline constexpr int64_t kLatestTimestamp = -1;
inline constexpr int64_t kEarliestTimestamp = -2;
inline constexpr int64_t kMaxTimestamp = -3;
inline constexpr int64_t kEarliestLocalTimestamp = -4;
inline constexpr int64_t kLatestTieredTimestamp = -5;
inline constexpr int64_t kEarliestPendingUploadTimestamp = -6;

struct ListOffsetItem {
  PartitionRef partition;
  int64_t timestamp = kLatestTimestamp;  // >= 0: the first record at or after it; else one of the constants
  int32_t current_leader_epoch = -1;
  bool read_committed = false;
  bool any_replica = false;  // a tool asks for this replica's own view
};

struct ListOffsetOutcome {
  std::optional<Error> error;
  Offset offset{-1};  // -1: no such record
  int64_t timestamp_ms = -1;
  int32_t leader_epoch = -1;  // of the record found
};

struct EpochQuery {
  PartitionRef partition;
  int32_t current_leader_epoch = -1;
  int32_t epoch = 0;
};

struct EpochOutcome {
  std::optional<Error> error;
  EpochEnd end;
};

inline constexpr Offset kAllRecords{-1};

struct DeleteRecordsItem {
  PartitionRef partition;
  Offset before;  // kAllRecords: up to the high watermark
};

struct DeleteRecordsOutcome {
  std::optional<Error> error;
  Offset log_start_offset{-1};
};

// What a partition's leader remembers of producers, by their ids.
struct ProducersOutcome {
  std::optional<Error> error;
  std::vector<records::ProducerStateTable::Description> producers;
};

}  // namespace chronik::model
