// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/merge_policy.h"

#include <algorithm>

namespace chronik::archive {
namespace {

constexpr int64_t kChunksPerRetention = 8;
constexpr uint64_t kMergeGrowth = 4;
constexpr size_t kMergedChunksMax = 256;  // uploads wait for a merge

// The length of the group that begins with chunks[1].
size_t GroupSize(std::span<const Chunk> chunks, const MergeLimits& limits) {
  uint64_t bytes = 0;
  size_t size = 0;
  for (const Chunk& chunk : chunks.subspan(1, std::min(chunks.size() - 1, kMergedChunksMax))) {
    bytes += chunk.log_bytes;
    const bool alike = chunk.verified == chunks[1].verified && chunk.compactable == chunks[1].compactable;
    const bool fits = bytes <= limits.bytes && chunk.log_bytes <= limits.bytes / kMergeGrowth &&
                      chunk.max_timestamp - std::max<int64_t>(chunks[0].max_timestamp, 0) <= limits.span_ms;
    if (!alike || !fits || !chunk.origin.empty()) break;
    ++size;
  }
  return size;
}

std::span<const Chunk> WithoutLargeFront(std::span<const Chunk> group) {
  uint64_t bytes = 0;
  for (const Chunk& chunk : group) bytes += chunk.log_bytes;
  for (; !group.empty() && kMergeGrowth * group.front().log_bytes > bytes; group = group.subspan(1))
    bytes -= group.front().log_bytes;
  return group;
}

}  // namespace

MergeLimits MergeLimitsOf(const metadata::TopicSettings& settings, const Options& options, bool on_disk) {
  const auto bound = [&](int64_t most, int64_t total, int64_t local) {
    if (total >= 0) most = std::min(most, total / kChunksPerRetention);
    return on_disk && settings.tiered && local >= 0 ? std::min(most, local / kChunksPerRetention) : most;
  };
  return {static_cast<uint64_t>(bound(static_cast<int64_t>(options.chunk_bytes), settings.retention_bytes,
                                      settings.local_retention_bytes)),
          bound(settings.segment_ms, settings.retention_ms, settings.local_retention_ms)};
}

std::span<const Chunk> ChooseMerge(std::span<const Chunk> chunks, const MergeLimits& limits, size_t count_min) {
  while (chunks.size() > 2 && limits.bytes > 0) {
    const std::span<const Chunk> group = chunks.subspan(1, GroupSize(chunks, limits));
    if (group.size() + 1 == chunks.size()) {
      const std::span<const Chunk> run = WithoutLargeFront(group);
      return run.size() >= count_min ? run : run.first(0);
    }
    if (group.size() >= std::max<size_t>(count_min / kMergeGrowth, 2)) return group;
    chunks = chunks.subspan(std::max<size_t>(group.size(), 1));
  }
  return {};
}

}  // namespace chronik::archive
