// SPDX-License-Identifier: Apache-2.0
// Which shard owns a Raft group. Any thread may use it to find a shard's id and executor.
#pragma once

#include <memory>
#include <vector>

#include "kernel/partition/shard_state.h"

namespace chronik::partition {

class ShardMap {
 public:
  explicit ShardMap(const std::vector<std::unique_ptr<ShardState>>& shards) : shards_(shards) {}

  ShardState& of(GroupId group) const { return *shards_[group == kMetaGroup ? 0 : group.value % shards_.size()]; }
  ShardState& at(ShardId id) const { return *shards_[id.value]; }
  size_t size() const { return shards_.size(); }
  auto begin() const { return shards_.begin(); }
  auto end() const { return shards_.end(); }

  // Runs `work(Partition*)` on the group's shard. The pointer is null if the partition is not open there.
  template <class Work>
  void Post(GroupId group, Work work) const {
    ShardState& shard = of(group);
    shard.executor.Post([&shard, group, work = std::move(work)]() mutable { work(shard.Find(group)); });
  }

 private:
  const std::vector<std::unique_ptr<ShardState>>& shards_;
};

}  // namespace chronik::partition
