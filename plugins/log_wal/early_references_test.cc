// SPDX-License-Identifier: Apache-2.0
// Goal: a large append waits for one sync, and a start keeps it exactly if it may have completed.
// Method: a store on a test disk that holds a sync back, and a killed store whose last payload is then changed.
// crash_test.cc has the random workloads.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

constexpr size_t kLastPayloadBytes = 3000;

// One journal file and one segment hold a whole test.
Options RoomyOptions() {
  Options options = BulkOptions();
  options.journal_file_bytes = 512 << 10;
  options.segment_bytes = 512 << 10;
  return options;
}

class EarlyReferencesTest : public StoreTest {
 protected:
  void SetUp() override { Begin(1); }
  void Begin(uint32_t seed) {
    rig_.reset();
    model_.clear();
    disk_ = std::make_shared<FaultyDisk>(seed);
    Boot(RoomyOptions());
    BeginReferences(1);
  }
  // The next large append of the group continues a sequence of references.
  void BeginReferences(uint64_t id) {
    ASSERT_TRUE(rig_->Open(id).ok());
    Append(id, 1, 10);
    Append(id, 1, 2000);
  }
  void Kill() {
    disk_->Disconnect();
    rig_.reset();
  }
  void BootAndOpen() {
    ASSERT_NO_FATAL_FAILURE(Boot(RoomyOptions()));
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  }
  void CutPowerAndCheck() {
    ASSERT_NO_FATAL_FAILURE(PowerCut(RoomyOptions()));
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    ExpectImage(1);
  }
  uint64_t JournalSyncs() {
    chr_log_stats stats{};
    stats.struct_size = sizeof stats;
    rig_->store().Stats(&stats);
    return stats.syncs;
  }
  std::string Log() const { return disk_->Files(".log").back(); }
  size_t LastPayloadAt() { return disk_->Content(Log()).find(model_[1].entries.back().payload); }
};

TEST_F(EarlyReferencesTest, TheJournalIsSyncedBesideTheSegmentAndTheAppendWaitsForBoth) {
  const uint64_t before = JournalSyncs();
  const auto entries = Continue(model_[1], 2, 3000);
  disk_->HoldNextSync(".log");
  const uint64_t tag = rig_->Append(1, entries);
  disk_->AwaitHeld();
  while (JournalSyncs() == before) std::this_thread::yield();
  EXPECT_FALSE(rig_->Completed(tag));
  disk_->Release();
  ASSERT_EQ(rig_->Wait(tag), CHR_OK);
  model_[1].Append(entries);
  CutPowerAndCheck();
}

TEST_F(EarlyReferencesTest, TheSegmentsOfOneRoundAreSyncedAtOnce) {
  BeginReferences(2);
  disk_->HoldNextWrite("/journal/");
  rig_->Checkpoint(1, "keeps the lane busy");
  disk_->AwaitHeld();
  const uint64_t tag = rig_->Append(1, Continue(model_[1], 1, 3000));
  rig_->Append(2, Continue(model_[2], 1, 3000));
  disk_->FailSync("/groups/2-");
  disk_->ReleaseAndHoldNextSync("/groups/1-");
  disk_->AwaitHeld();
  disk_->AwaitFailedSyncs(1);
  disk_->Release();
  EXPECT_EQ(rig_->Wait(tag), CHR_E_FATAL);
}

TEST_F(EarlyReferencesTest, TheFirstReferenceSyncsItsSegmentBeforeItsFrameIsWritten) {
  ASSERT_TRUE(rig_->Open(2).ok());
  Append(2, 1, 10);
  const std::string before = disk_->Content(Journal().back());
  disk_->FailSync(".log");
  EXPECT_EQ(rig_->Wait(rig_->Append(2, Continue(model_[2], 1, 3000))), CHR_E_FATAL);
  EXPECT_TRUE(disk_->Content(Journal().back()) == before);
}

// The page cache still has what the disk lacks, so the start finds the payload sound.
TEST_F(EarlyReferencesTest, AStartAfterAFailedSyncWritesThePayloadAgain) {
  for (uint32_t seed = 1; seed <= 10; ++seed) {
    Begin(seed);
    const auto entries = Continue(model_[1], 2, 3000);
    disk_->FailSync(".log");
    EXPECT_EQ(rig_->Wait(rig_->Append(1, entries)), CHR_E_FATAL);
    disk_->FailSync("");
    rig_.reset();
    BootAndOpen();
    model_[1].Append(entries);
    ExpectImage(1);
    CutPowerAndCheck();
  }
}

TEST_F(EarlyReferencesTest, AnUnfinishedPayloadDropsItsFrameForGood) {
  const std::vector<std::function<void(std::string&, size_t)>> tears = {
      [](std::string& log, size_t at) { log.resize(at); },
      [](std::string& log, size_t at) { log.resize(at + kLastPayloadBytes - 1); },
      [](std::string& log, size_t at) { log.replace(at + 1000, kSectorBytes, kSectorBytes, '\0'); },
  };
  for (const auto& tear : tears) {
    Begin(1);
    Append(1, 1, kLastPayloadBytes);
    Kill();
    RemoveReceipt();
    std::string log = disk_->Content(Log());
    tear(log, LastPayloadAt());
    disk_->Put(Log(), log);
    model_[1].entries.pop_back();
    disk_->LimitFiles("/journal/flushed", 0);  // a later start has neither the mark nor the payload to go by
    BootAndOpen();
    ExpectImage(1);
    EXPECT_EQ(rig_->host().warnings().front().find("missing"), std::string::npos);
    CutPowerAndCheck();
  }
}

// The append may have been acknowledged, and a replica without it could elect a leader that lacks it too.
TEST_F(EarlyReferencesTest, ADamagedPayloadKeepsItsPlaceAndIsRepaired) {
  for (const bool bad_block : {false, true}) {
    Begin(1);
    Append(1, 1, kLastPayloadBytes);
    Kill();
    RemoveReceipt();
    const size_t inside = LastPayloadAt() + 2500;
    bad_block ? disk_->FailBlock(Log(), inside) : disk_->FlipBit(Log(), inside);
    BootAndOpen();
    std::vector<LogEntry> read;
    EXPECT_EQ(rig_->Read(1, CHR_LOG_BY_INDEX, 3, 4, 1, 1, &read), bad_block ? CHR_E_IO : CHR_E_CORRUPT);
    ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.back()}), CHR_OK);
    CutPowerAndCheck();
  }
}

TEST_F(EarlyReferencesTest, AReceiptOrALaterFrameProvesThatAnAppendHasCompleted) {
  for (const bool later_frame : {false, true}) {
    Begin(1);
    Append(1, 1, kLastPayloadBytes);
    const size_t at = LastPayloadAt();
    if (later_frame) Append(1, 1, 10);
    Kill();
    if (later_frame) RemoveReceipt();
    disk_->Put(Log(), disk_->Content(Log()).replace(at + 1000, kSectorBytes, kSectorBytes, '\0'));
    BootAndOpen();
    ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[2]}), CHR_OK);
    CutPowerAndCheck();
  }
}

}  // namespace
}  // namespace chronik_log_wal
