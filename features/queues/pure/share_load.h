// SPDX-License-Identifier: Apache-2.0
// The leader of one partition of a share group and the work there, as its reports show them. Pure, and not stored.
#pragma once

#include <chrono>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/groups/share_types.h"

namespace chronik::groups {

inline constexpr std::chrono::seconds kShareLoadInterval{2};  // between reports, while members can be moved

class ShareLoad {
 public:
  // Returns whether one of the values below has changed.
  bool Note(const share::Report& report, Instant now);

  NodeId leader() const { return leader_; }
  // Records were in progress lately.
  bool busy() const { return busy_until_.has_value(); }
  // Records have waited for a member from one report to the next, lately, and were not about to be done.
  bool backlog() const { return backlog_until_.has_value(); }
  // Records have waited for long while no member took any, lately. A member that hangs still sends heartbeats.
  bool neglected() const { return neglected_until_.has_value(); }

 private:
  NodeId leader_;
  std::optional<Offset> start_;
  uint64_t lag_ = 0;
  std::optional<Instant> waiting_since_;
  std::optional<Instant> busy_until_;
  std::optional<Instant> backlog_until_;
  std::optional<Instant> untouched_since_;
  std::optional<Instant> neglected_until_;
};

}  // namespace chronik::groups
