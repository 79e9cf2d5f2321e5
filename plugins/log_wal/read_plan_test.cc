// SPDX-License-Identifier: Apache-2.0
// Goal: a read joins small entries as LS-45 allows, and verifies each of them. Method: rows made by hand, then a store
// with a flipped bit.
#include "plugins/log_wal/read_plan.h"

#include <gtest/gtest.h>

#include "plugins/log_wal/store_fixture.h"

namespace chronik_log_wal {
namespace {

constexpr uint32_t kJoinedFrom = 100;
constexpr ReadPlan::Limits kJoining{.max_bytes = UINT64_MAX, .join_bytes_min = kJoinedFrom};

Row RowAt(uint64_t index, uint32_t bytes = kJoinedFrom) {
  Row row;
  row.meta = {.index = index, .term = 1, .base_offset = static_cast<int64_t>(index), .offset_count = 1, .size = bytes};
  return row;
}

std::vector<Entry> EntriesOf(const ReadPlan& plan) {
  std::vector<Entry> entries;
  plan.AppendEntries(Buffer::Allocate(plan.bytes()), &entries);
  return entries;
}

uint64_t RowsThatFit(ReadPlan::Limits limits, uint32_t bytes = kJoinedFrom) {
  ReadPlan plan(limits);
  uint64_t rows = 0;
  while (plan.Add(RowAt(rows + 1, bytes))) ++rows;
  return rows;
}

TEST(ReadPlanTest, ManyRowsBecomeOneEntry) {
  ReadPlan plan(kJoining);
  for (uint64_t index = 1; index <= 10'000; ++index) {
    Row row = RowAt(index);
    row.meta.max_timestamp = index == 7 ? 99 : 5;
    ASSERT_TRUE(plan.Add(row));
  }
  const std::vector<Entry> entries = EntriesOf(plan);
  ASSERT_EQ(entries.size(), 1U);
  const EntryMeta& joined = entries.front().meta;
  EXPECT_EQ(joined.first_index(), 1U);
  EXPECT_EQ(joined.index, 10'000U);
  EXPECT_EQ(joined.next_offset(), 10'001);
  EXPECT_EQ(joined.max_timestamp, 99);
  EXPECT_EQ(entries.front().payload.size(), 10'000 * kJoinedFrom);
}

TEST(ReadPlanTest, ARowThatDiffersStaysAlone) {
  std::vector<Row> others(8, RowAt(2));
  others[0].meta.size = kJoinedFrom - 1;
  others[1].meta.offset_count = 0;
  others[2].meta.span = 1;
  others[3].meta.term = 2;
  others[4].meta.kind = 2;
  others[5].beside = Buffer::Copy(std::string(kJoinedFrom, 'x').data(), kJoinedFrom);
  others[6].meta.offset_count = UINT32_MAX;
  others[7].meta.size = UINT32_MAX;
  for (size_t i = 0; i < others.size(); ++i) {
    ReadPlan plan(kJoining);
    for (const Row& row : {RowAt(1), others[i], RowAt(3)}) {
      ASSERT_TRUE(plan.Add(row));
      EXPECT_EQ(plan.last(), row.meta) << i;
    }
  }
}

TEST(ReadPlanTest, LimitsCountStoredEntries) {
  EXPECT_EQ(RowsThatFit({.max_bytes = 0, .join_bytes_min = kJoinedFrom}), 1U);
  EXPECT_EQ(RowsThatFit({.max_bytes = 3 * uint64_t{kJoinedFrom}, .join_bytes_min = kJoinedFrom}), 3U);
  EXPECT_EQ(RowsThatFit({.max_bytes = UINT64_MAX, .max_rows = 2, .join_bytes_min = kJoinedFrom}), 2U);
  EXPECT_EQ(RowsThatFit(kJoining), ReadPlan::kRowsMax);
  EXPECT_EQ(RowsThatFit(kJoining, kJoinedFrom - 1), ReadPlan::kEntriesMax);
}

TEST(ReadPlanTest, EveryByteOfAJoinedEntryIsVerified) {
  std::string stored;
  ReadPlan plan(kJoining);
  for (const uint32_t bytes : {100U, 7000U, 101U}) {
    const std::string payload = PayloadOf(bytes, bytes);
    Row row = RowAt(bytes, bytes);
    row.meta.crc = Crc32c(payload.data(), bytes);
    ASSERT_TRUE(plan.Add(row));
    stored += payload;
  }
  std::vector<uint8_t> range(stored.begin(), stored.end());
  for (const bool mapped : {false, true}) {
    EXPECT_TRUE(plan.MatchesChecksums(range.data(), mapped));
    for (uint8_t& byte : range) {
      byte ^= 1U;
      ASSERT_FALSE(plan.MatchesChecksums(range.data(), mapped)) << &byte - range.data();
      byte ^= 1U;
    }
  }
}

class JoinedReadTest : public StoreTest {
 protected:
  static constexpr uint64_t kEntries = 30;
  static constexpr uint64_t kBytes = 200;
  static constexpr uint64_t kReadBytes = 10 * kBytes;  // enough to be read ahead

  void SetUp() override {
    Options options = BulkOptions();
    options.tail_bytes_max = 0;
    options.segment_bytes = 1 << 20;
    Boot(options);
    ASSERT_TRUE(rig_->Open(1).ok());
    std::vector<LogEntry> entries;
    for (uint64_t i = 0; i < kEntries; ++i)
      entries.push_back({i + 1, 1, static_cast<int64_t>(i), 0, 1, 1, PayloadOf(i, kBytes)});
    ASSERT_EQ(rig_->Wait(rig_->Append(1, entries)), CHR_OK);
    AwaitFlusher();
    rig_->JoinFrom(kJoinedFrom);
  }
  chr_status Read(int64_t offset) {
    return rig_->Read(1, CHR_LOG_BY_OFFSET, offset, kEntries + 1, kReadBytes, 0, &read_);
  }

  std::vector<LogEntry> read_;
};

TEST_F(JoinedReadTest, AFlippedBitFailsTheRead) {
  disk_->FlipBit(disk_->Files(".log").at(0), 15 * kBytes);
  ASSERT_EQ(Read(0), CHR_OK);
  EXPECT_EQ(read_.size(), 1U);
  EXPECT_EQ(Read(10), CHR_E_CORRUPT);
}

TEST_F(JoinedReadTest, AReadThatAllowsNoJoiningGetsNoneFromTheCache) {
  ASSERT_EQ(Read(0), CHR_OK);
  rig_->JoinFrom(0);
  ASSERT_EQ(Read(10), CHR_OK);
  EXPECT_EQ(read_.size(), 10U);
}

}  // namespace
}  // namespace chronik_log_wal
