// SPDX-License-Identifier: Apache-2.0
// Goal: reading ahead stays within its memory and changes no result. Method: the cache alone, then in a store whose log
// changes between two reads of a consumer.
#include "plugins/log_wal/read_cache.h"

#include <gtest/gtest.h>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

ReadCache::Key KeyAt(int64_t offset) { return {.offset = offset}; }

std::vector<Entry> ResultOf(uint32_t bytes) {
  Entry entry;
  entry.meta.index = 5;
  entry.meta.size = bytes;
  return {entry};
}

TEST(ReadCacheTest, OnlyUsedResultsMakeRoom) {
  ReadCache cache(100);
  ASSERT_TRUE(cache.Reserve(KeyAt(1), 60));
  cache.Complete(KeyAt(1), ResultOf(60), 0);
  EXPECT_FALSE(cache.Reserve(KeyAt(2), 60));
  EXPECT_EQ(cache.Find(KeyAt(1), 6).size(), 1U);
  ASSERT_TRUE(cache.Reserve(KeyAt(2), 60));
  EXPECT_EQ(cache.Find(KeyAt(1), 6).size(), 1U) << "for a second consumer";
  cache.Complete(KeyAt(2), ResultOf(60), 0);
  EXPECT_TRUE(cache.Find(KeyAt(1), 6).empty());
}

TEST(ReadCacheTest, AResultIsNotGivenBeyondTheEndOfARead) {
  ReadCache cache(100);
  ASSERT_TRUE(cache.Reserve(KeyAt(1), 60));
  cache.Complete(KeyAt(1), ResultOf(60), 0);
  EXPECT_TRUE(cache.Find(KeyAt(1), 5).empty());
}

TEST(ReadCacheTest, WaitersRunAlsoIfNothingIsKept) {
  for (const auto& result : {std::vector<Entry>(), ResultOf(101)}) {
    ReadCache cache(100);
    int runs = 0;
    ASSERT_TRUE(cache.Reserve(KeyAt(1), 60));
    cache.Expire(UINT64_MAX);
    ASSERT_TRUE(cache.Await(KeyAt(1), [&] { ++runs; }));
    cache.Complete(KeyAt(1), result, 0);
    EXPECT_EQ(runs, 1);
    EXPECT_TRUE(cache.empty());
    EXPECT_TRUE(cache.Reserve(KeyAt(1), 100));
  }
}

class ReadAheadTest : public StoreTest {
 protected:
  static constexpr size_t kBytes = 2000;

  // Afterwards a consumer has read the first entry.
  void SetUp() override {
    Options options = BulkOptions();
    options.tail_bytes_max = 0;
    Boot(options);
    ASSERT_TRUE(rig_->Open(1).ok());
    for (int i = 0; i < 12; ++i) Append(1, 1, kBytes);
    AwaitFlusher();
    ExpectEntry(0);
    ExpectImage(1);  // the host has one thread, so the read ahead is done by now
  }
  void ExpectEntry(size_t at) {
    const LogEntry& wanted = model_[1].entries.at(at);
    std::vector<LogEntry> read;
    ASSERT_EQ(rig_->Read(1, CHR_LOG_BY_OFFSET, wanted.base_offset, model_[1].last_index() + 1, kBytes, 0, &read),
              CHR_OK);
    EXPECT_TRUE(read == std::vector{wanted}) << at;
  }
};

TEST_F(ReadAheadTest, AConsumerGetsEveryBatch) {
  for (size_t at = 1; at < model_[1].entries.size(); ++at) {
    if (model_[1].entries[at].offset_count > 0) ExpectEntry(at);
  }
}

TEST_F(ReadAheadTest, ARewriteIsSeen) {
  model_[1].entries[1].payload = PayloadOf(99, kBytes);
  ASSERT_EQ(rig_->Rewrite(1, {model_[1].entries[1]}), CHR_OK);
  ExpectEntry(1);
}

TEST_F(ReadAheadTest, AReplacedSuffixIsSeen) {
  model_[1].entries.resize(1);
  Append(1, 5, kBytes, 2);
  AwaitFlusher();
  ExpectEntry(1);
}

TEST_F(ReadAheadTest, AResultThatNobodyFetchesIsReleased) {
  while (!rig_->store().read_cache().empty()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  ExpectEntry(1);
}

}  // namespace
}  // namespace chronik_log_wal
