// SPDX-License-Identifier: Apache-2.0
// The name of a thread's current task, so that a stall can be attributed (server/stall_meter.h).
#pragma once

#include <cstdint>
#include <string_view>

namespace chronik {

struct Activity {
  std::string_view name;  // empty: none
  uint32_t slices = 0;    // how often the task has left the rest of its work to a later one
};

inline Activity& CurrentActivity() {
  thread_local Activity activity;
  return activity;
}

// Names the current task, and those that it posts from now on. Timers inherit no name, because a periodic one would
// keep it for ever. `name` becomes a metric's label, so it must be a constant of the program.
inline void NameActivity(std::string_view name) { CurrentActivity().name = name; }

}  // namespace chronik
