// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/input_lines.h"

#include <charconv>
#include <format>
#include <utility>

#include "kernel/base/ascii.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

template <class Number>
Number NaturalField(const std::string& text, const std::string& what) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0)
    throw Failure(kUsage, std::format("has '{}', which is no {}", text.substr(0, 40), what));
  return number;
}

bool IsBlank(std::string_view text) { return Trim(text).empty(); }

void RefuseWrongTimestamp(const InputMessage& message) {
  if (!message.timestamp_ms) return;
  const int64_t time = *message.timestamp_ms;
  if (time == 0) throw Failure(kUsage, "has the timestamp 0, which librdkafka would replace with the present; write 1");
  if (!message.is_exported && IsRecentEpochSeconds(time)) {
    throw Failure(kUsage, std::format("has the timestamp {}, which is in 1970, so retention would delete the record; "
                                      "give milliseconds, not seconds",
                                      time));
  }
}

}  // namespace

LineParser::LineParser(const ProduceOptions& options) : options_(options), json_(options.skip_unknown_fields) {
  if (options.key_separator) {
    separator_ = KeySeparator(*options.key_separator);
    if (separator_.empty() || separator_.contains('\n'))
      throw Failure(kUsage, "--key-separator must not be empty or contain a line end");
  }
  for (const std::string& header : options.headers) {
    const size_t equals = header.find('=');
    if (header.empty() || equals == 0) throw Failure(kUsage, "--header '" + header + "' has no name");
    headers_.emplace_back(header.substr(0, equals), std::nullopt);
    if (equals != std::string::npos) headers_.back().second = header.substr(equals + 1);
  }
  if (!options.format) return;
  RecordFormat& format = format_.emplace(*options.format, "kspT");
  format.PrepareForLines();
  if (options.key && format.Has('k')) throw Failure(kUsage, "--key contradicts the %k of --format-string");
}

std::vector<InputMessage> LineParser::Parse(const std::string& line, int64_t number) {
  std::vector<InputMessage> messages;
  if (options_.json && !IsBlank(line)) messages = json_.Parse(line, number);
  try {
    if (!options_.json) messages.push_back(format_ ? ParseFields(*format_, line) : ParseText(line));
    for (InputMessage& message : messages) {
      RefuseWrongTimestamp(message);
      ApplyOptions(message);
    }
  } catch (const Failure& failure) {
    if (messages.empty() && IsBlank(line)) return {};
    throw Failure(kUsage, std::format("line {} {}", number, failure.what()));
  }
  return messages;
}

void LineParser::ApplyOptions(InputMessage& message) const {
  OwnedRecord& record = message.record;
  if (options_.key) record.key = options_.key;
  if (options_.tombstones) {
    if (record.key == "") record.key.reset();
    if (record.value == "") record.value.reset();
    if (record.value && IsBlank(*record.value))
      throw Failure(kUsage, "has only spaces as its value; remove them for a tombstone");
  }
  record.headers.insert(record.headers.end(), headers_.begin(), headers_.end());
  if (options_.repartition) message.partition = -1;
  if (options_.partition >= 0) message.partition = options_.partition;
}

InputMessage LineParser::ParseText(const std::string& line) const {
  InputMessage message;
  const size_t split = line.find(separator_);
  if (split == std::string::npos) throw Failure(kUsage, "has no '" + options_.key_separator.value_or("") + "'");
  if (!separator_.empty()) message.record.key = line.substr(0, split);
  message.record.value = line.substr(split + separator_.size());
  return message;
}

InputMessage LineParser::ParseFields(const RecordFormat& format, const std::string& line) const {
  std::optional<RecordFormat::Fields> fields = format.Split(line);
  if (!fields) throw Failure(kUsage, "does not have the form '" + options_.format.value_or("") + "'");
  InputMessage message;
  for (auto& [letter, text] : *fields) {
    switch (letter) {
      case 'k': message.record.key = std::move(text); break;
      case 'p': message.partition = NaturalField<int32_t>(text, "partition"); break;
      case 'T': message.timestamp_ms = NaturalField<int64_t>(text, "time in milliseconds"); break;
      default: message.record.value = std::move(text);
    }
  }
  return message;
}

}  // namespace chronik::ctl
