// SPDX-License-Identifier: Apache-2.0
// Partitions that move between brokers, and brokers that leave. A committed reassignment opens the new replicas, which
// join their group; its leader changes the group's configuration (learner, caught up, joint, stable); when that is
// committed it proposes the end of the move, and with it those that left drop their data. The metadata's leader plans
// the moves of leaving brokers.
#include <algorithm>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/wire.h"
#include "kernel/broker/local_broker.h"
#include "kernel/planner/drain.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kDrainEvery{1};
constexpr std::chrono::seconds kProposeWithin{10};
constexpr size_t kMovingMax = 16;  // partitions of leaving brokers at once

}  // namespace

bool LocalBroker::IsHeld(const metadata::Topic& topic, size_t partition) const {
  const std::vector<NodeId> holders = topic.partitions[partition].Holders();
  return std::find(holders.begin(), holders.end(), settings_.node_id) != holders.end();
}

// As the same member of its group: not one that left meanwhile and came back.
bool LocalBroker::IsKept(const metadata::Topic& before, const metadata::Topic& topic, size_t partition) const {
  return IsHeld(before, partition) && IsHeld(topic, partition) &&
         before.partitions[partition].DeparturesOf(settings_.node_id) ==
             topic.partitions[partition].DeparturesOf(settings_.node_id);
}

void LocalBroker::ChangeHoldings(const metadata::Topic& before, const metadata::Topic& topic) {
  std::vector<ToOpen> changed = LocalPartitions(topic, 0, &before);
  std::vector<ToOpen> to_open;
  for (const ToOpen& p : changed) {
    const auto i = static_cast<size_t>(p.ref.partition.value);
    if (i >= before.partitions.size() || !IsKept(before, topic, i)) to_open.push_back(p);
  }
  for (size_t i = 0; i < before.partitions.size(); ++i) {
    if (IsHeld(before, i) && !IsKept(before, topic, i)) DropReplica(topic.partitions[i].group);
  }
  OpenPartitions(std::move(to_open));
  Align(std::move(changed));
}

// What the shard says may be of an earlier move than the one that the metadata knows by now.
void LocalBroker::OnSettled(const model::PartitionRef& partition, uint32_t move) {
  home().executor.Post([this, partition, move] {
    if (!metadata_) return;
    const metadata::TopicPtr topic = metadata_->image()->FindTopic(partition.topic);
    if (!topic) return;
    const metadata::Partition& p = topic->partitions[static_cast<size_t>(partition.partition.value)];
    if (!p.moving() || p.moves != move || !finishing_.insert(partition.group).second) return;
    ProposeMetadata(metadata::FinishReassignment{partition.topic, {partition.partition, p.replicas}, move},
                    kProposeWithin,
                    [this, group = partition.group](const Result<metadata::Effect>&) { finishing_.erase(group); });
  });
}

void LocalBroker::OnMembersInDoubt(const model::PartitionRef& partition, Term led) {
  home().executor.Post([this, group = partition.group, led] {
    in_doubt_[group] = led;
    if (!confirming_ && !stopping_) ConfirmMembers();
  });
}

// Once for all that wait. If it fails, they ask again.
void LocalBroker::ConfirmMembers() {
  confirming_ = true;
  CatchUpWithMetadata([this, asked = std::exchange(in_doubt_, {})](const Status& status) {
    confirming_ = false;
    if (!status.ok()) return;
    // The way that Align goes, which it must not overtake.
    environment_.control->Post([this, asked] {
      for (const auto& [group, led] : asked) {
        map_.of(group).executor.Post([&target = map_.of(group), group = group, led = led] {
          if (partition::Partition* const partition = target.Find(group)) partition->ConfirmMembers(led);
        });
      }
    });
    if (!in_doubt_.empty() && !stopping_) ConfirmMembers();
  });
}

bool LocalBroker::HasLivingLeader(GroupId group) const {
  const NodeId leads = leader(home().id, group).leader;
  return leads != NodeId(0) && IsAlive(home().id, leads);
}

// On the metadata's leader, as long as brokers leave.
void LocalBroker::Drain() {
  home().executor.Cancel(std::exchange(drain_timer_, 0));
  if (!clustered() || !serving_ || !metadata_ || !metadata_->is_ready()) return;
  const metadata::ImagePtr image = metadata_->image();
  const std::vector<metadata::Broker> brokers = image->Brokers();
  if (std::none_of(brokers.begin(), brokers.end(), [](const metadata::Broker& b) { return b.leaving; })) return;
  const planner::DrainPlan plan =
      planner::PlanDrain(*image, Alive(), [this](GroupId group) { return HasLivingLeader(group); }, kMovingMax);
  if (plan.waiting > 0) {
    CHRONIK_LOG(kWarn) << plan.waiting
                       << " partitions of leaving brokers wait for a leader, or for a broker that can take them";
  }
  const auto nothing = [](const Result<metadata::Effect>&) {};  // the next plan sees what came of it
  for (const metadata::ReassignPartitions& move : plan.moves) ProposeMetadata(move, kDrainEvery, nothing);
  // Who is told that it may go takes its vote along: not before the metadata's voters are others.
  for (const NodeId node : plan.empty) {
    if (!metadata_->NeedsVoter(node)) ProposeMetadata(metadata::RetireBroker{node}, kDrainEvery, nothing);
  }
  drain_timer_ = home().executor.Schedule(kDrainEvery, [this] {
    drain_timer_ = 0;
    Drain();
  });
}

void LocalBroker::OnRetired(NodeId node, uint32_t generation) {
  CHRONIK_LOG(kInfo) << "node " << node << " is decommissioned";
  if (node == settings_.node_id) {
    OnSelfRetired(generation);
  } else if (links_) {
    // It may have left the metadata group before it heard that.
    WireWriter notice;
    notice.PutVarint(generation);
    calls_->Notify(node, cluster::Topic::kRetired, notice.bytes());
    links_->SetPresentLife(node, kNoDirectory, generation);
  }
  home().executor.Post([this, node] {
    if (metadata_) metadata_->AlignMembers();
    if (node != settings_.node_id) unnamed_[node] = home().executor.Now();
    ForgetUnnamed();
  });
}

void LocalBroker::OnSelfRetired(uint64_t generation) {
  if (generation != life_.generation || std::exchange(retired_, true)) return;
  CHRONIK_LOG(kWarn) << "this node was decommissioned and holds nothing any more: it can be stopped";
  if (environment_.on_retired) environment_.on_retired();
}

// `open`: null if it is not.
void LocalBroker::Destroy(GroupId group, log::GroupHandle open) {
  environment_.control->Post([this, group, open] {
    if (open != nullptr) environment_.store->CloseGroup(open);
    ++destroying_;
    environment_.store->DestroyGroup(group, [this, group](const Status& destroyed) {
      if (!destroyed.ok()) CHRONIK_LOG(kWarn) << "deleting group " << group << ": " << destroyed.error();
      environment_.control->Post([this, group] {
        home().executor.Post([this, group] { OnDropped(group); });
        --destroying_;
        EndOnceDestroyed();
      });
    });
  });
}

void LocalBroker::EndOnceDestroyed() {
  if (ended_ && destroying_ == 0) std::exchange(ended_, {})();
}

// It may have moved back meanwhile.
void LocalBroker::OnDropped(GroupId group) {
  dropping_.erase(group);
  unopened_.erase(group);
  Reopen(group);
}

}  // namespace chronik::broker
