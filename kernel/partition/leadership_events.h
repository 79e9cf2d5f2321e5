// SPDX-License-Identifier: Apache-2.0
// Records when a replica gains or loses the leadership, or its ISR changes, with the cause as far as it knows it.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "kernel/partition/partition_context.h"

namespace chronik::partition {

class LeadershipEvents {
 public:
  explicit LeadershipEvents(const PartitionContext& context) : context_(context) {}

  // `cause` is a constant of the program. It is forgotten if the transfer does not follow soon.
  void OnTransfer(const char* cause);
  void OnFollowing(NodeId leader) { previous_ = leader; }
  void OnElected(std::optional<Duration> without_leader);
  void OnLost(Term term);
  void OnInSync(const std::set<NodeId>& nodes);

 private:
  const PartitionContext& context_;
  NodeId previous_;  // the latest leader, if that was another node
  Term led_;
  const char* cause_ = nullptr;
  Instant cause_until_ = Instant::min();
  uint32_t in_sync_ = 0;
  uint32_t in_sync_peak_ = 0;  // of this term
};

}  // namespace chronik::partition
