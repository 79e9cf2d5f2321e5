// SPDX-License-Identifier: Apache-2.0
// Has a shard's replicas read their tiers in turn, so that a wrong sink shows before a consumer meets it.
#pragma once

#include <algorithm>
#include <ranges>
#include <vector>

#include "kernel/partition/shard_state.h"

namespace chronik::partition {

class TierProber {
 public:
  TierProber(ShardState& shard, Duration interval) : shard_(shard), interval_(interval), timer_(shard.executor) {}

  void Start() {
    timer_.Start(interval_, [this] { Probe(); });
  }
  void Stop() { timer_.Cancel(); }

 private:
  // One request while all is well. Each failure adds two, so a fault of the whole sink is soon known for all replicas.
  void Probe() {
    constexpr size_t kSuspectsMax = 64;
    std::vector<GroupId> suspects;
    std::vector<GroupId> others;
    for (const auto& [group, partition] : shard_.partitions) {
      const PartitionArchive& archive = partition->archive();
      if (archive.has_tier() && archive.enabled() && !archive.stalled())
        (archive.tier_suspect() ? suspects : others).push_back(group);
    }
    const size_t count = std::min(suspects.size(), kSuspectsMax);
    ProbeInTurn(suspects, count, last_suspect_);
    ProbeInTurn(others, count + 1, last_other_);
    timer_.Start(count > 0 ? interval_ / 4 : interval_, [this] { Probe(); });
  }

  void ProbeInTurn(std::vector<GroupId>& groups, size_t count, GroupId& last) {
    std::ranges::sort(groups);
    std::ranges::rotate(groups, std::ranges::upper_bound(groups, last));
    for (const GroupId group : groups | std::views::take(count)) {
      shard_.Find(group)->archive().ProbeTier();
      last = group;
    }
  }

  ShardState& shard_;
  const Duration interval_;
  GroupId last_suspect_;
  GroupId last_other_;
  Timer timer_;
};

}  // namespace chronik::partition
