// SPDX-License-Identifier: Apache-2.0
// Durations and sizes as users type them: "7d", "1m30s", "64MiB". A plain number stays as it is.
#pragma once

#include <cstdint>
#include <string>

namespace chronik::ctl {

enum class Measure : uint8_t { kSeconds, kMilliseconds, kBytes };

// Returns `text` as a plain number. Failure(kUsage) if it is no whole number of that unit.
std::string PlainNumber(const std::string& text, Measure measure);

// The value for the broker, which takes only plain numbers, as Kafka does. The unit follows from the config's name. A
// value that is no duration or size is returned as it is, for the broker to judge.
// Failure(kUsage) for a retention that probably lacks its unit, such as retention.ms=7 or 604800.
std::string PlainConfigValue(const std::string& name, const std::string& value);
// The reverse: adds the unit where PlainConfigValue needs one.
std::string TypedConfigValue(const std::string& name, const std::string& plain);

}  // namespace chronik::ctl
