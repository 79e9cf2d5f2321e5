// SPDX-License-Identifier: Apache-2.0
// Storage classes: the names by which topics choose among the log stores of their brokers.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "kernel/metadata/config_value.h"

namespace chronik::metadata {

inline constexpr const char* kStorageClassConfig = "storage.class";
// Every broker has this class, and a store of this name.
inline constexpr const char* kDefaultStorageClass = "default";

inline std::string StorageClassOf(const ConfigMap& configs) {
  const auto found = configs.find(kStorageClassConfig);
  return found != configs.end() ? std::string(TrimConfigValue(found->second)) : kDefaultStorageClass;
}

}  // namespace chronik::metadata
