// SPDX-License-Identifier: Apache-2.0
// Goal: a start that drops a commit which may have completed says so, until the host has made up for it (LS-46).
// Method: a store on a test disk is killed, loses its receipts as in a power cut, and has its last commit damaged.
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
    Options options = EarlyOptions();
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
    disk_->Put(path, disk_->Content(path).replace(frame, 512, 512, '\0'));
    Boot(in_the_journal);
    EXPECT_EQ(DroppedOf(1), DroppedCommits::kUnknown);
    rig_.reset();
    disk_ = sound->Copy();
  }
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
