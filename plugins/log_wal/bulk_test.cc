// SPDX-License-Identifier: Apache-2.0
// Goal: large appends reach the disk once, and are as durable as all others.
// Method: a store on a test disk that counts writes and fails on demand. crash_test.cc has the random workloads.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <set>
#include <tuple>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

// A journal file holds a whole test, so the flusher stays idle and every large append goes by reference.
Options QuietOptions() {
  Options options = BulkOptions();
  options.journal_file_bytes = 512 << 10;
  return options;
}

class BulkTest : public StoreTest {
 protected:
  void SetUp() override { Begin(1, QuietOptions()); }
  // On an empty disk. The append that creates a group always goes through the journal.
  void Begin(uint32_t seed, const Options& options) {
    rig_.reset();
    model_.clear();
    disk_ = std::make_shared<FaultyDisk>(seed);
    Boot(options);
    ASSERT_TRUE(rig_->Open(1).ok());
    Append(1, 1, 10);
  }
  void CutPowerAndCheck() {
    ASSERT_NO_FATAL_FAILURE(PowerCut(QuietOptions()));
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    ExpectImage(1);
  }
  // All at one moment, as the flusher may be removing one.
  std::vector<std::string> JournalContents() {
    std::vector<std::string> contents;
    for (auto& [path, content] : disk_->Snapshot()) {
      if (path.starts_with("/data/journal/j-")) contents.push_back(std::move(content));
    }
    return contents;
  }
  bool JournalHasLastPayload() {
    const std::string& payload = model_[1].entries.back().payload;
    return std::ranges::any_of(JournalContents(),
                               [&](const std::string& file) { return file.find(payload) != file.npos; });
  }
  std::set<int> JournalVersions() {
    std::set<int> versions;
    for (const std::string& file : JournalContents()) versions.insert(file.at(4));
    return versions;
  }
  std::string LastFile(const std::string& ending) { return disk_->Files(ending).back(); }

  // Runs `prepare`, then cuts the power at each operation of the disk that one more large append makes.
  void CutAtEveryOperation(const std::function<void()>& prepare) {
    bool completed = false;
    for (uint64_t cut = 1; !completed; ++cut) {
      for (uint32_t seed = 1; seed <= 12; ++seed) {
        SCOPED_TRACE("cut " + std::to_string(cut) + ", seed " + std::to_string(seed));
        Begin(seed, QuietOptions());
        disk_->TearSectors(30);
        prepare();
        completed = AppendUntilCut(cut);
        if (HasFailure()) return;
      }
    }
  }
  bool AppendUntilCut(uint64_t cut) {
    LogImage after = model_[1];
    const auto entries = Continue(after, 3, 1500);
    after.Append(entries);
    disk_->CrashAfter(cut);
    const bool completed = rig_->Wait(rig_->Append(1, entries)) == CHR_OK;
    PowerCut(QuietOptions());
    if (HasFailure()) return true;
    LogImage found;
    EXPECT_TRUE(rig_->Open(1, 0, false).ok());
    EXPECT_EQ(rig_->ReadImage(1, &found), CHR_OK) << rig_->trouble();
    EXPECT_TRUE(found == after || (!completed && found == model_[1])) << Describe(found);
    model_[1] = found;
    Append(1, 2, 900, 9);  // other entries than those that the segment may be ahead by
    CutPowerAndCheck();
    return completed;
  }
};

TEST_F(BulkTest, LargeAppendsBypassJournalAndMemoryAndSmallOnesDoNot) {
  Append(1, 2, 3000);
  EXPECT_FALSE(JournalHasLastPayload());
  EXPECT_EQ(rig_->store().tail_bytes(), 0);
  Append(1, 1, 500);
  EXPECT_TRUE(JournalHasLastPayload());
  Append(1, 1, 5000);
  EXPECT_FALSE(JournalHasLastPayload());
  ExpectImage(1);
  CutPowerAndCheck();
}

// With the sizes that the plugin ships. The first journal file is zero-filled at the start, whatever is written later.
TEST_F(BulkTest, BytesOnDiskPerByteAppended) {
  const auto measure = [&](bool by_reference, uint64_t groups) {
    Options options;
    options.directory = "/data";
    if (!by_reference) options.bulk_bytes = kNoReferences;
    options.tail_bytes_max = 0;
    Begin(1, options);
    for (uint64_t id = 2; id <= groups; ++id) {
      EXPECT_TRUE(rig_->Open(id).ok());
      Append(id, 1, 10);
    }
    AwaitFlusher();
    constexpr uint64_t kBatches = 24;
    constexpr uint64_t kBatchBytes = 999'000;
    const uint64_t before = disk_->BytesWritten();
    for (uint64_t i = 0; i < kBatches; ++i) Append(1 + i % groups, 1, kBatchBytes);
    AwaitFlusher();
    return static_cast<double>(disk_->BytesWritten() - before) / (kBatches * kBatchBytes);
  };
  for (const uint64_t groups : {1, 6}) {
    const double once = measure(true, groups);
    RecordProperty("groups_" + std::to_string(groups), std::to_string(once));
    EXPECT_GE(once, 1.0);
    EXPECT_LE(once, 1.1) << groups << " groups";
  }
  EXPECT_GE(measure(false, 1), 2.0);
}

TEST_F(BulkTest, JournalFilesHaveTheNewestVersionAndOtherFilesTheBaseVersion) {
  Options options = QuietOptions();
  options.bulk_bytes = kNoReferences;
  Begin(1, options);
  ASSERT_EQ(rig_->Wait(rig_->Checkpoint(1, "state")), CHR_OK);
  model_[1].checkpoint = "state";
  FreeJournal();
  EXPECT_EQ(JournalVersions(), std::set{5});
  EXPECT_EQ(disk_->Content(LastFile("/checkpoint")).at(0), 2);
  EXPECT_EQ(disk_->Content("/data/journal/flushed").at(0), 2);
  CutPowerAndCheck();
}

TEST_F(BulkTest, AStoreThatWritesNoReferencesReadsThem) {
  Append(1, 2, 3000);
  PowerCut(SmallOptions());
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  Append(1, 2, 3000);
  EXPECT_TRUE(JournalHasLastPayload());
  FreeJournal();
  CutPowerAndCheck();
}

TEST_F(BulkTest, IntervalSyncKeepsTheJournal) {
  Options options = QuietOptions();
  options.sync_always = false;
  Begin(1, options);
  Append(1, 2, 3000);
  EXPECT_TRUE(JournalHasLastPayload());
}

TEST_F(BulkTest, ACutWhileTheFirstSegmentIsBegun) {
  CutAtEveryOperation([] {});
}

TEST_F(BulkTest, ACutBehindUnsyncedRows) {
  CutAtEveryOperation([&] {
    for (int i = 0; i < 3; ++i) Append(1, 2, 700);
  });
}

TEST_F(BulkTest, ACutBehindEntriesThatOnlyTheJournalHas) {
  CutAtEveryOperation([&] {
    for (const size_t bytes : {700, 700, 50}) Append(1, 2, bytes);
  });
}

TEST_F(BulkTest, ACutBehindAFullSegment) {
  CutAtEveryOperation([&] {
    for (int i = 0; i < 3; ++i) Append(1, 2, 3000);
  });
}

TEST_F(BulkTest, ACutWhileADroppedSuffixIsOverwritten) {
  CutAtEveryOperation([&] {
    for (int i = 0; i < 3; ++i) Append(1, 2, 1200);
    model_[1].entries.resize(4);
    Append(1, 2, 800, 2);
  });
}

TEST_F(BulkTest, TheJournalRestoresLostRows) {
  for (int i = 0; i < 4; ++i) Append(1, 2, 700);
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, 7)), CHR_OK);
  model_[1].TruncatePrefix(7);
  rig_.reset();
  const std::string rix = LastFile(".rix");
  const std::string rows = disk_->Content(rix);
  disk_->Put(rix, rows.substr(0, 3 * kRowBytes));  // those that the first reference synced
  CutPowerAndCheck();
  EXPECT_TRUE(disk_->Content(rix) == rows);
}

// The first reference of a segment is never early.
TEST_F(BulkTest, AFailedSegmentSyncIsFatalAndAcknowledgesNothing) {
  for (uint32_t seed = 1; seed <= 10; ++seed) {
    Begin(seed, QuietOptions());
    disk_->FailSync(".log");
    EXPECT_EQ(rig_->Wait(rig_->Append(1, Continue(model_[1], 2, 3000))), CHR_E_FATAL);
    EXPECT_EQ(rig_->host().fatal_reports().size(), 1u);
    disk_->FailSync("");
    Restart(QuietOptions());  // the page cache still has what the disk lacks
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    ExpectImage(1);
    Append(1, 2, 3000);
    CutPowerAndCheck();
  }
}

TEST_F(BulkTest, AnAppendThatItsSegmentCannotTakeGoesToTheJournal) {
  Append(1, 2, 700);
  disk_->LimitFiles(".log", 6000);
  Append(1, 2, 3000);
  EXPECT_TRUE(JournalHasLastPayload());
  disk_->LimitFiles("", 0);
  disk_->TakeDescriptors();
  Append(1, 1, 2000);
  EXPECT_TRUE(JournalHasLastPayload());
  disk_->GiveDescriptors();
  Append(1, 1, 2000);
  EXPECT_FALSE(JournalHasLastPayload());
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
  CutPowerAndCheck();
}

// With segments of one append each, the refused one leaves a file behind that must not hide its successor.
TEST_F(BulkTest, AnAppendWhoseFrameFindsNoSpaceLeavesNothing) {
  for (const size_t bytes : {1100, 17000}) {
    Begin(1, QuietOptions());
    disk_->LimitFiles("/journal/free-", 1);
    std::vector<LogEntry> entries = Continue(model_[1], 1, bytes);
    chr_status status = CHR_OK;
    while ((status = rig_->Wait(rig_->Append(1, entries))) == CHR_OK) {
      model_[1].Append(entries);
      entries = Continue(model_[1], 1, bytes);
    }
    ASSERT_EQ(status, CHR_E_NO_SPACE);
    ExpectImage(1);
    disk_->LimitFiles("", 0);
    for (int i = 0; i < 3; ++i) Append(1, 1, 2000, 2);
    CutPowerAndCheck();
  }
}

TEST_F(BulkTest, AFullDiskRefusesAppendsUntilAPrefixIsDropped) {
  disk_->LimitBytes(disk_->BytesUsed() + (100 << 10));
  std::vector<LogEntry> entries = Continue(model_[1], 1, 9000);
  chr_status status = CHR_OK;
  while ((status = rig_->Wait(rig_->Append(1, entries))) == CHR_OK) {
    model_[1].Append(entries);
    entries = Continue(model_[1], 1, 9000);
  }
  ASSERT_EQ(status, CHR_E_NO_SPACE);
  ExpectImage(1);
  const uint64_t first = model_[1].last_index();
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, first)), CHR_OK);
  model_[1].TruncatePrefix(first);
  while (rig_->Wait(rig_->Append(1, entries)) == CHR_E_NO_SPACE) std::this_thread::yield();
  model_[1].Append(entries);
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
  disk_->LimitBytes(0);
  CutPowerAndCheck();
}

TEST_F(BulkTest, NoRoomForTheDirectoryOfANewGroupIsNotFatal) {
  ASSERT_TRUE(rig_->Open(2).ok());
  const chr_hard_state hard_state{1, 0, 0};
  ASSERT_EQ(rig_->Wait(rig_->Append(2, {}, &hard_state)), CHR_OK);
  disk_->LimitFiles("/groups/2-", 0);
  for (int i = 0; i < 20; ++i) Append(2, 1, 9000);
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
}

TEST_F(BulkTest, ReplayPassesReferencesToSegmentsThatAreGone) {
  for (int i = 0; i < 12; ++i) Append(1, 2, 3000);
  const std::string first = disk_->Files(".log").front();
  const std::string last = LastFile(".log");
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, 10)), CHR_OK);
  model_[1].TruncatePrefix(10);
  model_[1].entries.resize(3);
  Append(1, 1, 3000, 2);
  EXPECT_TRUE(JournalHasLastPayload()) << "it replaces a suffix";
  while (!disk_->Files(first).empty() || !disk_->Files(last).empty()) std::this_thread::yield();
  CutPowerAndCheck();
}

TEST_F(BulkTest, ARewrittenSegmentReplacesTheOneThatReferencesName) {
  for (int i = 0; i < 5; ++i) Append(1, 2, 3000);
  for (const size_t at : {2, 10}) model_[1].entries[at].payload = "compacted";
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[2], model_[1].entries[10]}), CHR_OK);
  ExpectImage(1);
  Append(1, 1, 2000);  // the last segment grows on, in its next generation
  EXPECT_FALSE(JournalHasLastPayload());
  CutPowerAndCheck();
}

TEST_F(BulkTest, ARewriteWaitsForAnAppendWhoseFrameIsNotWrittenYet) {
  Append(1, 2, 700);
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[1]}), CHR_OK);  // so that the next one needs no seal

  disk_->HoldNextWrite("/journal/");
  const auto entries = Continue(model_[1], 2, 700);
  const uint64_t tag = rig_->Append(1, entries);
  disk_->AwaitHeld();
  model_[1].entries[1].payload = "compacted";
  std::thread rewriter([&] { EXPECT_EQ(rig_->Rewrite(1, {model_[1].entries[1]}), CHR_OK); });
  while (!rig_->group(1).rewriting.waits.load()) std::this_thread::yield();
  disk_->Release();
  rewriter.join();
  ASSERT_EQ(rig_->Wait(tag), CHR_OK);
  model_[1].Append(entries);
  ExpectImage(1);
  CutPowerAndCheck();
}

TEST_F(BulkTest, AGroupMovesBetweenLanesWithItsReferences) {
  for (const uint32_t lane : {1, 0, 2}) {
    for (int i = 0; i < 2; ++i) Append(1, 2, 700);
    EXPECT_FALSE(JournalHasLastPayload());
    rig_->Close(1);
    ASSERT_TRUE(rig_->Open(1, lane, false).ok());
  }
  Append(1, 2, 700);
  CutPowerAndCheck();
}

TEST_F(BulkTest, ADamagedPayloadFailsItsReadAndIsRepaired) {
  Append(1, 2, 3000);
  rig_.reset();
  disk_->FlipBit(LastFile(".log"), 4000);
  Boot(QuietOptions());
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  std::vector<LogEntry> read;
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 3, 4, 1, 1, &read), CHR_E_CORRUPT);
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[2]}), CHR_OK);
  CutPowerAndCheck();
}

TEST_F(BulkTest, MissingPayloadsFailTheirReadsAndAreRepaired) {
  Append(1, 2, 3000);
  rig_.reset();
  const std::string log = LastFile(".log");
  disk_->Put(log, disk_->Content(log).substr(0, 4096));
  Boot(QuietOptions());
  ASSERT_EQ(rig_->host().warnings().size(), 1U);
  EXPECT_NE(rig_->host().warnings()[0].find("entries 3 to 3 are missing"), std::string::npos);
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  std::vector<LogEntry> read;
  EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 3, 4, 1, 1, &read), CHR_E_CORRUPT);
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[2]}), CHR_OK);
  CutPowerAndCheck();
}

TEST_F(BulkTest, LeadersAreCachedAndFollowersForTwoSegmentsAfterAConsumerLagged) {
  for (const auto& [io, hints, before, after] :
       {std::tuple(BulkIo::kAuto, 0U, 0U, 0U), std::tuple(BulkIo::kAuto, CHR_LOG_HINT_FOLLOWER, 2U, 3U),
        std::tuple(BulkIo::kDirect, 0U, 2U, 7U), std::tuple(BulkIo::kCached, CHR_LOG_HINT_FOLLOWER, 0U, 0U)}) {
    Options options = QuietOptions();
    options.bulk_io = io;
    Begin(1, options);
    rig_->SetHints(hints);
    for (int i = 0; i < 2; ++i) Append(1, 1, options.segment_bytes / 2);
    EXPECT_EQ(disk_->uncached_segment_opens, before);
    std::vector<LogEntry> read;
    ASSERT_EQ(rig_->Read(1, CHR_LOG_BY_OFFSET, 0, 4, 1, 1, &read), CHR_OK);
    for (int i = 0; i < 5; ++i) Append(1, 1, options.segment_bytes / 2);
    EXPECT_EQ(disk_->uncached_segment_opens, after);
  }
}

// Direct and cached writes and reads take turns on the same blocks.
TEST(BulkOnRealFilesTest, MixedAppendsAreReadBack) {
  for (const BulkIo io : {BulkIo::kAuto, BulkIo::kDirect, BulkIo::kCached}) {
    Options options = QuietOptions();
    options.bulk_io = io;
    options.journal_file_bytes = 256 << 10;
    options.directory = testing::TempDir() + "log_wal_bulk_XXXXXX";
    ASSERT_NE(::mkdtemp(options.directory.data()), nullptr);
    LogImage model;
    for (int run = 0; run < 2; ++run) {
      StoreRig rig(MakePosixFileSystem(), options);
      ASSERT_TRUE(rig.Start().ok());
      ASSERT_TRUE(rig.Open(1).ok());
      for (const size_t bytes : {10, 4086, 1500, 1500, 7, 9000, 20000, 1024}) {
        const auto entries = Continue(model, 1, bytes);
        rig.SetHints(model.entries.size() % 2 == 0 ? 0 : CHR_LOG_HINT_FOLLOWER);
        ASSERT_EQ(rig.Wait(rig.Append(1, entries)), CHR_OK);
        model.Append(entries);
        LogImage found;
        ASSERT_EQ(rig.ReadImage(1, &found), CHR_OK);
        EXPECT_EQ(Difference(found, model), "");
      }
    }
    std::filesystem::remove_all(options.directory);
  }
}

}  // namespace
}  // namespace chronik_log_wal
