// SPDX-License-Identifier: Apache-2.0
// Goal: cold readers share loads, are read ahead of, and stay within their memory. Method: a sink on a virtual clock.
#include "kernel/archive/sink/chunk_reader.h"

#include <gmock/gmock.h>

#include "kernel/archive/chunk_builder.h"
#include "kernel/archive/sink/test_sink.h"
#include "kernel/base/test_executor.h"

namespace chronik::sink {
namespace {

using std::chrono::milliseconds;

constexpr uint64_t kBlockBytes = 100'000;
constexpr uint64_t kNodeBlocks = 48;
constexpr milliseconds kLatency{10};

class ChunkReaderTest : public testing::Test {
 protected:
  // Each block is one entry with one record.
  StoredChunk Store(uint64_t first, uint64_t blocks) {
    archive::ChunkBuilder builder(records::Codec::kNone, Term(1), 1);
    ByteChain object;
    for (uint64_t index = first; index < first + blocks; ++index) {
      const log::Entry entry{{LogIndex(index), Term(1), Offset(static_cast<int64_t>(index)), 1, kBlockBytes},
                             0,
                             Bytes::Copy(std::string(kBlockBytes, 'x'))};
      object.Append(builder.AddBlock({&entry, 1}));
    }
    object.Append(builder.Finish());
    const std::string key = "chunk-" + std::to_string(first);
    bucket_[key] = object.Flatten();
    return {key, builder.chunk()};
  }
  void Limit(uint64_t blocks) {
    reader_ = std::make_shared<ChunkReader>(*client_, memory_, blocks * kBlockBytes + 50'000);
  }
  void Ask(const StoredChunk& chunk, uint64_t index, bool sequential, std::vector<StoredChunk> next = {}) {
    reader_->Read({chunk, {.index = LogIndex(index)}, sequential, std::move(next)},
                  [this, index](const Result<Block>& block) {
                    if (block.ok()) {
                      EXPECT_EQ((*block)->front().meta.index, LogIndex(index));
                    }
                    block.ok() ? void(++served_) : errors_.push_back(block.error().message);
                  });
  }
  void AddShards(size_t count) {
    while (readers_.size() < count) {
      Limit(kNodeBlocks / 2);
      readers_.push_back(reader_);
    }
  }
  void PassSeconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      threads_.Advance(std::chrono::seconds(1));
      for (const auto& reader : readers_) reader->Tick();
    }
  }
  // Returns the requests to the sink.
  size_t Scan(size_t shard, const StoredChunk& chunk) {
    const size_t before = gets_;
    reader_ = readers_[shard];
    for (LogIndex index = chunk.chunk.first; index <= chunk.chunk.last; index = index + 1) {
      Ask(chunk, index.value, true);
      PassSeconds(1);
    }
    return gets_ - before;
  }
  uint64_t ReservedByAll() const {
    uint64_t bytes = 0;
    for (const auto& reader : readers_) bytes += reader->reserved_bytes();
    return bytes;
  }

  TestThreads threads_;
  TestThreads::Thread& shard_ = threads_.Add();
  TestSink::Bucket bucket_;
  size_t gets_ = 0;
  bool lying_ = false;
  TestSink sink_{bucket_, [this](Duration delay, Task task) { shard_.Schedule(delay, std::move(task)); },
                 [this](TestSink::Call, const std::string&) {
                   ++gets_;
                   return TestSink::Fate{.delay = kLatency, .garbled = lying_};
                 }};
  host::MetricsRegistry metrics_;
  ArchiveMonitor monitor_{metrics_};
  std::shared_ptr<SinkClient> client_ = std::make_shared<SinkClient>(shard_, threads_.Add(), sink_, monitor_);
  SharedBudget memory_{kNodeBlocks * kBlockBytes};
  std::shared_ptr<ChunkReader> reader_;
  std::vector<std::shared_ptr<ChunkReader>> readers_;  // by shard
  size_t served_ = 0;
  std::vector<std::string> errors_;
};

TEST_F(ChunkReaderTest, ReadersOfOneBlockShareOneLoad) {
  Limit(4);
  const StoredChunk chunk = Store(1, 3);
  for (int i = 0; i < 5; ++i) Ask(chunk, 2, false);
  threads_.Advance(2 * kLatency);
  EXPECT_EQ(served_, 5U);
  EXPECT_EQ(gets_, 2U);
}

TEST_F(ChunkReaderTest, ASequentialReaderWaitsOnlyForItsFirstBlockAndLoadsNoneTwice) {
  Limit(24);
  const StoredChunk first = Store(1, 20);
  const StoredChunk second = Store(21, 20);
  Ask(first, 1, true, {second});
  threads_.Advance(2 * kLatency);
  for (uint64_t index = 2; index <= 40; ++index) {
    index <= 20 ? Ask(first, index, true, {second}) : Ask(second, index, true);
    ASSERT_EQ(served_, index);
    threads_.Advance(kLatency);
  }
  EXPECT_EQ(monitor_.downloaded_bytes.value(),
            static_cast<double>(first.chunk.object_bytes + second.chunk.object_bytes));
  EXPECT_LT(gets_, 16U);
}

TEST_F(ChunkReaderTest, ManyReadersTakeTurnsWithinTheLimit) {
  Limit(3);
  const StoredChunk chunk = Store(1, 40);
  for (uint64_t index = 1; index <= 40; ++index) Ask(chunk, index, true);
  for (int step = 0; step < 40; ++step) {
    threads_.Advance(kLatency);
    ASSERT_LT(reader_->reserved_bytes(), 4 * kBlockBytes);
  }
  EXPECT_EQ(served_, 40U);
}

TEST_F(ChunkReaderTest, EachOfManyShardsInTurnReadsInLargeRequests) {
  AddShards(32);
  const StoredChunk chunk = Store(1, 60);
  for (size_t shard = 0; shard < readers_.size(); ++shard) {
    EXPECT_LT(Scan(shard, chunk), 25U) << "shard " << shard;
    EXPECT_LE(ReservedByAll(), kNodeBlocks * kBlockBytes);
  }
  EXPECT_EQ(served_, 32U * 60);
}

TEST_F(ChunkReaderTest, SlowReadersOnSeveralShardsShareTheMemoryAndKeepWhatWasReadAhead) {
  AddShards(4);
  const StoredChunk chunk = Store(1, 60);
  for (uint64_t index = 1; index <= 60; ++index) {
    for (const auto& reader : readers_) {
      reader_ = reader;
      Ask(chunk, index, true);
      PassSeconds(3);
      ASSERT_LE(ReservedByAll(), kNodeBlocks * kBlockBytes);
    }
  }
  EXPECT_EQ(served_, 4U * 60);
  EXPECT_LT(monitor_.downloaded_bytes.value(), 1.1 * 4 * static_cast<double>(chunk.chunk.object_bytes));
}

TEST_F(ChunkReaderTest, AnIdleReaderKeepsItsBlocksAndReturnsTheRestOfItsLoan) {
  AddShards(2);
  const StoredChunk chunk = Store(1, 5);
  Scan(0, chunk);
  PassSeconds(60);
  EXPECT_EQ(memory_.users(), 0U);
  EXPECT_EQ(memory_.used(), ReservedByAll());
  EXPECT_EQ(Scan(0, chunk), 0U);
}

TEST_F(ChunkReaderTest, ABlockLargerThanTheLimitIsServed) {
  Limit(0);
  Ask(Store(1, 2), 2, true);
  threads_.Advance(2 * kLatency);
  EXPECT_EQ(served_, 1U);
}

TEST_F(ChunkReaderTest, WrongBytesAreAnErrorThatNamesTheObjectAndIsNotCached) {
  Limit(4);
  const StoredChunk chunk = Store(1, 2);
  Ask(chunk, 1, false);
  threads_.Advance(2 * kLatency);
  lying_ = true;
  Ask(chunk, 2, false);
  threads_.Advance(kLatency);
  EXPECT_THAT(errors_, testing::ElementsAre(testing::StartsWith("chunk-1: the block at byte")));
  EXPECT_TRUE(reader_->failure());
  lying_ = false;
  Ask(chunk, 2, false);
  threads_.Advance(kLatency);
  EXPECT_EQ(served_, 2U);
  EXPECT_FALSE(reader_->failure());
}

TEST_F(ChunkReaderTest, SmallChunksAreReadManyAtATime) {
  Limit(40);
  std::vector<StoredChunk> chunks;
  for (uint64_t first = 1; first <= 60; ++first) chunks.push_back(Store(first, 1));
  int round_trips = 0;
  for (auto chunk = chunks.begin(); chunk != chunks.end(); ++chunk) {
    Ask(*chunk, chunk->chunk.first.value, true, {chunk + 1, chunks.end()});
    for (; served_ < chunk->chunk.first.value && round_trips < 100; ++round_trips) threads_.Advance(kLatency);
  }
  EXPECT_LE(round_trips, 8);
}

}  // namespace
}  // namespace chronik::sink
