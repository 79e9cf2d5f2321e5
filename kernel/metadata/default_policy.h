// SPDX-License-Identifier: Apache-2.0
// The brokers' default of cleanup.policy, which a topic stores as a hidden config.
//
// Other defaults are looked up where a replica runs. This one also decides where a topic may be placed, whether it can
// be tiered, and what its archive means, so every node and every restore has to see the same value.
#pragma once

#include <string>
#include <string_view>

#include "kernel/metadata/image.h"

namespace chronik::metadata {

inline constexpr const char* kCleanupPolicy = "cleanup.policy";
inline constexpr const char* kBrokerCleanupPolicy = "log.cleanup.policy";
// Links take configs that begin with "deletion." for this cluster's own, and leave them alone.
inline constexpr const char* kDefaultPolicyConfig = "deletion.default.policy";
inline constexpr ClusterVersion kDefaultPolicyVersion = 6;

// The topic's own policy, or else the stored default. Null if it has neither, which means delete.
const std::string* CleanupPolicyOf(const ConfigMap& configs);

// Here and below, `static_configs` are the broker's. Adds the default to the configs of a new topic.
Status AddDefaultPolicy(std::string_view topic, const ConfigMap& static_configs, ClusterVersion version,
                        ConfigMap& configs);

// Adds what gives an existing topic the default. Protected and tiered topics stay as they are.
void FollowDefaultPolicy(const Topic& topic, const ConfigMap& static_configs, SetTopicConfigs& change);

}  // namespace chronik::metadata
