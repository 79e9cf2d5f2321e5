// SPDX-License-Identifier: Apache-2.0
// Puts the rules of layout.h into words, for one partition.
#include <algorithm>
#include <format>
#include <string>

#include "features/balancer/pure/balance.h"
#include "kernel/planner/layout.h"

namespace chronik::planner {
namespace {

model::Obstacle WhyFixed(const Layout::Row& row) {
  if (row.partition->moving()) return {"moving", "it is being reassigned"};
  if (row.partition->pinned) return {"pinned", "an operator has placed it; `balance unpin` leaves it to the balancer"};
  if (row.draining) return {"leaving", "a decommission moves it first"};
  if (row.state == PartitionState::kLeaderless) return {"leaderless", "it has no leader to copy from"};
  if (row.state == PartitionState::kDegraded)
    return {"degraded", "a replica is out of sync, so it moves only for repair"};
  return {"movable", "the balancer may move it"};
}

std::string TextOf(Rule rule, const Layout::Node& node) {
  switch (rule) {
    case Rule::kHolds: return "it has a replica";
    case Rule::kLeaving: return "it is being decommissioned";
    case Rule::kMaintenance: return "it is in maintenance";
    case Rule::kDead: return "it has been down for longer than balancer.dead_node_timeout";
    case Rule::kAbsent: return "it is down, starting or stopping";
    case Rule::kPartitionLimit: return std::format("it has {} replicas (broker.max_partitions)", node.replicas);
    case Rule::kDisk: return "its disk would be too close to balancer.disk_high_percent";
    case Rule::kStorageClass: return "it has no working store of the topic's storage.class";
    case Rule::kRack: return "the partition would be in fewer racks";
    case Rule::kDatacenter: return "it is in another datacenter, or in none";
    case Rule::kNone: break;
  }
  return {};
}

// Judges the move from the holder with the most replicas among those that the rules allow.
model::Obstacle JudgeTarget(const Layout& layout, const Layout::Row& row, Layout::Position to) {
  const Layout::Node& target = layout.nodes()[to];
  const Layout::Position from = std::ranges::max(layout.HoldersOf(row), {}, [&](Layout::Position holder) {
    return std::pair(layout.WhyNot(row, holder, to) == Rule::kNone, layout.nodes()[holder].replicas);
  });
  if (const Rule rule = layout.WhyNot(row, from, to); rule != Rule::kNone) return {NameOf(rule), TextOf(rule, target)};
  const Layout::Node& source = layout.nodes()[from];
  const std::string counts =
      std::format("it has {} replicas, and node {} has {}", target.replicas, source.id.value, source.replicas);
  if (target.replicas + 2 > source.replicas) return {"no_gain", counts + ": a move would not even them out"};
  return {"eligible", counts};
}

}  // namespace

model::PlacementReport ExplainPlacement(const metadata::MetadataImage& image, const ClusterCondition& condition,
                                        const model::BalancerOptions& options, const metadata::Partition& partition) {
  Layout layout(image, condition, options);
  const Layout::Row& row = *std::ranges::find(layout.rows(), &partition, &Layout::Row::partition);
  model::PlacementReport report{partition.replicas, std::nullopt, WhyFixed(row), {}};
  if (partition.moves > 0) report.last_move = partition.cause;
  for (size_t i = 0; i < layout.nodes().size(); ++i)
    report.nodes.push_back({layout.nodes()[i].id, JudgeTarget(layout, row, static_cast<Layout::Position>(i))});
  return report;
}

}  // namespace chronik::planner
