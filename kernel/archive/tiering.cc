// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/tiering.h"

#include <algorithm>
#include <ranges>

namespace chronik::archive {

std::span<const Chunk> RemoteChunks(const Manifest& manifest, Offset from, Offset first_local_offset) {
  if (from >= first_local_offset || manifest.end.offset < first_local_offset) return {};
  const std::span<const Chunk> chunks = manifest.From(from);
  return {chunks.begin(), std::ranges::lower_bound(chunks, first_local_offset, {}, &Chunk::base_offset)};
}

LogIndex FirstLocalIndex(const Manifest& manifest, const LocalLog& log, int64_t bytes, int64_t oldest_timestamp) {
  LogIndex first = log.first_index;
  // A chunk that reaches into the tier cannot be replaced. Its mark does not matter, as a tier holds all tombstones.
  const Chunk* const tier_end = log.has_tier ? manifest.FindByIndex(first - 1) : nullptr;
  if (manifest.HasCompactableFrom(tier_end != nullptr ? tier_end->last + 1 : first)) return first;
  uint64_t left = log.bytes;
  // The uploader's log may have begun a few entries later than this one, with the same record.
  const bool begins_alike = !manifest.chunks.empty() && manifest.chunks.front().base_offset == log.first_offset;
  const LogIndex archived = begins_alike ? std::max(first, manifest.chunks.front().first) : first;
  for (const Chunk* chunk = manifest.FindByIndex(archived); chunk != nullptr; chunk = manifest.FindByIndex(first)) {
    // The log may begin inside the chunk; its share of the bytes is then estimated.
    const double share = static_cast<double>(chunk->last - std::max(first, chunk->first) + 1) /
                         static_cast<double>(chunk->last - chunk->first + 1);
    left -= std::min(left, static_cast<uint64_t>(share * static_cast<double>(chunk->log_bytes)));
    const bool too_much = bytes >= 0 && left >= static_cast<uint64_t>(bytes);
    if (!chunk->verified || !(too_much || chunk->max_timestamp < oldest_timestamp)) break;
    first = chunk->last + 1;
  }
  return first;
}

Offset RetainedStart(std::span<const Chunk> remote, const LocalLog& log, uint64_t bytes) {
  Offset start = log.first_offset;
  uint64_t kept = log.bytes;
  for (const Chunk& chunk : std::views::reverse(remote)) {
    if (kept >= bytes) break;
    start = chunk.base_offset;
    // A chunk that reaches into the local log is partly counted already.
    if (chunk.last < log.first_index) kept += chunk.log_bytes - chunk.internal_bytes;
  }
  return start;
}

}  // namespace chronik::archive
