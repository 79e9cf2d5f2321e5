// SPDX-License-Identifier: Apache-2.0
// Chunks and manifests for tests.
#pragma once

#include <cstdint>

#include "kernel/archive/manifest.h"

namespace chronik::archive {

// Each entry has one record and 100 bytes; entry n has offset n - 1 and timestamp 1000 n.
inline Chunk ChunkOf(uint64_t first, uint64_t last, bool verified = true) {
  Chunk chunk;
  chunk.first = LogIndex(first);
  chunk.last = LogIndex(last);
  chunk.first_term = chunk.last_term = chunk.uploaded_in = Term(1);
  chunk.base_offset = Offset(static_cast<int64_t>(first) - 1);
  chunk.next_offset = Offset(static_cast<int64_t>(last));
  chunk.max_timestamp = 1000 * static_cast<int64_t>(last);
  chunk.log_bytes = 100 * (last - first + 1);
  chunk.index_bytes = 20;
  chunk.object_bytes = chunk.log_bytes + chunk.index_bytes;
  chunk.verified = verified;
  return chunk;
}

inline Position PositionAt(uint64_t index) { return {LogIndex(index), Term(1), Offset(static_cast<int64_t>(index))}; }

inline Change Adding(const Manifest& manifest, const Chunk& chunk) {
  return {manifest.version, manifest.start, PositionAt(chunk.last.value), chunk};
}

// `count` chunks of ten entries.
inline Manifest ManifestOf(uint64_t count, bool verified = true) {
  Manifest manifest;
  for (uint64_t i = 0; i < count; ++i)
    manifest.Apply(Adding(manifest, ChunkOf(10 * i + 1, 10 * i + 10, verified)), Term(1));
  return manifest;
}

}  // namespace chronik::archive
