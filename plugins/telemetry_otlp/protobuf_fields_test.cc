// SPDX-License-Identifier: Apache-2.0
#include "plugins/telemetry_otlp/protobuf_fields.h"

#include <gtest/gtest.h>

#include <chronik/sdk/guard.h>

namespace chronik_telemetry_otlp {
namespace {

using namespace std::string_view_literals;

TEST(ProtobufFieldsTest, SkipsFieldsOfOtherNumbersAndTypes) {
  // Field 2 as a varint, as 64 and 32 bits, then field 1 and field 2 as strings.
  std::string_view message = "\x10\x96\x01\x11\1\2\3\4\5\6\7\0\x15\1\2\3\4\x0a\x01x\x12\x02hi"sv;
  EXPECT_EQ(TakeField(message, 2), "hi");
  EXPECT_EQ(TakeField(message, 2), std::nullopt);
}

TEST(ProtobufFieldsTest, WritesLongNumbersAndLengths) {
  const std::string content(300, 'x');
  EXPECT_EQ(Field(16, content), "\x82\x01\xac\x02" + content);
}

TEST(ProtobufFieldsTest, RefusesMalformedMessages) {
  for (std::string_view message :
       {"\x0a"sv, "\x0a\x02x"sv, "\x08\x80"sv, "\x09\1"sv, "\x0d\1"sv, "\x0b"sv, "\x02\0"sv, "\x82\x80\x80\x80\x10\0"sv,
        "\x0a\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"sv, "\x08\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01"sv}) {
    EXPECT_THROW(TakeField(message, 7), chronik::sdk::Error) << testing::PrintToString(message);
  }
}

}  // namespace
}  // namespace chronik_telemetry_otlp
