// SPDX-License-Identifier: Apache-2.0
// What a client may send: the check that stands between a Produce request and the log.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"
#include "kernel/records/control.h"
#include "kernel/records/record.h"

namespace chronik::records {

// The bound for unpacking a batch that is in the log. It passed its topic's limit once, which may be lower by now.
inline constexpr size_t kStoredDecompressedBytesMax = std::numeric_limits<int32_t>::max();

struct ValidationLimits {
  size_t max_message_bytes = 1048588;                           // whole batch as sent; topic config max.message.bytes
  bool allow_zstd = true;                                       // Produce version >= 7 (KIP-110)
  size_t max_decompressed_bytes = kStoredDecompressedBytesMax;  // of a record; see ScanLimits::ForTopic
  bool require_keys = false;                                    // compacted topic: every record has a key
  // Absent: timestamps are not checked (the topic stamps log append time). Present: a record more than `before_max_ms`
  // older or `after_max_ms` newer is refused.
  std::optional<WallTime> now;
  int64_t timestamp_before_max_ms = std::numeric_limits<int64_t>::max();
  int64_t timestamp_after_max_ms = 3600000;
};

// What an append needs to know of a batch that passed.
struct BatchInfo {
  size_t bytes = 0;
  int32_t record_count = 0;  // > 0; offsets base .. base + record_count - 1
  Codec codec = Codec::kNone;
  bool transactional = false;
  ProducerId producer_id = kNoProducerId;  // if none, epoch and sequences say nothing
  int16_t producer_epoch = kNoProducerEpoch;
  int32_t base_sequence = kNoSequence;
  int32_t last_sequence = kNoSequence;
  std::optional<EndMarker> marker;  // of the broker's own control batches
  // Of the records. If it differs from the header's, the leader corrects the header with SetMaxTimestamp (assign.h), as
  // Kafka does.
  WallTime max_timestamp = kNoTimestamp;

  bool has_producer_id() const { return producer_id > kNoProducerId; }
};

// What is wrong with one record of a batch (KIP-467).
struct BadRecord {
  int32_t index = -1;  // within the batch
  std::string why;
};
inline constexpr size_t kBadRecordsMax = 1000;  // more are not told

// Checks the records of one partition of a Produce request: exactly one batch of magic 2, of which every record is
// read, compressed or not: one that cannot be would stop every consumer of the partition. Errors:
//   kUnsupportedFormat      magic 0 or 1
//   kCorruptMessage         cut short, impossible length, or the CRC does not match: retriable for the client
//   kInvalidRecord          none or several batches, control batch, counts or offsets that disagree, malformed records,
//                           incoherent producer fields, a missing key, lz4 data that Java clients cannot read, a
//                           record above max_decompressed_bytes; not retriable, as the sender built it so
//   kRecordTooLarge         larger than max_message_bytes, or several records that are too large once decompressed
//   kUnsupportedCompression codec 5 to 7, or zstd where it is not allowed
//   kInvalidTimestamp       out of bounds, or the client set the log-append-time bit
// `bad_records`, if given, is set to those that the error is about: none, if it is about the batch as a whole.
// `unpacked`, if given, is set to an iterator before the first record, which saves decompressing them again. It
// stays empty if they take more than kHeldBytesMax and max_message_bytes.
Result<BatchInfo> ValidateForProduce(ByteView records, const ValidationLimits& limits,
                                     std::vector<BadRecord>* bad_records = nullptr,
                                     std::optional<RecordIterator>* unpacked = nullptr);

}  // namespace chronik::records
