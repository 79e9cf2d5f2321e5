// SPDX-License-Identifier: Apache-2.0
// Goal: late entries have no effect, the stored form stays as it is, and no damaged entry corrupts the table.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "kernel/partition/entries/progress_table.h"

namespace chronik::share {
namespace {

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

TEST_F(ProgressTableTest, TheNumberOfGroupsIsLimited) {
  for (const auto& [version, most] : {std::pair<metadata::ClusterVersion, size_t>(4, 100), {5, 1000}}) {
    for (size_t i = 0; i <= most; ++i) Apply(ProgressTable::StartEntry(std::to_string(i), 1, {Offset(0)}, version));
    EXPECT_EQ(table.size(), most);
    EXPECT_EQ(GroupsPerPartitionMax(version), most);
  }
}

TEST_F(ProgressTableTest, AnyChangedByteLeavesATableThatCanBeStored) {
  EXPECT_EQ(update.text(), "\x02\x01\x09\x04\x05\x03\x06");
  const Bytes first = ProgressTable::StartEntry("g", 5, {Offset(3)});
  Apply(first);
  for (const Bytes& entry : {first, update}) {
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
