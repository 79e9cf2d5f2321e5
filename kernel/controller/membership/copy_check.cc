// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/copy_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/base/mutation.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::milliseconds kCopyCheckInterval{200};

bool HasReachedFloor(const raft::RaftGroup* raft) { return raft != nullptr && !raft->is_below_floor(); }

// The replicas that are below their floors, or not open yet.
std::vector<GroupId> GroupsBelowFloor(const partition::ShardState& shard) {
  std::vector<GroupId> groups;
  for (const auto& [group, floor] : shard.floors) {
    if (shard.Find(group) == nullptr) groups.push_back(group);
  }
  for (const auto& [group, partition] : shard.partitions) {
    if (!HasReachedFloor(partition->replica().raft())) groups.push_back(group);
  }
  return groups;
}

bool HoldsReplicaOf(const metadata::MetadataImage& image, NodeId node, GroupId group) {
  const auto place = image.FindGroup(group);
  return place && planner::IsHeldBy(image.FindTopic(place->topic)->partitions[place->partition.value], node);
}

}  // namespace

// A node without a generation joins as a new member, which has promised nothing.
bool IsUncheckedCopy(const model::Life& life) {
  return life.copied && life.generation && !CHRONIK_MUTANT(copy_starts_like_the_original);
}

void CopyCheck::Start() {
  if (identity_.life().copied) timer_.Start(kCopyCheckInterval, [this] { AskShards(); });
}

void CopyCheck::AskShards() {
  using Groups = std::vector<GroupId>;
  auto judge = [this](const std::vector<Groups>& by_shard) {
    if (!context_.serving()) return;
    const auto is_held = [this](GroupId group) { return HoldsReplicaOf(*metadata_.image(), context_.self(), group); };
    const auto waits = [&is_held](const Groups& groups) { return std::ranges::any_of(groups, is_held); };
    HasReachedFloor(metadata_.raft()) && std::ranges::none_of(by_shard, waits) ? Finish() : Start();
  };
  GatherAll<Groups>(context_.shards.size(), std::move(judge), [this](size_t i, Callback<Groups> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot),
           [&shard](auto answer) { answer(GroupsBelowFloor(shard)); });
  });
}

void CopyCheck::Finish() {
  if (context_.settings.clustered())
    CHRONIK_LOG(kInfo) << "the data directory was copied, and its replicas have caught up with the others";
  model::Life life = identity_.life();
  life.copied = false;
  identity_.Update(std::move(life));
}

}  // namespace chronik::controller
