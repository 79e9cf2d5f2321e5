// SPDX-License-Identifier: Apache-2.0
// A loop that takes on more threads when it falls behind.
#pragma once

#include <cstddef>
#include <functional>

namespace chronik_log_wal {

// Calls `step` with 0 to `count` - 1. Once `behind` holds, up to `threads` threads share the rest, the caller among
// them. Returns the first errno of a step, after which no further step begins, and only when no step runs any more.
int ParallelLoop(size_t count, size_t threads, const std::function<bool()>& behind,
                 const std::function<int(size_t)>& step);

}  // namespace chronik_log_wal
