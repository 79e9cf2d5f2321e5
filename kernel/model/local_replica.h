// SPDX-License-Identifier: Apache-2.0
// A replica that the metadata assigns to this node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/model/partition_ref.h"

namespace chronik::model {

// The members of a partition of a stretched cluster, besides its voters. Lists of members ascend.
struct DatacenterRoles {
  std::vector<ReplicaId> learners;
  std::vector<ReplicaId> joining;  // the learners that the move in progress adds
  std::vector<ReplicaId> leaving;  // the members that it removes
  std::vector<NodeId> home;        // the voters in the preferred leader's datacenter
  friend bool operator==(const DatacenterRoles&, const DatacenterRoles&) = default;
};

struct LocalReplica {
  PartitionRef ref;
  std::string topic;
  metadata::TopicSettings settings;
  ReplicaId self;                   // this node as a member of the Raft group
  std::vector<ReplicaId> founders;  // the group's first voters; empty if this replica joins later
  std::vector<ReplicaId> members;   // the voters that the group should have, ascending
  std::optional<uint32_t> move;     // the number of the reassignment in progress
  uint32_t priority = 0;            // position in the assignment; 0 is the preferred leader
  std::optional<DatacenterRoles> roles = {};
  bool rejoined = false;  // the node has left the partition before
  std::string storage_class = {};
};

}  // namespace chronik::model
