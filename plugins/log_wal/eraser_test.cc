// SPDX-License-Identifier: Apache-2.0
// Goal: every deleted payload leaves all files within erase_delay, at a cost that does not follow the live data, and an
// idle store does nothing. Method: the default delay on a clock that jumps, and a search of the whole test disk.
#include <chrono>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

class EraserTest : public StoreTest {
 protected:
  void SetUp() override {
    options_.segment_bytes = 1 << 20;
    options_.erase_at_start_ns = Options().erase_at_start_ns;
    Reopen();
    Append(1, 1, 50);  // creates the group, after which large appends go straight to its segment
  }
  void Reopen() {
    Restart(options_);
    ASSERT_TRUE(rig_->Open(1).ok());
  }
  // Moves the clock to the time by which the work must begin. The flusher sleeps by the real clock, so it is woken.
  void LetHalfTheDelayPass() {
    rig_->host().AdvanceClock(std::chrono::nanoseconds(options_.erase_delay_ns / 2));
    rig_->store().ExpireReadsLater();
  }
  bool IsOnDisk(const std::string& payload) {
    return std::ranges::any_of(disk_->Snapshot(),
                               [&](const auto& file) { return file.second.find(payload) != std::string::npos; });
  }
  // The deadline is far below the delay, so only the jump of the clock can have caused the erasure.
  bool Leaves(const std::string& payload) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (IsOnDisk(payload) && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return !IsOnDisk(payload);
  }
  void ExpectErasedInTime(const std::string& payload) {
    LetHalfTheDelayPass();
    EXPECT_TRUE(Leaves(payload));
    PowerCut(options_);
    ASSERT_TRUE(rig_->Open(1).ok());
    ExpectImage(1);
    EXPECT_TRUE(Leaves(payload));
  }
  // Returns the last payload that it has deleted.
  std::string Truncate(uint64_t index) {
    std::string payload = model_[1].entries.at(index - 1 - model_[1].first_index).payload;
    EXPECT_TRUE(IsOnDisk(payload));
    EXPECT_EQ(rig_->Wait(rig_->TruncatePrefix(1, index)), CHR_OK);
    model_[1].TruncatePrefix(index);
    return payload;
  }
  // Replaces the last entry by a shorter one, and returns the end of its payload.
  std::string ReplaceLast() {
    const std::string payload = model_[1].entries.back().payload;
    const uint64_t term = model_[1].last_term() + 1;
    model_[1].entries.pop_back();
    Append(1, 1, 10, term);
    return payload.substr(payload.size() / 2);
  }
  // The store's reads of the clock, and its operations on the disk.
  std::pair<uint64_t, uint64_t> Counts() { return {rig_->host().clock_reads(), disk_->operations() + disk_->reads()}; }

  Options options_ = BulkOptions();
};

TEST_F(EraserTest, ATruncatedPrefixLeavesWhateverThePolicySays) {
  rig_->SetPolicy(1, {sizeof(chr_log_policy), 0, 0, 604'800'000, 604'800'000});
  for (int i = 0; i < 40; ++i) Append(1, 1);
  ExpectErasedInTime(Truncate(3));
  ExpectErasedInTime(Truncate(20));
}

TEST_F(EraserTest, ARewrittenPayloadLeaves) {
  for (int i = 0; i < 40; ++i) Append(1, 1);
  const std::string payload = std::exchange(model_[1].entries[38].payload, "short");
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[38]}), CHR_OK);
  ExpectErasedInTime(payload);
}

TEST_F(EraserTest, ThePayloadsOfADestroyedGroupAndOfAResetLogLeave) {
  ASSERT_TRUE(rig_->Open(2, 1).ok());
  Append(2, 1, 200, 5);
  rig_->Close(2);
  ASSERT_EQ(rig_->Destroy(2), CHR_OK);
  ExpectErasedInTime(model_[2].entries[0].payload);
  Append(1, 1, 100, 2);
  const std::string payload = model_[1].entries.back().payload;
  ASSERT_EQ(rig_->Wait(rig_->Reset(1, 10, 2, 10)), CHR_OK);
  model_[1].Reset(10, 2, 10);
  ExpectErasedInTime(payload);
}

TEST_F(EraserTest, AStoreThatHasGivenUpItsLogsErasesThemWhenItStops) {
  ASSERT_TRUE(rig_->Open(2, 1).ok());
  Append(2, 1, 200, 5);
  rig_->Close(2);
  ASSERT_EQ(rig_->Destroy(2), CHR_OK);
  const std::string payload = model_[2].entries[0].payload;
  ASSERT_TRUE(IsOnDisk(payload));
  rig_.reset();
  EXPECT_FALSE(IsOnDisk(payload));
  Reopen();
  ExpectImage(1);
}

TEST_F(EraserTest, AReplacedSuffixLeavesTheJournal) {
  Append(1, 3);
  ExpectErasedInTime(ReplaceLast());
}

TEST_F(EraserTest, AReplacedSuffixLeavesASegmentThatDoesNotGrowAgain) {
  Append(1, 3, 2000);
  rig_->SetPolicy(1, {sizeof(chr_log_policy), 0, 1000, 0, 0});
  ExpectErasedInTime(ReplaceLast());
}

TEST_F(EraserTest, APrefixLeavesAlsoIfAllEntriesBehindItAreReplaced) {
  for (const uint64_t segment_bytes : {0U, 1000U}) {
    Append(1, 3, 2000 + segment_bytes);
    rig_->SetPolicy(1, {sizeof(chr_log_policy), 0, segment_bytes, 0, 0});
    const std::string payload = Truncate(model_[1].last_index());
    ReplaceLast();
    ExpectErasedInTime(payload);
  }
}

TEST_F(EraserTest, AStartErasesWhatEarlierRunsHaveLeft) {
  for (int i = 0; i < 100; ++i) Append(1, 1, 500);  // also into files that wait to be recycled
  Append(1, 3, 2000);
  rig_->SetPolicy(1, {sizeof(chr_log_policy), 0, 1000, 0, 0});
  std::vector<std::string> payloads{ReplaceLast()};
  for (const LogEntry& entry : model_[1].entries) payloads.push_back(entry.payload);
  payloads.resize(100);
  Truncate(100);
  Reopen();
  Reopen();
  for (const std::string& payload : payloads) ASSERT_TRUE(Leaves(payload));
  ExpectImage(1);
}

TEST_F(EraserTest, APrefixLeavesAFileSystemWithoutHoles) {
  disk_->quirks.lacks_holes = true;
  Append(1, 10, 2000);
  ExpectErasedInTime(Truncate(3));
}

TEST_F(EraserTest, TheNextAppendDoesNotBringAnErasedPrefixBack) {
  Append(1, 3, 400);
  Append(1, 3, 400);
  const std::string payload = Truncate(3);
  LetHalfTheDelayPass();
  ASSERT_TRUE(Leaves(payload));
  for (int i = 0; i < 3; ++i) Append(1, 3, 400);
  EXPECT_FALSE(IsOnDisk(payload));
  ExpectImage(1);
}

TEST_F(EraserTest, SmallTruncationsDoNotCopyTheLiveEntries) {
  for (int i = 0; i < 20; ++i) Append(1, 10, 4000);
  const std::vector<std::string> files = disk_->Files("/groups/1-");
  for (uint64_t index = 2; index < 6; ++index) {
    const std::string payload = Truncate(index);
    LetHalfTheDelayPass();
    ASSERT_TRUE(Leaves(payload));
  }
  EXPECT_EQ(disk_->Files("/groups/1-"), files);
  ExpectImage(1);
}

TEST_F(EraserTest, DeletionsWithinHalfTheDelayShareOneErasureOfTheJournal) {
  for (int i = 0; i < 5; ++i) Append(1, 1);
  const uint64_t epoch = rig_->store().pool().epoch();
  std::string payload;
  for (uint64_t index = 2; index <= 5; ++index) payload = Truncate(index);
  LetHalfTheDelayPass();
  ASSERT_TRUE(Leaves(payload));
  EXPECT_EQ(rig_->store().pool().epoch(), epoch + 1);
}

// The test waits for an interval without any count, because the last erasure may still go on. A store with periodic
// work has no such interval: each is 50 of its periods long.
TEST_F(EraserTest, AnIdleStoreNeitherWakesUpNorWrites) {
  options_.erase_delay_ns = 4'000'000;
  Reopen();
  Append(1, 10, 2000);
  ASSERT_TRUE(Leaves(Truncate(3)));
  for (const bool restarts : {false, true}) {
    if (restarts) Reopen();
    const auto is_idle = [&] {
      const auto before = Counts();
      rig_->host().AdvanceClock(std::chrono::hours(24 * 8));
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      return Counts() == before;
    };
    int attempts = 200;
    while (attempts > 0 && !is_idle()) --attempts;
    EXPECT_GT(attempts, 0);
  }
}

}  // namespace
}  // namespace chronik_log_wal
