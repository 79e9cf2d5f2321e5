// SPDX-License-Identifier: Apache-2.0
// The records of `__transaction_state`, in Kafka's own formats: key version 0 (the transactional id), value versions 0
// and 1, written as 1. No value: the id is forgotten. A key of an unknown version is skipped (KIP-915), an unknown
// version of a value is refused. Unknown tagged fields are skipped; one of ours is there, which Kafka skips:
// kLastEpochTag.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"

namespace chronik::txn {

using Milliseconds = std::chrono::milliseconds;

// Stored: Kafka's numbers. Dead and PrepareEpochFence are never written.
enum class State : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
  kDead = 6,
  kPrepareEpochFence = 7,
};

std::string_view StateName(State state);
std::optional<State> StateNamed(std::string_view name);

using PartitionName = std::pair<std::string, int32_t>;  // topic, number

// All that is known of a transactional id.
struct Transaction {
  ProducerId producer{-1};
  ProducerId previous_producer{-1};  // equal to `producer` if that is to be replaced; see IsRetiring
  ProducerId next_producer{-1};  // from when this transaction ends, as the epochs of `producer` are used up (KIP-890)
  int16_t epoch = -1;
  // The epoch that whoever has `epoch` had before; -1: somebody else had it, and is fenced. What was asked with this
  // one is a repetition (KIP-360).
  int16_t last_epoch = -1;
  Milliseconds timeout{0};
  State state = State::kEmpty;
  std::set<PartitionName> partitions;  // of the transaction that is Ongoing or Prepare...
  WallTime updated;
  std::optional<WallTime> started;
  // transaction.version of the client, or of how its transaction ends: 2 if it got a new epoch for that (KIP-890).
  int16_t client_version = 0;
  friend bool operator==(const Transaction&, const Transaction&) = default;
};

struct Record {
  std::string id;
  std::optional<Transaction> value;
  friend bool operator==(const Record&, const Record&) = default;
};

// As it stands in a record batch.
struct EncodedRecord {
  std::string key;
  std::optional<std::string> value;  // nullopt: a tombstone
  friend bool operator==(const EncodedRecord&, const EncodedRecord&) = default;
};

inline constexpr size_t kMaxIdBytes = 32767;  // the format has an int16

EncodedRecord EncodeRecord(const Record& record);

// nullopt: a kind that this release does not know. kUnsupportedVersion, kCorrupt: the partition cannot be served.
Result<std::optional<Record>> DecodeRecord(ByteView key, std::optional<ByteView> value);

}  // namespace chronik::txn
