// SPDX-License-Identifier: Apache-2.0
// Goal: every codec gives back what went in, stops at the cap, and survives any damage. Method: round trips, bombs, a
// cut at every byte and a flip of every byte.
#include <gtest/gtest.h>

#include <tuple>
#include <vector>

#include "kernel/base/endian.h"
#include "kernel/records/builder.h"
#include "kernel/records/compression.h"
#include "kernel/records/recompress.h"

namespace chronik::records {
namespace {

struct Case {
  Codec codec;
  SnappyFraming snappy;
  const char* name;
};

class EachCodec : public testing::TestWithParam<Case> {
 protected:
  std::vector<uint8_t> Pack(ByteView plain) const {
    Result<std::vector<uint8_t>> packed = Compress(GetParam().codec, plain, GetParam().snappy);
    EXPECT_TRUE(packed.ok());
    return *std::move(packed);
  }
  Result<Bytes> Unpack(ByteView packed, size_t max_bytes) const {
    return Decompress(GetParam().codec, packed, max_bytes);
  }
};

// Compresses, but not to nothing.
std::vector<uint8_t> Text(size_t size) {
  std::mt19937 random(7);
  std::vector<uint8_t> out(size);
  for (uint8_t& byte : out) byte = static_cast<uint8_t>('a' + random() % 4);
  return out;
}

TEST_P(EachCodec, RoundTrips) {
  for (const size_t size : {1u, 100u, 4095u, 4096u, 4097u, 32768u, 32769u, 1000000u}) {
    const std::vector<uint8_t> plain = Text(size);
    const Result<Bytes> again = Unpack(Pack(plain), size);  // the cap is exactly what is needed
    ASSERT_TRUE(again.ok()) << size << ": " << again.error();
    EXPECT_EQ(again->text(), AsText(plain)) << size;
  }
}

TEST_P(EachCodec, WhatIsManyTimesAsLargeAsExpectedComesOutWhole) {
  const std::vector<uint8_t> piece = Text(1001);
  std::vector<uint8_t> plain;
  while (plain.size() < 5'000'000) plain.insert(plain.end(), piece.begin(), piece.end());
  const Result<Bytes> again = Unpack(Pack(plain), plain.size());
  ASSERT_TRUE(again.ok()) << again.error();
  EXPECT_TRUE(again->text() == AsText(plain));
}

TEST_P(EachCodec, OneByteOverTheCapIsTooLarge) {
  for (const size_t size : {1u, 100u, 5000u, 100000u}) {
    const Result<Bytes> again = Unpack(Pack(Text(size)), size - 1);
    ASSERT_FALSE(again.ok()) << size;
    EXPECT_EQ(again.error().code, ErrorCode::kRecordTooLarge) << size;
  }
}

TEST_P(EachCodec, ABombStopsAtTheCap) {
  const std::vector<uint8_t> bomb = Pack(std::vector<uint8_t>(64 << 20, 0));
  if (GetParam().codec != Codec::kNone) {
    EXPECT_LT(bomb.size(), 4u << 20);
  }
  EXPECT_EQ(Unpack(bomb, 100000).error().code, ErrorCode::kRecordTooLarge);
}

TEST_P(EachCodec, EveryCutIsRefused) {
  if (GetParam().codec == Codec::kNone) return;  // no stream, so no end to miss
  const std::vector<uint8_t> plain = Text(40000);
  const std::vector<uint8_t> packed = Pack(plain);
  for (size_t size = 0; size < packed.size(); size += size < 100 || packed.size() - size < 100 ? 1 : 97) {
    const Result<Bytes> cut = Unpack(ByteView(packed).first(size), 1 << 20);
    // Xerial framing has no end mark either: a cut between its blocks leaves a shorter stream, which the record count
    // of the batch then gives away.
    if (cut.ok()) {
      EXPECT_EQ(GetParam().codec, Codec::kSnappy) << size;
      EXPECT_LT(cut->size(), plain.size()) << size;
    } else {
      EXPECT_EQ(cut.error().code, ErrorCode::kInvalidRecord) << size;
    }
  }
}

TEST_P(EachCodec, EveryFlippedByteIsHandled) {
  const std::vector<uint8_t> packed = Pack(Text(300));
  for (size_t at = 0; at < packed.size(); ++at) {
    for (const uint8_t flip : {0x01, 0x80, 0xff}) {
      std::vector<uint8_t> damaged = packed;
      damaged[at] ^= flip;
      const Result<Bytes> out = Unpack(damaged, 1000);
      if (out.ok()) {
        EXPECT_LE(out->size(), 1000u);
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Codecs, EachCodec,
                         testing::Values(Case{Codec::kNone, SnappyFraming::kRaw, "none"},
                                         Case{Codec::kGzip, SnappyFraming::kRaw, "gzip"},
                                         Case{Codec::kSnappy, SnappyFraming::kRaw, "snappy_raw"},
                                         Case{Codec::kSnappy, SnappyFraming::kXerial, "snappy_xerial"},
                                         Case{Codec::kLz4, SnappyFraming::kRaw, "lz4"},
                                         Case{Codec::kZstd, SnappyFraming::kRaw, "zstd"}),
                         [](const auto& param) { return std::string(param.param.name); });

TEST(Decompress, FramesMayFollowOneAnotherButOtherBytesMayNot) {
  for (const Codec codec : {Codec::kGzip, Codec::kLz4, Codec::kZstd}) {
    std::vector<uint8_t> twice = *Compress(codec, AsBytes("abc"));
    const std::vector<uint8_t> second = *Compress(codec, AsBytes("defg"));
    twice.insert(twice.end(), second.begin(), second.end());
    const Result<Bytes> out = Decompress(codec, twice, 100);
    ASSERT_TRUE(out.ok()) << CodecName(codec) << out.error();
    EXPECT_EQ(AsText(*out), "abcdefg");
    twice.insert(twice.end(), {1, 2, 3, 4, 5, 6, 7, 8, 9});
    EXPECT_EQ(Decompress(codec, twice, 100).error().code, ErrorCode::kInvalidRecord) << CodecName(codec);
  }
}

TEST(Decompress, ASnappyBlockThatClaimsMoreThanItCanHoldCostsNothing) {
  const std::vector<uint8_t> liar{0xff, 0xff, 0xff, 0x7f, 0, 'x'};  // 256 MiB from 6 bytes
  EXPECT_EQ(Decompress(Codec::kSnappy, liar, 1 << 30).error().code, ErrorCode::kInvalidRecord);
}

TEST(Decompress, XerialBlocksOfANewerVersionAreRefused) {
  std::vector<uint8_t> packed = *Compress(Codec::kSnappy, AsBytes("abc"));
  StoreBig<int32_t>(packed.data() + 12, 2);
  EXPECT_EQ(Decompress(Codec::kSnappy, packed, 100).error().code, ErrorCode::kInvalidRecord);
}

TEST(Compress, JavaClientsReadLz4OfManyBlocks) {
  const std::vector<uint8_t> packed = *Compress(Codec::kLz4, Text(200000));  // a block holds 64 KiB
  EXPECT_TRUE(IsOneLz4Frame(packed));
  std::vector<uint8_t> twice = packed;
  twice.insert(twice.end(), packed.begin(), packed.end());
  EXPECT_FALSE(IsOneLz4Frame(twice));
  std::vector<uint8_t> linked = packed;
  linked[4] &= 0xdf;  // the bit that says that its blocks are independent
  EXPECT_FALSE(IsOneLz4Frame(linked));
  std::vector<uint8_t> behind_another{0x50, 0x2a, 0x4d, 0x18, 4, 0, 0, 0, 'a', 'b', 'c', 'd'};  // one to be skipped
  behind_another.insert(behind_another.end(), packed.begin(), packed.end());
  EXPECT_FALSE(IsOneLz4Frame(behind_another));
  std::vector<uint8_t> with_empty_block = packed;
  const std::vector<uint8_t> empty_block{0, 0, 0, 0x80};
  with_empty_block.insert(with_empty_block.begin() + 7, empty_block.begin(), empty_block.end());
  ASSERT_TRUE(Decompress(Codec::kLz4, with_empty_block, 200000).ok());
  EXPECT_FALSE(IsOneLz4Frame(with_empty_block));
  for (size_t size = 0; size < packed.size(); size += size < 100 ? 1 : 97)
    EXPECT_FALSE(IsOneLz4Frame(ByteView(packed).first(size))) << size;
}

// Text of few letters in no order: a stronger level makes it smaller.
TEST(Compress, TheLevelIsHonoured) {
  std::vector<uint8_t> plain(200000);
  uint32_t state = 1;
  for (size_t i = 0; i < plain.size(); ++i) {
    state = state * 1664525 + 1013904223;
    plain[i] = i > 5000 && state >> 31 == 0 ? plain[i - 1 - (state >> 8) % 4000]
                                            : static_cast<uint8_t>('a' + (state >> 24) % 8);
  }
  for (const auto& [codec, low, high] :
       std::vector<std::tuple<Codec, int, int>>{{Codec::kGzip, 1, 9}, {Codec::kLz4, 1, 12}, {Codec::kZstd, -20, 19}}) {
    const auto weak = Compress(codec, plain, SnappyFraming::kXerial, low);
    const auto strong = Compress(codec, plain, SnappyFraming::kXerial, high);
    ASSERT_TRUE(weak.ok() && strong.ok()) << CodecName(codec);
    EXPECT_LT(strong->size(), weak->size()) << CodecName(codec);
    for (const auto& compressed : {*weak, *strong})
      EXPECT_EQ(Decompress(codec, compressed, plain.size())->text(), AsText(plain));
  }
}

// Level 19 takes 1 s for 1 MB.
TEST(Recompress, LargeBatchesGetALowerLevel) {
  const auto size_at = [](int level, size_t bytes) {
    const Bytes plain = BatchBuilder().Add(WallTime{}, {}, Text(bytes)).Build();
    return Recompress(*BatchView::Parse(plain), Codec::kZstd, level, 2 * bytes)->size();
  };
  EXPECT_LT(size_at(19, 50'000), size_at(8, 50'000));
  EXPECT_EQ(size_at(19, 1'000'000), size_at(8, 1'000'000));
  EXPECT_LT(size_at(8, 1'000'000), size_at(1, 1'000'000));
}

}  // namespace
}  // namespace chronik::records
