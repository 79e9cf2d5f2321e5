// SPDX-License-Identifier: Apache-2.0
// Freezes the partitions of a topic that is being deleted, and ends a deletion that nobody pursues any more.
// metadata/deletion_attempt.h has the rules. Time decides only when an attempt is abandoned, which is always safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "kernel/controller/main/controller.h"
#include "kernel/partition/partition.h"

namespace chronik::undelete {

// All calls run on the partition's shard.
class Freezer {
 public:
  explicit Freezer(controller::Controller& controller);

  // Only a leader writes the freeze into the log.
  void Freeze(partition::Partition& replica, uint64_t attempt);

  // A new leader takes over the watch of a freeze that it finds in the log.
  void OnReady(GroupId group);
  void Forget(GroupId group) { WatchesBeside(group).erase(group); }

 private:
  // The watch over a frozen partition that this node leads.
  struct Watch {
    explicit Watch(Executor& executor) : silence(executor) {}
    Timer silence;
    bool proposing = false;
  };
  using Watches = std::map<GroupId, Watch>;

  Watch& RenewWatch(partition::Partition& leader);
  void OnSilence(partition::Partition& leader);
  void Abandon(const TopicId& topic, uint64_t attempt);  // on shard 0
  Watches& WatchesBeside(GroupId group) { return watches_[context_.shards.of(group).id.value]; }

  controller::Controller& controller_;
  controller::Context& context_;
  std::vector<Watches> watches_;  // by shard
  std::set<TopicId> abandoning_;  // shard 0 only
};

}  // namespace chronik::undelete
