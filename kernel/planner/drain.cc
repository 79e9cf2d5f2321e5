// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/drain.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "kernel/metadata/datacenters.h"

namespace chronik::planner {
namespace {

using Replicas = std::vector<NodeId>;

bool Contains(const Replicas& replicas, NodeId node) {
  return std::find(replicas.begin(), replicas.end(), node) != replicas.end();
}

class Planner {
 public:
  Planner(const metadata::MetadataImage& image, const std::set<NodeId>& alive) : image_(image), alive_(alive) {
    for (const metadata::Broker& broker : image.Brokers()) {
      if (broker.leaving) {
        leaving_.insert(broker.id);
      } else if (alive.contains(broker.id) && !broker.given_up) {
        load_[broker.id] = 0;
      }
    }
    image.ForEachTopic([this](const metadata::TopicPtr& topic) {
      for (const metadata::Partition& partition : topic->partitions) Count(partition);
    });
  }

  size_t moving() const { return moving_; }
  bool done() const { return leaving_.empty(); }
  std::vector<NodeId> Empty() const {
    std::vector<NodeId> out;
    for (const NodeId node : leaving_) {
      if (!holding_.contains(node)) out.push_back(node);
    }
    return out;
  }
  bool MustMove(const metadata::Partition& partition) const {
    return std::any_of(partition.replicas.begin(), partition.replicas.end(),
                       [this](NodeId node) { return leaving_.contains(node); });
  }
  // Whether a move gets on: one that waits for a dead broker must not keep the others waiting.
  bool Proceeds(const metadata::Partition& partition) const {
    const Replicas& from = partition.origin;
    Replicas voters = from;
    std::erase_if(voters, [&partition](NodeId node) { return Contains(partition.previous_learners, node); });
    const auto alive = std::ranges::count_if(voters, [this](NodeId node) { return alive_.contains(node); });
    return partition.moving() && static_cast<size_t>(alive) * 2 > voters.size() &&
           std::all_of(partition.replicas.begin(), partition.replicas.end(),
                       [&](NodeId node) { return load_.contains(node) || Contains(from, node); });
  }
  // Empty: there are too few brokers.
  Replicas Move(const metadata::Partition& partition) {
    Replicas replicas = partition.replicas;
    for (size_t i = 0; i < partition.replicas.size(); ++i) {
      const NodeId node = replicas[i];
      if (!leaving_.contains(node)) continue;
      const bool full = IsFull(replicas, node);
      const std::string datacenter = full ? DatacenterWithout(replicas) : std::string(image_.DatacenterOf(node));
      replicas[i] = NodeId{};
      if (full && datacenter.empty()) continue;
      const NodeId to = Choose(replicas, datacenter);
      if (to == NodeId{}) return {};
      // A replica in another datacenter must not become the preferred leader.
      (full ? replicas.emplace_back() : replicas[i]) = to;
      ++load_[to];
    }
    std::erase(replicas, NodeId{});
    return replicas;
  }

 private:
  void Count(const metadata::Partition& partition) {
    moving_ += Proceeds(partition) ? 1 : 0;
    for (const NodeId node : partition.Holders()) holding_.insert(node);
    for (const NodeId node : partition.replicas) {
      if (const auto at = load_.find(node); at != load_.end()) ++at->second;
    }
  }

  std::string RackOf(NodeId node) const {
    const metadata::Broker* broker = image_.FindBroker(node);
    return broker == nullptr ? std::string() : broker->rack;
  }

  bool RackUsed(const Replicas& replicas, NodeId candidate) const {
    const std::string rack = RackOf(candidate);
    return !rack.empty() && std::any_of(replicas.begin(), replicas.end(),
                                        [&](NodeId node) { return !leaving_.contains(node) && RackOf(node) == rack; });
  }

  // Every broker that stays in the datacenter of `node` has a replica already. One that has just joined, and has not
  // named its datacenter yet, may be there too.
  bool IsFull(const Replicas& replicas, NodeId node) const {
    return image_.stretched() && std::ranges::none_of(image_.Brokers(), [&](const metadata::Broker& broker) {
             if (broker.datacenter.empty() && !broker.leaving) return !Contains(replicas, broker.id);
             return metadata::IsUsable(broker) && broker.datacenter == image_.DatacenterOf(node) &&
                    !Contains(replicas, broker.id);
           });
  }

  // One that has brokers and no replica yet. A replica is dropped only if there is none, and the result is empty.
  std::string DatacenterWithout(const Replicas& replicas) const {
    for (const metadata::Broker& broker : image_.Brokers()) {
      const auto is_there = [&](NodeId node) { return image_.DatacenterOf(node) == broker.datacenter; };
      if (metadata::IsUsable(broker) && std::ranges::none_of(replicas, is_there)) return broker.datacenter;
    }
    return {};
  }

  NodeId Choose(const Replicas& replicas, const std::string& datacenter) const {
    NodeId best;
    std::pair<bool, size_t> best_cost;
    for (const auto& [node, load] : load_) {
      if (Contains(replicas, node)) continue;
      if (image_.stretched() && image_.DatacenterOf(node) != datacenter) continue;
      const std::pair cost(RackUsed(replicas, node), load);
      if (best != NodeId{} && cost >= best_cost) continue;
      best = node;
      best_cost = cost;
    }
    return best;
  }

  const metadata::MetadataImage& image_;
  const std::set<NodeId>& alive_;
  std::set<NodeId> leaving_;
  std::set<NodeId> holding_;
  std::map<NodeId, size_t> load_;  // replicas of each broker that can take more
  size_t moving_ = 0;
};

}  // namespace

DrainPlan PlanDrain(const metadata::MetadataImage& image, const std::set<NodeId>& alive,
                    const std::function<bool(GroupId)>& has_leader, size_t moving_max) {
  Planner planner(image, alive);
  DrainPlan plan;
  if (planner.done()) return plan;
  plan.empty = planner.Empty();
  size_t moving = planner.moving();
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    metadata::ReassignPartitions command{topic->id, {}};
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::Partition& partition = topic->partitions[i];
      if (!planner.MustMove(partition) || (moving >= moving_max && !partition.moving())) continue;
      Replicas to = has_leader(partition.group) ? planner.Move(partition) : Replicas();
      if (to.empty()) {
        ++plan.waiting;
        continue;
      }
      moving += planner.Proceeds(partition) ? 0 : 1;
      command.partitions.push_back({PartitionId(static_cast<int32_t>(i)), std::move(to)});
    }
    if (!command.partitions.empty()) plan.moves.push_back(std::move(command));
  });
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

NodeId MetadataSuccessor(const metadata::MetadataImage& image, const std::set<NodeId>& alive, NodeId leaving) {
  const Replicas& voters = image.metadata_voters();
  if (!Contains(voters, leaving)) return {};
  for (const metadata::Broker& broker : image.Brokers()) {
    if (!broker.leaving && alive.contains(broker.id) && !Contains(voters, broker.id)) return broker.id;
  }
  return {};
}

}  // namespace chronik::planner
