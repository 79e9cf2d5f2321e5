// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/kafka_names.h"

#include <algorithm>

#include "kernel/base/kafka_settings.h"
#include "kernel/config/text.h"

namespace chronik::config {

std::string KafkaNameHint(std::string_view name) {
  std::string dotted = ToLower(Trim(name));
  std::ranges::replace_if(dotted, [](char c) { return c == '_' || c == '-'; }, '.');
  const std::optional<std::string_view> ours = CounterpartOfKafkaSetting(dotted);
  if (!ours) return "";
  return "; Kafka's " + dotted + " is " + std::string(ours->empty() ? "not needed" : *ours) + " here";
}

}  // namespace chronik::config
