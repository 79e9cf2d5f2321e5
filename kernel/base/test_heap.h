// SPDX-License-Identifier: Apache-2.0
// The allocator's statistics, for tests of memory use.
#pragma once

#include <malloc.h>

namespace chronik {

// Before glibc 2.33 the fields are of type int, which holds what a test allocates.
inline auto HeapStatistics() {
#if __GLIBC_PREREQ(2, 33)
  return ::mallinfo2();
#else
  return ::mallinfo();
#endif
}

}  // namespace chronik
