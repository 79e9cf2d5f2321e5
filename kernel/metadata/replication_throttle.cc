// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/replication_throttle.h"

#include <algorithm>
#include <array>

#include "kernel/metadata/config_value.h"

namespace chronik::metadata {

std::span<const ConfigKey> DynamicBrokerConfigKeys() {
  static constexpr std::array kRates = {
      ConfigKey{.name = kFollowerThrottledRate,
                .type = ConfigType::kLong,
                .default_value = "9223372036854775807",
                .broker_name = {},
                .use = ConfigUse::kHonoured,
                .doc = "Bytes per second that this broker's throttled replicas receive while they catch up.",
                .min = 1},
      ConfigKey{.name = kLeaderThrottledRate,
                .type = ConfigType::kLong,
                .default_value = "9223372036854775807",
                .broker_name = {},
                .use = ConfigUse::kHonoured,
                .doc = "Bytes per second that this broker's throttled leaders send to replicas that catch up.",
                .min = 1}};
  return kRates;
}

std::optional<ThrottledReplicas> ParseThrottledReplicas(std::string_view text) {
  text = TrimConfigValue(text);
  if (text == "*") return ThrottledReplicas{true, {}};
  ThrottledReplicas out;
  while (!text.empty()) {
    const std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    if (TrimConfigValue(item).empty()) continue;
    const size_t colon = item.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    const int64_t partition = ParseConfigInteger(item.substr(0, colon)).value_or(-1);
    const int64_t node = ParseConfigInteger(item.substr(colon + 1)).value_or(-1);
    if (partition < 0 || partition > INT32_MAX || node < 0) return std::nullopt;
    out.replicas.emplace(PartitionId(static_cast<int32_t>(partition)), NodeId(static_cast<uint64_t>(node)));
  }
  return out;
}

uint64_t ThrottledRate(const MetadataImage& image, NodeId node, const char* name) {
  for (const NodeId owner : {node, NodeId{}}) {
    const auto configs = image.broker_configs().find(owner);
    if (configs == image.broker_configs().end() || !configs->second.contains(name)) continue;
    return static_cast<uint64_t>(std::max<int64_t>(0, ParseConfigInteger(configs->second.at(name)).value_or(0)));
  }
  return 0;
}

}  // namespace chronik::metadata
