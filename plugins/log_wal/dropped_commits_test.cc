// SPDX-License-Identifier: Apache-2.0
// Goal: a start that drops a commit which may have completed says so, until the host has made up for it (LS-46,
// LS-47). It never says so of a commit that a power cut has torn, or after the kill of a process. Method: a store on a
// test disk is killed, loses its receipts as in a power cut, and has its last commit damaged or torn.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

using LastEntry = DroppedCommits::LastEntry;

class DroppedCommitsTest : public StoreTest {
 protected:
  static Options Roomy() {
    Options options = BulkOptions();
    options.journal_file_bytes = options.segment_bytes = 512 << 10;
    options.sync_interval_ns = 3'600'000'000'000;
    return options;
  }
  void SetUp() override {
    Boot(Roomy());
    for (const uint64_t id : {1, 2}) {
      ASSERT_TRUE(rig_->Open(id).ok());
      Append(id, 1);
    }
  }
  void Kill() {
    disk_->Disconnect();
    rig_.reset();
  }
  void StartWithDamage(const std::string& path, uint64_t position) {
    for (uint64_t at = position; at < position + 3; ++at) disk_->FlipBit(path, at);
    Boot(Roomy());
  }
  void DamageLastFrame(uint64_t offset) {
    Kill();
    RemoveReceipt();
    StartWithDamage(Journal().back(), LastFrame(Journal().back()) + offset);
  }
  void DamageLastPayload(const std::string& path) {
    Kill();
    RemoveReceipt();
    StartWithDamage(path, disk_->Content(path).rfind(model_[1].entries.back().payload) + 20);
  }
  std::optional<LastEntry> DroppedOf(uint64_t id) { return rig_->store().dropped_commits().Find(id); }
  bool KeptDeferred(uint64_t id) { return !rig_->store().lost_deferred().Find(id); }

  // Group 1 appends until the power goes, when a sync of such a file has written some of its sectors.
  void CutPowerInSyncOf(const std::string& path_part, size_t bytes, const Options& options) {
    disk_->FailSync(path_part);
    for (;;) {
      const auto entries = Continue(model_[1], 3, bytes);
      if (rig_->Wait(rig_->Append(1, entries)) != CHR_OK) break;
      model_[1].Append(entries);
    }
    disk_->Crash();
    disk_->FailSync("");
    PowerCut(options);
    for (const uint64_t id : {1, 2}) ASSERT_TRUE(rig_->Open(id).ok());
    ASSERT_EQ(rig_->ReadImage(1, &model_[1]), CHR_OK);
  }
  bool IsRecycled(const std::string& path) {
    const std::string content = disk_->Content(path);
    FileHeader header;
    DecodeFileHeader(reinterpret_cast<const uint8_t*>(content.data()), &header, &header.version);
    return header.is_recycled;
  }
};

TEST_F(DroppedCommitsTest, DamagedEntriesNameTheirGroupAndTheLastOfThem) {
  Append(1, 2);
  DamageLastPayload(Journal().back());
  EXPECT_EQ(DroppedOf(1), (LastEntry{1, 3}));
  EXPECT_EQ(DroppedOf(2), std::nullopt);
}

TEST_F(DroppedCommitsTest, SoDoesADamagedPayloadInASegment) {
  for (int i = 0; i < 2; ++i) Append(1, 1, 2000);
  DamageLastPayload(rig_->group(1).segments.back()->path + ".log");
  EXPECT_EQ(DroppedOf(1), (LastEntry{1, 3}));
}

TEST_F(DroppedCommitsTest, ADroppedVoteIsUnknown) {
  const chr_hard_state vote{9, 2, 0};
  const auto entries = Continue(model_[1], 1, 100);
  ASSERT_EQ(rig_->Wait(rig_->Append(1, entries, &vote)), CHR_OK);
  model_[1].Append(entries);
  DamageLastPayload(Journal().back());
  EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown);
}

TEST_F(DroppedCommitsTest, DamageToTheHeaderOrARecordConcernsTheWholeLane) {
  Append(1, 1);
  Kill();
  const auto sound = disk_->Copy();
  for (uint64_t offset = 0; offset < kFrameHeaderBytes + 40; offset += 4) {
    SCOPED_TRACE(offset);
    rig_.reset();
    disk_ = sound->Copy();
    DamageLastFrame(offset);
    EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown);
    EXPECT_EQ(DroppedOf(2), DroppedCommits::kUnknown);
  }
}

TEST_F(DroppedCommitsTest, TheTrailerTellsOfACommitWhoseBeginningIsGone) {
  Append(1, 1);
  Kill();
  RemoveReceipt();
  const auto sound = disk_->Copy();
  const std::string path = Journal().back();
  const uint64_t frame = LastFrame(path);
  for (const size_t bytes : {16, 64, 512, 4000}) {
    for (const char filler : {'\0', 'x'}) {
      if (filler == '\0' && bytes >= kSectorBytes) continue;  // a power cut explains that
      rig_.reset();
      disk_ = sound->Copy();
      disk_->Put(path, disk_->Content(path).replace(frame, bytes, bytes, filler));
      Boot(Roomy());
      EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown) << bytes;
      EXPECT_THAT(rig_->host().warnings(), testing::ElementsAre(testing::HasSubstr("dropping the last commit")));
    }
  }
}

TEST_F(DroppedCommitsTest, ACommitThatEndsNearTheEndOfABlockHasATrailerToo) {
  Options in_the_journal = Roomy();
  in_the_journal.bulk_bytes = 1 << 20;
  constexpr size_t kOverhead = kFrameHeaderBytes + 20 + 48;  // the record, and its entry's meta
  for (size_t bytes = kFrameAlign - kOverhead - 20; bytes <= kFrameAlign - kOverhead + 4; ++bytes) {
    SCOPED_TRACE(bytes);
    rig_.reset();
    Boot(in_the_journal);
    for (const uint64_t id : {1, 2}) ASSERT_TRUE(rig_->Open(id).ok());
    ExpectImage(1);
    Append(1, 1, bytes);
    Kill();
    RemoveReceipt();
    const auto sound = disk_->Copy();
    const std::string path = Journal().back();
    const uint64_t frame = LastFrame(path);
    disk_->Put(path, disk_->Content(path).replace(frame, 512, 512, 'x'));
    Boot(in_the_journal);
    EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown);
    rig_.reset();
    disk_ = sound->Copy();
  }
}

TEST_F(DroppedCommitsTest, AnyBlankSectorOfTheLastCommitIsATornWrite) {
  Options in_the_journal = Roomy();
  in_the_journal.bulk_bytes = 1 << 20;
  Restart(in_the_journal);
  ASSERT_TRUE(rig_->Open(1).ok());
  const LogImage before = model_[1];
  Append(1, 10, 700);
  Kill();
  RemoveReceipt();
  const auto sound = disk_->Copy();
  const std::string path = Journal().back();
  const uint64_t frame = LastFrame(path);
  model_[1] = before;
  for (uint64_t at = frame; at < frame + 7000; at += kSectorBytes) {
    SCOPED_TRACE(at - frame);
    rig_.reset();
    disk_ = sound->Copy();
    disk_->Blank(path, at, kSectorBytes);
    Boot(in_the_journal);
    EXPECT_TRUE(disk_->Files("/dropped").empty());
    ASSERT_TRUE(rig_->Open(1).ok());
    ExpectImage(1);
  }
}

TEST_F(DroppedCommitsTest, NoPowerCutInARecycledJournalLeavesADoubt) {
  Restart(SmallOptions());
  ASSERT_TRUE(rig_->Open(1).ok());
  for (uint64_t cut = 0; cut < 30; ++cut) {
    SCOPED_TRACE(cut);
    while (!IsRecycled(Journal().back())) Append(1, 1, 3000);
    ASSERT_NO_FATAL_FAILURE(CutPowerInSyncOf("/journal/", 900, SmallOptions()));
    ASSERT_TRUE(disk_->Files("/dropped").empty());
  }
}

TEST_F(DroppedCommitsTest, NoPowerCutInASegmentLeavesADoubt) {
  for (uint64_t cut = 0; cut < 30; ++cut) {
    SCOPED_TRACE(cut);
    for (int i = 0; i < 2; ++i) Append(1, 1, 1100);
    // What an earlier cut has left behind the segment's end is longer than those two.
    ASSERT_NO_FATAL_FAILURE(CutPowerInSyncOf(".log", 3000, Roomy()));
    ASSERT_TRUE(disk_->Files("/dropped").empty());
  }
}

TEST_F(DroppedCommitsTest, AnIdleLaneSyncsItsReceipt) {
  Options options = Roomy();
  options.receipt_sync_ns = 1'000'000;
  Restart(options);
  ASSERT_TRUE(rig_->Open(1).ok());
  disk_->HoldNextSync("/receipts");
  Append(1, 1);
  disk_->AwaitHeld();
  Append(1, 1);  // no commit waits for it
  disk_->ReleaseAndHoldNextSync("/receipts");
  disk_->AwaitHeld();
  disk_->Release();
}

TEST_F(DroppedCommitsTest, AYoungJournalThatIsRemovedIsMissed) {
  Options options = Roomy();
  options.receipt_sync_ns = 1'000'000;
  Restart(options);
  disk_->HoldNextSync("/receipts");
  ASSERT_TRUE(rig_->Open(3, 1).ok());
  Append(3, 1);
  disk_->AwaitHeld();
  disk_->Disconnect();
  disk_->Release();
  rig_.reset();
  ASSERT_EQ(disk_->Mount()->Remove(Journal().back()), 0);
  EXPECT_EQ(RefusedStart(), CHR_E_CORRUPT);
  EXPECT_THAT(message_, testing::HasSubstr("the journal files of lane 1 are missing"));
}

TEST_F(DroppedCommitsTest, AKillLosesNoDeferredAppend) {
  rig_->SetHints(CHR_LOG_DEFER_SYNC);
  Append(1, 1);
  Kill();
  Boot(Roomy());
  EXPECT_TRUE(KeptDeferred(1));
  ASSERT_TRUE(rig_->Open(1).ok());
  ExpectImage(1);
}

TEST_F(DroppedCommitsTest, AFailedSyncOfTheReceiptsMakesAKillAPowerCutOnlyUntilTheNextOne) {
  Options options = Roomy();
  options.receipt_sync_ns = 1'000'000;
  for (const bool succeeds_again : {true, false}) {
    Restart(options);
    ASSERT_TRUE(rig_->Open(1).ok());
    disk_->FailSync("/receipts");
    disk_->HoldNextSync("/receipts");
    Append(1, 1);
    disk_->AwaitHeld();
    for (int sync = 0; sync < 3; ++sync) {
      Append(1, 1);
      disk_->ReleaseAndHoldNextSync("/receipts");
      disk_->AwaitHeld();
      if (succeeds_again) disk_->FailSync("");
    }
    disk_->Disconnect();
    disk_->Release();
    rig_.reset();
    disk_->FailSync("");
    Boot(options);
    EXPECT_EQ(KeptDeferred(1), succeeds_again);
  }
}

TEST_F(DroppedCommitsTest, APowerCutMayLoseDeferredAppendsUntilTheHostForgetsIt) {
  PowerCut(Roomy());
  EXPECT_FALSE(KeptDeferred(1));
  rig_->store().ForgetDropped(2);
  Restart(Roomy());
  Kill();
  Boot(Roomy());
  EXPECT_FALSE(KeptDeferred(1));
  EXPECT_TRUE(KeptDeferred(2));
}

TEST_F(DroppedCommitsTest, SoMayDamageAfterAKill) {
  rig_->SetHints(CHR_LOG_DEFER_SYNC);
  Append(1, 1);
  Kill();
  StartWithDamage(Journal().back(), LastFrame(Journal().back()) + kFrameHeaderBytes);
  EXPECT_FALSE(KeptDeferred(1));
}

TEST_F(DroppedCommitsTest, SoMayASyncThatFails) {
  disk_->FailSync("/journal/");
  EXPECT_EQ(rig_->Wait(rig_->Append(1, Continue(model_[1], 1, 100))), CHR_E_FATAL);
  disk_->FailSync("");
  Restart(Roomy());
  EXPECT_FALSE(KeptDeferred(1));
}

TEST_F(DroppedCommitsTest, ADeferredCommitDoesNotCount) {
  rig_->SetHints(CHR_LOG_DEFER_SYNC);
  Append(1, 1);
  DamageLastFrame(kFrameHeaderBytes);
  EXPECT_EQ(DroppedOf(1), std::nullopt);
}

TEST_F(DroppedCommitsTest, ACommitThatTheKillOfTheProcessHasTornDoesNotCount) {
  const std::string receipts = disk_->Content("/data/receipts");
  Append(1, 1);
  Kill();
  disk_->Put("/data/receipts", receipts);
  const auto rebooted = disk_->Copy();
  const uint64_t record = LastFrame(Journal().back()) + kFrameHeaderBytes;
  StartWithDamage(Journal().back(), record);
  EXPECT_EQ(DroppedOf(1), std::nullopt);
  rig_.reset();
  disk_ = rebooted;
  StartWithDamage(Journal().back(), record);
  EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown);
}

TEST_F(DroppedCommitsTest, TheNoteLastsUntilTheHostForgetsIt) {
  Append(1, 1);
  DamageLastFrame(kFrameHeaderBytes);
  PowerCut(Roomy());
  EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown);
  rig_->store().ForgetDropped(1);
  Restart(Roomy());
  EXPECT_EQ(DroppedOf(1), std::nullopt);
  EXPECT_EQ(DroppedOf(2), DroppedCommits::kUnknown);
  rig_->store().ForgetDropped(2);
  Restart(Roomy());
  EXPECT_TRUE(disk_->Files("/dropped").empty());
}

TEST_F(DroppedCommitsTest, ADamagedNoteNamesEveryGroup) {
  Append(1, 1);
  DamageLastPayload(Journal().back());
  rig_.reset();
  StartWithDamage("/data/dropped", 0);
  EXPECT_EQ(DroppedOf(2), DroppedCommits::kUnknown);
}

}  // namespace
}  // namespace chronik_log_wal
