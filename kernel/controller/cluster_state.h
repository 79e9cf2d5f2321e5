// SPDX-License-Identifier: Apache-2.0
// One shard's copy of what the controller knows. The shard reads it without locks; Context::Publish changes it.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "kernel/membership/leader_table.h"
#include "kernel/metadata/image.h"

namespace chronik::controller {

struct ClusterState {
  // True for this node and for those connected to it.
  bool IsAlive(NodeId node) const { return node == self || connected.contains(node); }
  model::LeaderInfo leader(GroupId group) const { return leaders.leader(group); }
  bool HasLiveLeader(GroupId group) const { return IsAlive(leader(group).leader); }
  // The ISR, leader included; empty if it is not known.
  std::vector<NodeId> in_sync(GroupId group) const;
  // Differs whenever the metadata or a leader's claim may have changed.
  std::pair<uint64_t, uint64_t> version() const { return {image->version(), leaders.version()}; }

  NodeId self;
  metadata::ImagePtr image = metadata::MetadataImage::Empty();  // empty until the node serves
  membership::LeaderTable leaders = {};
  std::set<NodeId> connected = {};
  std::set<NodeId> foreign = {};  // peers of other clusters, whose messages are dropped
  // The losses that the leaders of each partition have announced. They outlast the claims.
  std::map<GroupId, LogLosses> losses = {};
  uint64_t losses_version = 0;  // grows with each change of them
};

}  // namespace chronik::controller
