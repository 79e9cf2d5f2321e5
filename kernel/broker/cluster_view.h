// SPDX-License-Identifier: Apache-2.0
// The cluster as one shard sees it. See broker.h for the threading rules.
#pragma once

#include <vector>

#include "kernel/base/async.h"
#include "kernel/metadata/image.h"
#include "kernel/model/reports.h"
#include "kernel/model/settings.h"

namespace chronik::broker {

class ClusterView {
 public:
  virtual ~ClusterView() = default;

  virtual const model::Settings& settings() const = 0;
  // The committed metadata. Never null.
  virtual metadata::ImagePtr image() const = 0;
  virtual model::LeaderInfo leader(GroupId group) const = 0;
  // The ISR, leader included; empty if it is not known.
  virtual std::vector<NodeId> in_sync(GroupId group) const = 0;
  // True for this node and for those connected to it.
  virtual bool IsAlive(NodeId node) const = 0;

  // Calls back once these groups have live leaders, or after the time that an election should take.
  virtual void AwaitLeaders(std::vector<GroupId> groups, Task done) = 0;
  // Calls back once image() has everything that was committed before the call, through any node.
  virtual void CatchUpWithMetadata(Callback<Status> done) = 0;
  // As the metadata's leader reports it. kNotController and kTimedOut can be retried.
  virtual void DescribeMetadataQuorum(Callback<Result<model::QuorumReport>> done) = 0;
};

}  // namespace chronik::broker
