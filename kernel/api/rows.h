// SPDX-License-Identifier: Apache-2.0
// The tables of the Kafka API: the kernel's rows, and those that features add. They are constant once the node serves.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "kernel/api/permission.h"
#include "kernel/api/request_observer.h"
#include "kernel/base/invariant.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/protocol/reader.h"

namespace chronik::api {

class Call;

// The memory for serving a request; see weight.h.
struct Cost {
  uint32_t element_bytes = protocol::Reader::kElementWeight;  // for each element of its outermost lists
  bool held_until_answer = true;
  bool large_answer = false;  // it may be far larger than the request
};

struct ApiEntry {
  int16_t key;
  std::string_view name;
  int16_t min_version;
  int16_t max_version;
  std::function<void(std::unique_ptr<Call>)> handle;
  Rule rule;
  Cost cost = {};
};

std::span<const ApiEntry> Apis();  // the kernel's, ascending by key

// A feature flag of Kafka (KIP-584), which is always at its level.
struct KafkaFeature {
  const char* name;
  int16_t level;
  int16_t lowest_level = 1;  // of the range that ApiVersions shows as supported
};

struct Rows {
  // Null if the key is not served.
  const ApiEntry* Find(int16_t key) const {
    const auto api = std::ranges::lower_bound(apis, key, {}, &ApiEntry::key);
    return api != apis.end() && api->key == key ? &*api : nullptr;
  }
  const metadata::ConfigResource* FindResource(int8_t type) const {
    const auto resource = std::ranges::find(config_resources, type, &metadata::ConfigResource::type);
    return resource != config_resources.end() ? &*resource : nullptr;
  }
  void Add(const ApiEntry& api) {
    CHRONIK_CHECK(Find(api.key) == nullptr) << "API key " << api.key << " has two handlers";
    apis.insert(std::ranges::lower_bound(apis, api.key, {}, &ApiEntry::key), api);
  }

  std::vector<ApiEntry> apis{Apis().begin(), Apis().end()};  // ascending by key
  std::vector<KafkaFeature> features;
  std::vector<metadata::GroupConfigs> group_configs{metadata::ConsumerGroupConfigs()};
  std::vector<metadata::ConfigResource> config_resources;  // they need the rights on the cluster's configs
  RequestObserver* observer = nullptr;                     // may be null; outlives all requests
};

}  // namespace chronik::api
