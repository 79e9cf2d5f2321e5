// SPDX-License-Identifier: Apache-2.0
// The configs of streams groups: their keys, and their values for one group.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "features/streams/pure/options.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::streams {

inline constexpr const char* kAssignorName = "sticky";

using GroupSettings = Options;

GroupSettings SettingsOf(const metadata::MetadataImage& image, std::string_view group, const Options& defaults);

// The keys, with the defaults of this node.
class GroupConfigKeys {
 public:
  explicit GroupConfigKeys(const Options& settings);
  GroupConfigKeys(const GroupConfigKeys&) = delete;
  GroupConfigKeys& operator=(const GroupConfigKeys&) = delete;

  // The result refers to this object.
  metadata::GroupConfigs Row() const;

 private:
  std::deque<std::string> defaults_;  // `keys_` refers to them
  std::vector<metadata::ConfigKey> keys_;
};

}  // namespace chronik::streams
