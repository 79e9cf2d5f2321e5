// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/printable.h"

#include <gtest/gtest.h>

namespace chronik {
namespace {

TEST(Printable, KeepsTextOfAnyLanguage) {
  for (const char* text : {"", "plain <b>", "gr\u00fc\u00df \u65e5\u672c \U0001F600"}) EXPECT_EQ(Printable(text), text);
  EXPECT_EQ(Printable("a\n\tb", "\n"), "a\n\\x09b");
}

TEST(Printable, EscapesWhatATerminalWouldInterpret) {
  EXPECT_EQ(Printable("\x1b[2J\r\x7f"), R"(\x1b[2J\x0d\x7f)");
  EXPECT_EQ(Printable("\xc2\x9b"), R"(\xc2\x9b)");
  EXPECT_EQ(Printable(std::string{'\xe2', '\x80', '\xae'}), R"(\xe2\x80\xae)");
}

TEST(Printable, EscapesWhatIsNotUtf8) {
  EXPECT_EQ(Printable("\xff\xc0\xaf\xed\xa0\x80\xe6\x97"), R"(\xff\xc0\xaf\xed\xa0\x80\xe6\x97)");
}

}  // namespace
}  // namespace chronik
