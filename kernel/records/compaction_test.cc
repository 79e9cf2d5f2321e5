// SPDX-License-Identifier: Apache-2.0
// Goal: compaction keeps exactly the newest record of each key, at its offset, and a tombstone for as long as it has
// to. Method: the published vectors of the hash; cases of each rule; random logs compacted in several passes against a
// model that keeps a plain list of records.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

#include "kernel/records/builder.h"
#include "kernel/records/compaction.h"
#include "kernel/records/record.h"

namespace chronik::records {
namespace {

constexpr size_t kMapBytes = 1 << 20;
constexpr size_t kDecompressedMax = 1 << 20;
constexpr std::chrono::milliseconds kRetention{1000};

WallTime At(int64_t ms) { return WallTime(std::chrono::milliseconds(ms)); }

struct TestRecord {
  int64_t offset = 0;
  int64_t timestamp_ms = 0;
  std::optional<std::string> key;
  std::optional<std::string> value;
  friend bool operator==(const TestRecord&, const TestRecord&) = default;
};

std::optional<std::string> Copied(const std::optional<ByteView>& bytes) {
  return bytes ? std::optional(std::string(AsText(*bytes))) : std::nullopt;
}

std::vector<TestRecord> RecordsOf(const Bytes& bytes) {
  const auto batch = BatchView::Parse(bytes);
  EXPECT_TRUE(batch->crc_matches());
  auto it = RecordIterator::Open(*batch, kDecompressedMax);
  std::vector<TestRecord> out;
  for (;;) {
    const auto more = it->Next();
    EXPECT_TRUE(more.ok()) << more.error();
    if (!more.ok() || !*more) return out;
    out.push_back({it->offset().value, it->timestamp().time_since_epoch().count(), Copied(it->record().key),
                   Copied(it->record().value)});
  }
}

Bytes Batch(int64_t base, const std::vector<TestRecord>& records, BatchOptions options = {}) {
  BatchBuilder builder(options);
  for (const TestRecord& r : records) {
    builder.Add(At(r.timestamp_ms), r.key ? std::optional(AsBytes(*r.key)) : std::nullopt,
                r.value ? std::optional(AsBytes(*r.value)) : std::nullopt);
  }
  return builder.Build(Offset(base), 3);
}

OffsetMap MapOf(const std::vector<Bytes>& log) {
  OffsetMap map(kMapBytes, {1, 2});
  for (const Bytes& b : log) EXPECT_TRUE(*AddKeys(*BatchView::Parse(b), kDecompressedMax, &map));
  return map;
}

Bytes Compacted(const Bytes& bytes, const OffsetMap& map, int64_t now_ms) {
  const auto out = CompactBatch(*BatchView::Parse(bytes), {map, At(now_ms), kRetention});
  EXPECT_TRUE(out.ok()) << out.error();
  return out->batch.empty() ? bytes : out->batch;
}

// vectors_sip128 of the reference implementation, key 00 01 .. 0f, inputs of no and one byte (00).
TEST(HashKey, IsSipHash128) {
  const KeyHash seed{0x0706050403020100u, 0x0f0e0d0c0b0a0908u};
  const KeyHash of_nothing{0xe6a825ba047f81a3u, 0x930255c71472f66du};
  const KeyHash of_zero{0x44af996bd8c187dau, 0x45fc229b11597634u};
  const std::vector<uint8_t> zero{0};
  EXPECT_EQ(HashKey({}, seed), of_nothing);
  EXPECT_EQ(HashKey(zero, seed), of_zero);
}

TEST(OffsetMap, KeepsTheNewestAndRefusesKeysBeyondItsBudget) {
  OffsetMap map(16 * 24, {5, 6});
  EXPECT_LE(map.bytes(), 16u * 24u);
  const size_t room = map.room();
  for (size_t i = 0; i < room; ++i) EXPECT_TRUE(map.Put(AsBytes(std::to_string(i)), Offset(static_cast<int64_t>(i))));
  EXPECT_FALSE(map.Put(AsBytes("one more"), Offset(100)));
  EXPECT_TRUE(map.Put(AsBytes("0"), Offset(101)));
  EXPECT_EQ(map.Find(AsBytes("0")), Offset(101));
  EXPECT_EQ(map.Find(AsBytes("1")), Offset(1));
  EXPECT_EQ(map.Find(AsBytes("one more")), std::nullopt);
}

TEST(AddKeys, TakesABatchAsAWholeOrNotAtAll) {
  OffsetMap map(0, {5, 6});
  const Bytes three = Batch(0, {{0, 1, "a", "1"}, {1, 1, "b", "1"}, {2, 1, "c", "1"}});
  const Bytes one = Batch(3, {{3, 1, "d", "1"}});
  EXPECT_TRUE(*AddKeys(*BatchView::Parse(three), kDecompressedMax, &map));
  EXPECT_FALSE(*AddKeys(*BatchView::Parse(one), kDecompressedMax, &map));
  EXPECT_EQ(map.size(), 3u);
}

TEST(CompactBatch, TakesOutWhatHasANewerRecordAndKeepsTheRestWhereItWas) {
  for (const Codec codec : {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    BatchOptions options;
    options.codec = codec;
    const Bytes first = Batch(10, {{0, 5, "a", "1"}, {1, 9, "b", "2"}, {2, 7, "a", "3"}, {3, 6, "c", "4"}}, options);
    const Bytes second = Batch(14, {{0, 8, "c", "5"}}, options);
    const OffsetMap map = MapOf({first, second});
    const Bytes out = Compacted(first, map, 100);
    EXPECT_EQ(RecordsOf(out), (std::vector<TestRecord>{{11, 9, "b", "2"}, {12, 7, "a", "3"}}));
    const auto batch = BatchView::Parse(out);
    EXPECT_EQ(batch->base_offset(), Offset(10));
    EXPECT_EQ(batch->next_offset(), Offset(14));
    EXPECT_EQ(batch->partition_leader_epoch(), 3);
    EXPECT_EQ(batch->codec(), codec);
    EXPECT_EQ(batch->max_timestamp(), At(9));
    EXPECT_EQ(Compacted(second, map, 100), second);
  }
}

TEST(CompactBatch, AnEmptyBatchStillTellsOfItsProducerAndItsOffsets) {
  BatchOptions options;
  options.codec = Codec::kZstd;
  options.producer_id = ProducerId(77);
  options.producer_epoch = 4;
  options.base_sequence = 21;
  const Bytes old = Batch(0, {{0, 5, "a", "1"}, {1, 6, "b", "1"}}, options);
  const OffsetMap map = MapOf({old, Batch(2, {{0, 7, "a", "2"}, {1, 7, "b", "2"}})});
  const Bytes out = Compacted(old, map, 100);
  EXPECT_EQ(out.size(), kBatchHeaderBytes);
  EXPECT_TRUE(RecordsOf(out).empty());
  const auto batch = BatchView::Parse(out);
  EXPECT_EQ(batch->next_offset(), Offset(2));
  EXPECT_EQ(batch->producer_id(), ProducerId(77));
  EXPECT_EQ(batch->base_sequence(), 21);
  EXPECT_EQ(batch->last_sequence(), 22);
  EXPECT_EQ(batch->max_timestamp(), kNoTimestamp);
  EXPECT_EQ(Compacted(out, map, 200), out);
}

// Else every search by time would still find the batch.
TEST(CompactBatch, AnEmptyBatchHasNoTimeEvenIfItWasTheLogsOwn) {
  BatchOptions options;
  options.timestamp_type = TimestampType::kLogAppendTime;
  const Bytes old = Batch(0, {{0, 5, "a", "1"}, {1, 6, "b", "1"}}, options);
  const Bytes half = Batch(2, {{0, 7, "a", "2"}, {1, 7, "c", "1"}}, options);
  const OffsetMap map = MapOf({old, half, Batch(4, {{0, 8, "a", "3"}, {1, 8, "b", "2"}}, options)});
  const CompactionRules rules{map, At(100), kRetention};
  EXPECT_EQ(CompactBatch(*BatchView::Parse(old), rules)->max_timestamp, kNoTimestamp);
  EXPECT_EQ(CompactBatch(*BatchView::Parse(half), rules)->max_timestamp, At(7));
}

TEST(CompactBatch, ATombstoneStaysForItsRetentionAfterThePassThatMetIt) {
  const Bytes old = Batch(0, {{0, 5, "a", std::nullopt}, {1, 6, "b", "1"}});
  const OffsetMap map = MapOf({old});
  const Bytes met = Compacted(old, map, 100);
  EXPECT_EQ(RecordsOf(met), RecordsOf(old)) << "its timestamps do not move with the horizon";
  EXPECT_TRUE(BatchView::Parse(met)->attributes() & kDeleteHorizonBit);
  EXPECT_EQ(BatchView::Parse(met)->base_timestamp(), At(1100));
  EXPECT_EQ(Compacted(met, map, 1100), met) << "not a moment sooner, and the horizon is not put off";
  EXPECT_EQ(RecordsOf(Compacted(met, map, 1101)), (std::vector<TestRecord>{{1, 6, "b", "1"}}));
}

TEST(CompactBatch, ATombstoneMayStayForEver) {
  const Bytes old = Batch(0, {{0, 5, "a", std::nullopt}, {1, 6, "b", "1"}});
  const OffsetMap map = MapOf({old});
  const auto met = CompactBatch(*BatchView::Parse(old), {map, At(100), std::chrono::milliseconds::max()});
  ASSERT_TRUE(met.ok());
  EXPECT_GT(*met->delete_horizon, At(100));
  EXPECT_EQ(RecordsOf(Compacted(met->batch, map, 200)), RecordsOf(old));
}

TEST(CompactBatch, ARecordWithoutAKeyGoes) {
  const Bytes old = Batch(0, {{0, 5, std::nullopt, "x"}, {1, 6, "b", "1"}});
  EXPECT_EQ(RecordsOf(Compacted(old, MapOf({old}), 100)), (std::vector<TestRecord>{{1, 6, "b", "1"}}));
}

BatchOptions InTransaction(bool control = false) {
  BatchOptions options;
  options.producer_id = ProducerId(7);
  options.producer_epoch = 0;
  options.base_sequence = 0;
  options.transactional = true;
  options.control = control;
  return options;
}

TEST(CompactBatch, ACommittedTransactionIsLikeAnythingElseAndAnAbortedOneLosesAll) {
  const Bytes plain = Batch(0, {{0, 5, "a", "1"}});
  const Bytes transactional = Batch(1, {{0, 5, "a", "2"}, {1, 5, "b", "1"}}, InTransaction());
  const Bytes newer = Batch(3, {{0, 5, "a", "3"}});
  EXPECT_TRUE(RecordsOf(Compacted(plain, MapOf({plain, transactional}), 100)).empty());
  EXPECT_EQ(RecordsOf(Compacted(transactional, MapOf({transactional, newer}), 100)),
            (std::vector<TestRecord>{{2, 5, "b", "1"}}));

  CompactionRules rules{MapOf({plain, newer}), At(100), kRetention};
  rules.aborted = true;
  const auto out = CompactBatch(*BatchView::Parse(transactional), rules);
  ASSERT_TRUE(out.ok());
  EXPECT_TRUE(RecordsOf(out->batch).empty());
  const auto header = BatchView::Parse(out->batch);
  EXPECT_TRUE(header->is_transactional());
  EXPECT_EQ(header->producer_id(), ProducerId(7));
  EXPECT_EQ(header->last_sequence(), 1);
  EXPECT_EQ(header->next_offset(), Offset(3));
}

TEST(CompactBatch, MarkersStay) {
  const Bytes marker = Batch(1, {{0, 5, "a", "2"}}, InTransaction(true));
  EXPECT_EQ(MapOf({marker}).size(), 0u);
  EXPECT_EQ(Compacted(marker, MapOf({Batch(2, {{0, 5, "a", "3"}})}), 100), marker);
}

TEST(CompactBatch, DamagedRecordsAreAnError) {
  const Bytes good = Batch(0, {{0, 5, "a", "1"}, {1, 6, "b", "1"}});
  Bytes bad = Bytes::Copy(good.view());
  bad.unsafe_mutable_data()[kBatchHeaderBytes] = 0x03;  // a negative length
  EXPECT_FALSE(CompactBatch(*BatchView::Parse(bad), {MapOf({good}), At(1), kRetention}).ok());
}

// The last record of each key, unless it is a tombstone that a pass met more than kRetention before a later one.
TEST(Compaction, PassesOverARandomLogLeaveWhatTheModelSays) {
  for (uint32_t seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    std::vector<Bytes> log;
    std::vector<TestRecord> all;
    std::map<std::string, std::pair<int64_t, int64_t>> met;  // key -> offset of its tombstone, when a pass met it
    int64_t now = 10;
    for (int pass = 0; pass < 4; ++pass) {
      for (size_t batches = random() % 20; batches > 0; --batches) {
        std::vector<TestRecord> records;
        const auto base = static_cast<int64_t>(all.size());
        for (size_t n = 1 + random() % 5; n > 0; --n) {
          const std::string key(1, static_cast<char>('a' + random() % 12));
          const auto value = random() % 4 == 0 ? std::nullopt : std::optional(std::to_string(random()));
          records.push_back(
              {base + static_cast<int64_t>(records.size()), now + static_cast<int64_t>(random() % 9), key, value});
        }
        BatchOptions options;
        options.codec = static_cast<Codec>(random() % 5);
        log.push_back(Batch(base, records, options));
        all.insert(all.end(), records.begin(), records.end());
      }
      now += static_cast<int64_t>(random() % 900);
      const OffsetMap map = MapOf(log);
      for (Bytes& batch : log) batch = Compacted(batch, map, now);

      std::map<std::string, TestRecord> newest;
      for (const TestRecord& r : all) newest[*r.key] = r;
      std::map<int64_t, TestRecord> expected;
      for (const auto& [key, record] : newest) expected.emplace(record.offset, record);
      std::vector<TestRecord> left;
      for (const Bytes& batch : log) {
        const auto its = RecordsOf(batch);
        left.insert(left.end(), its.begin(), its.end());
      }
      std::map<int64_t, TestRecord> got;
      for (const TestRecord& r : left) EXPECT_TRUE(got.emplace(r.offset, r).second);
      for (const auto& [offset, record] : got) {
        ASSERT_TRUE(expected.contains(offset)) << "seed " << seed;
        EXPECT_EQ(record, expected[offset]) << "seed " << seed;
      }
      for (const auto& [offset, record] : expected) {
        if (got.contains(offset)) {
          if (!record.value) met.try_emplace(*record.key + std::to_string(offset), offset, now);
          continue;
        }
        ASSERT_FALSE(record.value.has_value()) << "seed " << seed << " lost offset " << offset;
        const auto since = met.find(*record.key + std::to_string(offset));
        ASSERT_NE(since, met.end()) << "seed " << seed << ": a tombstone went that no earlier pass had met";
        EXPECT_GT(now, since->second.second + kRetention.count()) << "seed " << seed;
      }
    }
  }
}

}  // namespace
}  // namespace chronik::records
