// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/quantities.h"

#include <format>
#include <optional>

#include "kernel/config/option.h"
#include "kernel/metadata/config_value.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

bool IsPlainNumber(const std::string& text) { return text.find_first_not_of("0123456789+- \t") == std::string::npos; }

// In bytes or nanoseconds.
Result<int64_t> ParseAmount(const std::string& text, Measure measure) {
  return measure == Measure::kBytes ? config::ParseBytes(text) : config::ParseDuration(text);
}

std::optional<Measure> MeasureOfConfig(const std::string& name) {
  if (name.ends_with(".ms")) return Measure::kMilliseconds;
  if (name.ends_with(".seconds")) return Measure::kSeconds;
  for (const char* ending : {".bytes", ".bytes.per.second", ".throttled.rate", ".buffer.size"}) {
    if (name.ends_with(ending)) return Measure::kBytes;
  }
  return std::nullopt;
}

// The unit that a plain value of this config has, if the value was probably meant in a larger one, or as "no limit".
std::optional<std::string> DoubtedUnit(const std::string& name, const std::string& value) {
  constexpr int64_t kDayMs = 86'400'000;
  const std::optional<int64_t> number = metadata::ParseConfigInteger(value);
  if (!number || *number < 0) return std::nullopt;
  if ((name == "retention.bytes" || name == "log.retention.bytes") && *number <= 1024) return "B";
  if ((name != "retention.ms" && name != "log.retention.ms") || *number >= kDayMs) return std::nullopt;
  const bool is_hours_in_seconds = *number % 3600 == 0 && *number % 60'000 != 0;
  return *number < 1000 || is_hours_in_seconds ? std::optional<std::string>("ms") : std::nullopt;
}

}  // namespace

std::string PlainNumber(const std::string& text, Measure measure) {
  if (IsPlainNumber(text)) return text;
  const Result<int64_t> amount = ParseAmount(text, measure);
  if (!amount.ok()) throw Failure(kUsage, amount.error().message);
  if (measure == Measure::kBytes) return std::to_string(*amount);
  const bool in_seconds = measure == Measure::kSeconds;
  const int64_t unit = in_seconds ? 1'000'000'000 : 1'000'000;
  if (*amount % unit != 0)
    throw Failure(kUsage,
                  std::format("'{}' is not a whole number of {}", text, in_seconds ? "seconds" : "milliseconds"));
  return std::to_string(*amount / unit);
}

std::string PlainConfigValue(const std::string& name, const std::string& value) {
  if (const std::optional<std::string> unit = DoubtedUnit(name, value)) {
    const std::string advice = *unit == "B" ? "10GiB" : "7d";
    throw Failure(
        kUsage,
        std::format(
            "{}={} means {}{}, so records would be deleted early; write a unit, as in {} or {}{}, or -1 for no limit",
            name, value, value, *unit, advice, value, *unit));
  }
  const std::optional<Measure> measure = MeasureOfConfig(name);
  if (!measure || !ParseAmount(value, *measure).ok()) return value;
  try {
    return PlainNumber(value, *measure);
  } catch (const Failure& failure) {
    throw Failure(kUsage, name + ": " + failure.what());
  }
}

std::string TypedConfigValue(const std::string& name, const std::string& plain) {
  return plain + DoubtedUnit(name, plain).value_or("");
}

}  // namespace chronik::ctl
