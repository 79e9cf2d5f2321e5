// SPDX-License-Identifier: Apache-2.0
// Goal: a chunk gives back its entries with each codec, and no damage passes. Method: chunks of seeded random entries.
#include <gtest/gtest.h>

#include <random>

#include "kernel/archive/chunk_builder.h"

namespace chronik::archive {
namespace {

std::vector<log::Entry> RandomEntries(size_t count, size_t body_bytes, unsigned alphabet) {
  std::mt19937 random(count);
  std::vector<log::Entry> entries;
  Offset offset(500);
  for (size_t i = 0; i < count; ++i) {
    const bool data = i % 5 != 0;
    std::vector<uint8_t> body(data ? body_bytes : 0);
    for (uint8_t& byte : body) byte = static_cast<uint8_t>(random() % alphabet);
    entries.push_back({{LogIndex(100 + i), Term(3 + i / 7), offset, data ? 3U : 0U, static_cast<uint32_t>(body.size()),
                        data ? raft::EntryKind::kData : raft::EntryKind::kNoop},
                       data ? static_cast<int64_t>(1000 * i) : -1,
                       Bytes::Copy(body)});
    offset = entries.back().meta.next_offset();
  }
  return entries;
}

struct BuiltChunk {
  Chunk chunk;
  Bytes object;
};

BuiltChunk BuildChunk(std::span<const log::Entry> entries, records::Codec codec) {
  ChunkBuilder builder(codec, Term(9), 1);
  ByteChain object;
  for (size_t i = 0; i < entries.size(); i += 10) object.Append(builder.AddBlock(entries.subspan(i, 10)));
  object.Append(builder.Finish());
  return {builder.chunk(), object.Flatten()};
}

Result<std::vector<log::Entry>> ReadWhole(const Bytes& object, const Chunk& chunk) {
  const auto index = DecodeBlockIndex(object.view().last(chunk.index_bytes), chunk);
  if (!index.ok()) return index.error();
  std::vector<log::Entry> all;
  for (const BlockInfo& block : *index) {
    const auto entries = DecodeBlock(object.Slice(block.position, block.stored_bytes), block);
    if (!entries.ok()) return entries.error();
    all.insert(all.end(), entries->begin(), entries->end());
  }
  return all;
}

TEST(Block, EachCodecGivesTheEntriesBack) {
  const std::vector<log::Entry> entries = RandomEntries(30, 10'000, 4);
  for (const records::Codec codec : {records::Codec::kNone, records::Codec::kGzip, records::Codec::kZstd}) {
    const BuiltChunk built = BuildChunk(entries, codec);
    EXPECT_EQ(built.object.size() < built.chunk.log_bytes / 2, codec != records::Codec::kNone);
    const auto read = ReadWhole(built.object, built.chunk);
    ASSERT_TRUE(read.ok()) << read.error();
    EXPECT_TRUE(std::ranges::equal(*read, entries, [](const log::Entry& a, const log::Entry& b) {
      return a.meta == b.meta && a.max_timestamp == b.max_timestamp && a.body == b.body;
    }));
  }
}

TEST(Block, IncompressibleEntriesAreStoredAsTheyAre) {
  const std::vector<log::Entry> entries = RandomEntries(20, 10'000, 256);
  EXPECT_EQ(BuildChunk(entries, records::Codec::kZstd).object, BuildChunk(entries, records::Codec::kNone).object);
}

TEST(Block, EveryFlippedByteIsNoticed) {
  const BuiltChunk built = BuildChunk(RandomEntries(20, 40, 4), records::Codec::kZstd);
  for (size_t i = 0; i < built.object.size(); ++i) {
    Bytes damaged = Bytes::Copy(built.object.view());
    damaged.unsafe_mutable_data()[i] ^= 0x04;
    const auto read = ReadWhole(damaged, built.chunk);
    ASSERT_FALSE(read.ok()) << i;
    EXPECT_EQ(read.error().code, ErrorCode::kCorrupt);
  }
}

TEST(Block, AnotherChunksObjectIsNoticed) {
  const BuiltChunk built = BuildChunk(RandomEntries(20, 40, 4), records::Codec::kNone);
  const BuiltChunk other = BuildChunk(RandomEntries(20, 40, 5), records::Codec::kNone);
  ASSERT_EQ(built.object.size(), other.object.size());
  EXPECT_FALSE(ReadWhole(other.object, built.chunk).ok());
}

TEST(Block, IsFoundByIndexOffsetAndTime) {
  const BuiltChunk built = BuildChunk(RandomEntries(30, 40, 4), records::Codec::kNone);
  const BlockIndex index = *DecodeBlockIndex(built.object.view().last(built.chunk.index_bytes), built.chunk);
  EXPECT_EQ(FindBlock(index, {.index = LogIndex(110)}), 1U);
  EXPECT_EQ(FindBlock(index, {.offset = Offset(523)}), 0U);
  EXPECT_EQ(FindBlock(index, {.offset = Offset(524)}), 1U);
  EXPECT_EQ(FindBlock(index, {.timestamp = 19'001}), 2U);
  EXPECT_EQ(FindBlock(index, {.timestamp = 29'001}), std::nullopt);
}

TEST(Block, AChunkIsReadWithoutItsManifest) {
  const std::vector<log::Entry> entries = RandomEntries(30, 100, 4);
  const BuiltChunk built = BuildChunk(entries, records::Codec::kZstd);
  const auto read = DecodeChunk(built.object, built.chunk.first);
  ASSERT_TRUE(read.ok()) << read.error();
  EXPECT_TRUE(std::ranges::equal(*read, entries, {}, &log::Entry::meta, &log::Entry::meta));
  EXPECT_FALSE(DecodeChunk(built.object.Slice(1, built.object.size() - 1), built.chunk.first).ok());
}

}  // namespace
}  // namespace chronik::archive
