// SPDX-License-Identifier: Apache-2.0
// Walks the records of a batch in bounded memory, however large the batch is once decompressed. It is used like a
// RecordIterator, but a record is valid only until the next one, and a large one is checked without being held.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "kernel/records/compression.h"
#include "kernel/records/payload_reader.h"
#include "kernel/records/record.h"

namespace chronik::records {

// Decompressed sizes. They do not apply to an uncompressed batch. The defaults suit a batch that is in the log.
struct ScanLimits {
  // For a batch that enters a topic with this max.decompressed.message.bytes. The limit of the whole batch bounds the
  // time for which a shard is blocked.
  static ScanLimits ForTopic(size_t max_decompressed_bytes);

  size_t record_bytes = std::numeric_limits<int32_t>::max();
  size_t batch_bytes = std::numeric_limits<int32_t>::max();
  size_t held_bytes = 1 << 20;  // a larger record is abridged
};

class RecordScanner {
 public:
  // The batch outlives the scanner.
  static Result<RecordScanner> Open(BatchView batch, const ScanLimits& limits = {});

  // False after the last record. Errors as RecordIterator; kRecordTooLarge beyond a limit.
  Result<bool> Next();

  // An abridged record has no headers, and its value is empty unless it is null. So is a key above `held_bytes`.
  const RecordView& record() const { return record_; }
  bool is_abridged() const { return abridged_; }
  bool lacks_key() const { return lacks_key_; }
  Offset offset() const { return batch_.base_offset() + record_.offset_delta; }
  WallTime timestamp() const;
  // After an error: it is about ScanLimits::record_bytes.
  bool met_large_record() const { return met_large_record_; }

 private:
  RecordScanner(BatchView batch, const ScanLimits& limits, PayloadReader payload)
      : batch_(batch), limits_(limits), payload_(std::move(payload)), records_left_(batch.record_count()) {}

  Status ReadAbridged();
  Status TakeNumber(int64_t& number);
  Status TakeField(std::optional<size_t>& size, size_t held_bytes = 0);

  BatchView batch_;
  ScanLimits limits_;
  PayloadReader payload_;
  int32_t records_left_;
  RecordView record_;
  bool abridged_ = false;
  bool lacks_key_ = false;
  bool met_large_record_ = false;
  size_t body_left_ = 0;      // of an abridged record
  std::vector<uint8_t> key_;  // likewise
};

}  // namespace chronik::records
