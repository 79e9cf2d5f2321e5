// SPDX-License-Identifier: Apache-2.0
// The pure parts of compaction: which entries become gaps, when a pass is due, and which shard gets the memory.
#include "kernel/partition/gap_planner.h"

#include <gtest/gtest.h>

#include "kernel/log/gap.h"
#include "kernel/partition/cleaner_memory.h"
#include "kernel/partition/compaction_progress.h"
#include "kernel/records/builder.h"
#include "kernel/records/compaction.h"
#include "kernel/records/control.h"

namespace chronik::partition {
namespace {

// A letter for each entry: r has a record, e is empty, m is a marker, g a gap, and E is empty and begins a term.
// Returns the indexes of the new gaps.
std::string PlannedGaps(const std::string& log, uint64_t batches_before, uint64_t markers_before,
                        const records::ProducerStateTable& producers = records::ProducerStateTable()) {
  const share::ProgressTable shares;
  GapPlanner planner({LogIndex(batches_before), LogIndex(markers_before), Offset(std::ssize(log))}, producers, shares);
  std::vector<log::Entry> gaps;
  raft::EntryMeta meta{LogIndex(0), Term(1), Offset(-1), 1};
  for (const char letter : log) {
    meta = {meta.index + 1,
            meta.term + (letter == 'E' ? 1 : 0),
            meta.next_offset(),
            1,
            0,
            letter == 'g' ? raft::EntryKind::kGap : raft::EntryKind::kData};
    Bytes body = records::BuildEmptyBatch(1);
    if (letter == 'r') body = records::BatchBuilder().Add({}, AsBytes("key"), AsBytes("value")).Build();
    if (letter == 'm') body = records::BuildEndMarker(ProducerId(7), 0, {}, {});
    planner.Add({meta, -1, body}, gaps);
  }
  planner.EndGap(gaps);
  std::string out;
  for (const log::Entry& gap : gaps) {
    EXPECT_EQ(gap.meta.offset_count, gap.meta.skipped + 1);
    out += std::to_string(gap.meta.first_index().value) + "-" + std::to_string(gap.meta.index.value) + " ";
  }
  return out;
}

TEST(GapPlanner, MergesWhatNobodyNeeds) {
  EXPECT_EQ(PlannedGaps("emgremr", 99, 99), "1-3 5-6 ");
  EXPECT_EQ(PlannedGaps("ememer", 99, 3), "1-3 5-5 ");
  EXPECT_EQ(PlannedGaps("eeeer", 3, 0), "1-2 ");
  EXPECT_EQ(PlannedGaps("eeEer", 99, 99), "1-2 3-4 ");
  EXPECT_EQ(PlannedGaps("grggr", 99, 99), "3-4 ");
  EXPECT_EQ(PlannedGaps("emem", 99, 99), "1-3 ");
  EXPECT_EQ(PlannedGaps(std::string(log::kGapSpanMax + 2, 'e'), 1 << 20, 0), "1-65536 65537-65537 ");
}

TEST(GapPlanner, KeepsTheStartAndTheLastUpdateOfAShareGroup) {
  share::ProgressTable shares;
  std::vector<log::Entry> entries;
  for (LogIndex index(1); index <= LogIndex(5); ++index) {
    const share::Progress progress{Offset(std::ssize(entries))};
    const Bytes body = entries.empty() ? share::ProgressTable::StartEntry("g", 1, progress)
                                       : share::ProgressTable::UpdateEntry(LogIndex(1), progress);
    ASSERT_TRUE(shares.Apply(index, body).ok());
    entries.push_back({{index, Term(1), Offset(9), 0, 0, raft::EntryKind::kShare}, -1, body});
  }
  const records::ProducerStateTable producers;
  GapPlanner planner({LogIndex(99), LogIndex(99), Offset(10)}, producers, shares);
  std::vector<log::Entry> gaps;
  for (const log::Entry& entry : entries) planner.Add(entry, gaps);
  ASSERT_EQ(gaps.size(), 1U);
  EXPECT_EQ(gaps.front().meta.first_index(), LogIndex(2));
  EXPECT_EQ(gaps.front().meta.index, LogIndex(4));
}

TEST(GapPlanner, KeepsTheLastMarkerOfAKnownProducer) {
  records::ProducerStateTable producers;
  producers.AppendPending(
      {.producer_id = ProducerId(7), .epoch = 0, .base_offset = Offset(3), .kind = records::BatchKind::kCommit});
  producers.Commit(Offset(6));
  EXPECT_EQ(PlannedGaps("ememer", 99, 99, producers), "1-3 5-5 ");
  producers.ForgetOldest();
  EXPECT_EQ(PlannedGaps("ememer", 99, 99, producers), "1-5 ");
}

TEST(CompactionProgress, MarkersWaitForDeleteRetentionAcrossARestart) {
  const auto at = [](int ms) { return WallTime(std::chrono::milliseconds(ms)); };
  metadata::TopicSettings settings;
  settings.delete_retention_ms = 1000;
  CompactionProgress progress;
  progress.compacted = LogIndex(500);
  progress.cleared = true;
  progress.dirty_since = at(3);
  progress.tombstones = {at(4), LogIndex(5)};
  progress.leftovers = {1, 100, 2};
  progress.ExpireMarkers(settings, at(10));
  EXPECT_EQ(CompactionProgress::Decode(progress.Encode()), progress);
  progress.ExpireMarkers(settings, at(1010));
  EXPECT_FALSE(progress.HasLeftoversToMerge(10'000, 0));
  progress.ExpireMarkers(settings, at(1011));
  EXPECT_TRUE(progress.HasLeftoversToMerge(10'000, 0));
  EXPECT_FALSE(progress.HasLeftoversToMerge(10'000'000, 0));
}

TEST(CleanerMemory, LendsInTurnAndNeverDelaysASmallPass) {
  CleanerMemory memory(3200, 4);
  EXPECT_EQ(memory.Borrow(ShardId(0), 1000), 1000U);
  EXPECT_FALSE(memory.Borrow(ShardId(1), 9999));
  EXPECT_FALSE(memory.Borrow(ShardId(2), 200));
  EXPECT_EQ(memory.Borrow(ShardId(3), 100), 100U);
  memory.Release(ShardId(0));
  EXPECT_EQ(memory.Borrow(ShardId(1), 9999), 2900U);
  EXPECT_FALSE(memory.Borrow(ShardId(2), 200));
  memory.Release(ShardId(1));
  EXPECT_EQ(memory.Borrow(ShardId(2), 200), 200U);
}

}  // namespace
}  // namespace chronik::partition
