// SPDX-License-Identifier: Apache-2.0
// A follower takes a gap wherever its own log ends, or parts from the leader's.
#include <gtest/gtest.h>

#include "kernel/raft/single.h"

namespace chronik::raft {
namespace {

// Every entry of these tests has two offsets.
EntryMeta GapOfTerm2(uint64_t first, uint64_t last) {
  const auto skipped = static_cast<uint32_t>(last - first);
  return {LogIndex(last),  Term(2), Offset(2 * static_cast<int64_t>(first - 1)), 2 * (skipped + 1), 8,
          EntryKind::kGap, skipped};
}

// Entry 1 is of term 1, those up to `agreed` of term 2, and the rest of term 3.
InitialState LogThatParts(uint64_t agreed, uint64_t last, uint64_t commit) {
  std::vector<EntryMeta> entries{Entry(1, 1, 0, 2)};
  for (uint64_t i = 2; i <= last; ++i)
    entries.push_back(Entry(i, i <= agreed ? 2 : 3, 2 * static_cast<int64_t>(i - 1), 2));
  return StartWith(3, entries, commit);
}

TEST(RaftGap, IsShortenedToWhatTheFollowerLacks) {
  for (uint64_t agreed = 1; agreed < 6; ++agreed) {
    for (uint64_t last = agreed; last <= 8; ++last) {
      for (uint64_t previous = 1; previous <= agreed; ++previous) {
        Single follower(3, {}, LogThatParts(agreed, last, 0));
        const Output& out = follower.Append(2, 4, At(previous, previous == 1 ? 1 : 2), Offset(2),
                                            {GapOfTerm2(2, 6), Entry(7, 4, 12, 2)});
        EXPECT_EQ(out.persist.at(0).entries, (std::vector{GapOfTerm2(agreed + 1, 6), Entry(7, 4, 12, 2)}));
        EXPECT_EQ(follower.After<AppendResponse>().at(0).match, LogIndex(7));
        EXPECT_EQ(follower.group.commit_index(), LogIndex(6));
        EXPECT_EQ(follower.group.TermAt(LogIndex(agreed + 1)), Term(2));
      }
    }
  }
}

TEST(RaftGap, NeverReplacesWhatIsCommitted) {
  Single follower(3, {}, LogThatParts(3, 4, 4));
  EXPECT_TRUE(follower.Append(2, 4, At(1, 1), Offset(2), {GapOfTerm2(2, 6)}).disowned);
}

TEST(RaftGap, HasToReachThePreviousEntry) {
  Single follower(3, {}, LogThatParts(2, 2, 0));
  follower.Append(2, 4, At(2, 2), Offset(6), {GapOfTerm2(4, 6)});
  EXPECT_EQ(follower.group.last_index(), LogIndex(2));
}

}  // namespace
}  // namespace chronik::raft
