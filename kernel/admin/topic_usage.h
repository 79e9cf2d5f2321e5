// SPDX-License-Identifier: Apache-2.0
// The sizes and rates of this node's replicas, summed by topic.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "kernel/base/clock.h"
#include "kernel/model/reports.h"

namespace chronik::admin {

struct TopicUsage {
  uint64_t local_bytes = 0;
  uint64_t archived_bytes = 0;
  uint64_t led_archived_bytes = 0;  // of the partitions that it leads, so that a sum over nodes counts each once
  std::optional<uint64_t> produced_per_second;
  std::optional<uint64_t> fetched_per_second;
};

// The part of a replica's report that a later rate needs.
struct ReplicaTraffic {
  uint64_t produced_bytes = 0;
  uint64_t fetched_bytes = 0;
};
using TrafficSample = std::map<GroupId, ReplicaTraffic>;

TrafficSample SampleTraffic(std::span<const model::PartitionReport> partitions);

// The rates are the means since `before`, which was taken `elapsed` earlier and may be empty.
std::map<std::string, TopicUsage> UsageByTopic(std::span<const model::PartitionReport> now, const TrafficSample& before,
                                               Duration elapsed);

}  // namespace chronik::admin
