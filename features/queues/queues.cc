// SPDX-License-Identifier: Apache-2.0
#include "features/queues/queues.h"
#include <algorithm>

namespace chronik::queues {

namespace {

constexpr std::chrono::seconds kResumeInterval{1};

}  // namespace

Status CheckLeads(const partition::Partition* partition) {
  if (partition == nullptr) return Error{ErrorCode::kNotLeader, "the partition is not open on this broker"};
  return partition->replica().writable();
}

void CommitShareEntry(partition::Partition& partition, Bytes entry, Callback<Status> done) {
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kShare;
  proposal.body = std::move(entry);
  const auto shared = std::make_shared<Callback<Status>>(std::move(done));
  const auto proposed = partition.replica().Propose(std::move(proposal), replica::WaitFor::kCommitted,
                                                    [shared](const Status& status) { (*shared)(status); });
  if (!proposed.ok()) (*shared)(proposed.error());
}

Result<std::shared_ptr<Queue>> Queues::Open(GroupId partition, const std::string& group) {
  if (Queue* const known = Find(partition, group); known != nullptr && known->Refresh())
    return known->shared_from_this();
  partition::ShardState& shard = context_.shards.of(partition);
  partition::Partition* const local = shard.Find(partition);
  CHRONIK_RETURN_IF_ERROR(CheckLeads(local));
  CHRONIK_RETURN_IF_ERROR(local->replica().CheckRoom());
  const share::ProgressTable::Row* const row = local->context().state.shares().Find(group);
  if (row == nullptr) return Error{ErrorCode::kInvalidRecordState, "the share group does not consume this partition"};

  const auto queue =
      std::make_shared<Queue>(QueueContext{shard, *local, context_.states[shard.id.value].image,
                                           context_.settings.static_configs, letters_, memory_, holdings_, stalls_,
                                           group, [this, partition] { ResumeLettersIn(partition, kResumeInterval); }},
                              *row);
  ShardOf(partition).queues[partition][group] = queue;
  queue->Start();
  return queue;
}

Queue* Queues::Find(GroupId partition, const std::string& group) {
  CHRONIK_CHECK_THREAD(context_.shards.of(partition).executor);
  const auto& all = ShardOf(partition).queues;
  const auto groups = all.find(partition);
  return groups != all.end() && groups->second.contains(group) ? groups->second.at(group).get() : nullptr;
}

void Queues::DropIfStale(GroupId partition, const std::string& group) {
  if (Queue* const queue = Find(partition, group); queue != nullptr && !queue->Refresh())
    ShardOf(partition).queues[partition].erase(group);
}

void Queues::OnReady(GroupId partition) {
  const partition::Partition* const local = context_.shards.of(partition).Find(partition);
  if (local != nullptr && local->context().state.shares().size() > 0) ResumeLettersIn(partition, Duration(0));
}

void Queues::ResumeLettersIn(GroupId partition, Duration delay) {
  Timer& timer =
      ShardOf(partition).resumptions.try_emplace(partition, context_.shards.of(partition).executor).first->second;
  timer.Start(delay, [this, partition] { ResumeLetters(partition); });
}

// A full disk closes queues and keeps them from opening, and no event tells of its end.
void Queues::ResumeLetters(GroupId partition) {
  const partition::Partition* const local = context_.shards.of(partition).Find(partition);
  if (!CheckLeads(local).ok()) return;
  for (const share::ProgressTable::Row& row : std::vector(local->context().state.shares().rows())) {
    if (std::ranges::any_of(row.progress().runs, &share::Run::is_dead) && !Open(partition, row.group).ok())
      ResumeLettersIn(partition, kResumeInterval);
  }
}

void Queues::OnLeadershipLost(GroupId partition) {
  if (const auto groups = ShardOf(partition).queues.extract(partition)) {
    for (const auto& [group, queue] : groups.mapped()) queue->Close({ErrorCode::kNotLeader, "the leader has changed"});
  }
  ShardOf(partition).resumptions.erase(partition);
}

}  // namespace chronik::queues
