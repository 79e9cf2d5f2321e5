// SPDX-License-Identifier: Apache-2.0
// The leader and the ISR of each partition.
//
// The table holds the current claim of every node that says it leads, and the highest epoch wins. A leader withdraws
// its claim when it steps down. The result thus depends only on the present claims and not on their order of arrival,
// so nodes that hear the same leaders agree, whether they hold a replica or not.
#pragma once

#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "kernel/model/leader_claim.h"
#include "kernel/model/partition_ref.h"

namespace chronik::membership {

class LeaderTable {
 public:
  void Set(NodeId node, GroupId group, const model::LeaderClaim& claim);
  void Withdraw(NodeId node, GroupId group);
  void WithdrawAll(NodeId node);
  void Forget(GroupId group) { entries_.erase(group); }

  // Grows whenever a claim may have changed, so that periodic scans can be skipped.
  uint64_t version() const { return version_; }

  // Without a leader, the epoch is the highest that was claimed.
  model::LeaderInfo leader(GroupId group) const;
  // The pointers are null if there is no such claim, and valid until the table changes.
  const model::LeaderClaim* winner(GroupId group) const;
  const model::LeaderClaim* ClaimOf(NodeId node, GroupId group) const;
  std::map<GroupId, model::LeaderClaim> ClaimsOf(NodeId node) const;

 private:
  using Claim = std::pair<NodeId, model::LeaderClaim>;

  struct Entry {
    std::vector<Claim> claims;  // ascending by epoch and node; usually one
    int32_t highest_epoch = -1;
  };

  std::unordered_map<GroupId, Entry> entries_;
  uint64_t version_ = 0;
};

}  // namespace chronik::membership
