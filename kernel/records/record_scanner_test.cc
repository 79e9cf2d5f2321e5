// SPDX-License-Identifier: Apache-2.0
// Goal: a batch that is too large to be held is validated, compacted and recompressed like any other. Method: the
// scanner is compared with RecordIterator, and batches above kHeldBytesMax go through each codec.
#include "kernel/records/record_scanner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "kernel/records/builder.h"
#include "kernel/records/compaction.h"
#include "kernel/records/recompress.h"
#include "kernel/records/validate.h"

namespace chronik::records {
namespace {

const WallTime kScanTime{std::chrono::milliseconds(1'700'000'000'000)};

BatchView ViewOfBatch(ByteView bytes) { return *BatchView::Parse(bytes); }

// Returns a line for each record, and one for an error.
template <class Records>
std::string Outline(Result<Records> records) {
  std::string lines;
  for (Result<bool> more = records->Next();; more = records->Next()) {
    if (!more.ok()) return lines + "error";
    if (!*more) return lines;
    lines += std::to_string(records->offset().value) + " " +
             std::to_string((records->timestamp() - kScanTime).count()) + (records->record().key ? " key" : "") +
             (records->record().value ? " value\n" : "\n");
  }
}

TEST(RecordScanner, AgreesWithTheIteratorOnEveryDamagedRecord) {
  const std::vector<RecordHeader> headers{{"h", AsBytes("1")}, {"null", std::nullopt}};
  const Bytes plain = BatchBuilder()
                          .Add(kScanTime, AsBytes("key"), AsBytes("value"), headers)
                          .Add(kScanTime + std::chrono::seconds(1), std::nullopt, std::nullopt)
                          .Build();
  for (size_t at = kBatchHeaderBytes; at < plain.size(); ++at) {
    for (const uint8_t flip : {0x00, 0x01, 0x02, 0x10, 0x80}) {
      std::vector<uint8_t> damaged(plain.view().begin(), plain.view().end());
      damaged[at] ^= flip;
      const Bytes packed = *Recompress(ViewOfBatch(damaged), Codec::kLz4, {}, 1000);
      const std::string expected = Outline(RecordIterator::Open(ViewOfBatch(packed), 1000));
      for (const size_t held : {0U, 1000U})
        EXPECT_EQ(Outline(RecordScanner::Open(ViewOfBatch(packed), {.held_bytes = held})), expected) << at;
    }
  }
}

TEST(RecordScanner, ABatchAbove64MiBNeedsALimitThatHigh) {
  BatchBuilder builder({.codec = Codec::kZstd});
  const std::string value(60'000, 'x');
  while (builder.plain_bytes() <= kHeldBytesMax) builder.Add(kScanTime, std::nullopt, AsBytes(value));
  const Bytes batch = builder.Build();
  ValidationLimits limits;
  limits.max_decompressed_bytes = 64 << 10;
  EXPECT_EQ(ValidateForProduce(batch, limits).error().code, ErrorCode::kRecordTooLarge);
  limits.max_decompressed_bytes = 65 << 20;
  EXPECT_TRUE(ValidateForProduce(batch, limits).ok());
}

class HugeBatch : public testing::TestWithParam<Codec> {};

TEST_P(HugeBatch, IsValidatedAndCompacted) {
  const std::string huge(kHeldBytesMax + 1000, 'x');
  const Bytes sent = BatchBuilder({.codec = Codec::kLz4})
                         .Add(kScanTime, AsBytes("a"), AsBytes("old"))
                         .Add(kScanTime + std::chrono::milliseconds(5), AsBytes("a"), AsBytes(huge))
                         .Add(kScanTime, AsBytes("b"), std::nullopt)
                         .Build();
  EXPECT_EQ(Recompress(ViewOfBatch(sent), Codec::kNone, {}, 1 << 20).error().code, ErrorCode::kRecordTooLarge);
  const Bytes batch = *Recompress(ViewOfBatch(sent), GetParam(), 1, kHeldBytesMax);
  ValidationLimits limits;
  limits.max_message_bytes = batch.size();
  std::optional<RecordIterator> unpacked;
  const auto info = ValidateForProduce(batch, limits, nullptr, &unpacked);
  ASSERT_TRUE(info.ok()) << info.error();
  EXPECT_EQ(info->max_timestamp, kScanTime + std::chrono::milliseconds(5));
  EXPECT_FALSE(unpacked.has_value());

  OffsetMap newest(1 << 10, {1, 2});
  ASSERT_TRUE(*AddKeys(ViewOfBatch(batch), kStoredDecompressedBytesMax, &newest));
  const auto compacted = CompactBatch(ViewOfBatch(batch), {.newest = newest,
                                                           .now = kScanTime + std::chrono::hours(1),
                                                           .max_decompressed_bytes = kStoredDecompressedBytesMax});
  ASSERT_TRUE(compacted.ok()) << compacted.error();
  EXPECT_EQ(Outline(RecordScanner::Open(ViewOfBatch(compacted->batch))), "1 5 key value\n2 0 key\n");
  auto whole = RecordIterator::Open(ViewOfBatch(compacted->batch), kStoredDecompressedBytesMax);
  ASSERT_TRUE(whole.ok() && *whole->Next());
  EXPECT_TRUE(AsText(*whole->record().value) == huge);
}

INSTANTIATE_TEST_SUITE_P(Codecs, HugeBatch, testing::Values(Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd));

TEST(CompactBatch, KeepsARecordWhoseKeyIsTooLargeToBeHashed) {
  const Bytes batch = BatchBuilder({.codec = Codec::kZstd})
                          .Add(kScanTime, AsBytes(std::string(kHeldBytesMax + 1, 'k')), AsBytes("1"))
                          .Add(kScanTime, AsBytes(""), AsBytes("2"))
                          .Build();
  OffsetMap newest(1 << 10, {1, 2});
  ASSERT_TRUE(*AddKeys(ViewOfBatch(batch), kStoredDecompressedBytesMax, &newest));
  const CompactionRules rules{
      .newest = newest, .now = kScanTime, .max_decompressed_bytes = kStoredDecompressedBytesMax};
  EXPECT_EQ(CompactBatch(ViewOfBatch(batch), rules)->removed, 0);
}

}  // namespace
}  // namespace chronik::records
