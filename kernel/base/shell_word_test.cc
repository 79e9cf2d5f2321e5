// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/shell_word.h"

#include <gtest/gtest.h>

namespace chronik {
namespace {

TEST(ShellWord, QuotesOnlyWhatAShellWouldChange) {
  EXPECT_EQ(ShellWord("/var/lib/shop.orders-1"), "/var/lib/shop.orders-1");
  EXPECT_EQ(ShellWord(""), "''");
  EXPECT_EQ(ShellWord("~a b$c\\"), R"('~a b$c\')");
  EXPECT_EQ(ShellWord("it's"), R"('it'\''s')");
}

TEST(ShellWord, EscapesWhatATerminalWouldInterpret) { EXPECT_EQ(ShellWord("a\n'\\"), R"($'a\x0a\'\\')"); }

TEST(ShellOperand, IsNoOption) {
  EXPECT_EQ(ShellOperand("-t"), "-- -t");
  EXPECT_EQ(ShellOperand("t"), "t");
}

}  // namespace
}  // namespace chronik
