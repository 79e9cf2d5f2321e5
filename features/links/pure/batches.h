// SPDX-License-Identifier: Apache-2.0
// The batches of a source. Unlike those of a producer, they include markers and what compaction has left.
#pragma once

#include <vector>

#include "kernel/partition/entries/copied_log.h"
#include "kernel/records/compaction.h"

namespace chronik::link {

// Returns up to `count_max` batches that ascend from `from` and end by `end`, with every record checked. One bad batch
// fails all, because no checksum covers base offsets, and the wrong one of two that overlap is not known.
Result<std::vector<Bytes>> CheckBatches(const Bytes& fetched, Offset from, Offset end, size_t count_max,
                                        size_t decompressed_bytes_max);

}  // namespace chronik::link
