// SPDX-License-Identifier: Apache-2.0
// A node's part of the topics' sizes and rates, and their sums.
#pragma once

#include <json/value.h>

#include <map>
#include <string>
#include <vector>

#include "kernel/admin/route.h"
#include "kernel/admin/topic_usage.h"
#include "kernel/broker/admin.h"

namespace chronik::admin {

inline constexpr const char* kUsagePart = "usage";

struct ClusterUsage {
  std::map<std::string, TopicUsage> topics;  // the archived bytes count each partition once
  std::vector<NodeId> missing;               // the nodes whose replicas are not counted
};

// Its response has "rows". `broker` outlives it.
Route UsagePart(broker::Admin& broker);
// Adds this node's usage to the merged response of the others. The result is empty while there is no such response.
ClusterUsage SumUsage(const std::map<std::string, TopicUsage>& own, const Json::Value& others);

}  // namespace chronik::admin
