// SPDX-License-Identifier: Apache-2.0
#include "batch_check.h"

#include <format>

namespace chronik_validator_schema {
namespace {

constexpr size_t kSchemasOfABatchMax = 1000;
constexpr uint32_t kRejectionsMax = 100;

chr_str BytesOf(const chr_record& record, const Part& part) { return part.is_key ? record.key : record.value; }

}  // namespace

BatchCheck::BatchCheck(sdk::Validation& batch, Limits limits, Serializers serializers, Find find)
    : batch_(batch),
      parts_(ParseArgument(batch.topic(), batch.argument())),
      record_bytes_max_(limits.record_bytes),
      serializers_(serializers),
      find_(std::move(find)),
      walk_(limits.batch_time) {}

void BatchCheck::Run() {
  if (!FindSchemas())
    return batch_.GiveUp(std::format("a batch with more than {} schemas cannot be checked", kSchemasOfABatchMax));
  // No payload is read while a schema is on its way, so that the response names all wrong records.
  for (const auto& [key, lookup] : lookups_) {
    if (lookup.is_loading) throw sdk::Error(CHR_E_BUSY, lookup.reason);
  }
  CheckRecords();
  // A wrong record decides the batch, also if the registry cannot tell another record's schema for now.
  const auto undecided =
      std::ranges::find(lookups_, Lookup::kUndecided, [](const auto& item) { return item.second.outcome; });
  if (undecided != lookups_.end() && batch_.rejected() == 0) throw sdk::Error(CHR_E_BUSY, undecided->second.reason);
}

void BatchCheck::CheckRecords() {
  for (const chr_record& record : batch_.records()) {
    for (const Part& part : parts_) {
      try {
        CheckPart(record, part);
      } catch (const UncheckableRecord& unknown) {
        batch_.GiveUp(unknown.what());
        if (walk_.out_of_time()) return;
      } catch (const BadRecord& bad) {
        batch_.Reject(record, bad.what());
        if (batch_.rejected() == kRejectionsMax) return;
        break;
      }
    }
  }
}

Frame BatchCheck::FrameOfPart(const chr_record& record, const Part& part) const {
  return part.from_file ? Frame() : FrameOf(record, part.is_key, serializers_);
}

bool BatchCheck::FindSchemas() {
  for (const chr_record& record : batch_.records()) {
    for (const Part& part : parts_) {
      if (sdk::IsNull(BytesOf(record, part))) continue;
      const SchemaId id = FrameOfPart(record, part).id;
      if (!part.from_file && id.kind == SchemaId::kNone) continue;
      const auto [item, is_new] = lookups_.try_emplace({&part, id});
      if (lookups_.size() > kSchemasOfABatchMax) return false;
      if (is_new) item->second = find_(part, id);
    }
  }
  return true;
}

void BatchCheck::CheckPart(const chr_record& record, const Part& part) {
  if (sdk::IsNull(BytesOf(record, part))) return;
  const std::string_view bytes = sdk::ToView(BytesOf(record, part));
  const Frame frame = FrameOfPart(record, part);
  walk_.Begin(part.is_key ? "key" : "value");
  walk_.Require(part.from_file || frame.id.kind != SchemaId::kNone, "has no schema id");
  const Lookup& lookup = lookups_[{&part, frame.id}];
  if (lookup.outcome == Lookup::kUndecided) return;
  if (lookup.outcome == Lookup::kUncheckable) walk_.GiveUp(lookup.reason);
  walk_.Require(lookup.outcome == Lookup::kFound, lookup.reason);
  if (bytes.size() > record_bytes_max_)
    walk_.GiveUp(std::format("it has {} bytes; record_size_max is {}", bytes.size(), record_bytes_max_));
  walk_.Spend(bytes.size());
  if (part.from_file) return lookup.schema->Check({}, bytes, walk_);
  CheckPayload(*lookup.schema, frame, bytes);
}

void BatchCheck::CheckPayload(const Schema& schema, const Frame& frame, std::string_view bytes) {
  if (frame.is_avro_json) walk_.GiveUp("Avro's JSON encoding is not supported");
  if (frame.place == Frame::kApicurioHeader) return schema.CheckNamed(frame.type_name, bytes, walk_);
  const size_t selector = schema.SelectorSize(frame.after_id, walk_);
  schema.Check(frame.after_id.substr(0, selector),
               frame.place == Frame::kPrefix ? frame.after_id.substr(selector) : bytes, walk_);
}

}  // namespace chronik_validator_schema
