// SPDX-License-Identifier: Apache-2.0
#include "features/archive/freezer.h"

#include <utility>

#include "features/archive/messages.h"
#include "kernel/base/log.h"
#include "kernel/metadata/deletion_attempt.h"
#include "kernel/partition/entries/freeze.h"
#include "kernel/partition/linked_log.h"

namespace chronik::undelete {

Freezer::Freezer(controller::Controller& controller)
    : controller_(controller), context_(controller.context()), watches_(context_.shards.size()) {}

void Freezer::Freeze(partition::Partition& replica, uint64_t attempt) {
  partition::PartitionContext& partition = replica.context();
  if (!partition.replica.writable().ok()) return;
  Watch& watch = RenewWatch(replica);
  if (partition.state.frozen_for() >= attempt || std::exchange(watch.proposing, true)) return;

  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kFreeze;
  proposal.body = partition::EncodeFreeze(attempt);
  const auto on_decided = [this, group = partition.ref.group](const Status&) {
    Watches& watches = WatchesBeside(group);
    if (const auto found = watches.find(group); found != watches.end()) found->second.proposing = false;
  };
  const auto proposed = partition.replica.Propose(std::move(proposal), replica::WaitFor::kCommitted, on_decided);
  if (!proposed.ok()) on_decided(proposed.error());
}

void Freezer::OnReady(GroupId group) {
  partition::Partition* const leader = context_.shards.of(group).Find(group);
  if (leader == nullptr || leader->replica().closing()) return;
  if (partition::IsFrozenByLog(leader->context())) RenewWatch(*leader);
}

// The partition outlives its watch; see Forget.
Freezer::Watch& Freezer::RenewWatch(partition::Partition& leader) {
  const GroupId group = leader.context().ref.group;
  Watch& watch = WatchesBeside(group).try_emplace(group, leader.context().executor).first->second;
  watch.silence.Start(kOrderLifetime, [this, &leader] { OnSilence(leader); });
  return watch;
}

// The watch goes on until the partition has seen the attempt abandoned, so a command that fails is repeated.
void Freezer::OnSilence(partition::Partition& leader) {
  const partition::PartitionContext& partition = leader.context();
  const bool proposing = RenewWatch(leader).proposing;
  if (partition::IsFrozenByLog(partition)) {
    context_.executor.Post(
        [this, topic = partition.ref.topic, attempt = partition.state.frozen_for()] { Abandon(topic, attempt); });
  } else if (!proposing) {
    Forget(partition.ref.group);
  }
}

// One command serves all partitions of the topic.
void Freezer::Abandon(const TopicId& topic, uint64_t attempt) {
  if (!context_.serving()) return;
  const metadata::TopicPtr known = context_.state().image->FindTopic(topic);
  if (!known || metadata::AbandonedDeletionOf(known->configs) >= attempt || !abandoning_.insert(topic).second) return;
  controller_.metadata().Propose(metadata::AbandonDeletion(topic, attempt), kOrderLifetime,
                                 [this, known](const Result<metadata::Effect>& abandoned) {
                                   abandoning_.erase(known->id);
                                   if (!abandoned.ok()) return;
                                   CHRONIK_LOG(kInfo) << "the deletion of topic '" << known->name
                                                      << "' was not completed, so it takes records again";
                                 });
}

}  // namespace chronik::undelete
