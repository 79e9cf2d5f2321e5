// SPDX-License-Identifier: Apache-2.0
// The host's lanes share a few journals, a start merges surplus ones without a loss, and a store that stops or is idle
// leaves little journal for the next start.
#include <thread>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

constexpr uint32_t kHostLanes = 6;

Options WithJournals(uint32_t journals) {
  Options options = SmallOptions();
  options.journals = journals;
  return options;
}

class JournalsTest : public StoreTest {
 protected:
  void WriteOnEachLane() {
    for (uint32_t lane = 0; lane < kHostLanes; ++lane) {
      ASSERT_TRUE(rig_->Open(lane + 1, lane).ok());
      Append(lane + 1, 3);
      ExpectImage(lane + 1);
    }
  }

  void FillLargeFile(uint64_t settle_ns) {
    Options options = SmallOptions();
    options.journal_file_bytes = options.tail_bytes_max = options.tail_bytes_limit = 1 << 20;
    options.settle_bytes = 256 << 10;
    options.settle_ns = settle_ns;
    Restart(options);
    ASSERT_TRUE(rig_->Open(1).ok());
    Append(1, 100, 4000);
  }
};

TEST_F(JournalsTest, LanesShareOneSync) {
  Restart(WithJournals(1));
  WriteOnEachLane();
  const auto syncs = [this] {
    chr_log_stats stats{};
    stats.struct_size = sizeof stats;
    rig_->store().Stats(&stats);
    return stats.syncs;
  };
  const uint64_t before = syncs();
  disk_->HoldNextWrite("/journal/free-");
  uint64_t tag = rig_->Checkpoint(1, "first");
  disk_->AwaitHeld();
  for (uint64_t id = 1; id <= kHostLanes; ++id) tag = rig_->Checkpoint(id, "second");
  disk_->Release();
  ASSERT_EQ(rig_->Wait(tag), CHR_OK);
  EXPECT_EQ(syncs() - before, 2U);
}

TEST_F(JournalsTest, APowerCutAtAnyWriteOfAMergeLosesNothing) {
  WriteOnEachLane();
  rig_.reset();
  const auto original = disk_;
  const auto model = model_;
  bool crashed = true;
  for (uint64_t cut = 1; crashed && !HasFailure(); ++cut) {
    SCOPED_TRACE(cut);
    disk_ = original->Copy();
    model_ = model;
    disk_->CrashAfter(cut);
    std::ignore = StoreRig(disk_, WithJournals(2)).Start();
    crashed = disk_->crashed();
    disk_->CrashAfter(0);
    const uint32_t journals = cut % 2 == 0 ? 2 : kHostLanes;
    PowerCut(WithJournals(journals));
    WriteOnEachLane();
    EXPECT_EQ(rig_->group(kHostLanes).state.lane, journals - 1);
  }
}

TEST_F(JournalsTest, AFullDiskPutsTheMergeOff) {
  WriteOnEachLane();
  disk_->LimitFiles("/groups/", 0);
  Restart(WithJournals(2));
  WriteOnEachLane();
  EXPECT_EQ(rig_->group(kHostLanes).state.lane, kHostLanes - 1);
}

TEST_F(JournalsTest, AStopRetiresALargeFile) {
  FillLargeFile(3'600'000'000'000);
  const std::string large = Journal().back();
  rig_.reset();
  EXPECT_NE(Journal().back(), large);
  PowerCut();
  ASSERT_TRUE(rig_->Open(1).ok());
  ExpectImage(1);
}

TEST_F(JournalsTest, AnIdleJournalIsEmptied) {
  FillLargeFile(1'000'000);
  AwaitFlusher();
  while (Journal().size() > 1) std::this_thread::yield();
  EXPECT_EQ(Frames(Journal().back()).size(), 1U);
  PowerCut();
  ASSERT_TRUE(rig_->Open(1).ok());
  ExpectImage(1);
}

}  // namespace
}  // namespace chronik_log_wal
