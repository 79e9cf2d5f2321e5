// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/message_json.h"

#include <algorithm>
#include <format>
#include <vector>

#include "kernel/config/nearest.h"
#include "kernel/security/crypto.h"
#include "tools/ctl/bytes_text.h"

namespace chronik::ctl {
namespace {

std::optional<std::string> NullableBytes(const void* data, size_t size) {
  if (data == nullptr) return std::nullopt;
  return std::string(static_cast<const char*>(data), size);
}

const Json::Value& TypedField(const Json::Value& object, std::string_view name, bool (Json::Value::*fits)() const,
                              std::string_view type) {
  const std::string key(name);
  const Json::Value& field = object[key];
  if (!field.isNull() && !(field.*fits)()) throw Failure(kUsage, std::format("\"{}\" is not {}", key, type));
  return field;
}

std::optional<std::string> BytesField(const Json::Value& object, const std::string& name) {
  const Json::Value& text = TypedField(object, name, &Json::Value::isString, "a string");
  const Json::Value& encoded = TypedField(object, name + "_base64", &Json::Value::isString, "a string");
  if (encoded.isNull()) return text.isNull() ? std::nullopt : std::optional(text.asString());
  if (!text.isNull()) throw Failure(kUsage, std::format("\"{}\" contradicts \"{}_base64\"", name, name));
  std::optional<std::string> bytes = security::DecodeBase64(encoded.asString());
  if (!bytes) throw Failure(kUsage, "\"" + name + "_base64\" is not Base64");
  return bytes;
}

void AllowOnlyFields(const Json::Value& object, const std::vector<std::string>& known) {
  for (const std::string& name : object.getMemberNames()) {
    if (std::ranges::count(known, name) != 0) continue;
    const auto longer = std::ranges::find(known, name + "_ms");
    const std::string hint =
        longer != known.end() ? "; did you mean '" + *longer + "'?" : config::Suggestion(name, known);
    throw Failure(kUsage, std::format("unknown field \"{}\", which only --skip-unknown-fields drops{}", name, hint));
  }
}

}  // namespace

OwnedRecord RecordOf(const rd_kafka_message_t& message) {
  OwnedRecord record{message.offset,
                     NullableBytes(message.key, message.key_len),
                     NullableBytes(message.payload, message.len),
                     {},
                     rd_kafka_message_timestamp(&message, nullptr)};
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return record;
  const char* name = nullptr;
  const void* data = nullptr;
  for (size_t i = 0, size = 0; rd_kafka_header_get_all(headers, i, &name, &data, &size) == 0; ++i)
    record.headers.emplace_back(name, NullableBytes(data, size));
  return record;
}

Json::Value MessageToJson(const rd_kafka_message_t& message) {
  const OwnedRecord record = RecordOf(message);
  Json::Value out;
  out["partition"] = message.partition;
  out["offset"] = Json::Int64{record.offset};
  out["timestamp_ms"] = Json::Int64{record.timestamp_ms};
  PutBytes(&out, "key", record.key);
  PutBytes(&out, "value", record.value);
  for (const auto& [name, value] : record.headers) {
    Json::Value& header = out["headers"].append(Json::Value());
    PutBytes(&header, "key", name);
    PutBytes(&header, "value", value);
  }
  return out;
}

InputMessage MessageFromJson(const Json::Value& object) {
  // Any other JSON would be sent as a tombstone.
  if (!object.isMember("value") && !object.isMember("value_base64")) throw Failure(kUsage, "\"value\" is missing");
  InputMessage message;
  message.topic = BytesField(object, "topic");
  if (const auto& partition = TypedField(object, "partition", &Json::Value::isInt, "an integer"); !partition.isNull())
    message.partition = partition.asInt();
  if (message.partition < -1) throw Failure(kUsage, std::format("\"partition\" is {}", message.partition));
  if (const auto& time = TypedField(object, "timestamp_ms", &Json::Value::isInt64, "an integer"); !time.isNull())
    message.timestamp_ms = time.asInt64();
  message.is_exported = object.isMember("offset");
  message.record.key = BytesField(object, "key");
  message.record.value = BytesField(object, "value");
  for (const Json::Value& header : TypedField(object, "headers", &Json::Value::isArray, "an array")) {
    const std::optional<std::string> name = header.isObject() ? BytesField(header, "key") : std::nullopt;
    if (!name) throw Failure(kUsage, "a header has no \"key\"");
    message.record.headers.emplace_back(*name, BytesField(header, "value"));
  }
  return message;
}

void RefuseUnknownFields(const Json::Value& object) {
  // The offset and the decoded texts only describe the stored record.
  static const std::vector<std::string> kOfRecord = {"topic",      "partition", "timestamp_ms", "key",
                                                     "key_base64", "value",     "value_base64", "headers",
                                                     "offset",     "key_json",  "value_json"};
  static const std::vector<std::string> kOfHeader = {"key", "key_base64", "value", "value_base64"};
  AllowOnlyFields(object, kOfRecord);
  for (const Json::Value& header : object["headers"]) {
    if (header.isObject()) AllowOnlyFields(header, kOfHeader);
  }
}

}  // namespace chronik::ctl
