// SPDX-License-Identifier: Apache-2.0
// Slices that are kept for long.
#pragma once

#include <cstddef>

#include "kernel/base/bytes.h"

namespace chronik {

// A slice keeps its whole block in memory, but caches count only the slice, and each shard evicts at its own pace. The
// slice is therefore copied unless its log keeps at least half of the block: `kept_bytes`, the slice included.
inline void DetachIfSmall(Bytes& slice, size_t kept_bytes, size_t block_bytes) {
  if (!slice.empty() && kept_bytes < block_bytes / 2) slice = Bytes::Copy(slice.view());
}

}  // namespace chronik
