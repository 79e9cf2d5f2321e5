// SPDX-License-Identifier: Apache-2.0
// The table of Kafka's settings that can be translated, or judged, one at a time.
#pragma once

#include <span>
#include <string_view>

namespace chronik::from_kafka {

enum class RuleKind {
  kText,          // the same value
  kNumber,        // the same number, within chronik's range
  kMilliseconds,  // this and the next three: a time in that unit
  kSeconds,
  kMinutes,
  kHours,
  kChoice,    // `detail` pairs Kafka's values with chronik's: "true=full,false=off"
  kFixed,     // chronik behaves as with the value `detail`
  kDynamic,   // likewise, but `chronikctl broker config set` can change it
  kNeedless,  // a name that ends in '*' stands for all that begin so
};

struct Rule {
  std::string_view name;
  RuleKind kind;
  std::string_view key = {};  // chronik's; of two rules with one key, the earlier takes precedence
  std::string_view detail = {};
};

std::span<const Rule> Rules();

}  // namespace chronik::from_kafka
