// SPDX-License-Identifier: Apache-2.0
// Goal: whoever runs out of room or descriptors can end that, without a restart and with one. Method: a store on a test
// disk that is full, or that opens nothing more.
#include <gtest/gtest.h>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

class ShortageTest : public StoreTest {
 protected:
  // With a reserve of four frames.
  static Options Medium() {
    Options options = SmallOptions();
    options.journal_file_bytes = 1 << 20;
    return options;
  }
  // With 200 entries, none of them in memory.
  void FillSegments() {
    Options eager = SmallOptions();
    eager.tail_bytes_max = 0;
    Restart(eager);
    ASSERT_TRUE(rig_->Open(1).ok());
    for (int i = 0; i < 100; ++i) {
      Append(1, 2, 1000);
      AwaitFlusher();
    }
  }
  // Until one fails; says how.
  chr_status AppendUntilItFails(uint64_t id, size_t bytes) {
    for (int i = 0; i < 1000; ++i) {
      const auto entries = Continue(model_[id], 1, bytes);
      if (const chr_status status = rig_->Wait(rig_->Append(id, entries)); status != CHR_OK) return status;
      model_[id].Append(entries);
    }
    return CHR_OK;
  }
  void AppendOnceThereIsRoom(uint64_t id) {
    const auto entries = Continue(model_[id], 1, 10);
    chr_status status = CHR_E_NO_SPACE;
    while (status == CHR_E_NO_SPACE) status = rig_->Wait(rig_->Append(id, entries));
    ASSERT_EQ(status, CHR_OK);
    model_[id].Append(entries);
  }
  void TruncatePrefix(uint64_t id, uint64_t index) {
    ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(id, index)), CHR_OK);
    model_[id].TruncatePrefix(index);
  }
  void ExpectImageAfterPowerCut(uint64_t id) {
    PowerCut();
    ASSERT_TRUE(rig_->Open(id, 0, false).ok());
    ExpectImage(id);
  }
};

// --- descriptors

TEST_F(ShortageTest, WithoutDescriptorsWritesAreRefusedUntilThereAreSome) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 1);
  disk_->TakeDescriptors();
  EXPECT_EQ(AppendUntilItFails(1, 3000), CHR_E_NO_SPACE);
  disk_->GiveDescriptors();
  AppendOnceThereIsRoom(1);
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
  ExpectImageAfterPowerCut(1);
}

TEST_F(ShortageTest, AJournalFileThatWasPreparedIsBegunWithoutDescriptors) {
  ASSERT_TRUE(rig_->Open(1).ok());
  const std::string first = Journal().front();
  while (disk_->Files("/journal/free-").empty()) Append(1, 1);
  while (disk_->Content(disk_->Files("/journal/free-").front()).size() < SmallOptions().journal_file_bytes)
    std::this_thread::yield();
  disk_->TakeDescriptors();
  (void)AppendUntilItFails(1, 10);
  EXPECT_GE(Journal().size(), 2u);
  disk_->GiveDescriptors();
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
  ExpectImageAfterPowerCut(1);
}

TEST_F(ShortageTest, ATruncationThatCannotLookIntoASegmentDropsWhatPrecedesIt) {
  FillSegments();
  disk_->TakeDescriptors();
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(1, 100)), CHR_OK);
  disk_->GiveDescriptors();
  Append(1, 1);
  LogImage found;
  ASSERT_EQ(rig_->ReadImage(1, &found), CHR_OK);
  EXPECT_GT(found.first_index, 80u);
  EXPECT_LT(found.first_index, 100u);
  model_[1].TruncatePrefix(found.first_index);
  ExpectImage(1);
  ExpectImageAfterPowerCut(1);
}

// --- room

TEST_F(ShortageTest, WhatIsDroppedFreesItsFilesThoughNothingElseIsWritten) {
  FillSegments();
  const std::string first = disk_->Files(".log").front();
  TruncatePrefix(1, 80);
  while (disk_->Files(".log").front() == first) std::this_thread::yield();
  ExpectImageAfterPowerCut(1);
}

TEST_F(ShortageTest, ATruncationEndsAShortageOfRoom) {
  Restart(Medium());
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 100; ++i) Append(1, 1, 3000);
  disk_->LimitBytes(disk_->BytesUsed() + 100'000);
  ASSERT_EQ(AppendUntilItFails(1, 3000), CHR_E_NO_SPACE);
  ASSERT_EQ(AppendUntilItFails(1, 10), CHR_E_NO_SPACE);
  ASSERT_EQ(rig_->Wait(rig_->Checkpoint(1, "state")), CHR_OK);
  model_[1].checkpoint = "state";
  TruncatePrefix(1, model_[1].last_index() - 3);
  AppendOnceThereIsRoom(1);
  disk_->LimitBytes(0);
  ExpectImageAfterPowerCut(1);
}

TEST_F(ShortageTest, AskingWhetherThereIsRoomDoesNotUseUpWhatIsKeptToMakeSome) {
  Restart(Medium());
  ASSERT_TRUE(rig_->Open(1).ok());
  ASSERT_TRUE(rig_->Open(2).ok());
  Append(1, 1);
  Append(2, 1);
  disk_->LimitBytes(disk_->BytesUsed() + 100'000);
  disk_->LimitFiles("/groups/1-", 1);  // or a quick flusher frees a file of the journal, and there is room indeed
  ASSERT_EQ(AppendUntilItFails(1, 10), CHR_E_NO_SPACE);
  const chr_hard_state same{};
  chr_status status = CHR_OK;
  for (int i = 0; i < 100 && status == CHR_OK; ++i) status = rig_->Wait(rig_->Append(1, {}, &same));
  EXPECT_EQ(status, CHR_E_NO_SPACE);
  rig_->Close(2);
  EXPECT_EQ(rig_->Destroy(2), CHR_OK);
}

TEST_F(ShortageTest, AClientsEntryWithoutOffsetsLeavesTheReserve) {
  Restart(Medium());
  ASSERT_TRUE(rig_->Open(1).ok());
  disk_->LimitBytes(disk_->BytesUsed() + 100'000);
  disk_->LimitFiles("/groups/1-", 1);
  ASSERT_EQ(AppendUntilItFails(1, 10), CHR_E_NO_SPACE);
  auto entries = Continue(model_[1], 1, 10);
  entries.front().offset_count = 0;
  rig_->SetHints(CHR_LOG_HINT_CLIENT);
  EXPECT_EQ(rig_->Wait(rig_->Append(1, entries)), CHR_E_NO_SPACE);
  rig_->SetHints(0);
  EXPECT_EQ(rig_->Wait(rig_->Append(1, entries)), CHR_OK);
}

TEST_F(ShortageTest, AStartOnAFullDiskServesReadsAndTakesWhatMakesRoom) {
  Restart(Medium());
  for (const uint64_t id : {1, 2}) ASSERT_TRUE(rig_->Open(id, static_cast<uint32_t>(id) - 1).ok());
  for (int i = 0; i < 100; ++i) Append(1, 1, 3000);
  Append(2, 1);
  disk_->LimitBytes(disk_->BytesUsed() + 100'000);
  ASSERT_EQ(AppendUntilItFails(1, 3000), CHR_E_NO_SPACE);
  ASSERT_EQ(AppendUntilItFails(1, 10), CHR_E_NO_SPACE);
  disk_->LimitBytes(disk_->BytesUsed());
  Restart(Medium());
  for (const uint64_t id : {1, 2}) {
    ASSERT_TRUE(rig_->Open(id, static_cast<uint32_t>(id) - 1, false).ok());
    ExpectImage(id);
  }
  // The flusher may free the old journal, which makes room for many small entries. These are more than the disk holds.
  ASSERT_EQ(AppendUntilItFails(1, 3000), CHR_E_NO_SPACE);
  TruncatePrefix(1, model_[1].last_index() - 3);
  AppendOnceThereIsRoom(1);
  disk_->LimitBytes(0);
  ExpectImageAfterPowerCut(1);
}

// Group 1 has entries in segments and in the journal.
class BallastTest : public ShortageTest {
 protected:
  static Options WithBallast() {
    Options options = Medium();
    options.ballast_bytes = 2 << 20;
    return options;
  }
  void SetUp() override {
    Boot(WithBallast());
    ASSERT_TRUE(rig_->Open(1).ok());
    for (int i = 0; i < 100; ++i) Append(1, 1, 30'000);
    rig_.reset();
    for (const std::string& path : disk_->Files("/journal/free-")) ASSERT_EQ(disk_->Mount()->Remove(path), 0);
  }
  // Before each start, something else takes all that is left.
  void ExpectStartsAndADeletion(const std::function<void()>& fill) {
    for (int start = 0; start < 4; ++start) {
      rig_.reset();
      fill();
      ASSERT_NO_FATAL_FAILURE(Boot(WithBallast()));
      ASSERT_TRUE(rig_->Open(1, 0, false).ok());
      ExpectImage(1);
    }
    rig_->Close(1);
    ASSERT_EQ(rig_->Destroy(1), CHR_OK);
    ASSERT_TRUE(rig_->Open(2).ok());
    AppendOnceThereIsRoom(2);
    EXPECT_EQ(disk_->Content("/data/ballast").size(), WithBallast().ballast_bytes);
    EXPECT_EQ(disk_->Files("/data/ballast-").size(), Ballast::kInodes);
  }
};

TEST_F(BallastTest, AFullDiskOnWhichNamesNeedSpaceCanBeFreed) {
  disk_->quirks.free_bytes_for_names = 256 << 10;
  ExpectStartsAndADeletion([this] {
    // A start cuts the free space off its journal files, which would be room enough.
    for (const std::string& path : Journal()) {
      const std::string content = disk_->Content(path);
      disk_->Put(path, content.substr(0, AlignUp(content.find_last_not_of('\0') + 1) + kFrameAlign));
    }
    disk_->LimitBytes(disk_->BytesUsed());
  });
}

TEST_F(BallastTest, ADiskWithoutInodesCanBeFreed) {
  ExpectStartsAndADeletion([this] { disk_->LimitNames(0); });
}

TEST_F(BallastTest, ClientsAreRefusedUntilItIsWhole) {
  disk_->Put("/data/ballast", "");
  disk_->LimitFiles("/data/ballast", 100'000);
  Boot(WithBallast());
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  EXPECT_EQ(rig_->Wait(rig_->Append(1, Continue(model_[1], 1, 10))), CHR_E_NO_SPACE);
  TruncatePrefix(1, 2);
  disk_->LimitFiles("", 0);
  Append(1, 1);
}

TEST_F(ShortageTest, AStartWithoutRoomForAJournalSaysSo) {
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 1);
  rig_.reset();
  for (const std::string& path : disk_->Files("/journal/free-")) ASSERT_EQ(disk_->Mount()->Remove(path), 0);
  disk_->LimitFiles("/journal/free-", 0);
  StoreRig refused(disk_);
  const Failure started = refused.Start();
  EXPECT_EQ(started.status, CHR_E_NO_SPACE);
  EXPECT_NE(started.message.find("/data/journal/free-"), std::string::npos) << started.message;
  EXPECT_NE(started.message.find("No space left"), std::string::npos) << started.message;
}

TEST_F(ShortageTest, AFullDiskThatLostWrittenPagesIsFatal) {
  Options eager = SmallOptions();
  eager.tail_bytes_max = 0;
  Restart(eager);
  ASSERT_TRUE(rig_->Open(1).ok());
  disk_->FailNextWriteBack(ENOSPC);
  Append(1, 1, 2 << 20);
  EXPECT_EQ(AppendUntilItFails(1, 3000), CHR_E_FATAL);
}

}  // namespace
}  // namespace chronik_log_wal
