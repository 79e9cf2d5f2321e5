// SPDX-License-Identifier: Apache-2.0
// Goal: an append with CHR_LOG_DEFER_SYNC waits for no sync, and is durable before anything relies on it.
// Method: a store on a test disk whose interval never ends. crash_test.cc has the random workloads.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

Options NeverDue() {
  Options options = BulkOptions();
  options.journal_file_bytes = 512 << 10;
  options.segment_bytes = 512 << 10;
  options.sync_interval_ns = options.slow_sync_ns_max = 3'600'000'000'000;
  return options;
}

// The parameter is the size of a payload: one for the journal, or one that goes by reference.
class DeferredSyncTest : public StoreTest, public testing::WithParamInterface<size_t> {
 protected:
  void SetUp() override { Begin(1, NeverDue()); }
  void Begin(uint32_t seed, const Options& options) {
    rig_.reset();
    model_.clear();
    disk_ = std::make_shared<FaultyDisk>(seed);
    Boot(options);
    for (const uint64_t id : {1, 2}) ASSERT_TRUE(rig_->Open(id).ok());
    for (const size_t bytes : {10, 2000}) Append(1, 1, bytes);
  }
  void AppendDeferred() {
    rig_->SetHints(CHR_LOG_DEFER_SYNC);
    Append(1, 1, GetParam());
    rig_->SetHints(0);
  }
  void CutPowerAndCheck() {
    ASSERT_NO_FATAL_FAILURE(PowerCut(NeverDue()));
    ASSERT_TRUE(rig_->Open(1, 0, false).ok());
    ExpectImage(1);
  }
};

INSTANTIATE_TEST_SUITE_P(Sizes, DeferredSyncTest, testing::Values(100, 3000));

TEST_P(DeferredSyncTest, ItNeedsNoSync) {
  disk_->FailNextSync();
  for (int i = 0; i < 5; ++i) AppendDeferred();
  EXPECT_TRUE(rig_->host().fatal_reports().empty());
  EXPECT_FALSE(rig_->WaitAll());
}

TEST_P(DeferredSyncTest, ItGoesOnBesideASlowBackgroundSync) {
  Options options = NeverDue();
  options.sync_interval_ns = 1;
  Begin(1, options);
  disk_->HoldNextSync("/journal/");
  AppendDeferred();
  disk_->AwaitHeld();
  AppendDeferred();
  disk_->Release();
}

// A start ends the journal at the first torn payload, so the other group's entry depends on these too.
TEST_P(DeferredSyncTest, ASyncForAnotherGroupCoversIt) {
  for (uint32_t seed = 1; seed <= 10; ++seed) {
    Begin(seed, NeverDue());
    AppendDeferred();
    AppendDeferred();
    Append(2, 1);
    CutPowerAndCheck();
  }
}

TEST_P(DeferredSyncTest, ARewriteMakesItDurable) {
  for (uint32_t seed = 1; seed <= 10; ++seed) {
    Begin(seed, NeverDue());
    ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.back()}), CHR_OK);  // so that the next one need not seal the log
    Append(1, 1, 2000);
    AppendDeferred();
    ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries.front()}), CHR_OK);
    CutPowerAndCheck();
  }
}

}  // namespace
}  // namespace chronik_log_wal
