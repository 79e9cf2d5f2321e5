// SPDX-License-Identifier: Apache-2.0
// Goal: entries in memory have a bound however slowly segments are written, and nobody waits at it for ever. Method: a
// store on a test disk that holds the flusher's first write back.
#include <gtest/gtest.h>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

class MemoryTest : public StoreTest {
 protected:
  static constexpr int64_t kLimit = 100'000;
  static constexpr int64_t kEntryBytes = 10'000;

  static Options Limited() {
    Options options = SmallOptions();
    options.journal_file_bytes = 4 << 20;  // is not what bounds
    options.tail_bytes_limit = kLimit;
    options.recovery_bytes_max = 100 * kLimit;
    return options;
  }
  void TearDown() override { disk_->Release(); }
  void StartWithHeldFlusher() {
    rig_.reset();
    disk_->HoldNextWrite(".log");
    Boot(Limited());
    ASSERT_TRUE(rig_->Open(1).ok());
  }
  // The tag of the append that does; 0 if none of so many did.
  uint64_t AppendUntilOneWaits(int count = 50) {
    for (int i = 0; i < count; ++i) {
      const auto entries = Continue(model_[1], 1, kEntryBytes);
      const uint64_t tag = rig_->Append(1, entries);
      model_[1].Append(entries);
      while (!rig_->Completed(tag)) {
        if (rig_->store().memory_waits() > 0) return tag;
        std::this_thread::yield();
      }
    }
    return 0;
  }
  void FillMemory() {
    StartWithHeldFlusher();
    waiting_ = AppendUntilOneWaits();
    ASSERT_NE(waiting_, 0u);
    disk_->AwaitHeld();
  }

  uint64_t waiting_ = 0;
};

TEST_F(MemoryTest, RecordsWaitUntilSegmentsHaveTakenOthersButVotesOfAnotherLaneDoNot) {
  ASSERT_NO_FATAL_FAILURE(FillMemory());
  ASSERT_TRUE(rig_->Open(2, 1).ok());
  const chr_hard_state vote{2, 3, 0};
  EXPECT_EQ(rig_->Wait(rig_->Append(2, {}, &vote)), CHR_OK);
  EXPECT_FALSE(rig_->Completed(waiting_));
  EXPECT_LE(rig_->store().tail_bytes(), kLimit + 2 * kEntryBytes);
  disk_->Release();
  EXPECT_EQ(rig_->Wait(waiting_), CHR_OK);
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(MemoryTest, AFullDiskEndsTheWaitSoThatWhatMakesRoomGetsThrough) {
  ASSERT_NO_FATAL_FAILURE(FillMemory());
  const uint64_t truncation = rig_->TruncatePrefix(1, model_[1].last_index());
  disk_->LimitFiles(".rix", 0);
  disk_->Release();
  EXPECT_EQ(rig_->Wait(waiting_), CHR_OK);
  EXPECT_EQ(rig_->Wait(truncation), CHR_OK);
}

TEST_F(MemoryTest, ADiskThatFailsEndsTheWait) {
  ASSERT_NO_FATAL_FAILURE(FillMemory());
  disk_->Crash();
  disk_->Release();
  EXPECT_EQ(rig_->Wait(waiting_), CHR_E_FATAL);
}

TEST_F(MemoryTest, AStopCommitsWhatWaits) {
  ASSERT_NO_FATAL_FAILURE(FillMemory());
  const std::jthread stopping([&] { rig_->Stop(); });
  EXPECT_EQ(rig_->Wait(waiting_), CHR_OK);
  disk_->Release();
}

TEST_F(MemoryTest, WhatAStartFindsInTheJournalDoesNotDelayTheFirstRecords) {
  Options roomy = Limited();
  roomy.tail_bytes_max = roomy.tail_bytes_limit = 100 * kLimit;
  Restart(roomy);
  ASSERT_TRUE(rig_->Open(1).ok());
  Append(1, 50, kEntryBytes);
  StartWithHeldFlusher();
  ASSERT_GT(rig_->store().tail_bytes(), kLimit);
  EXPECT_EQ(AppendUntilOneWaits(3), 0u);
  EXPECT_NE(AppendUntilOneWaits(), 0u);
}

TEST_F(MemoryTest, OnAFullDiskTheFlusherGetsTheUnusedEndOfARetiredFile) {
  Options options = Limited();
  options.tail_bytes_max = options.tail_bytes_limit = 100 * kLimit;
  Restart(options);
  ASSERT_TRUE(rig_->Open(1).ok());
  ASSERT_TRUE(rig_->Open(2).ok());
  disk_->HoldNextWrite(".log");
  Append(1, 1);
  const std::string first = Journal().back();
  while (Journal().back() == first) Append(2, 1, kEntryBytes);
  disk_->AwaitHeld();
  ASSERT_EQ(rig_->Wait(rig_->TruncatePrefix(2, model_[2].last_index())), CHR_OK);
  disk_->LimitBytes(disk_->BytesUsed());
  disk_->Release();
  while (Journal().front() == first) std::this_thread::yield();
  disk_->LimitBytes(0);
  PowerCut();
  ASSERT_TRUE(rig_->Open(1, 0, false).ok());
  ExpectImage(1);
}

TEST_F(MemoryTest, AStartKeepsOnlyItsShareOfTheJournalInMemory) {
  Options options = Limited();
  options.tail_bytes_max = options.tail_bytes_limit = 100 * kLimit;
  Restart(options);
  ASSERT_TRUE(rig_->Open(1).ok());
  for (int i = 0; i < 95; ++i) Append(1, 1, kEntryBytes);
  options.recovery_bytes_max = kLimit;
  for (int start = 0; start < 2; ++start) {
    PowerCut(options);
    EXPECT_LE(rig_->store().tail_bytes(), kLimit);
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    ExpectImage(1);
  }
}

}  // namespace
}  // namespace chronik_log_wal
