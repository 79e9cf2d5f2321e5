// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/json_lines.h"

#include <format>
#include <memory>
#include <string_view>
#include <utility>

#include "kernel/base/utf8.h"

namespace chronik::ctl {

std::vector<InputMessage> JsonLines::Parse(const std::string& line, int64_t number) {
  Json::CharReaderBuilder builder;
  builder["failIfExtra"] = true;
  builder["rejectDupKeys"] = true;
  const std::unique_ptr<Json::CharReader> reader(builder.newCharReader());
  try {
    if (!IsUtf8(line)) throw Failure(kUsage, "not UTF-8; save the input as UTF-8, and give binary data as Base64");
    Json::Value object;
    std::string fault;
    if (!reader->parse(line.data(), line.data() + line.size(), &object, &fault) || !object.isObject())
      throw Failure(kUsage,
                    fault.contains("Duplicate key") ? "a field is given twice" : "not a JSON object on one line");
    const bool is_entry = object.isMember("kind") && object.isMember("offset_count") && !object.isMember("value");
    if (is_entry) return ParseEntry(object);
    InputMessage message = MessageFromJson(object);
    if (!skips_unknown_fields_) RefuseUnknownFields(object);
    return {std::move(message)};
  } catch (const std::exception& error) {
    throw Failure(kUsage, std::format("line {}: {}", number, error.what()));
  }
}

std::vector<InputMessage> JsonLines::ParseEntry(const Json::Value& entry) {
  constexpr std::string_view kCommitMarkerKey("\0\0\0\1", 4);
  if (entry["kind"] != "data") return {};
  const Json::Value& batch = entry["batch"];
  if (!batch["crc_ok"].asBool()) throw Failure(kUsage, "its batch is corrupt");
  if (entry["records"].size() != batch["count"].asUInt())
    throw Failure(kUsage, "its batch lacks records; dump the log with --records");
  const std::tuple producer(entry["topic"].asString(), entry["partition"].asInt(), batch["producer_id"].asInt64());
  if (batch["control"].asBool()) {
    auto ended = open_.extract(producer);
    if (!ended || entry["records"][0]["key"].asString() != kCommitMarkerKey) return {};
    return std::move(ended.mapped());
  }
  std::vector<InputMessage> due;
  std::vector<InputMessage>& messages = batch["transactional"].asBool() ? open_[producer] : due;
  for (Json::Value record : entry["records"]) {
    record["headers"] = record.get("header_values", {});
    for (const char* field : {"topic", "partition"}) record[field] = entry[field];
    messages.push_back(MessageFromJson(record));
  }
  return due;
}

size_t JsonLines::held() const {
  size_t count = 0;
  for (const auto& [producer, messages] : open_) count += messages.size();
  return count;
}

}  // namespace chronik::ctl
