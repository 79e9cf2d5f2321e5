// SPDX-License-Identifier: Apache-2.0
// Goal: a property has the same value in each encoding in which Java's tools and editors save it.
#include "tools/client/properties.h"

#include <gtest/gtest.h>

#include <string>

namespace chronik::client {
namespace {

TEST(Properties, GiveUtf8InEveryEncoding) {
  for (const std::string text : {"user=j\xC3\xB6rg", "user=j\xF6rg", "user=j\\u00F6rg", "# f\xFCr\nuser=j\xC3\xB6rg"}) {
    EXPECT_EQ(ParseProperties(text).at(0).java, "j\xC3\xB6rg") << text;
    EXPECT_EQ(ParseJavaProperties(text).at(0).java, "j\xC3\xB6rg") << text;
  }
  EXPECT_EQ(ParseProperties("user=j\xF6rg").at(0).literal, "j\xC3\xB6rg");
}

TEST(Properties, JoinSurrogatePairs) {
  EXPECT_EQ(WithoutJavaEscapes("\\uD83D\\uDE00"), "\xF0\x9F\x98\x80");
  EXPECT_EQ(WithoutJavaEscapes("\\uD83Dx"), "?x");
}

}  // namespace
}  // namespace chronik::client
