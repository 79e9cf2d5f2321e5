// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/leader_tracker.h"

#include <utility>

#include "kernel/cluster/rpc.h"

namespace chronik::controller {

LeaderTracker::LeaderTracker(Context& context, partition::RaftMetrics& metrics)
    : context_(context), metrics_(metrics), waiters_(context.executor) {
  cluster::Subscribe<cluster::LeadersNotice>(context.calls, cluster::Topic::kLeaders,
                                             [this](NodeId from, const cluster::LeadersNotice& notice) {
                                               if (notice.epochs.empty()) Announce(from, led_);
                                               for (const auto& [group, epoch] : notice.epochs)
                                                 SetLeader(group, {from, epoch}, false);
                                             });
  cluster::Subscribe<cluster::InSyncNotice>(
      context.calls, cluster::Topic::kInSync, [this](NodeId, const cluster::InSyncNotice& notice) {
        if (IsDeleted(notice.group)) return;
        context_.Publish(
            [notice](ClusterState& state) { state.leaders.SetInSync(notice.group, notice.epoch, notice.nodes); });
      });
}

void LeaderTracker::OnOpenFailed(GroupId group, const Error& error) {
  context_.executor.Post([this, group, error] {
    waiters_.OnSettled(group, starting_ && error.code == ErrorCode::kCorrupt ? Status() : error);
  });
}

void LeaderTracker::OnClosing(GroupId group) {
  context_.executor.Post([this, group] { SetLed(group, std::nullopt); });
}

void LeaderTracker::OnLeader(GroupId group, model::LeaderInfo leader) {
  context_.executor.Post([this, group, leader] {
    SetLeader(group, leader, true);
    SetLed(group, leader.leader == context_.self() ? std::optional(leader.epoch) : std::nullopt);
  });
}

void LeaderTracker::OnReady(GroupId group) {
  context_.executor.Post([this, group] { SetReady(group); });
}

void LeaderTracker::OnInSync(GroupId group, int32_t epoch, const std::vector<NodeId>& nodes) {
  context_.executor.Post([this, group, epoch, nodes] {
    if (IsDeleted(group)) return;
    context_.Publish([group, epoch, nodes](ClusterState& state) { state.leaders.SetInSync(group, epoch, nodes); });
    for (const NodeId peer : context_.state().connected) AnnounceInSync(peer, group, epoch);
  });
}

void LeaderTracker::OnPeer(NodeId peer, bool up) {
  if (!up) return context_.Publish([peer](ClusterState& state) { state.leaders.ForgetNode(peer); });
  Announce(peer, led_);
  context_.calls.Notify(peer, cluster::Topic::kLeaders, {});
}

void LeaderTracker::OnTopicDeleted(const metadata::Topic& topic) {
  for (const metadata::Partition& partition : topic.partitions) {
    context_.Publish([group = partition.group](ClusterState& state) { state.leaders.ForgetGroup(group); });
    ready_.erase(partition.group);
    waiters_.OnSettled(partition.group, {});
  }
}

void LeaderTracker::AwaitReady(std::set<GroupId> groups, Duration timeout, Callback<Status> done) {
  std::erase_if(groups, [this](GroupId group) { return ready_.contains(group); });
  waiters_.AwaitSettled(std::move(groups), timeout, std::move(done));
}

void LeaderTracker::AwaitStartup(std::set<GroupId> groups, Callback<Status> done) {
  starting_ = true;
  waiters_.AwaitSettled(std::move(groups), std::nullopt, [this, done = std::move(done)](Status status) mutable {
    starting_ = false;
    done(std::move(status));
  });
}

void LeaderTracker::SetLeader(GroupId group, model::LeaderInfo leader, bool first_hand) {
  if (IsDeleted(group)) return;
  context_.Publish([=](ClusterState& state) { state.leaders.SetLeader(group, leader, first_hand); });
  if (leader.leader == NodeId(0)) return;
  waiters_.OnElected(group, leader);
  if (context_.settings.clustered() || starting_) SetReady(group);
}

void LeaderTracker::SetReady(GroupId group) {
  if (IsDeleted(group)) return;
  ready_.insert(group);
  waiters_.OnSettled(group, {});
}

void LeaderTracker::SetLed(GroupId group, std::optional<int32_t> epoch) {
  if (!epoch) {
    led_.erase(group);
    unannounced_.erase(group);
  } else {
    if (unannounced_.empty()) {
      context_.executor.Post([this] {
        const auto led = std::exchange(unannounced_, {});
        for (const NodeId peer : context_.state().connected) Announce(peer, led);
      });
    }
    led_[group] = unannounced_[group] = *epoch;
  }
  metrics_.led() = static_cast<int64_t>(led_.size());
}

void LeaderTracker::Announce(NodeId to, const std::map<GroupId, int32_t>& led) {
  if (!led.empty()) context_.calls.Notify(to, cluster::Topic::kLeaders, cluster::Encode(cluster::LeadersNotice{led}));
  for (const auto& [group, epoch] : led) AnnounceInSync(to, group, epoch);
}

void LeaderTracker::AnnounceInSync(NodeId to, GroupId group, int32_t epoch) {
  const cluster::InSyncNotice notice{group, epoch, context_.state().in_sync(group)};
  context_.calls.Notify(to, cluster::Topic::kInSync, cluster::Encode(notice));
}

}  // namespace chronik::controller
