// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/loss_record.h"

#include <format>
#include <string>
#include <utility>

#include "kernel/base/record_wire.h"

namespace chronik::groups {
namespace {

// Far from the kinds that Kafka will use.
constexpr int16_t kAppliedLossesKind = 10000;
constexpr int16_t kPendingLimitKind = 10001;
constexpr int16_t kLossValueVersion = 0;

EncodedRecord EncodeOne(const AppliedLossesRecord& record) {
  RecordWriter key(kAppliedLossesKind);
  key.Put(record.key.topic);
  key.Put(record.key.block);
  if (record.losses.empty()) return {key.Take(), std::nullopt};
  RecordWriter value(kLossValueVersion);
  value.PutArray(record.losses, [&value](const AppliedLossesRecord::Loss& loss) {
    value.Put(loss.partition);
    value.Put(loss.epoch);
    value.Put(loss.end.value);
  });
  return {key.Take(), value.Take()};
}

EncodedRecord EncodeOne(const PendingLimitRecord& record) {
  RecordWriter key(kPendingLimitKind);
  key.PutString(record.key.group);
  key.PutString(record.key.topic);
  key.Put(record.key.partition);
  key.Put(record.epoch);
  RecordWriter value(kLossValueVersion);
  value.Put(record.end.value);
  return {key.Take(), value.Take()};
}

AppliedLossesRecord TakeAppliedLosses(RecordReader& key, RecordReader* value) {
  using Loss = AppliedLossesRecord::Loss;
  AppliedLossesRecord record{{key.TakeTopicId(), key.Take<int32_t>()}, {}};
  if (value == nullptr) return record;
  record.losses = value->TakeArray<Loss>(
      [value] { return Loss{value->Take<int32_t>(), value->Take<int32_t>(), Offset(value->Take<int64_t>())}; });
  return record;
}

PendingLimitRecord TakePendingLimit(RecordReader& key, RecordReader& value) {
  return {
      {key.TakeString(), key.TakeString(), key.Take<int32_t>()}, key.Take<int32_t>(), Offset(value.Take<int64_t>())};
}

}  // namespace

EncodedRecord EncodeLossRecord(const LossRecord& record) {
  return std::visit([](const auto& one) { return EncodeOne(one); }, record);
}

Result<std::optional<LossRecord>> DecodeLossRecord(ByteView key, std::optional<ByteView> value) {
  RecordReader key_in(key);
  const auto kind = key_in.Take<int16_t>();
  if (kind != kAppliedLossesKind && (kind != kPendingLimitKind || !value)) return std::optional<LossRecord>();
  RecordReader value_in(value.value_or(ByteView()));
  const int16_t version = value ? value_in.Take<int16_t>() : kLossValueVersion;
  if (version != kLossValueVersion)
    return Error{ErrorCode::kUnsupportedVersion, std::format("a loss record has the unknown version {}", version)};
  LossRecord record = kind == kAppliedLossesKind ? LossRecord(TakeAppliedLosses(key_in, value ? &value_in : nullptr))
                                                 : LossRecord(TakePendingLimit(key_in, value_in));
  if (!key_in.ok() || !value_in.ok()) return Error{ErrorCode::kCorrupt, "a loss record is malformed"};
  return std::optional(std::move(record));
}

}  // namespace chronik::groups
