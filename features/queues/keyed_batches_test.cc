// SPDX-License-Identifier: Apache-2.0
// Goal: keys are read from batches of each codec, a cut batch has the acquired records unchanged, and both are bounded.
#include "features/queues/keyed_batches.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <vector>

#include "kernel/records/builder.h"

namespace chronik::queues {
namespace {

using records::Codec;

// One record for each letter, from offset 10 on. '-' has no key. The values do not compress.
Bytes KeyedBatch(const std::string& keys, Codec codec, size_t value_bytes = 100) {
  records::BatchBuilder batch({.codec = codec});
  std::mt19937 random(static_cast<uint32_t>(keys.size()));
  for (const char letter : keys) {
    const std::string key(1, letter);
    std::string value(value_bytes, ' ');
    for (char& byte : value) byte = static_cast<char>(random());
    const std::array headers{records::RecordHeader{"name", AsBytes(key)}};
    batch.Add(WallTime() + std::chrono::seconds(batch.record_count()),
              letter == '-' ? std::nullopt : std::optional(AsBytes(key)), AsBytes(value), headers);
  }
  return batch.Build(Offset(10));
}

// Stored backlogs name their keys by it. The value is SipHash-2-4-128 of "a" with a key of zeros.
TEST(KeyedBatches, TheHashOfAKeyStaysAsItIs) {
  const std::array read{KeyedBatch("a", Codec::kNone)};
  const std::array batches{share::Batch{Offset(10), Offset(11)}};
  EXPECT_EQ(KeyedBatches().ReadKeys(read, batches, Offset(10), 1).records.at(0).key, 0xbea0379c744eccffU);
}

// All fields of each record, as text.
std::vector<std::string> FieldsOf(const Bytes& batch) {
  std::vector<std::string> all;
  auto records = records::RecordIterator::Open(*records::BatchView::Parse(batch), 1 << 20);
  while (*records->Next()) {
    const records::RecordView& record = records->record();
    all.push_back(std::to_string(records->offset().value) + " " + std::to_string(record.timestamp_delta) + " ");
    for (const std::optional<ByteView>& field : {record.key, record.value, std::optional(record.raw_headers)})
      all.back() += field ? AsText(*field) : "null";
  }
  return all;
}

KeyedBatches::Keys ReadAllKeys(KeyedBatches& batches, const Bytes& batch, int64_t from, size_t most) {
  const share::Batch bounds{Offset(10), records::BatchView::Parse(batch)->next_offset()};
  return batches.ReadKeys({&batch, 1}, {&bounds, 1}, Offset(from), most);
}

class KeyedBatchesTest : public testing::TestWithParam<Codec> {
 protected:
  KeyedBatches batches_;
};

TEST_P(KeyedBatchesTest, ReadsKeysFromTheMiddleOfABatch) {
  const KeyedBatches::Keys keys = ReadAllKeys(batches_, KeyedBatch("xab-ax", GetParam()), 11, 4);
  ASSERT_EQ(keys.records.size(), 4U);
  EXPECT_EQ(keys.records[0].offset, Offset(11));
  EXPECT_EQ(keys.end, Offset(15));
  EXPECT_EQ(keys.records[0].key, keys.records[3].key);
  EXPECT_NE(keys.records[0].key, keys.records[1].key);
  EXPECT_FALSE(keys.records[2].key);
}

TEST_P(KeyedBatchesTest, CutsOutTheAcquiredRecords) {
  const Bytes batch = KeyedBatch("ab-cdefghi", GetParam());
  const std::vector<share::Acquired> acquired{
      {Offset(5), Offset(11)}, {Offset(12), Offset(14)}, {Offset(30), Offset(31)}};
  const Bytes cut = batches_.Cut(batch, acquired);
  const std::vector<std::string> all = FieldsOf(batch);
  EXPECT_EQ(FieldsOf(cut), (std::vector{all[0], all[2], all[3]}));
  EXPECT_EQ(records::BatchView::Parse(cut)->next_offset(), Offset(20));
}

TEST_P(KeyedBatchesTest, FindsTheGapsOfACompactedBatch) {
  const Bytes batch = KeyedBatch("abcdefghij", GetParam());
  const std::vector<share::Acquired> left{{Offset(12), Offset(13)}, {Offset(15), Offset(17)}};
  const auto gaps = [this](const Bytes& of, int64_t end) {
    std::vector<int64_t> bounds;
    for (const share::Range& gap : batches_.FindGaps(of, Offset(end)))
      bounds.insert(bounds.end(), {gap.first.value, gap.end.value});
    return bounds;
  };
  const Bytes compacted = batches_.Cut(batch, left);
  EXPECT_EQ(gaps(compacted, 20), (std::vector<int64_t>{10, 12, 13, 15, 17, 20}));
  EXPECT_EQ(gaps(compacted, 14), (std::vector<int64_t>{10, 12, 13, 14}));
  EXPECT_TRUE(gaps(batch, 20).empty());
}

TEST_P(KeyedBatchesTest, LeavesABatchThatWouldNotShrink) {
  const Bytes batch = KeyedBatch("ab", GetParam());
  const share::Acquired all{Offset(10), Offset(12)};
  EXPECT_LE(batches_.Cut(batch, {&all, 1}).size(), batch.size());
  EXPECT_EQ(FieldsOf(batches_.Cut(batch, {&all, 1})), FieldsOf(batch));
}

TEST_P(KeyedBatchesTest, LargeRecordsKeepTheirKeysAndUseUpTheBudget) {
  const KeyedBatches::Keys keys = ReadAllKeys(batches_, KeyedBatch("aba", GetParam(), 1500000), 10, 10);
  ASSERT_EQ(keys.records.size(), 3U);
  EXPECT_EQ(keys.records[0].key, keys.records[2].key);
  EXPECT_NE(keys.records[0].key, keys.records[1].key);
  EXPECT_TRUE(batches_.is_exhausted());
  batches_.RenewBudget();
  EXPECT_FALSE(batches_.is_exhausted());
}

INSTANTIATE_TEST_SUITE_P(Codecs, KeyedBatchesTest,
                         testing::Values(Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd));

}  // namespace
}  // namespace chronik::queues
