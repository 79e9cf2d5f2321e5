// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/kafka_values.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <limits>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/metadata/config_value.h"

namespace chronik::config {
namespace {

// Kafka's spelling of a value, and the key's.
std::vector<std::pair<std::string, std::string>> SpellingsOf(const OptionSpec& spec) {
  std::vector<std::pair<std::string, std::string>> pairs;
  for (const auto part : std::views::split(spec.kafka_values, '|')) {
    const std::string pair(part.begin(), part.end());
    pairs.emplace_back(pair.substr(0, pair.find('=')), pair.substr(pair.find('=') + 1));
  }
  return pairs;
}

// How many of the key's units one of Kafka's is. A duration counts nanoseconds, and another time milliseconds.
int64_t UnitOf(const OptionSpec& spec, std::string_view name) {
  std::chrono::milliseconds unit(1);
  if (name.ends_with(".seconds")) unit = std::chrono::seconds(1);
  if (name.ends_with(".minutes")) unit = std::chrono::minutes(1);
  if (name.ends_with(".hours")) unit = std::chrono::hours(1);
  return spec.type == OptionType::kDuration ? std::chrono::nanoseconds(unit).count() : unit.count();
}

bool IsWhole(const OptionSpec& spec) {
  return spec.type == OptionType::kInt || spec.type == OptionType::kBytes || spec.type == OptionType::kDuration;
}

Error BadKafkaValue(std::string_view text, const std::string& why) {
  return {ErrorCode::kConfig, std::format("'{}' {}", text, why)};
}

Result<FromKafka> NumberFromKafka(const OptionSpec& spec, std::string_view name, std::string_view text) {
  const auto bound = [&spec](const std::string& end) { return std::get<int64_t>(*ParseValue(spec, end)); };
  const size_t dots = spec.range.find("..");
  const int64_t least = bound(spec.range.substr(0, dots));
  const int64_t most = bound(spec.range.substr(dots + 2));
  const std::optional<int64_t> number = metadata::ParseConfigInteger(text);
  if (!number) return BadKafkaValue(text, "is not a whole number");
  constexpr int64_t kLargest = std::numeric_limits<int64_t>::max();
  const int64_t unit = UnitOf(spec, name);
  int64_t wanted = *number > kLargest / unit ? kLargest : std::max<int64_t>(*number, 0) * unit;
  // A negative number is no amount. Where -1 means no limit, so does any other.
  if (*number < 0) wanted = least == -1 ? -1 : *number;
  const int64_t value = std::clamp(wanted, least, most);
  if (value == wanted || (spec.kafka_fit == KafkaFit::kNearest && wanted >= 0))
    return FromKafka{value, value != wanted};
  return BadKafkaValue(text, std::format("is outside the range of {}, {}", spec.name(), spec.range));
}

std::optional<std::string> ValueForKafka(const Entry& entry) {
  const OptionSpec& spec = entry.spec;
  for (const auto& [theirs, ours] : SpellingsOf(spec)) {
    if (*ParseValue(spec, ours) == entry.value) return theirs;
  }
  if (const auto* number = std::get_if<int64_t>(&entry.value))
    return std::to_string(*number < 0 ? *number : *number / UnitOf(spec, spec.kafka_names.front()));
  if (spec.type == OptionType::kFloat || (spec.type == OptionType::kBool && spec.kafka_values.empty()))
    return FormatValue(spec, entry.value);
  if (spec.section.starts_with("security")) return std::nullopt;
  if (const auto* items = std::get_if<std::vector<std::string>>(&entry.value)) {
    std::string list;
    for (const std::string& item : *items) list += (list.empty() ? "" : ",") + item;
    return list;
  }
  const bool is_plain_text = spec.type == OptionType::kEnum || spec.type == OptionType::kString;
  return is_plain_text ? std::optional(std::get<std::string>(entry.value)) : std::nullopt;
}

}  // namespace

Result<FromKafka> ValueFromKafka(const OptionSpec& spec, std::string_view name, std::string_view text) {
  std::string known;
  for (const auto& [theirs, ours] : SpellingsOf(spec)) {
    if (ToLower(metadata::ChangeConfigList("", text, false)) == ToLower(theirs))
      return FromKafka{*ParseValue(spec, ours)};
    known += (known.empty() ? "" : "; ") + theirs;
  }
  if (IsWhole(spec)) return NumberFromKafka(spec, name, text);
  if (!known.empty()) return BadKafkaValue(text, "is not one of " + known);
  Result<Value> value = ParseValue(spec, text);
  if (!value.ok()) return value.error();
  return FromKafka{*std::move(value)};
}

std::map<std::string, std::string> StaticKafkaConfigs(const Config& config) {
  std::map<std::string, std::string> configs;
  for (const Entry& entry : config.entries()) {
    if (entry.spec.kafka_names.empty() || entry.origin.layer == Origin::Layer::kDefault) continue;
    if (std::optional<std::string> value = ValueForKafka(entry))
      configs[entry.spec.kafka_names.front()] = *std::move(value);
  }
  return configs;
}

}  // namespace chronik::config
