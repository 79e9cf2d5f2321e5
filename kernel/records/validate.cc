// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/validate.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "kernel/records/compression.h"
#include "kernel/records/record_scanner.h"

namespace chronik::records {
namespace {

[[gnu::cold]] Error Invalid(std::string why) { return Error{ErrorCode::kInvalidRecord, std::move(why)}; }

// The one batch in `records`, by its framing.
Result<BatchView> TheOneBatch(ByteView records, const ValidationLimits& limits) {
  if (records.empty()) return Invalid("a Produce request must hold one record batch a partition, this one is empty");
  Result<BatchView> batch = BatchView::Parse(records);
  if (!batch) return batch.error();
  if (batch->size() != records.size()) {
    return Invalid("a Produce request must hold exactly one record batch a partition, but " +
                   std::to_string(records.size() - batch->size()) + " bytes follow the first");
  }
  if (batch->size() > limits.max_message_bytes) {
    return Error{ErrorCode::kRecordTooLarge, "record batch of " + std::to_string(batch->size()) +
                                                 " bytes, max.message.bytes is " +
                                                 std::to_string(limits.max_message_bytes)};
  }
  return batch;
}

Status CheckCodec(BatchView batch, const ValidationLimits& limits) {
  if (!batch.codec_known()) {
    return Error{ErrorCode::kUnsupportedCompression, "compression codec " + std::to_string(batch.codec_id())};
  }
  if (batch.codec() == Codec::kZstd && !limits.allow_zstd) {
    return Error{ErrorCode::kUnsupportedCompression, "zstd needs Produce version 7"};
  }
  if (batch.codec() == Codec::kLz4 && !IsOneLz4Frame(batch.payload())) {
    return Invalid("lz4 data must be one frame of independent blocks, as Java clients read nothing else");
  }
  return {};
}

// Without a producer id the other producer fields say nothing: clients leave all kinds of values there.
Status CheckProducer(BatchView batch) {
  if (batch.producer_id() < kNoProducerId) return Invalid("producer id " + std::to_string(batch.producer_id().value));
  if (!batch.has_producer_id()) {
    if (batch.is_transactional()) return Invalid("a transactional batch without a producer id");
    return {};
  }
  if (batch.producer_epoch() < 0) return Invalid("a producer id with epoch " + std::to_string(batch.producer_epoch()));
  if (batch.base_sequence() < 0) return Invalid("a producer id with sequence " + std::to_string(batch.base_sequence()));
  return {};
}

Status CheckHeader(BatchView batch) {
  if (batch.is_control()) return Invalid("clients may not write control batches");
  if (batch.base_offset() != Offset(0)) {
    return Invalid("the base offset of a produced batch is 0, this one's is " +
                   std::to_string(batch.base_offset().value));
  }
  if (batch.record_count() <= 0) return Invalid("record count " + std::to_string(batch.record_count()));
  if (batch.last_offset_delta() != batch.record_count() - 1) {
    return Invalid(std::to_string(batch.record_count()) + " records, but the last offset delta is " +
                   std::to_string(batch.last_offset_delta()));
  }
  if (batch.timestamp_type() == TimestampType::kLogAppendTime) {
    return Error{ErrorCode::kInvalidTimestamp, "only the broker may set log append time"};
  }
  return CheckProducer(batch);
}

// Whether it is near enough to the broker's time; always, if timestamps are not checked.
bool IsTimely(WallTime timestamp, const ValidationLimits& limits) {
  if (!limits.now || timestamp == kNoTimestamp) return true;
  const int64_t at = timestamp.time_since_epoch().count();
  const int64_t now = limits.now->time_since_epoch().count();
  int64_t age = 0;
  // Overflow: `at` is at one end of the range, so the side it is on decides.
  if (__builtin_sub_overflow(now, at, &age)) {
    age = at < 0 ? std::numeric_limits<int64_t>::max() : -std::numeric_limits<int64_t>::max();
  }
  return age <= limits.timestamp_before_max_ms && age >= -limits.timestamp_after_max_ms;
}

[[gnu::cold]] Error Untimely(WallTime timestamp, const ValidationLimits& limits) {
  return Error{ErrorCode::kInvalidTimestamp, "timestamp " + std::to_string(timestamp.time_since_epoch().count()) +
                                                 " ms is out of bounds at broker time " +
                                                 std::to_string(limits.now->time_since_epoch().count()) + " ms"};
}

// The errors of single records. That of the first is the batch's.
class Refused {
 public:
  explicit Refused(std::vector<BadRecord>* all) : all_(all) {}
  [[gnu::cold]] const Error& Add(int32_t index, Error error) {
    all_->push_back({index, error.message});
    if (!first_) first_ = std::move(error);
    return *first_;
  }
  const std::optional<Error>& first() const { return first_; }
  bool full() const { return all_->size() >= kBadRecordsMax; }

 private:
  std::vector<BadRecord>* all_;
  std::optional<Error> first_;
};

// Looks at every record; gives the largest timestamp. Flattened, or clang calls Result's accessors for each.
template <class Records>
[[gnu::flatten]] Result<WallTime> WalkRecords(BatchView batch, Records* records, const ValidationLimits& limits,
                                              std::vector<BadRecord>* bad_records) {
  WallTime max_timestamp = kNoTimestamp;
  Refused refused(bad_records);
  for (int32_t index = 0; index < batch.record_count() && !refused.full(); ++index) {
    Result<bool> next = records->Next();
    if (!next) return next.error().code == ErrorCode::kRecordTooLarge ? next.error() : refused.Add(index, next.error());
    if (records->record().offset_delta != index) {
      return refused.Add(index, Invalid("offset delta " + std::to_string(records->record().offset_delta) + " where " +
                                        std::to_string(index) + " must follow"));
    }
    const WallTime timestamp = records->timestamp();
    if (limits.require_keys && !records->record().key) {
      refused.Add(index, Invalid("a compacted topic needs a key in every record"));
    } else if (!IsTimely(timestamp, limits)) {
      refused.Add(index, Untimely(timestamp, limits));
    }
    max_timestamp = std::max(max_timestamp, timestamp);
  }
  if (refused.first()) return *refused.first();
  Result<bool> end = records->Next();
  if (!end) return end.error();
  return max_timestamp;
}

// A usual batch is decompressed whole, which is faster, and then no record in it can be too large.
Result<WallTime> CheckRecords(BatchView batch, const ValidationLimits& limits, std::vector<BadRecord>* bad_records,
                              std::optional<RecordIterator>* unpacked) {
  constexpr size_t kUsualBytesMax = 8 << 20;
  auto whole = RecordIterator::Open(batch, std::min(kUsualBytesMax, limits.max_decompressed_bytes));
  if (whole) {
    if (unpacked != nullptr) unpacked->emplace(*whole);
    return WalkRecords(batch, &*whole, limits, bad_records);
  }
  if (whole.error().code != ErrorCode::kRecordTooLarge) return whole.error();
  auto scanner = RecordScanner::Open(batch, ScanLimits::ForTopic(limits.max_decompressed_bytes));
  if (!scanner) return scanner.error();
  Result<WallTime> walked = WalkRecords(batch, &*scanner, limits, bad_records);
  // At kRecordTooLarge producers split the batch, which cannot help a single record.
  if (!walked && walked.error().code == ErrorCode::kRecordTooLarge &&
      (scanner->met_large_record() || batch.record_count() == 1))
    return Invalid(walked.error().message);
  if (walked && unpacked != nullptr) {
    if (auto held = RecordIterator::Open(batch, std::max(kHeldBytesMax, limits.max_message_bytes)))
      unpacked->emplace(*std::move(held));
  }
  return walked;
}

}  // namespace

Result<BatchInfo> ValidateForProduce(ByteView records, const ValidationLimits& limits,
                                     std::vector<BadRecord>* bad_records, std::optional<RecordIterator>* unpacked) {
  std::vector<BadRecord> ignored;
  if (bad_records == nullptr) bad_records = &ignored;
  bad_records->clear();

  Result<BatchView> framed = TheOneBatch(records, limits);
  if (!framed) return framed.error();
  const BatchView batch = *framed;
  if (!batch.crc_matches()) return Error{ErrorCode::kCorruptMessage, "the record batch does not match its CRC"};
  CHRONIK_RETURN_IF_ERROR(CheckCodec(batch, limits));
  CHRONIK_RETURN_IF_ERROR(CheckHeader(batch));

  BatchInfo info;
  info.bytes = batch.size();
  info.record_count = batch.record_count();
  info.codec = batch.codec();
  info.transactional = batch.is_transactional();
  info.producer_id = batch.producer_id();
  if (info.has_producer_id()) {
    info.producer_epoch = batch.producer_epoch();
    info.base_sequence = batch.base_sequence();
    info.last_sequence = batch.last_sequence();
  }
  Result<WallTime> max_timestamp = CheckRecords(batch, limits, bad_records, unpacked);
  if (!max_timestamp) return max_timestamp.error();
  info.max_timestamp = *max_timestamp;
  return info;
}

}  // namespace chronik::records
