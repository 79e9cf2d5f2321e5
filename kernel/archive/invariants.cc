// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/invariants.h"

#include <algorithm>
#include <format>
#include <optional>
#include <span>

#include "kernel/archive/keys.h"

namespace chronik::archive {
namespace {

std::span<const Chunk> ChunksOverlapping(const Manifest& manifest, LogIndex first, LogIndex last) {
  const auto begin = std::ranges::lower_bound(manifest.chunks, first, {}, &Chunk::last);
  return {begin, std::ranges::upper_bound(begin, manifest.chunks.end(), last, {}, &Chunk::first)};
}

}  // namespace

bool IsNamed(const Manifest& manifest, std::string_view cluster_id, GroupId group, const std::string& key) {
  const std::optional<ParsedKey> parsed = ParseKey(key);
  if (!parsed || parsed->kind != ParsedKey::Kind::kChunk) return key == ManifestKey(cluster_id, group, manifest);
  const Chunk* const chunk = manifest.FindByIndex(LogIndex(parsed->number));
  return chunk != nullptr && key == ChunkKey(cluster_id, group, *chunk);
}

bool IsVerifiedUpTo(const Manifest& manifest, LogIndex first, LogIndex end) {
  return manifest.FindByIndex(end - 1) != nullptr &&
         std::ranges::all_of(ChunksOverlapping(manifest, first, end - 1), &Chunk::verified);
}

bool KeepsReadableRecords(const Manifest& manifest, const Change& change, Offset log_start) {
  return change.start <= std::max(manifest.start, log_start);
}

Status ValidateChange(const Manifest& manifest, const Change& change, Offset log_start) {
  if (!DecodeChange(EncodeChange(change)).ok())
    return Error{ErrorCode::kCorrupt, "the entries that were read for a chunk contradict each other"};
  if (!KeepsReadableRecords(manifest, change, log_start)) {
    return Error{ErrorCode::kCorrupt,
                 std::format("an upload would move the archive's start to offset {}, beyond the log start {}",
                             change.start.value, log_start.value)};
  }
  const std::optional<Chunk>& added = change.chunk;
  if (added && !added->verified &&
      std::ranges::any_of(ChunksOverlapping(manifest, added->first, added->last), &Chunk::verified)) {
    return Error{ErrorCode::kCorrupt,
                 std::format("the chunk from offset {} was not read back, but would replace one that was",
                             added->base_offset.value)};
  }
  return {};
}

}  // namespace chronik::archive
