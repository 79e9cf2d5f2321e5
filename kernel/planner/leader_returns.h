// SPDX-License-Identifier: Apache-2.0
// Decides when a leader hands a partition back to its preferred replica, the first of the assignment.
//
// The preferred replica must have been fit to lead for a delay without a break. The delay doubles with each recent
// attempt for the partition, so a node that flaps, or fails to take over, is tried ever more rarely.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/metadata/image.h"

namespace chronik::planner {

struct Handover {
  GroupId group;
  NodeId to;
  bool urgent = false;    // the leader is in maintenance
  bool homeward = false;  // the leader is in another datacenter, where not even an operator's transfer keeps it
  friend bool operator==(const Handover&, const Handover&) = default;
};

// Whether the node is in another datacenter than the preferred replica.
bool IsAwayFromHome(const metadata::MetadataImage& image, const metadata::Partition& partition, NodeId node);

// The replica that the leader `self` should hand over to, if any: the preferred one, or from another datacenter any
// at home. `is_fit` tells whether a replica is in sync and works.
std::optional<Handover> ChooseSuccessor(const metadata::MetadataImage& image, const metadata::Partition& partition,
                                        NodeId self, const std::function<bool(NodeId)>& is_fit);

class LeaderReturns {
 public:
  static constexpr size_t kHandoversPerRound = 512;
  static constexpr std::chrono::minutes kLongestDelay{5};
  static constexpr std::chrono::minutes kAttemptsRemembered{10};

  explicit LeaderReturns(Duration delay) : delay_(delay) {}

  // An operator transfers the partition to this node. It stays here for as long as this node leads it, provided that it
  // does by `deadline`.
  void Keep(GroupId group, Instant deadline) { kept_[group] = deadline; }

  // One round: takes all handovers that are possible now, and returns those to begin.
  std::vector<Handover> Due(const std::vector<Handover>& possible, const std::function<bool(GroupId)>& leads,
                            Instant now);

 private:
  struct Wait {
    Instant since;
    Instant last_attempt;
    uint32_t attempts = 0;
    uint64_t round = 0;  // the last one in which the handover was possible
  };

  Duration DelayAfter(uint32_t attempts) const;

  const Duration delay_;
  std::map<GroupId, Instant> kept_;
  std::map<GroupId, Wait> waits_;
  uint64_t round_ = 1;
};

}  // namespace chronik::planner
