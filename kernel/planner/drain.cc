// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/drain.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "kernel/metadata/datacenters.h"
#include "kernel/planner/layout.h"

namespace chronik::planner {
namespace {

using Replicas = std::vector<NodeId>;

bool Contains(const Replicas& replicas, NodeId node) {
  return std::find(replicas.begin(), replicas.end(), node) != replicas.end();
}

using Holders = std::vector<Layout::Position>;

// Where the replacement of the replica on `leaving` belongs: in its datacenter unless every broker that stays there has
// a replica, else in one that has none. Without a value the replica is dropped. A broker that has just joined, and has
// not named its datacenter yet, may be anywhere.
std::optional<std::string_view> DatacenterOfReplacement(const metadata::MetadataImage& image, const Layout& layout,
                                                        const Holders& holders, Layout::Position leaving) {
  const std::string_view own = layout.DatacenterAt(leaving);
  if (!image.stretched()) return own;
  std::optional<std::string_view> unused;
  for (size_t i = 0; i < layout.nodes().size(); ++i) {
    const auto node = static_cast<Layout::Position>(i);
    if (layout.nodes()[i].excluded == Rule::kLeaving || image.IsGivenUp(layout.nodes()[i].id) ||
        std::ranges::count(holders, node) != 0)
      continue;
    const std::string_view name = layout.DatacenterAt(node);
    if (name == own || name.empty()) return own;
    if (!unused &&
        std::ranges::none_of(holders, [&](Layout::Position holder) { return layout.DatacenterAt(holder) == name; }))
      unused = name;
  }
  return unused;
}

// Empty if a replica has nowhere to go.
Holders WithoutLeaving(const metadata::MetadataImage& image, const Layout& layout, const Layout::Row& row) {
  Holders holders(layout.HoldersOf(row).begin(), layout.HoldersOf(row).end());
  for (const Layout::Position from : layout.HoldersOf(row)) {
    if (layout.nodes()[from].excluded != Rule::kLeaving) continue;
    if (const auto datacenter = DatacenterOfReplacement(image, layout, holders, from)) {
      const auto to = layout.ChooseForRepair(row, holders, *datacenter);
      if (!to) return {};
      // A replica in another datacenter must not become the preferred leader.
      holders.insert(*datacenter == layout.DatacenterAt(from) ? std::ranges::find(holders, from) : holders.end(), *to);
    }
    std::erase(holders, from);
  }
  return holders;
}

}  // namespace

DrainPlan PlanDrain(const metadata::MetadataImage& image, const ClusterCondition& condition,
                    const model::BalancerOptions& options) {
  Layout layout(image, condition, options);
  DrainPlan plan;
  for (const Layout::Node& node : layout.nodes()) {
    if (node.excluded == Rule::kLeaving && node.replicas == 0) plan.empty.push_back(node.id);
  }
  size_t moving = layout.MovesInProgress();
  for (Layout::Row& row : layout.rows()) {
    for (const NodeId node : row.partition->previous) std::erase(plan.empty, node);
    if (!row.draining || (moving >= options.max_moves && !row.partition->moving())) continue;
    const Holders to = row.state != PartitionState::kLeaderless ? WithoutLeaving(image, layout, row) : Holders();
    if (to.empty()) {
      ++plan.waiting;
      continue;
    }
    moving += layout.IsProgressing(row) ? 0 : 1;
    const TopicId topic = layout.topics()[row.topic]->id;
    if (plan.moves.empty() || plan.moves.back().id != topic) plan.moves.push_back({topic, {}});
    plan.moves.back().partitions.push_back(
        {layout.NumberOf(row), layout.Assign(row, to, metadata::MoveCause::kDecommission).to});
  }
  return plan;
}

Status CheckLeaving(const metadata::MetadataImage& image, NodeId node) {
  if (image.FindBroker(node) == nullptr)
    return Error{ErrorCode::kNotFound, "there is no broker " + std::to_string(node.value)};
  if (image.stretched() && image.DatacenterOf(node) != image.primary_datacenter()) return {};
  const auto stays = [&](const metadata::Broker& broker) {
    return broker.id != node &&
           (image.stretched() ? metadata::IsUsable(broker) && broker.datacenter == image.primary_datacenter()
                              : !broker.leaving);
  };
  const auto left = static_cast<size_t>(std::ranges::count_if(image.Brokers(), stays));
  if (image.stretched()) {
    if (left > 0) return {};
    return Error{ErrorCode::kInvalidReplicationFactor,
                 "it is the last broker of the primary datacenter; switch to another first"};
  }
  Status status;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      if (!status.ok() || partition.replicas.size() <= left || !Contains(partition.replicas, node)) continue;
      status = Error{ErrorCode::kInvalidReplicationFactor,
                     "topic '" + topic->name + "' has " + std::to_string(partition.replicas.size()) +
                         " replicas, and " + std::to_string(left) +
                         " brokers would be left; add a broker first, or lower its replication factor"};
    }
  });
  if (status.ok() && left == 0) status = Error{ErrorCode::kInvalidArgument, "it is the last broker"};
  return status;
}

}  // namespace chronik::planner
