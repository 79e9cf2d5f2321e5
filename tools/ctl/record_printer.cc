// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/record_printer.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <utility>

#include "kernel/base/printable.h"
#include "tools/ctl/message_json.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

void PrintEveryField(int32_t partition, const OwnedRecord& record) {
  const auto shown = [](const std::optional<std::string>& bytes) { return bytes ? Printable(*bytes) : "(null)"; };
  std::cout << "partition " << partition << ", offset " << record.offset << ", " << TimestampText(record.timestamp_ms)
            << "\n";
  for (const auto& [name, value] : record.headers)
    std::cout << "  header  " << shown(name) << "=" << shown(value) << "\n";
  std::cout << "  key     " << shown(record.key) << "\n  value   " << shown(record.value) << "\n";
}

// A header without a value is its name alone, as `produce --header` takes it.
std::string HeadersText(const OwnedRecord& record) {
  std::string text;
  for (const auto& [name, value] : record.headers) text += "," + name + (value ? "=" + *value : "");
  return text.empty() ? text : text.substr(1);
}

std::string StoredSizeText(const void* data, size_t size) { return data == nullptr ? "-1" : std::to_string(size); }

}  // namespace

RecordPrinter::RecordPrinter(const Globals& globals, const ConsumeOptions& options)
    : globals_(globals),
      options_(options),
      null_text_(options.tombstones ? "NULL" : ""),
      key_separator_(KeySeparator(options.key_separator.value_or("\t"))) {
  if (options.format) {
    if (globals.json()) throw Failure(kUsage, "--format-string contradicts --format json");
    format_.emplace(*options.format, "tpokshTdKS");
  }
  if (options.decodes) decoder_ = MakeRecordDecoder(options.registry, globals.timeout_s);
}

void RecordPrinter::Print(const rd_kafka_message_t& message) {
  if (globals_.json()) return PrintAsJson(message);
  OwnedRecord record = RecordOf(message);
  for (const auto& [part, bytes] : {std::pair("key", &record.key), std::pair("value", &record.value)}) {
    if (!Decodes(part) || !bytes->has_value()) continue;
    const std::optional<std::string> json = Decode(part, record, message.partition);
    *bytes = json ? *json : Printable(bytes->value_or(""));
  }
  if (format_) {
    std::cout << FormattedText(*format_, message, record);
  } else if (options_.full) {
    PrintEveryField(message.partition, record);
  } else {
    if (options_.keys || options_.key_separator) std::cout << record.key.value_or(null_text_) << key_separator_;
    std::cout << record.value.value_or(null_text_) << "\n";
  }
}

bool RecordPrinter::Decodes(const std::string& part) const {
  return decoder_ && std::ranges::count(options_.decoded_parts, part) != 0;
}

std::optional<std::string> RecordPrinter::Decode(const std::string& part, const OwnedRecord& record,
                                                 int32_t partition) {
  const std::optional<std::string>& bytes = part == "key" ? record.key : record.value;
  if (!Decodes(part) || !bytes) return std::nullopt;
  EncodedPart encoded{part, *bytes, std::nullopt};
  const std::string id_header = "__" + part + "_schema_id";
  for (const auto& [name, value] : record.headers) {
    if (name == id_header) encoded.id_header = value;
  }
  try {
    return decoder_(encoded);
  } catch (const Undecodable& fault) {
    ++undecoded_;
    Warn(std::format("partition {}, offset {} is not decoded: {}", partition, record.offset, fault.what()));
    return std::nullopt;
  }
}

// The stored bytes stay in the object, so that `produce --json` can read it. The decoded text is inserted as it is,
// because Json::Value would reorder its fields and round its numbers.
void RecordPrinter::PrintAsJson(const rd_kafka_message_t& message) {
  std::string line = JsonLine(MessageToJson(message));
  if (decoder_) {
    const OwnedRecord record = RecordOf(message);
    for (const std::string part : {"key", "value"}) {
      if (const auto json = Decode(part, record, message.partition))
        line.insert(line.size() - 1, ",\"" + part + "_json\":" + *json);
    }
  }
  std::cout << line << "\n";
}

std::string RecordPrinter::FormattedText(const RecordFormat& format, const rd_kafka_message_t& message,
                                         const OwnedRecord& record) const {
  return format.Fill({{'t', options_.topic},
                      {'p', std::to_string(message.partition)},
                      {'o', std::to_string(record.offset)},
                      {'k', record.key.value_or(null_text_)},
                      {'s', record.value.value_or(null_text_)},
                      {'h', HeadersText(record)},
                      {'T', std::to_string(record.timestamp_ms)},
                      {'d', format.Has('d') ? TimestampText(record.timestamp_ms) : ""},
                      {'K', StoredSizeText(message.key, message.key_len)},
                      {'S', StoredSizeText(message.payload, message.len)}});
}

}  // namespace chronik::ctl
