// SPDX-License-Identifier: Apache-2.0
// The events that explain why an application does not run. kernel/groups/member_events.h has those of rebalances.
#pragma once

#include "kernel/base/event.h"

namespace chronik::streams {

inline constexpr EventKind kNotReady{"group", "not_ready"};
inline constexpr EventKind kMemberRefused{"group", "member_refused"};

}  // namespace chronik::streams
