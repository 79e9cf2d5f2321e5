// SPDX-License-Identifier: Apache-2.0
// Goal: merging keeps the manifest of a quiet partition short, copies little, and respects retention.
#include <gtest/gtest.h>

#include <algorithm>

#include "kernel/archive/merge_policy.h"
#include "kernel/archive/test_chunks.h"

namespace chronik::archive {
namespace {

constexpr int64_t kQuarterHourMs = 900'000;
constexpr uint64_t kChunksOfAYear = 35'040;

struct Year {
  Manifest manifest;
  uint64_t copies = 0;  // of single uploads
  uint64_t merges = 0;
  uint64_t widest = 0;
};

// One entry every quarter of an hour.
Year Trickle(const metadata::TopicSettings& settings, uint64_t uploads) {
  Year year;
  const auto add = [&year](uint64_t first, uint64_t last) {
    Chunk chunk = ChunkOf(first, last);
    chunk.max_timestamp = kQuarterHourMs * static_cast<int64_t>(last);
    EXPECT_TRUE(year.manifest.Apply(Adding(year.manifest, chunk), Term(1)));
    year.widest = std::max(year.widest, last - first + 1);
  };
  const Options options;
  const auto choose = [&] {
    return ChooseMerge(year.manifest.chunks, MergeLimitsOf(settings, options, true), options.merged_chunks_min);
  };
  for (uint64_t index = 1; index <= uploads; ++index) {
    add(index, index);
    for (auto run = choose(); !run.empty(); run = choose()) {
      ++year.merges;
      year.copies += run.back().last - run.front().first + 1;
      add(run.front().first.value, run.back().last.value);
    }
  }
  return year;
}

TEST(MergePolicyTest, AYearOfATrickleTakesAChunkAWeek) {
  const Year year = Trickle({.retention_ms = -1}, kChunksOfAYear);
  EXPECT_LT(year.manifest.chunks.size(), 80U);
  EXPECT_LT(year.copies, 4 * kChunksOfAYear);
  EXPECT_LT(year.merges, kChunksOfAYear / 14);
}

TEST(MergePolicyTest, EachRetentionBoundsAChunk) {
  for (const metadata::TopicSettings& settings :
       std::initializer_list<metadata::TopicSettings>{{.retention_ms = 80 * kQuarterHourMs},
                                                      {.retention_bytes = 8000},
                                                      {.tiered = true, .local_retention_ms = 80 * kQuarterHourMs},
                                                      {.tiered = true, .local_retention_bytes = 8000},
                                                      {.segment_ms = 10 * kQuarterHourMs}})
    EXPECT_EQ(Trickle(settings, 300).widest, 10U);
}

TEST(MergePolicyTest, ChunksOfDifferentKindsStayApart) {
  for (const auto change :
       {+[](Chunk& chunk) { chunk.verified = false; }, +[](Chunk& chunk) { chunk.compactable = true; },
        +[](Chunk& chunk) { chunk.origin = "other"; }, +[](Chunk& chunk) { chunk.log_bytes = 300'000; }}) {
    Manifest manifest = ManifestOf(40);
    change(manifest.chunks[10]);
    EXPECT_EQ(ChooseMerge(manifest.chunks, {1'000'000, INT64_MAX}, 16).size(), 9U);
  }
}

}  // namespace

}  // namespace chronik::archive
