// SPDX-License-Identifier: Apache-2.0
// Goal: `link verify` finds each difference that deletion, compaction and lag do not explain. Method: a table of logs.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "tools/ctl/log_comparison.h"

namespace chronik::ctl {
namespace {

// A character for each offset: a key, its tombstone in upper case, '.' for none, or '_' below the log start.
ComparedLog LogOf(const std::string& text) {
  return {[text, at = size_t{0}]() mutable -> std::optional<ComparedRecord> {
            at = text.find_first_not_of("._", at);
            if (at == std::string::npos) return std::nullopt;
            const char key = text[at];
            return ComparedRecord{static_cast<int64_t>(at++), {static_cast<char>(key | 0x20)}, key < 'a'};
          },
          [text] { return std::ranges::count(text, '_'); }};
}

TEST(CompareLogs, FindsWhatIsNotExplained) {
  struct Row {
    std::string source;
    std::string copy;
    bool compacted;
    std::string difference;
  };
  for (const Row& row : std::vector<Row>{
           {"abc", "ab", false, ""},
           {"__c", "abc", false, ""},
           {"____e", "ab..e", false, ""},
           {"abc", "___", false, "the copy lacks the record at offset 0"},
           {"abc", "_bc", true, "the copy lacks the record at offset 0"},
           {"abc", "axc", false, "the records at offset 1 differ"},
           {"aba", ".ba", false, "the copy lacks the record at offset 0"},
           {"ab", "abc", false, "the source lacks the record at offset 2"},
           {"aba", ".ba", true, ""},
           {".ba", "ab", true, ""},
           {".b.c", "abAc", true, ""},
           {"aba", "ab.", true, "the copy lacks the record at offset 2"},
           {".b.c", "ab.c", true, "the source lacks the record at offset 0"},
       }) {
    EXPECT_EQ(CompareLogs(LogOf(row.source), LogOf(row.copy), {std::ssize(row.copy), row.compacted}).difference,
              row.difference)
        << row.source << " " << row.copy;
  }
}

TEST(CompareLogs, LeavesDeletionToAPromotedTopic) {
  EXPECT_EQ(CompareLogs(LogOf("abcd"), LogOf("__cx"), {.end = 3, .promoted = true}).difference, "");
  const ComparedRange written{.end = 2, .compacted = true, .promoted = true, .written_since = true};
  EXPECT_EQ(CompareLogs(LogOf("ab"), LogOf(".b.c"), written).difference, "");
  EXPECT_EQ(CompareLogs(LogOf("ab"), LogOf(".x.c"), written).difference, "the records at offset 1 differ");
}

}  // namespace
}  // namespace chronik::ctl
