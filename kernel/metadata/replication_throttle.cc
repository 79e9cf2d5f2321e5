// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/replication_throttle.h"

#include <algorithm>

#include "kernel/metadata/config_value.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::metadata {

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
  // The result 0 stands for no limit, so a configured 0 becomes the lowest rate, which holds the copying too.
  const std::optional<int64_t> rate = DynamicInteger(image, node, name);
  return rate ? static_cast<uint64_t>(std::max<int64_t>(*rate, 1)) : 0;
}

}  // namespace chronik::metadata
