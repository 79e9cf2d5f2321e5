// SPDX-License-Identifier: Apache-2.0
// Goal: what a client may not send is refused with the code that makes the client do the right thing. Method: a good
// batch with one thing wrong at a time, its CRC made right again where the CRC is not the point.
#include <gtest/gtest.h>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/records/builder.h"
#include "kernel/records/golden_batches.h"
#include "kernel/records/record.h"
#include "kernel/records/validate.h"

namespace chronik::records {
namespace {

WallTime At(int64_t ms) { return WallTime(std::chrono::milliseconds(ms)); }

void FixCrc(std::vector<uint8_t>* batch) {
  StoreBig<uint32_t>(batch->data() + kCrcAt, Crc32c(ByteView(*batch).subspan(kAttributesAt)));
}

template <class T>
std::vector<uint8_t> With(std::string_view hex, size_t at, T value) {
  std::vector<uint8_t> batch = FromHex(hex);
  StoreBig<T>(batch.data() + at, value);
  FixCrc(&batch);
  return batch;
}

ErrorCode CodeOf(ByteView records, const ValidationLimits& limits = {}) {
  const Result<BatchInfo> info = ValidateForProduce(records, limits);
  EXPECT_FALSE(info.ok());
  return info.ok() ? ErrorCode::kInternal : info.error().code;
}

TEST(ValidateForProduce, TellsWhatAnAppendNeeds) {
  const Result<BatchInfo> info = ValidateForProduce(FromHex(kJavaIdempotent), {});
  ASSERT_TRUE(info.ok()) << info.error();
  EXPECT_EQ(info->bytes, 105u);
  EXPECT_EQ(info->record_count, 3);
  EXPECT_EQ(info->codec, Codec::kNone);
  EXPECT_FALSE(info->transactional);
  EXPECT_EQ(info->producer_id, ProducerId(4000));
  EXPECT_EQ(info->producer_epoch, 3);
  EXPECT_EQ(info->base_sequence, 2147483646);
  EXPECT_EQ(info->last_sequence, 0);
  EXPECT_EQ(info->max_timestamp, At(1700000000005));
  EXPECT_TRUE(ValidateForProduce(FromHex(kJavaTransactional), {})->transactional);
}

TEST(ValidateForProduce, TakesEveryCodec) {
  for (const std::string_view hex : {kJavaNone, kJavaGzip, kJavaSnappy, kJavaLz4, kJavaZstd}) {
    const Result<BatchInfo> info = ValidateForProduce(FromHex(hex), {});
    ASSERT_TRUE(info.ok()) << info.error();
    EXPECT_EQ(info->max_timestamp, At(1700000000005));
    EXPECT_FALSE(info->has_producer_id());
  }
}

TEST(ValidateForProduce, Framing) {
  const std::vector<uint8_t> good = FromHex(kJavaNone);
  EXPECT_EQ(CodeOf({}), ErrorCode::kInvalidRecord);
  for (size_t size = 1; size < good.size(); ++size) {
    EXPECT_EQ(CodeOf(ByteView(good).first(size)), ErrorCode::kCorruptMessage) << size;
  }
  std::vector<uint8_t> two = good;
  two.insert(two.end(), good.begin(), good.end());
  EXPECT_EQ(CodeOf(two), ErrorCode::kInvalidRecord);
  two.resize(good.size() + 1);
  EXPECT_EQ(CodeOf(two), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int8_t>(kJavaNone, kMagicAt, 1)), ErrorCode::kUnsupportedFormat);
  EXPECT_EQ(CodeOf(With<int8_t>(kJavaNone, kMagicAt, 0)), ErrorCode::kUnsupportedFormat);
}

TEST(ValidateForProduce, AnyFlippedBitUnderTheCrcIsFound) {
  const std::vector<uint8_t> good = FromHex(kJavaNone);
  for (size_t at = kCrcAt; at < good.size(); ++at) {
    std::vector<uint8_t> bad = good;
    bad[at] ^= 0x10;
    EXPECT_EQ(CodeOf(bad), ErrorCode::kCorruptMessage) << at;
  }
}

TEST(ValidateForProduce, Size) {
  ValidationLimits limits;
  limits.max_message_bytes = 105;
  EXPECT_TRUE(ValidateForProduce(FromHex(kJavaNone), limits).ok());
  limits.max_message_bytes = 104;
  EXPECT_EQ(CodeOf(FromHex(kJavaNone), limits), ErrorCode::kRecordTooLarge);
}

TEST(ValidateForProduce, Header) {
  EXPECT_EQ(CodeOf(With<int32_t>(kJavaNone, kRecordCountAt, 0)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int32_t>(kJavaNone, kRecordCountAt, -1)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int32_t>(kJavaNone, kRecordCountAt, 4)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int32_t>(kJavaNone, kLastOffsetDeltaAt, 3)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int64_t>(kJavaNone, kBaseOffsetAt, 1)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<uint16_t>(kJavaNone, kAttributesAt, kControlBit)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<uint16_t>(kJavaNone, kAttributesAt, kLogAppendTimeBit)), ErrorCode::kInvalidTimestamp);
}

TEST(ValidateForProduce, ProducerFieldsMustFitTogether) {
  EXPECT_EQ(CodeOf(With<int16_t>(kJavaIdempotent, kProducerEpochAt, -1)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int32_t>(kJavaIdempotent, kBaseSequenceAt, -1)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int64_t>(kJavaIdempotent, kProducerIdAt, -2)), ErrorCode::kInvalidRecord);
  EXPECT_EQ(CodeOf(With<int64_t>(kJavaTransactional, kProducerIdAt, -1)), ErrorCode::kInvalidRecord);
  // kafkajs and sarama leave epoch 0 or sequence 0 beside "no producer id".
  EXPECT_TRUE(ValidateForProduce(With<int32_t>(kJavaNone, kBaseSequenceAt, 0), {}).ok());
  EXPECT_TRUE(ValidateForProduce(With<int16_t>(kJavaNone, kProducerEpochAt, 0), {}).ok());
}

TEST(ValidateForProduce, Codecs) {
  for (const uint16_t codec : {5, 6, 7}) {
    EXPECT_EQ(CodeOf(With<uint16_t>(kJavaNone, kAttributesAt, codec)), ErrorCode::kUnsupportedCompression);
  }
  ValidationLimits limits;
  limits.allow_zstd = false;
  EXPECT_EQ(CodeOf(FromHex(kJavaZstd), limits), ErrorCode::kUnsupportedCompression);
  EXPECT_TRUE(ValidateForProduce(FromHex(kJavaLz4), limits).ok());
}

// A consumer would stop there.
TEST(ValidateForProduce, Lz4ThatJavaClientsCannotReadIsRefused) {
  std::vector<uint8_t> linked = FromHex(kJavaLz4);
  linked[kBatchHeaderBytes + 4] = 0x40;  // blocks that are not independent
  linked[kBatchHeaderBytes + 6] = 0xc0;  // the header's checksum is right
  FixCrc(&linked);
  ASSERT_TRUE(RecordIterator::Open(*BatchView::Parse(linked), 1000).ok());
  EXPECT_EQ(CodeOf(linked), ErrorCode::kInvalidRecord);
}

TEST(ValidateForProduce, LooksInsideCompressedBatches) {
  // Not gzip at all, but with the bit set.
  EXPECT_EQ(CodeOf(With<uint16_t>(kJavaNone, kAttributesAt, 1)), ErrorCode::kInvalidRecord);
  ValidationLimits limits;
  limits.max_decompressed_bytes = 26;  // the three records take 44, and the body of the largest 27
  EXPECT_EQ(CodeOf(FromHex(kJavaGzip), limits), ErrorCode::kInvalidRecord);
  limits.max_decompressed_bytes = 27;
  EXPECT_TRUE(ValidateForProduce(FromHex(kJavaGzip), limits).ok());
}

TEST(ValidateForProduce, NamesTheBadRecord) {
  // The second record's offset delta stands 4 bytes into it; it begins after the first one's 28.
  std::vector<uint8_t> bad = FromHex(kJavaNone);
  ASSERT_EQ(bad[kBatchHeaderBytes + 28 + 3], 2);  // zigzag of 1
  bad[kBatchHeaderBytes + 28 + 3] = 4;
  FixCrc(&bad);
  std::vector<BadRecord> records;
  EXPECT_EQ(ValidateForProduce(bad, {}, &records).error().code, ErrorCode::kInvalidRecord);
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].index, 1);

  ValidationLimits limits;
  limits.require_keys = true;
  EXPECT_EQ(ValidateForProduce(FromHex(kJavaGzip), limits, &records).error().code, ErrorCode::kInvalidRecord);
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].index, 1);

  std::vector<uint8_t> longer = FromHex(kJavaNone);
  longer.push_back(0);
  StoreBig<int32_t>(longer.data() + kBatchLengthAt, static_cast<int32_t>(longer.size() - kBatchLengthOverhead));
  FixCrc(&longer);
  EXPECT_EQ(ValidateForProduce(longer, {}, &records).error().code, ErrorCode::kInvalidRecord);
  EXPECT_TRUE(records.empty());
}

TEST(ValidateForProduce, NamesEachBadRecordUpToABound) {
  ValidationLimits limits;
  limits.now = At(1700000000000);
  BatchBuilder builder;
  for (int i = 0; i < 5000; ++i) builder.Add(At(i % 2 == 0 ? 1700000000000 : 1800000000000 + i), {}, AsBytes("v"));
  std::vector<BadRecord> records;
  const auto refused = ValidateForProduce(builder.Build(), limits, &records);
  ASSERT_EQ(refused.error().code, ErrorCode::kInvalidTimestamp);
  ASSERT_EQ(records.size(), kBadRecordsMax);
  EXPECT_EQ(records[0].why, refused.error().message);
  EXPECT_EQ(records[1].index, 3);
  EXPECT_NE(records[1].why, records[0].why);
}

TEST(ValidateForProduce, TimestampBounds) {
  ValidationLimits limits;
  limits.now = At(1700000000005);
  limits.timestamp_before_max_ms = 15;  // the third record is 15 ms older
  limits.timestamp_after_max_ms = 0;
  EXPECT_TRUE(ValidateForProduce(FromHex(kJavaNone), limits).ok());
  limits.timestamp_before_max_ms = 14;
  EXPECT_EQ(CodeOf(FromHex(kJavaNone), limits), ErrorCode::kInvalidTimestamp);
  limits.timestamp_before_max_ms = std::numeric_limits<int64_t>::max();
  limits.now = At(1700000000004);
  EXPECT_EQ(CodeOf(FromHex(kJavaNone), limits), ErrorCode::kInvalidTimestamp);
  EXPECT_EQ(CodeOf(FromHex(kJavaGzip), limits), ErrorCode::kInvalidTimestamp);  // by its header alone
  limits.timestamp_after_max_ms = 1;
  EXPECT_TRUE(ValidateForProduce(FromHex(kJavaGzip), limits).ok());
}

TEST(ValidateForProduce, TimestampsAtTheEndsOfTheRangeDoNotOverflow) {
  ValidationLimits limits;
  limits.now = At(1700000000000);
  limits.timestamp_before_max_ms = 3600000;
  const Bytes oldest = BatchBuilder().Add(At(std::numeric_limits<int64_t>::min()), {}, AsBytes("v")).Build();
  EXPECT_EQ(CodeOf(oldest, limits), ErrorCode::kInvalidTimestamp);
  const Bytes newest = BatchBuilder().Add(At(std::numeric_limits<int64_t>::max()), {}, AsBytes("v")).Build();
  EXPECT_EQ(CodeOf(newest, limits), ErrorCode::kInvalidTimestamp);
  const Bytes none = BatchBuilder().Add(kNoTimestamp, {}, AsBytes("v")).Build();
  EXPECT_TRUE(ValidateForProduce(none, limits).ok());
}

TEST(ValidateForProduce, GivesTheTrueMaxTimestamp) {
  const std::vector<uint8_t> wrong = With<int64_t>(kJavaNone, kMaxTimestampAt, 5);
  EXPECT_EQ(ValidateForProduce(wrong, {})->max_timestamp, At(1700000000005));
}

}  // namespace
}  // namespace chronik::records
