// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <limits>

#include <chronik/sdk/varint.h>

namespace chronik::sdk {
namespace {

TEST(VarintTest, ReadsEachLengthWholeAndRefusesItCutShort) {
  for (int bits = 1; bits <= 64; ++bits) {
    const uint64_t number = std::numeric_limits<uint64_t>::max() >> (64 - bits);
    std::string bytes;
    AppendVarint(number, bytes);
    ASSERT_EQ(bytes.size(), (bits + 6) / 7);

    std::string_view cut(bytes.data(), bytes.size() - 1);
    EXPECT_EQ(TakeVarint(cut), std::nullopt);

    bytes += "rest";
    std::string_view whole = bytes;
    EXPECT_EQ(TakeVarint(whole), number);
    EXPECT_EQ(whole, "rest");
  }
}

TEST(VarintTest, DecodesZigzag) {
  EXPECT_EQ(FromZigzag(0), 0);
  EXPECT_EQ(FromZigzag(1), -1);
  EXPECT_EQ(FromZigzag(2), 1);
  EXPECT_EQ(FromZigzag(std::numeric_limits<uint64_t>::max()), std::numeric_limits<int64_t>::min());
}

}  // namespace
}  // namespace chronik::sdk
