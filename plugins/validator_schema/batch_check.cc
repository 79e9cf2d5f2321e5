// SPDX-License-Identifier: Apache-2.0
#include "batch_check.h"

namespace chronik_validator_schema {
namespace {

constexpr size_t kSchemasOfABatchMax = 1000;
constexpr uint32_t kRejectionsMax = 100;

struct Frame {
  chr_str bytes;
  std::string_view id = {};
  std::string_view after_id = {};
  bool id_in_header = false;
};

// The last header takes precedence over a prefix, as in Confluent's deserializers.
Frame FrameOf(const chr_record& record, const Part& part) {
  Frame frame{part.is_key ? record.key : record.value};
  if (part.from_file) return frame;
  const std::string_view name = part.is_key ? "__key_schema_id" : "__value_schema_id";
  chr_str from_header{};
  for (const chr_record_header& header : std::span(record.headers, record.header_count)) {
    if (sdk::ToView(header.name) == name) from_header = header.value;
  }
  frame.id_in_header = !sdk::IsNull(from_header);
  const std::string_view carrier = sdk::ToView(frame.id_in_header ? from_header : frame.bytes);
  frame.id = LeadingSchemaId(carrier);
  frame.after_id = carrier.substr(frame.id.size());
  return frame;
}

}  // namespace

BatchCheck::BatchCheck(sdk::Validation& batch, Limits limits, Find find)
    : batch_(batch),
      parts_(ParseArgument(batch.topic(), batch.argument())),
      record_bytes_max_(limits.record_bytes),
      find_(std::move(find)),
      walk_(limits.batch_time) {}

void BatchCheck::Run() {
  FindSchemas();
  // One rejected id decides the batch. Otherwise no payload is read until all schemas are there.
  const auto outcome = [](const auto& item) { return item.second.outcome; };
  const auto undecided = std::ranges::find(lookups_, Lookup::kUndecided, outcome);
  if (undecided != lookups_.end() && std::ranges::count(lookups_, Lookup::kRejected, outcome) == 0)
    throw sdk::Error(CHR_E_BUSY, undecided->second.reason);
  for (const chr_record& record : batch_.records()) {
    try {
      for (const Part& part : parts_) CheckPart(record, part);
    } catch (const BadRecord& bad) {
      batch_.Reject(record, bad.what());
      if (walk_.out_of_time() || batch_.rejected() == kRejectionsMax) return;
    }
  }
}

void BatchCheck::FindSchemas() {
  for (const chr_record& record : batch_.records()) {
    for (const Part& part : parts_) {
      const Frame frame = FrameOf(record, part);
      if (sdk::IsNull(frame.bytes) || (!part.from_file && frame.id.empty())) continue;
      const auto [item, is_new] = lookups_.try_emplace({&part, frame.id});
      if (lookups_.size() > kSchemasOfABatchMax) {
        item->second = {Lookup::kRejected,
                        "the batch has more than " + std::to_string(kSchemasOfABatchMax) + " schemas"};
        return;
      }
      if (is_new) item->second = find_(part, frame.id);
    }
  }
}

void BatchCheck::CheckPart(const chr_record& record, const Part& part) {
  const Frame frame = FrameOf(record, part);
  if (sdk::IsNull(frame.bytes)) return;
  walk_.Begin(part.is_key ? "key" : "value");
  if (frame.bytes.size > record_bytes_max_)
    walk_.Fail("has " + std::to_string(frame.bytes.size) + " bytes; record_size_max is " +
               std::to_string(record_bytes_max_));
  walk_.Spend(frame.bytes.size);
  walk_.Require(part.from_file || !frame.id.empty(), "has no schema id");
  const Lookup& lookup = lookups_[{&part, frame.id}];
  if (lookup.outcome == Lookup::kUndecided) return;  // another record is rejected
  walk_.Require(lookup.outcome == Lookup::kFound, lookup.reason);
  if (part.from_file) return lookup.schema->Check({}, sdk::ToView(frame.bytes), walk_);
  const size_t selector = lookup.schema->SelectorSize(frame.after_id, walk_);
  const std::string_view payload = frame.id_in_header ? sdk::ToView(frame.bytes) : frame.after_id.substr(selector);
  lookup.schema->Check(frame.after_id.substr(0, selector), payload, walk_);
}

}  // namespace chronik_validator_schema
