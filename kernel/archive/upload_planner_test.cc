// SPDX-License-Identifier: Apache-2.0
// Goal: a leader uploads when the settings say so, and does nothing while its partition is idle. Method: the planner
// alone.
#include "kernel/archive/upload_planner.h"

#include <gtest/gtest.h>

#include "kernel/archive/test_chunks.h"

namespace chronik::archive {
namespace {

using std::chrono::minutes;

class UploadPlannerTest : public testing::Test {
 protected:
  // Each batch has 100 bytes.
  void AddBatches(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) {
      planner_->OnBatch(log_.applied.offset, 100, now_);
      log_.applied = PositionAt(log_.applied.index.value + 1);
      log_.local.bytes += 100;
    }
  }
  void Elect() { planner_.emplace(options_, manifest_, log_, now_); }
  // Sweeps that only look find everything in order.
  UploadPlanner::Job Next() {
    UploadPlanner::Job job = planner_->Next(manifest_, log_, now_);
    const auto* const sweep = std::get_if<UploadPlanner::SweepNow>(&job);
    if (sweep == nullptr || sweep->deletes) return job;
    planner_->OnSwept({}, false, now_);
    return planner_->Next(manifest_, log_, now_);
  }
  template <class Job>
  bool NextIs() {
    return std::holds_alternative<Job>(Next());
  }
  // Carries the next upload out, and publishes it. Returns its chunk.
  Chunk RunUpload() {
    const Upload upload = std::get<Upload>(Next());
    LogIndex last = upload.first;
    while (!upload.EndsWith(last, 100 * (last - upload.first + 1))) ++last;
    Change change = Adding(manifest_, ChunkOf(upload.first.value, last.value, upload.read_back));
    change.start = upload.start;
    const size_t chunks = manifest_.chunks.size();
    EXPECT_TRUE(manifest_.Apply(change, Term(1)));
    planner_->OnCommitted(change, chunks, manifest_, now_);
    EXPECT_TRUE(NextIs<UploadPlanner::Publish>());
    planner_->OnPublished();
    return *change.chunk;
  }
  void Inherit(uint64_t chunks, bool verified) {
    manifest_ = ManifestOf(chunks, verified);
    log_.applied = manifest_.end;
    log_.local.bytes = 1000 * chunks;
    Elect();
  }

  Options options_{.chunk_bytes = 1000, .chunk_entries = 1, .max_delay = minutes(15), .delete_delay = minutes(5)};
  Manifest manifest_;
  LeaderLog log_{.local = {LogIndex(1), Offset(0), 0}, .applied = {}, .start = Offset(0)};
  Instant now_{std::chrono::hours(1)};
  std::optional<UploadPlanner> planner_;
};

TEST_F(UploadPlannerTest, AnIdlePartitionOnlyChecksItsObjects) {
  Elect();
  EXPECT_EQ(std::get<UploadPlanner::Idle>(Next()).until, std::nullopt);
  AddBatches(10);
  RunUpload();
  EXPECT_EQ(std::get<UploadPlanner::Idle>(Next()).until, now_ + options_.check_interval);
}

TEST_F(UploadPlannerTest, TheOldestPendingRecordBoundsTheDelay) {
  Elect();
  AddBatches(1);
  const Instant deadline = now_ + options_.max_delay;
  now_ += minutes(10);
  AddBatches(1);
  EXPECT_EQ(std::get<UploadPlanner::Idle>(Next()).until, deadline);
  now_ = deadline;
  EXPECT_EQ(RunUpload().last, LogIndex(2));
}

TEST_F(UploadPlannerTest, AChunkWaitsForItsEntriesUpToFourTimesItsSize) {
  options_.chunk_entries = 25;
  Elect();
  AddBatches(24);
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  AddBatches(3);
  EXPECT_EQ(RunUpload().last, LogIndex(25));
  options_.chunk_entries = 10'000;
  AddBatches(37);
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  AddBatches(1);
  EXPECT_EQ(RunUpload().log_bytes, 4000U);
}

TEST_F(UploadPlannerTest, ATieredPartitionDoesNotWaitForEntries) {
  options_.chunk_entries = 10'000;
  log_.tiered = true;
  Elect();
  AddBatches(15);
  const Chunk chunk = RunUpload();
  EXPECT_EQ(chunk.log_bytes, 1000U);
  EXPECT_TRUE(chunk.verified);
}

TEST_F(UploadPlannerTest, ANewLeaderUploadsWhatItInheritsAndSweepsOnce) {
  log_.applied = PositionAt(13);
  log_.local.bytes = 1300;
  Elect();
  EXPECT_EQ(RunUpload().last, LogIndex(10));
  EXPECT_EQ(RunUpload().last, LogIndex(13));
  now_ += options_.delete_delay;
  ASSERT_TRUE(NextIs<UploadPlanner::SweepNow>());
  planner_->OnSwept({}, true, now_);
  EXPECT_EQ(std::get<UploadPlanner::Idle>(Next()).until, now_ + options_.check_interval);
}

TEST_F(UploadPlannerTest, ABootstrapHurriesThePendingRecords) {
  Elect();
  AddBatches(1);
  EXPECT_FALSE(planner_->OnBootstrap());
  AddBatches(1);
  EXPECT_TRUE(planner_->OnBootstrap());
  EXPECT_EQ(RunUpload().last, LogIndex(2));
}

TEST_F(UploadPlannerTest, ADamagedChunkIsReplacedOnceAlthoughItIsListed) {
  Inherit(3, false);
  planner_->OnDamaged(manifest_.chunks[1], manifest_, log_);
  planner_->OnSwept({}, false, now_);
  EXPECT_EQ(RunUpload().first, LogIndex(11));
  planner_->OnSwept({}, false, now_);
  Chunk replaced = manifest_.chunks[1];
  ++replaced.nonce;
  planner_->OnDamaged(replaced, manifest_, log_);
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
}

// The sink may have returned wrong data only once, and no upload could end the report.
TEST_F(UploadPlannerTest, ADamagedChunkThatLeavesTheDiskDoesNotStayMissing) {
  Inherit(3, true);
  planner_->OnDamaged(manifest_.chunks[0], manifest_, log_);
  log_.local = {manifest_.chunks[1].first, manifest_.chunks[1].base_offset, 2000};
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  EXPECT_EQ(planner_->missing_chunks(), 0U);
}

TEST_F(UploadPlannerTest, AFailedDeletionHoldsNoUploadUp) {
  Inherit(1, true);
  now_ += options_.delete_delay;
  ASSERT_TRUE(NextIs<UploadPlanner::SweepNow>());
  planner_->OnSwept({.garbage = {"orphan"}}, true, now_);
  planner_->OnSweepFailed(now_);
  AddBatches(10);
  EXPECT_TRUE(NextIs<Upload>());
  planner_->OnFailed(now_);
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
}

TEST_F(UploadPlannerTest, RetentionThatOvertakesTheArchiveRestartsIt) {
  Inherit(1, true);
  AddBatches(30);
  log_.start = log_.local.first_offset = Offset(25);
  log_.local.first_index = LogIndex(26);
  const Chunk chunk = RunUpload();
  EXPECT_EQ(chunk.first, LogIndex(26));
  EXPECT_EQ(manifest_.chunks.size(), 1U);
}

TEST_F(UploadPlannerTest, TieringHasUnverifiedChunksUploadedAgain) {
  Inherit(2, false);
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  log_.tiered = true;
  RunUpload();
  RunUpload();
  EXPECT_EQ(manifest_.chunks, ManifestOf(2).chunks);
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
}

TEST_F(UploadPlannerTest, AMissingChunkIsReplacedIfTheLogHasIt) {
  Inherit(3, true);
  log_.local = {LogIndex(11), Offset(10), 2000};
  planner_->OnSwept({.garbage = {}, .missing = {LogIndex(1), LogIndex(21)}}, true, now_);
  EXPECT_EQ(RunUpload().first, LogIndex(21));
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  EXPECT_EQ(planner_->missing_chunks(), 1U);
}

TEST_F(UploadPlannerTest, CompactedChunksAreRewrittenOldestFirstWhileCompactionPauses) {
  log_.compacted = true;
  Inherit(4, false);
  options_.chunk_bytes = 1500;
  log_.local.bytes = 500;
  log_.compacting = true;
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  log_.compacting = false;
  log_.keeps_chunks = true;
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  log_.keeps_chunks = false;
  EXPECT_EQ(RunUpload(), ChunkOf(1, 20, false));
  EXPECT_TRUE(planner_->rewriting());
  EXPECT_EQ(RunUpload(), ChunkOf(21, 40, false));
  EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
  EXPECT_FALSE(planner_->rewriting());
}

TEST_F(UploadPlannerTest, NothingIsWrittenBeforeAListingOrIntoAForeignArchive) {
  for (const Sweep& sweep : {Sweep{.foreign_manifest = "manifest"}, Sweep{.other_sink = true}}) {
    Inherit(1, true);
    AddBatches(10);
    ASSERT_TRUE(std::holds_alternative<UploadPlanner::SweepNow>(planner_->Next(manifest_, log_, now_)));
    planner_->OnSwept(sweep, false, now_);
    EXPECT_TRUE(NextIs<UploadPlanner::Idle>());
    planner_->OnSwept({}, false, now_);
    EXPECT_TRUE(NextIs<Upload>());
  }
}

TEST_F(UploadPlannerTest, TheReplacementOfAVerifiedChunkIsVerified) {
  Inherit(2, true);
  planner_->OnSwept({.missing = {LogIndex(1)}}, false, now_);
  EXPECT_TRUE(RunUpload().verified);
}

TEST_F(UploadPlannerTest, OnAFullDiskTheChunkThatBlocksTieringComesFirst) {
  Inherit(1, false);
  log_.tiered = true;
  AddBatches(30);
  EXPECT_EQ(RunUpload().first, LogIndex(11));
  log_.disk_full = true;
  EXPECT_EQ(RunUpload().first, LogIndex(1));
  EXPECT_EQ(RunUpload().first, LogIndex(21));
}

TEST_F(UploadPlannerTest, OnAFullDiskSmallChunksAreReplacedTogether) {
  options_.chunk_bytes = 3000;
  Inherit(6, false);
  log_.tiered = true;
  EXPECT_EQ(RunUpload().last, LogIndex(10));
  log_.disk_full = true;
  EXPECT_EQ(RunUpload().last, LogIndex(40));
  EXPECT_EQ(RunUpload().last, LogIndex(60));
}

TEST_F(UploadPlannerTest, ASlowSweepLeavesTimeForTheRepair) {
  Inherit(3, false);
  const Instant begun = now_ + options_.delete_delay;
  now_ = begun + 2 * options_.delete_delay;
  planner_->OnSwept({.took = now_ - begun, .missing = {LogIndex(11)}}, true, begun);
  EXPECT_TRUE(NextIs<Upload>());
}

}  // namespace
}  // namespace chronik::archive
