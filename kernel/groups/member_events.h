// SPDX-License-Identifier: Apache-2.0
// The events that explain why a group rebalances, and what it has missed.
#pragma once

#include <chrono>
#include <format>
#include <string>

#include "kernel/base/clock.h"
#include "kernel/base/event.h"

namespace chronik::groups {

inline constexpr EventKind kMemberJoined{"group", "member_joined"};
inline constexpr EventKind kMemberRejoined{"group", "member_rejoined"};
inline constexpr EventKind kMemberLeft{"group", "member_left"};
inline constexpr EventKind kMemberTimedOut{"group", "member_timed_out"};
inline constexpr EventKind kMemberRemoved{"group", "member_removed"};
inline constexpr EventKind kRebalanced{"group", "rebalanced"};
inline constexpr EventKind kRecordsMissed{"group", "records_missed"};

inline std::string TextOf(Duration timeout) { return std::format("{} ms", timeout / std::chrono::milliseconds(1)); }

// `reason` is the client's own, and may be empty (KIP-800).
inline std::string WithReason(const std::string& action, const std::string& reason) {
  return reason.empty() ? action : action + "; it says: " + reason;
}

}  // namespace chronik::groups
