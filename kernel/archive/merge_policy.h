// SPDX-License-Identifier: Apache-2.0
// Chooses small chunks to merge, so that the manifest of a quiet partition grows with its data and not with its
// uploads.
//
// Neighbours are grouped up to the limits. A group that can grow no more is merged whole. In the last group, a merge
// has to make every chunk at least four times as large, so a record is copied only a few times.
#pragma once

#include <cstdint>
#include <span>

#include "kernel/archive/chunk.h"
#include "kernel/archive/options.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::archive {

struct MergeLimits {
  uint64_t bytes = 0;  // 0: nothing is merged
  int64_t span_ms = 0;
};

// Retention advances by whole chunks, so a chunk covers at most an eighth of it, and no more than a segment would.
// `on_disk`: the local retention of a tiered topic still applies to the chunks.
MergeLimits MergeLimitsOf(const metadata::TopicSettings& settings, const Options& options, bool on_disk);

// The oldest run that is worth merging; empty if there is none. The first chunk only tells when the second one begins.
std::span<const Chunk> ChooseMerge(std::span<const Chunk> chunks, const MergeLimits& limits, size_t count_min);

}  // namespace chronik::archive
