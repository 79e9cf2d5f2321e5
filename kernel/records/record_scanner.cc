// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/record_scanner.h"

#include <algorithm>
#include <format>
#include <string>

#include "kernel/records/varint.h"

namespace chronik::records {
namespace {

[[gnu::cold]] Error MalformedRecord(const char* what) {
  return Error{ErrorCode::kInvalidRecord, std::string("malformed record: ") + what};
}

}  // namespace

ScanLimits ScanLimits::ForTopic(size_t max_decompressed_bytes) {
  ScanLimits limits;
  limits.record_bytes = std::min(limits.record_bytes, max_decompressed_bytes);
  limits.batch_bytes = std::clamp(limits.record_bytes + kVarlongBytesMax, kHeldBytesMax, limits.batch_bytes);
  return limits;
}

Result<RecordScanner> RecordScanner::Open(BatchView batch, const ScanLimits& limits) {
  auto payload = PayloadReader::Open(batch, limits.batch_bytes);
  if (!payload.ok()) return payload.error();
  const ScanLimits none{.held_bytes = SIZE_MAX};
  return RecordScanner(batch, batch.codec() == Codec::kNone ? none : limits, *std::move(payload));
}

Result<bool> RecordScanner::Next() {
  CHRONIK_RETURN_IF_ERROR(payload_.Fill(kVarlongBytesMax));
  ByteView rest = payload_.window();
  if (records_left_ <= 0) return rest.empty() ? Result<bool>(false) : MalformedRecord("bytes after the last one");
  --records_left_;
  int32_t length = 0;
  if (!TakeVarint(&rest, &length) || length < 0) return MalformedRecord("length");
  const size_t prefix = payload_.window().size() - rest.size();
  body_left_ = static_cast<size_t>(length);
  met_large_record_ = body_left_ > limits_.record_bytes;
  if (met_large_record_) {
    return Error{ErrorCode::kRecordTooLarge,
                 std::format("a record of {} bytes once decompressed, max.decompressed.message.bytes is {}", length,
                             limits_.record_bytes)};
  }
  abridged_ = body_left_ > limits_.held_bytes;
  lacks_key_ = false;
  if (abridged_) {
    payload_.Consume(prefix);
    CHRONIK_RETURN_IF_ERROR(ReadAbridged());
    return true;
  }
  CHRONIK_RETURN_IF_ERROR(payload_.Fill(prefix + body_left_));
  rest = payload_.window();
  const Result<RecordView> record = ParseRecord(&rest);
  if (!record.ok()) return record.error();
  record_ = *record;
  payload_.Consume(prefix + body_left_);
  return true;
}

// Accepts what ParseRecord accepts.
Status RecordScanner::ReadAbridged() {
  record_ = {};
  key_.clear();
  CHRONIK_RETURN_IF_ERROR(payload_.Skip(1));  // record attributes: unused in v2
  --body_left_;
  int64_t number = 0;
  CHRONIK_RETURN_IF_ERROR(TakeNumber(record_.timestamp_delta));
  CHRONIK_RETURN_IF_ERROR(TakeNumber(number));
  if (!std::in_range<int32_t>(number)) return MalformedRecord("timestamp or offset delta");
  record_.offset_delta = static_cast<int32_t>(number);
  std::optional<size_t> size;
  CHRONIK_RETURN_IF_ERROR(TakeField(size, limits_.held_bytes));
  if (size) record_.key = ByteView(key_);
  lacks_key_ = size.value_or(0) != key_.size();
  CHRONIK_RETURN_IF_ERROR(TakeField(size));
  if (size) record_.value = ByteView();
  CHRONIK_RETURN_IF_ERROR(TakeNumber(number));
  if (number < 0) return MalformedRecord("header count");
  for (; number > 0; --number) {
    CHRONIK_RETURN_IF_ERROR(TakeField(size));
    if (!size) return MalformedRecord("header");
    CHRONIK_RETURN_IF_ERROR(TakeField(size));
  }
  return body_left_ == 0 ? Status() : MalformedRecord("bytes after the headers");
}

Status RecordScanner::TakeNumber(int64_t& number) {
  CHRONIK_RETURN_IF_ERROR(payload_.Fill(kVarlongBytesMax));
  const ByteView body = payload_.window().first(std::min(body_left_, payload_.window().size()));
  ByteView rest = body;
  if (!TakeVarlong(&rest, &number)) return MalformedRecord("a number is cut short");
  payload_.Consume(body.size() - rest.size());
  body_left_ -= body.size() - rest.size();
  return {};
}

// Reads a length and that many bytes; `size` is empty for null. The bytes go to key_ if they are at most `held_bytes`.
Status RecordScanner::TakeField(std::optional<size_t>& size, size_t held_bytes) {
  int64_t length = 0;
  CHRONIK_RETURN_IF_ERROR(TakeNumber(length));
  if (length < -1 || std::cmp_greater(length, body_left_)) return MalformedRecord("the length of a field");
  size = length < 0 ? std::nullopt : std::optional(static_cast<size_t>(length));
  const size_t bytes = size.value_or(0);
  body_left_ -= bytes;
  return payload_.Pass(bytes, [&](ByteView piece) {
    if (bytes <= held_bytes) key_.insert(key_.end(), piece.begin(), piece.end());
    return Status();
  });
}

WallTime RecordScanner::timestamp() const {
  if (batch_.timestamp_type() == TimestampType::kLogAppendTime) return batch_.max_timestamp();
  return AddTimestampDelta(batch_.base_timestamp(), record_.timestamp_delta);
}

}  // namespace chronik::records
