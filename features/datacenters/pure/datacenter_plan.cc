// SPDX-License-Identifier: Apache-2.0
#include "features/datacenters/pure/datacenter_plan.h"

#include <algorithm>
#include <format>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

#include "kernel/base/printable.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/planner/datacenter_rule.h"
#include "kernel/planner/layout.h"
#include "kernel/planner/metadata_voters.h"

namespace chronik::planner {
namespace {

using metadata::Broker;
using metadata::MetadataImage;
using metadata::ReplicationMode;

constexpr size_t kRoleChangesPerPlan = 1000;  // they copy nothing

NodeState StateOf(const ClusterCondition& condition, NodeId node) {
  const auto found = condition.nodes.find(node);
  return found != condition.nodes.end() ? found->second : NodeState::kAbsent;
}

// The mode changes once all brokers want the same, so that a rolling restart changes it and one wrong file does not.
// Sync mode also waits for all datacenters, because with two of three every commit would need both.
void PlanStretch(const MetadataImage& image, const model::DatacenterOptions& options, DatacenterPlan& plan) {
  const std::vector<Broker> brokers = image.Brokers();
  const auto lowest = std::ranges::find_if(brokers, metadata::IsUsable);
  for (const Broker& broker : brokers) {
    const std::string node = std::format("node {}", broker.id.value);
    if (broker.datacenter.empty()) {
      plan.obstacles.push_back({"no_datacenter", node + " is in no datacenter; set cluster.datacenters.local"});
    } else if (metadata::IsUsable(broker) && broker.wanted_mode != lowest->wanted_mode) {
      plan.obstacles.push_back(
          {"modes_differ", std::format("{} has replication_mode = {}, and node {} has {}", node,
                                       NameOf(broker.wanted_mode), lowest->id.value, NameOf(lowest->wanted_mode))});
    }
  }
  if (lowest == brokers.end()) return;
  const std::string primary = options.primary.empty() ? lowest->datacenter : options.primary;
  bool ready = plan.obstacles.empty() && (image.stretched() || metadata::HasUsableBroker(image, primary));
  for (const std::string& remote : options.remotes) {
    if (std::ranges::count(brokers, remote, &Broker::datacenter) != 0) continue;
    plan.obstacles.push_back({"no_nodes", "datacenter '" + remote + "' of cluster.datacenters.remotes has no node"});
    ready = ready && lowest->wanted_mode == ReplicationMode::kAsync;
  }
  if (ready && (!image.stretched() || image.replication_mode() != lowest->wanted_mode))
    plan.stretch = {primary, lowest->wanted_mode};
}

class MovePlanner {
 public:
  MovePlanner(const MetadataImage& image, const ClusterCondition& condition, const model::BalancerOptions& options,
              const DatacenterRule& rule)
      : image_(image), condition_(condition), rule_(rule), layout_(image, condition, options) {
    copies_left_ = options.max_moves - std::min<size_t>(layout_.MovesInProgress(), options.max_moves);
  }

  void Plan(DatacenterPlan& plan) {
    std::vector<std::string> homes;
    for (const metadata::Topic* topic : layout_.topics()) homes.push_back(metadata::HomeOf(image_, topic->configs));
    for (Layout::Row& row : layout_.rows()) {
      if (!row.draining) PlanRow(row, homes[row.topic], plan);
    }
    if (plan.blocked == 0) return;
    plan.obstacles.push_back(
        {"no_target",
         std::format("{} partitions wait for a leader, or for a working node in a datacenter", plan.blocked)});
  }

 private:
  using Holders = std::vector<Layout::Position>;

  struct Verdict {
    CountByDatacenter wanted;
    std::vector<NodeId> learners;
    bool copies = false;  // the counts differ
    bool placed = false;
  };

  const Layout::Node& NodeAt(Layout::Position position) const { return layout_.nodes()[position]; }
  bool Leads(Layout::Position position, const std::string& home) const {
    return layout_.DatacenterAt(position) == home && !image_.IsGivenUp(NodeAt(position).id);
  }

  // Many partitions have the same replicas, so each list is judged once.
  const Verdict& Judge(const metadata::Partition& partition, const std::string& home) {
    const auto known = verdicts_.find(std::tie(partition.replicas, partition.pinned, home));
    if (known != verdicts_.end()) return known->second;
    const CountByDatacenter counts = rule_.CountsOf(partition.replicas);
    const bool valid = rule_.Check(partition.replicas, home).ok();
    Verdict& verdict = verdicts_[{partition.replicas, partition.pinned, home}];
    verdict.wanted = valid && partition.pinned ? counts : rule_.Conform(counts, home);
    verdict.learners = metadata::LearnersOf(image_, partition.replicas);
    verdict.copies = verdict.wanted != counts;
    verdict.placed = valid && !verdict.copies;
    return verdict;
  }

  void PlanRow(Layout::Row& row, const std::string& home, DatacenterPlan& plan) {
    const metadata::Partition& partition = *row.partition;
    const Verdict& verdict = Judge(partition, home);
    const bool roles_fit = partition.learners == verdict.learners;
    if (verdict.placed && roles_fit) {
      plan.misplaced += partition.moving() && partition.cause == metadata::MoveCause::kDatacenter ? 1 : 0;
      return;
    }
    ++plan.misplaced;
    if ((verdict.copies ? copies_left_ : role_changes_left_) == 0) return;
    const Holders before(layout_.HoldersOf(row).begin(), layout_.HoldersOf(row).end());
    const Holders after = Place(row, before, verdict.wanted, home);
    if (row.state == PartitionState::kLeaderless || (after == before && roles_fit) ||
        LeavesOneVoter(partition, after)) {
      ++plan.blocked;
      return;
    }
    --(verdict.copies ? copies_left_ : role_changes_left_);
    plan.moves.push_back(layout_.Assign(row, after, metadata::MoveCause::kDatacenter));
  }

  // The votes stay as they are until the home can take its second replica.
  bool LeavesOneVoter(const metadata::Partition& partition, const Holders& after) const {
    std::vector<NodeId> nodes;
    std::ranges::transform(after, std::back_inserter(nodes), [this](auto holder) { return NodeAt(holder).id; });
    return partition.Voters().size() > 1 && metadata::LacksHomeReplica(image_, nodes);
  }

  // Goes as far towards `wanted` as the working nodes allow. A replica is dropped only for one that is added.
  Holders Place(const Layout::Row& row, const Holders& before, const CountByDatacenter& wanted,
                const std::string& home) const {
    Holders holders = before;
    const auto count_in = [&](std::string_view name) {
      return static_cast<size_t>(std::ranges::count(holders, name, [&](auto p) { return layout_.DatacenterAt(p); }));
    };
    for (const auto& [name, count] : wanted) {
      while (count_in(name) < count) {
        const auto added = layout_.ChooseForRepair(row, holders, name);
        if (!added) break;
        Holders surplus;
        std::ranges::copy_if(holders, std::back_inserter(surplus), [&](Layout::Position holder) {
          const std::string_view from = layout_.DatacenterAt(holder);
          return !wanted.contains(from) || count_in(from) > wanted.find(from)->second;
        });
        if (!surplus.empty()) std::erase(holders, LeastWanted(surplus));
        holders.push_back(*added);
      }
    }
    if (Leads(before.front(), home)) return Order(std::move(holders), home, before.front());
    // A new home takes over only with all of its replicas, so that the partition is never less durable on the way.
    Holders at_home;
    std::ranges::copy_if(holders, std::back_inserter(at_home), [&](Layout::Position holder) {
      return Leads(holder, home) && StateOf(condition_, NodeAt(holder).id) == NodeState::kWorking;
    });
    const auto needed = wanted.find(home);
    if (at_home.empty() || needed == wanted.end() || count_in(home) < needed->second) return before;
    return Order(std::move(holders), home, std::ranges::min(at_home, {}, [&](auto p) { return NodeAt(p).preferred; }));
  }

  Layout::Position LeastWanted(const Holders& holders) const {
    return std::ranges::max(holders, {}, [&](Layout::Position holder) {
      return std::tuple(NodeAt(holder).excluded != Rule::kNone, layout_.RackMates(holders, holder, holder),
                        NodeAt(holder).replicas, holder);
    });
  }

  // The position in the list is also the priority in elections.
  Holders Order(Holders holders, const std::string& home, Layout::Position leader) const {
    std::ranges::stable_sort(holders, {},
                             [&](auto holder) { return std::pair(holder != leader, !Leads(holder, home)); });
    return holders;
  }

  const MetadataImage& image_;
  const ClusterCondition& condition_;
  const DatacenterRule& rule_;
  Layout layout_;
  std::map<std::tuple<std::vector<NodeId>, bool, std::string>, Verdict, std::less<>> verdicts_;
  size_t copies_left_ = 0;
  size_t role_changes_left_ = kRoleChangesPerPlan;
};

}  // namespace

DatacenterPlan PlanDatacenters(const MetadataImage& image, const ClusterCondition& condition,
                               const model::DatacenterOptions& options, const model::BalancerOptions& balancer) {
  DatacenterPlan plan;
  PlanStretch(image, options, plan);
  if (!image.stretched()) return plan;
  const DatacenterRule rule(image);
  std::vector<NodeId> voters = ChooseMetadataVoters(image, condition);
  if (!voters.empty() && voters != image.metadata_voters()) plan.voters = {std::move(voters)};
  MovePlanner(image, condition, balancer, rule).Plan(plan);
  return plan;
}

Status CheckSwitch(const MetadataImage& image, const ClusterCondition& condition, const std::string& primary) {
  if (!image.stretched()) return Error{ErrorCode::kInvalidArgument, "the cluster does not span datacenters"};
  const std::vector<Broker> brokers = image.Brokers();
  if (primary.empty() || std::ranges::count(brokers, primary, &Broker::datacenter) == 0)
    return Error{ErrorCode::kNotFound, "the cluster has no broker in datacenter '" + Printable(primary) + "'"};
  const auto down = std::ranges::find_if(brokers, [&](const Broker& broker) {
    return broker.datacenter == primary && !broker.leaving && StateOf(condition, broker.id) != NodeState::kWorking;
  });
  if (down == brokers.end()) return {};
  return Error{
      ErrorCode::kNotEnoughReplicas,
      std::format("node {} of datacenter '{}' does not work; start or decommission it first", down->id.value, primary)};
}

}  // namespace chronik::planner
