// SPDX-License-Identifier: Apache-2.0
// What the partitions of a shard tell the layers above. All calls run on the partition's shard.
#pragma once

#include <cstdint>

#include "kernel/base/overrun.h"
#include "kernel/base/result.h"
#include "kernel/model/leader_claim.h"
#include "kernel/model/partition_ref.h"

namespace chronik::partition {

class Partition;

class PartitionEvents {
 public:
  virtual ~PartitionEvents() = default;

  // The partition is about to start. It stays valid until OnClosing.
  virtual void OnOpening(Partition&) {}
  virtual void OnOpenFailed(GroupId, const Error&) {}
  // The replica has opened, and takes no part any more.
  virtual void OnFailed(GroupId) {}
  virtual void OnClosing(GroupId) {}

  // The local replica leads; repeated when the claim changes.
  virtual void OnLeading(GroupId, const model::LeaderClaim&) {}
  // It leads, has applied all committed entries, and can write.
  virtual void OnReady(GroupId) {}
  virtual void OnLeadershipLost(GroupId) {}
  // It leads, and has refused a fetch of deleted records.
  virtual void OnOverrun(const Overrun&) {}

  // The group has committed the voters of this reassignment. Repeated until SetMembers ends the reassignment.
  virtual void OnSettled(const model::PartitionRef&, uint32_t /*move*/) {}
  // The leader of this term wants to change the voters. Repeated until ReplicaSet::ConfirmMembers.
  virtual void OnMembersInDoubt(GroupId, Term) {}
};

}  // namespace chronik::partition
