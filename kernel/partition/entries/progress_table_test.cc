// SPDX-License-Identifier: Apache-2.0
// Goal: late entries have no effect, the stored form stays as it is, and no damaged entry corrupts the table.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/partition/entries/progress_table.h"

namespace chronik::share {
namespace {

using namespace std::string_view_literals;

struct ProgressTableTest : testing::Test {
  void Apply(const Bytes& entry) { ASSERT_TRUE(table.Apply(++index, entry).ok()); }
  int64_t start() const { return table.Find("g") != nullptr ? table.Find("g")->progress().start.value : -1; }

  ProgressTable table;
  LogIndex index;
  const Bytes update =
      ProgressTable::UpdateEntry(LogIndex(1), {Offset(9), {{Offset(9), Offset(12), State::kRejected, 1}}, 4, 5});
};

TEST_F(ProgressTableTest, TheHigherEpochWins) {
  for (const auto& [entry, expected] : {std::pair(ProgressTable::StartEntry("g", 5, {Offset(3)}), 3),
                                        {update, 9},
                                        {ProgressTable::StartEntry("g", 5, {Offset(3)}), 9},
                                        {ProgressTable::DeleteEntry("g", 4), 9},
                                        {ProgressTable::StartEntry("g", 6, {Offset(0)}), 0},
                                        {update, 0},
                                        {ProgressTable::DeleteEntry("g", 7), -1},
                                        {update, -1}}) {
    Apply(entry);
    EXPECT_EQ(start(), expected) << index;
  }
}

TEST_F(ProgressTableTest, ARewoundTableFollowsOnlyTheLogThatIsLeft) {
  Apply(ProgressTable::StartEntry("g", 5, {Offset(3)}));
  Apply(ProgressTable::UpdateEntry(LogIndex(1), {Offset(50)}));
  table.Rewind(Offset(2));
  EXPECT_EQ(start(), 2);
  Apply(update);
  EXPECT_EQ(start(), 9);
}

Progress WithBacklogs(int64_t start, std::vector<Backlog> backlogs) {
  return {Offset(start), {{Offset(start), Offset(20), State::kDone}}, 0, 0, std::move(backlogs), /*snapshot=*/7};
}

const Progress kBefore = WithBacklogs(9, {{1, Offset(9), Offset(15), 3}, {3, Offset(10), Offset(11), 1}});
const Progress kAfter = WithBacklogs(12, {{1, Offset(12), Offset(15), 2}, {2, Offset(19), Offset(20), 1}});

TEST_F(ProgressTableTest, AChangeBuildsOnlyOnItsSnapshot) {
  const Bytes whole = ProgressTable::UpdateEntry(LogIndex(1), kBefore);
  const Bytes change = ProgressTable::ChangeEntry(LogIndex(1), kBefore, kAfter);
  EXPECT_EQ(change.text(), "\5\1\7\236\277\361\37\14\0\0\0\2\0\6\0\1\0\2\0\0\2\0\0\0\0\0\0\0\23\1\1"sv);
  for (const Bytes& entry : {ProgressTable::StartEntry("g", 5, {Offset(3)}), whole, change, change}) Apply(entry);
  EXPECT_EQ(table.Find("g")->progress(), kAfter);
  EXPECT_FALSE(table.IsReplaced(whole) || table.IsReplaced(change));

  table.Rewind(Offset(15));
  Apply(change);
  EXPECT_EQ(table.Find("g")->progress(), Progress{Offset(12)});
  EXPECT_TRUE(table.IsReplaced(whole) && table.IsReplaced(change));
}

TEST_F(ProgressTableTest, TheNumberOfGroupsIsLimited) {
  // Type 1 is the start that cluster versions 3 and 4 have stored.
  for (const auto& [type, most] : {std::pair<char, size_t>(1, 100), {4, 1000}}) {
    for (size_t i = 0; i <= most; ++i) {
      std::string entry(ProgressTable::StartEntry(std::to_string(i), 1, {Offset(0)}).text());
      ASSERT_EQ(entry.front(), 4);
      entry.front() = type;
      Apply(Bytes::Copy(AsBytes(entry)));
    }
    EXPECT_EQ(table.size(), most);
  }
}

TEST_F(ProgressTableTest, AnyChangedByteLeavesATableThatCanBeStored) {
  EXPECT_EQ(update.text(), "\x02\x01\x09\x04\x05\x03\x06");
  const Bytes first = ProgressTable::StartEntry("g", 5, {Offset(3)});
  Apply(first);
  const Bytes whole = ProgressTable::UpdateEntry(LogIndex(1), kBefore);
  Apply(whole);
  for (const Bytes& entry : {first, update, whole, ProgressTable::ChangeEntry(LogIndex(1), kBefore, kAfter)}) {
    for (size_t i = 0; i < entry.size() * 256; ++i) {
      std::string changed(entry.text());
      changed[i / 256] = static_cast<char>(i);
      ProgressTable copy = table;
      static_cast<void>(copy.Apply(LogIndex(2), AsBytes(changed)));
      WireWriter out;
      copy.Encode(out);
      WireReader in(out.bytes());
      ASSERT_TRUE(copy.Decode(in).ok() && in.done()) << i;
    }
  }
}

}  // namespace
}  // namespace chronik::share
