// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/write_pause.h"

#include <algorithm>
#include <chrono>
#include <memory>

namespace chronik::partition {
namespace {

constexpr std::chrono::seconds kDrainTimeout{5};
constexpr std::chrono::seconds kWritePauseMax{20};  // below the usual request timeout of 30 s
constexpr std::chrono::milliseconds kLeaderPollInterval{10};

}  // namespace

void WritePause::Begin(ShardState& shard, GroupId group) {
  shard.pauses.emplace(group, std::make_shared<WritePause>(shard, group));
}

WritePause* WritePause::Find(const ShardState& shard, GroupId group) {
  const auto found = shard.pauses.find(group);
  return found == shard.pauses.end() ? nullptr : found->second.get();
}

WritePause::WritePause(ShardState& shard, GroupId group)
    : shard_(shard),
      group_(group),
      begun_(shard.executor.Now()),
      led_(shard.Find(group)->replica().soft_state().term),
      deadline_(shard.executor),
      poll_(shard.executor) {
  deadline_.Start(kWritePauseMax, [this] { End(); });
}

// Markers and a coordinator's records are not held, so the log may never be applied to its very end.
bool WritePause::IsDrained() {
  if (shard_.executor.Now() - begun_ >= kDrainTimeout) return true;
  Partition& partition = *shard_.Find(group_);
  if (partition.writer().HasWaitingBatches()) return false;
  const replica::Replica& replica = partition.replica();
  if (!last_appended_) last_appended_ = replica.raft()->last_index();
  return std::min(replica.applied().index, replica.durable_index()) >= *last_appended_;
}

void WritePause::AwaitLeader() {
  poll_.Start(kLeaderPollInterval, [this] {
    Partition* const partition = shard_.Find(group_);
    if (partition == nullptr || partition->replica().closing()) return AwaitLeader();
    replica::Replica& replica = partition->replica();
    const raft::SoftState state = replica.soft_state();
    const bool follows = state.leader != ReplicaId{} && state.role != raft::Role::kLeader;
    if (replica.is_ready() || follows || replica.failed() || replica.writes_refused()) return End();
    if (state.term == (state.role == raft::Role::kCandidate ? led_ + 1 : led_)) replica.ResumeLeadership();
    AwaitLeader();
  });
}

// An answer lets a connection dispatch its next request, which must queue behind those that still wait.
void WritePause::End() {
  if (std::exchange(ending_, true)) return;
  while (!held_.empty()) {
    Task write = std::move(held_.front());
    held_.pop_front();
    write();
  }
  shard_.pauses.erase(GroupId(group_));
}

}  // namespace chronik::partition
