// SPDX-License-Identifier: Apache-2.0
#include "features/balancer/pure/balance.h"

#include <algorithm>
#include <cstdlib>
#include <format>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "features/balancer/pure/even_counts.h"
#include "features/balancer/pure/even_traffic.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/planner/datacenter_rule.h"
#include "kernel/planner/layout.h"
#include "kernel/planner/metadata_voters.h"
#include "kernel/planner/replication_factor.h"

namespace chronik::planner {
namespace {

using metadata::MoveCause;
using Holders = std::vector<Layout::Position>;

constexpr size_t kReordersPerPlan = 64;
constexpr int64_t kToleratedPercent = 5;

Holders CopyHolders(const Layout& layout, const Layout::Row& row) {
  return {layout.HoldersOf(row).begin(), layout.HoldersOf(row).end()};
}

// Empty unless the cluster is stretched, as in Layout::datacenters().
std::string NextDatacenter(const metadata::MetadataImage& image, const Layout& layout, const Layout::Row& row,
                           const Holders& holders) {
  if (!image.stretched()) return {};
  CountByDatacenter counts;
  for (const Layout::Position holder : holders) ++counts[std::string(layout.DatacenterAt(holder))];
  return DatacenterRule(image).Next(counts, metadata::HomeOf(image, layout.topics()[row.topic]->configs)).value_or("");
}

// False if too few nodes can take a replica.
bool GrowTo(const metadata::MetadataImage& image, const Layout& layout, const Layout::Row& row, size_t replicas,
            Holders& holders) {
  while (holders.size() < replicas) {
    const auto added = layout.ChooseForRepair(row, holders, NextDatacenter(image, layout, row, holders));
    if (!added) return false;
    holders.push_back(*added);
  }
  return true;
}

class BalancePlanner {
 public:
  BalancePlanner(const metadata::MetadataImage& image, const ClusterCondition& condition, const BalanceOptions& options)
      : image_(image), condition_(condition), options_(options), layout_(image, condition, options) {}

  BalancePlan Plan() && {
    DescribeNodes();
    in_progress_ = layout_.MovesInProgress();
    budget_ = options_.max_moves - std::min<size_t>(in_progress_, options_.max_moves);
    ReplaceDeadReplicas();
    for (const Layout::Position node : layout_.Available()) ReplaceHomelessReplicas(node);
    GrowInternalTopics();
    GrowRestoredPartitions();
    const bool calm = IsCalm();
    if (calm) SpreadOverRacks();
    for (const Layout::Position node : layout_.Available()) {
      for (const NodeDisks::Disk& disk : NodeAt(node).disks.all()) RelieveDisk(node, disk);
    }
    plan_.evening_out = condition_.evening_out;
    if (calm) {
      EvenCounts();
      PlaceMetadataVoters();
      EvenLeaderTraffic();
    }
    return std::move(plan_);
  }

 private:
  const Layout::Node& NodeAt(Layout::Position position) const { return layout_.nodes()[position]; }

  void Begin(Layout::Row& row, const Holders& holders, MoveCause cause) {
    plan_.moves.push_back(layout_.Assign(row, holders, cause));
    --budget_;
  }

  void Report(const char* kind, size_t partitions, const std::string& what) {
    if (partitions > 0) plan_.obstacles.push_back({kind, std::format("{} partitions {}", partitions, what)});
  }

  void DescribeNodes() {
    for (const Layout::Node& node : layout_.nodes()) {
      model::NodeBalance& out = plan_.nodes.emplace_back();
      out.id = node.id;
      out.state = NameOf(node.excluded);
      out.replicas = static_cast<size_t>(node.replicas);
      out.preferred = static_cast<size_t>(node.preferred);
      const auto usage = condition_.usages.find(node.id);
      if (usage != condition_.usages.end() && usage->second.disk_bytes != 0)
        out.disk_percent = static_cast<uint32_t>(usage->second.used_bytes * 100 / usage->second.disk_bytes);
    }
  }

  // A replica stays in its datacenter, so that nothing is repaired across a cut. False if none can be replaced.
  bool ReplaceDead(const Layout::Row& row, Holders& holders) const {
    const auto is_dead = [this](Layout::Position node) { return NodeAt(node).excluded == Rule::kDead; };
    if (!image_.stretched()) {
      std::erase_if(holders, is_dead);
      return GrowTo(image_, layout_, row, row.partition->replicas.size(), holders);
    }
    for (Layout::Position& holder : holders) {
      if (is_dead(holder))
        holder = layout_.ChooseForRepair(row, holders, layout_.DatacenterAt(holder)).value_or(holder);
    }
    return holders != CopyHolders(layout_, row);
  }

  // A move in progress is redirected if its target has died.
  void ReplaceDeadReplicas() {
    const auto is_dead = [this](Layout::Position node) { return NodeAt(node).excluded == Rule::kDead; };
    if (std::ranges::count(layout_.nodes(), Rule::kDead, &Layout::Node::excluded) == 0) return;
    size_t pinned = 0;
    size_t leaderless = 0;
    size_t homeless = 0;
    for (Layout::Row& row : layout_.rows()) {
      if (row.draining || std::ranges::none_of(layout_.HoldersOf(row), is_dead)) continue;
      pinned += row.partition->pinned ? 1 : 0;
      leaderless += row.state == PartitionState::kLeaderless ? 1 : 0;
      if (row.partition->pinned || row.state == PartitionState::kLeaderless || budget_ == 0) continue;
      Holders holders = CopyHolders(layout_, row);
      if (ReplaceDead(row, holders)) {
        Begin(row, holders, MoveCause::kDeadNode);
      } else {
        ++homeless;
      }
    }
    Report("dead_node", pinned, "have a replica on a dead node, and were placed by an operator; move or unpin them");
    Report("dead_node", leaderless, "have a replica on a dead node, and no leader to copy from");
    Report("dead_node", homeless, "have a replica on a dead node, and no other node can take it; add a node");
  }

  void ReplaceHomelessReplicas(Layout::Position node) {
    const auto usage = condition_.usages.find(NodeAt(node).id);
    if (usage == condition_.usages.end() || usage->second.storage.homeless.empty()) return;
    size_t stuck = 0;
    for (Layout::Row* row : NodeAt(node).rows) {
      if (budget_ == 0 || row->planned || row->draining || !layout_.IsHomeless(*row, node)) continue;
      Holders holders = CopyHolders(layout_, *row);
      const auto to = layout_.ChooseForRepair(*row, holders, layout_.DatacenterAt(node));
      if (!to || row->partition->pinned || row->state == PartitionState::kLeaderless) {
        ++stuck;
        continue;
      }
      std::ranges::replace(holders, node, *to);
      Begin(*row, holders, MoveCause::kDisk);
    }
    Report("disk", stuck,
           std::format("have no room on node {}, and are pinned or fit on no other node; add a disk or a node",
                       NodeAt(node).id.value));
  }

  // Two replicas would be less available than one, so these topics go to three at once.
  void GrowInternalTopics() {
    if (layout_.Available().size() < kInternalTopicReplicas) return;
    for (Layout::Row& row : layout_.rows()) {
      if (budget_ == 0 || layout_.HoldersOf(row).size() >= kInternalTopicReplicas ||
          !metadata::IsInternalTopic(layout_.topics()[row.topic]->name) || !row.movable())
        continue;
      Holders holders = CopyHolders(layout_, row);
      if (GrowTo(image_, layout_, row, kInternalTopicReplicas, holders)) Begin(row, holders, MoveCause::kInternalTopic);
    }
  }

  // They skip two replicas for the same reason.
  void GrowRestoredPartitions() {
    const size_t nodes = layout_.Available().size();
    for (Layout::Row& row : layout_.rows()) {
      const size_t before = row.partition->restored_replicas;
      const size_t wanted = nodes >= kInternalTopicReplicas ? std::min(before, nodes) : before;
      if (budget_ == 0 || layout_.HoldersOf(row).size() >= wanted || !row.movable()) continue;
      Holders holders = CopyHolders(layout_, row);
      if (GrowTo(image_, layout_, row, wanted, holders)) Begin(row, holders, MoveCause::kAddReplicas);
    }
  }

  // A node that restarts must find its replicas where they were.
  bool IsCalm() {
    const auto absent = std::ranges::find(layout_.nodes(), Rule::kAbsent, &Layout::Node::excluded);
    if (absent != layout_.nodes().end()) {
      plan_.obstacles.push_back({"waiting", std::format("node {} is absent; counts are evened out once it works, is in "
                                                        "maintenance, or is dead (balancer.dead_node_timeout)",
                                                        absent->id.value)});
      return false;
    }
    if (!condition_.settled) plan_.obstacles.push_back({"waiting", "a node has just come or gone (balancer.delay)"});
    return condition_.settled;
  }

  void SpreadOverRacks() {
    for (Layout::Row& row : layout_.rows()) {
      const auto holders = layout_.HoldersOf(row);
      const auto mates = [&](Layout::Position node) {
        return NodeAt(node).excluded == Rule::kNone ? layout_.RackMates(holders, node, node) : 0;
      };
      const Layout::Position crowded = *std::ranges::max_element(holders.rbegin(), holders.rend(), {}, mates);
      if (budget_ == 0 || mates(crowded) == 0 || !row.steady()) continue;
      MoveToBest(row, crowded, MoveCause::kRack, [&](Layout::Position to) { return mates(to) < mates(crowded); });
    }
  }

  // The largest replicas go first, so that few moves are needed. The node itself moves those that fit into another of
  // its stores.
  void RelieveDisk(Layout::Position position, const NodeDisks::Disk& disk) {
    const Layout::Node& node = NodeAt(position);
    const auto is_done = [&] { return budget_ == 0 || !disk.room.IsAbove(options_.disk_high_percent); };
    if (is_done()) return;
    std::vector<Layout::Row*> rows;
    std::ranges::copy_if(node.rows, std::back_inserter(rows),
                         [&](const Layout::Row* row) { return disk.largest.contains(row->group) && row->movable(); });
    std::ranges::stable_sort(rows, std::greater{}, &Layout::Row::bytes);
    for (Layout::Row* row : rows) {
      if (node.disks.RoomFor(layout_.ClassOf(*row))
              .Takes(row->bytes, model::Urgency::kOptional, options_.disk_high_percent))
        return;
      MoveToBest(*row, position, MoveCause::kDisk, [](Layout::Position) { return true; });
      if (is_done()) return;
    }
    plan_.obstacles.push_back(
        {"disk", std::format("the disk of node {} is above {} %, and no other node can take one of its replicas",
                             node.id.value, options_.disk_high_percent)});
  }

  // Among the nodes that are `wanted` and allowed, to one in the emptiest rack, and then with the fewest replicas.
  template <class Wanted>
  void MoveToBest(Layout::Row& row, Layout::Position from, MoveCause cause, Wanted wanted) {
    const auto cost = [&](Layout::Position to) {
      return std::pair(layout_.RackMates(layout_.HoldersOf(row), to, from), NodeAt(to).replicas);
    };
    std::optional<Layout::Position> best;
    for (size_t i = 0; i < layout_.nodes().size(); ++i) {
      const auto to = static_cast<Layout::Position>(i);
      if (!wanted(to) || layout_.WhyNot(row, from, to) != Rule::kNone) continue;
      if (!best || cost(to) < cost(*best)) best = to;
    }
    if (!best) return;
    Holders holders = CopyHolders(layout_, row);
    std::ranges::replace(holders, from, *best);
    Begin(row, holders, cause);
  }

  // A node is off the mean by 5 % and by two replicas, or has twice the mean.
  bool IsSkewed(const std::string& datacenter) const {
    const std::vector<Layout::Position> available = layout_.Available(datacenter);
    const auto nodes = static_cast<int64_t>(available.size());
    int64_t total = 0;
    for (const Layout::Position node : available) total += NodeAt(node).replicas;
    return std::ranges::any_of(available, [&](Layout::Position node) {
      const int64_t scaled = NodeAt(node).replicas * nodes;
      return std::abs(scaled - total) >= std::max(2 * nodes, total * kToleratedPercent / 100) || scaled >= 2 * total;
    });
  }

  int64_t WidestSpread(int64_t Layout::Node::* count) const {
    int64_t widest = 0;
    for (const std::string& datacenter : layout_.datacenters())
      widest = std::max(widest, Spread(layout_, datacenter, count));
    return widest;
  }

  template <class Even>
  void EvenEachDatacenter(Even even, size_t limit) {
    for (const std::string& datacenter : layout_.datacenters()) {
      std::vector<model::MoveReport> moves = even(layout_, datacenter, limit);
      limit -= std::min(limit, moves.size());
      std::ranges::move(moves, std::back_inserter(plan_.moves));
    }
  }

  void EvenCounts() {
    const bool wanted = condition_.evening_out ||
                        std::ranges::any_of(layout_.datacenters(), [this](const auto& name) { return IsSkewed(name); });
    if (wanted) EvenEachDatacenter(EvenReplicaCounts, budget_);
    const bool busy = !plan_.moves.empty() || in_progress_ > 0;
    const int64_t spread = WidestSpread(&Layout::Node::replicas);
    plan_.evening_out = wanted && (busy || spread > 1);
    if (!plan_.moves.empty() || (budget_ == 0 && wanted && spread > 1)) return;
    if (!busy && spread > 1) {
      plan_.obstacles.push_back(
          wanted ? Uneven("replica", spread, "racks, disks, partition limits, ")
                 : model::Obstacle{
                       "tolerated",
                       std::format("replica counts differ by {}, which is too little to copy data for", spread)});
    }
    EvenEachDatacenter(EvenLeaderCounts, kReordersPerPlan);
    const int64_t leaders = WidestSpread(&Layout::Node::preferred);
    if (!busy && plan_.moves.empty() && leaders > 1)
      plan_.obstacles.push_back(Uneven("leader", leaders, "partitions of one replica, "));
  }

  // PlanDatacenters does this in a stretched cluster. A founder that has not registered yet keeps its vote.
  void PlaceMetadataVoters() {
    const std::vector<NodeId>& present = image_.metadata_voters();
    if (image_.stretched() ||
        std::ranges::any_of(present, [this](NodeId node) { return image_.FindBroker(node) == nullptr; }))
      return;
    std::vector<NodeId> voters = ChooseMetadataVoters(image_, condition_);
    if (voters.size() == present.size() && voters != present) plan_.voters = {std::move(voters)};
  }

  void EvenLeaderTraffic() {
    if (!plan_.moves.empty() || in_progress_ > 0 || condition_.traffic_rests) return;
    EvenEachDatacenter(
        [this](Layout& layout, const std::string& datacenter, size_t limit) {
          return EvenTraffic(layout, condition_, options_.traffic_floor, datacenter, limit);
        },
        kReordersPerPlan);
  }

  static model::Obstacle Uneven(const std::string& what, int64_t spread, const std::string& causes) {
    return {
        "uneven",
        std::format(
            "{} counts differ by {}; {}pins or replicas out of sync prevent a move, and `balance explain` tells which",
            what, spread, causes)};
  }

  const metadata::MetadataImage& image_;
  const ClusterCondition& condition_;
  const BalanceOptions& options_;
  Layout layout_;
  BalancePlan plan_;
  size_t in_progress_ = 0;
  size_t budget_ = 0;  // moves that may still begin
};

}  // namespace

BalancePlan PlanBalance(const metadata::MetadataImage& image, const ClusterCondition& condition,
                        const BalanceOptions& options) {
  return BalancePlanner(image, condition, options).Plan();
}

Result<std::vector<model::MoveReport>> PlanMoreReplicas(const metadata::MetadataImage& image,
                                                        const ClusterCondition& condition,
                                                        const model::BalancerOptions& options,
                                                        const metadata::Topic& topic, size_t replicas) {
  if (std::ranges::all_of(topic.partitions, [&](const auto& p) { return p.replicas.size() > replicas; })) {
    return Error{ErrorCode::kInvalidReplicationFactor,
                 std::format("topic '{}' has more than {} replicas; `partitions move` can take some away", topic.name,
                             replicas)};
  }
  Layout layout(image, condition, options);
  std::vector<model::MoveReport> moves;
  for (Layout::Row& row : layout.rows()) {
    if (layout.topics()[row.topic] != &topic || row.partition->replicas.size() >= replicas) continue;
    const std::string name = std::format("partition {}-{}", topic.name, layout.NumberOf(row).value);
    if (row.state == PartitionState::kLeaderless) return Error{ErrorCode::kLeaderNotAvailable, name + " has no leader"};
    Holders holders = CopyHolders(layout, row);
    if (!GrowTo(image, layout, row, replicas, holders)) {
      return Error{ErrorCode::kInvalidReplicationFactor,
                   std::format("only {} nodes can hold {} now, not {}", holders.size(), name, replicas)};
    }
    moves.push_back(layout.Assign(row, holders, MoveCause::kAddReplicas));
  }
  return moves;
}

}  // namespace chronik::planner
