// SPDX-License-Identifier: Apache-2.0
// Goal: segments end where Kafka's do, keep their bounds, and survive a checkpoint. Method: short logs, by hand.
#include "kernel/partition/segments.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "kernel/partition/retention_state.h"

namespace chronik::partition {
namespace {

using namespace std::string_literals;

class SegmentsTest : public testing::Test {
 protected:
  // An entry of one offset. Returns whether it has closed a segment.
  bool Add(uint32_t bytes, int64_t timestamp, raft::EntryKind kind = raft::EntryKind::kData) {
    const log::Entry entry{{LogIndex(1), Term(1), end_, 1, bytes, kind}, timestamp, {}};
    end_ = end_ + 1;
    return segments_.Add(entry, settings_);
  }

  metadata::TopicSettings settings_{.retention_ms = 5000, .segment_bytes = 1000, .segment_ms = 1000};
  Segments segments_;
  Offset end_{10};
};

TEST_F(SegmentsTest, ASegmentTakesBatchesUpToItsSize) {
  EXPECT_FALSE(Add(600, 7));
  EXPECT_FALSE(Add(400, 5));
  EXPECT_TRUE(Add(5000, 5));
  EXPECT_EQ(segments_.Holding(Offset(11)), (Segment{Offset(10), Offset(12), 1000, 7}));
  EXPECT_EQ(segments_.Holding(Offset(12)), (Segment{Offset(12), Offset(13), 5000, 5}));
  EXPECT_EQ(segments_.BytesAfter(Offset(9)), 6000U);
  EXPECT_EQ(segments_.BytesAfter(Offset(10)), 5000U);
  EXPECT_EQ(segments_.SkipExcess(Offset(11), 5001), Offset(11));
  EXPECT_EQ(segments_.SkipExcess(Offset(11), 5000), Offset(12));
  EXPECT_EQ(segments_.SkipExcess(Offset(11), 0), Offset(13));
}

TEST_F(SegmentsTest, TheSpanCountsFromTheFirstBatch) {
  EXPECT_FALSE(Add(100, 5000));
  EXPECT_FALSE(Add(100, 10));
  EXPECT_FALSE(Add(100, 6000));
  EXPECT_TRUE(Add(100, 6001));
  settings_.segment_ms = std::numeric_limits<int64_t>::max();
  EXPECT_FALSE(Add(100, std::numeric_limits<int64_t>::max()));
}

TEST_F(SegmentsTest, OffsetsRoundDownToABoundAndOldSegmentsAreSkipped) {
  for (const int64_t timestamp : {0, 900, 2000, 9000, 100}) Add(100, timestamp);
  EXPECT_EQ(segments_.RoundDown(Offset(9)), std::nullopt);
  EXPECT_EQ(segments_.RoundDown(Offset(11)), Offset(10));
  EXPECT_EQ(segments_.RoundDown(Offset(14)), Offset(13));
  EXPECT_EQ(segments_.RoundDown(Offset(20)), Offset(15));
  EXPECT_EQ(segments_.SkipOlder(Offset(11), 900), Offset(11));
  EXPECT_EQ(segments_.SkipOlder(Offset(11), 9000), Offset(13));
  EXPECT_EQ(segments_.SkipOlder(Offset(9), 9000), Offset(9)) << "its age is unknown";
}

TEST_F(SegmentsTest, TheOpenSegmentOutlivesItsRecordsUntilItExpires) {
  settings_.segment_ms = 100'000;
  Add(100, 0);
  segments_.CloseIfExpired(settings_, 5000);
  segments_.DropBefore(end_);
  Add(100, 1000);
  EXPECT_EQ(segments_.RoundDown(Offset(11)), Offset(10));
  segments_.CloseIfExpired(settings_, 6001);
  segments_.DropBefore(end_);
  EXPECT_TRUE(segments_.empty());
}

TEST_F(SegmentsTest, LocalRetentionClosesTheOpenSegmentOfATieredTopic) {
  settings_.tiered = true;
  settings_.local_retention_ms = 10;
  Add(100, 0);
  segments_.CloseIfExpired(settings_, 11);
  Add(100, 12);
  EXPECT_EQ(segments_.RoundDown(Offset(11)), Offset(11));
}

TEST_F(SegmentsTest, AGapJoinsTheSegmentBeforeItAndAMissedEntryDiscardsAll) {
  settings_.compact = true;
  Add(100, 0);
  EXPECT_FALSE(Add(5000, -1, raft::EntryKind::kGap));
  EXPECT_EQ(segments_.Holding(Offset(11)), (Segment{Offset(10), Offset(12), 100, 0}));
  end_ = end_ + 1;
  Add(100, 0);
  EXPECT_EQ(segments_.Holding(Offset(12)), std::nullopt);
  EXPECT_EQ(segments_.RoundDown(Offset(13)), Offset(13));
}

TEST_F(SegmentsTest, SizesThatCompactionMayHaveOutdatedAreDiscarded) {
  Add(100, 0);
  segments_.NotePolicy({.compact = true});
  EXPECT_FALSE(segments_.empty());
  Add(100, 0);
  EXPECT_EQ(segments_.Holding(Offset(10)), std::nullopt);
  Add(100, -1, raft::EntryKind::kGap);
  EXPECT_TRUE(segments_.empty());
}

TEST_F(SegmentsTest, TheirNumberIsBounded) {
  for (size_t i = 0; i <= Segments::kCountMax; ++i) Add(1000, 0);
  EXPECT_EQ(segments_.RoundDown(Offset(10)), std::nullopt);
  EXPECT_EQ(segments_.RoundDown(Offset(11)), Offset(11));
  settings_ = {.compact = true, .retention_ms = -1, .segment_bytes = 1000};
  Add(1000, 0);
  EXPECT_EQ(segments_.BytesAfter(Offset(0)), 1000U) << "a log that is only compacted needs no closed segment";
}

TEST_F(SegmentsTest, ASegmentEndsWithAFullIndexAndAfterTheCompactionLag) {
  settings_ = {.max_compaction_lag_ms = 10, .segment_index_bytes = 24};
  EXPECT_FALSE(Add(4096, 0));
  EXPECT_FALSE(Add(4096, 20)) << "the lag concerns only compacted topics";
  EXPECT_TRUE(Add(100, 20));
  settings_.compact = true;
  EXPECT_FALSE(Add(100, 30));
  EXPECT_TRUE(Add(100, 31));
}

TEST_F(SegmentsTest, ACheckpointKeepsThem) {
  const Bytes state = Bytes::Copy(AsBytes("\1rest"));
  EXPECT_EQ(PrependRetentionState({}, state).text(), state.text());
  Add(100, 3);
  Add(1000, 4);
  const Bytes checkpoint = PrependRetentionState({segments_, Offset(7), Offset(6)}, state);
  EXPECT_EQ(checkpoint.text(), "\5\7\0\6\2\x0a\1\x64\4\1\xe8\7\5\5\0\1rest"s);

  ByteView rest = checkpoint;
  const auto taken = TakeRetentionState(rest);
  ASSERT_TRUE(taken.ok()) << taken.error();
  EXPECT_EQ(taken->segments, segments_);
  EXPECT_EQ(taken->tier_end, Offset(7));
  EXPECT_EQ(taken->forgotten_before, Offset(6));
  EXPECT_EQ(AsText(rest), state.text());
  EXPECT_TRUE(TakeRetentionState(rest)->segments.empty());
  for (size_t size = 1; size < checkpoint.size() - state.size(); ++size) {
    ByteView cut = checkpoint.view().first(size);
    EXPECT_FALSE(TakeRetentionState(cut).ok()) << size;
  }
}

}  // namespace
}  // namespace chronik::partition
