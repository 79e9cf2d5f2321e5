// SPDX-License-Identifier: Apache-2.0
// Goal: exactly the offsets that a coordinator would load, and that lie beyond their partition's end, are lowered.
// Method: batches of __consumer_offsets, built one by one.
#include "features/archive/restore/group_offsets.h"

#include <gmock/gmock.h>

#include "kernel/records/assign.h"
#include "kernel/records/builder.h"
#include "kernel/records/control.h"
#include "kernel/records/record.h"

namespace chronik::restore {
namespace {

class GroupOffsetsTest : public testing::Test {
 protected:
  void Commit(const std::string& group, std::optional<int64_t> offset, int64_t producer = -1) {
    groups::OffsetRecord record{{group, "t", 0}, std::nullopt};
    if (offset) record.value = {*offset, 9, "note", WallTime(), std::nullopt};
    const groups::EncodedRecord encoded = groups::EncodeRecord(record);
    records::BatchBuilder builder({.transactional = producer >= 0, .producer_id = ProducerId(producer)});
    builder.Add(WallTime(), AsBytes(encoded.key),
                encoded.value ? std::optional(AsBytes(*encoded.value)) : std::nullopt);
    Replay(builder.Build());
  }
  void End(int64_t producer, bool commit) { Replay(records::BuildEndMarker(ProducerId(producer), 0, {commit, 0}, {})); }
  void Replay(Bytes batch) {
    records::AssignOffsets({batch.unsafe_mutable_data(), batch.size()}, ++next_, 1);
    ASSERT_TRUE(offsets_.Replay(*records::BatchView::Parse(batch)).ok());
  }
  std::vector<std::string> LoweredGroups() const {
    std::vector<std::string> lowered;
    for (const Bytes& batch : offsets_.Corrections(WallTime())) {
      auto records = records::RecordIterator::Open(*records::BatchView::Parse(batch), 1000);
      EXPECT_TRUE(*records->Next());
      const auto record =
          std::get<groups::OffsetRecord>(**groups::DecodeRecord(*records->record().key, records->record().value));
      EXPECT_EQ(record.value, (groups::CommittedOffset{100, -1, "note", WallTime(), std::nullopt}));
      lowered.push_back(record.key.group);
    }
    return lowered;
  }

  const PartitionEnds ends_{{{"t", 0}, Offset(100)}};
  static constexpr Offset kUndone{1000};
  GroupOffsets offsets_{ends_, {kUndone}};
  Offset next_;
};

TEST_F(GroupOffsetsTest, OnlyTheLatestCommitCounts) {
  Commit("ahead", 50);
  Commit("ahead", 101);
  Commit("at-the-end", 100);
  Commit("deleted", 200);
  Commit("deleted", std::nullopt);
  Commit("reset", 200);
  Commit("reset", 10);
  EXPECT_THAT(LoweredGroups(), testing::ElementsAre("ahead"));
}

TEST_F(GroupOffsetsTest, ATransactionCountsOnceItIsCommittedUnlessALaterCommitOvertookIt) {
  Commit("aborted", 200, 1);
  Commit("committed", 200, 2);
  Commit("open", 200, 3);
  Commit("overtaken", 200, 2);
  Commit("overtaken", 10);
  End(1, false);
  End(2, true);
  EXPECT_THAT(LoweredGroups(), testing::ElementsAre("committed"));
}

TEST_F(GroupOffsetsTest, ASnapshotDoesNotKeepTheOffsetOfAnUndoneTransaction) {
  Commit("copied", 200);
  Commit("copied", 50, 1);
  Commit("overtaken", 200);
  Commit("overtaken", 50, 1);
  next_ = kUndone - 1;
  End(1, true);
  Commit("copied", 50);
  Commit("overtaken", 60);
  EXPECT_THAT(LoweredGroups(), testing::ElementsAre("copied"));
}

}  // namespace
}  // namespace chronik::restore
