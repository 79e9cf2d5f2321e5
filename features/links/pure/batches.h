// SPDX-License-Identifier: Apache-2.0
// The batches of a source. Unlike those of a producer, they include markers and what compaction has left.
#pragma once

#include <vector>

#include "kernel/records/compaction.h"

namespace chronik::link {

// Returns up to `count_max` batches that ascend from `from` and end by `end`, with every record checked. One bad batch
// fails all, because no checksum covers base offsets, and the wrong one of two that overlap is not known.
Result<std::vector<Bytes>> CheckBatches(const Bytes& fetched, Offset from, Offset end, size_t count_max,
                                        size_t decompressed_bytes_max);

// Tells apart the batches that two histories have at an offset. It is 0 for one that compaction has changed.
uint32_t Fingerprint(const records::BatchView& batch);
// Compaction of either log may have cleared the transactional flag since the fingerprint was taken.
bool HasFingerprint(const records::BatchView& batch, uint32_t fingerprint);

}  // namespace chronik::link
