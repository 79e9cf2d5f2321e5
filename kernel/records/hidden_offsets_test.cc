// SPDX-License-Identifier: Apache-2.0
// Goal: deleted records are counted without their markers, in bounded space. Method: logs made by hand.
#include "kernel/records/hidden_offsets.h"

#include <gtest/gtest.h>

#include "kernel/records/builder.h"
#include "kernel/records/control.h"

namespace chronik::records {
namespace {

class HiddenOffsetsTest : public testing::Test {
 protected:
  void Append(const Bytes& bytes) {
    const BatchView batch = *BatchView::Parse(bytes);
    hidden_.Apply(batch, end_);
    end_ = end_ + batch.record_count();
  }
  void WriteTwo(int64_t producer) {
    BatchOptions options;
    options.transactional = true;
    options.producer_id = ProducerId(producer);
    Append(BatchBuilder(options).Add({}, {}, {}).Add({}, {}, {}).Build());
  }
  void End(int64_t producer, bool commit) { Append(BuildEndMarker(ProducerId(producer), 0, {commit, 0}, {})); }
  uint64_t RecordsFrom(int64_t from) const { return hidden_.RecordsIn(Offset(from), end_); }

  HiddenOffsets hidden_;
  Offset end_{0};
};

TEST_F(HiddenOffsetsTest, MarkersAndAnAbortedTailAreNoRecords) {
  WriteTwo(1);
  End(1, true);
  EXPECT_EQ(RecordsFrom(1), 1U);
  WriteTwo(1);
  WriteTwo(1);
  End(1, false);
  EXPECT_EQ(RecordsFrom(2), 0U);
  EXPECT_TRUE(hidden_.IsKnownMarker(Offset(7)));
  EXPECT_FALSE(hidden_.IsKnownMarker(Offset(6)));
  WriteTwo(2);
  End(1, false);
  EXPECT_EQ(RecordsFrom(0), 4U) << "another producer's records";
}

TEST_F(HiddenOffsetsTest, ALongHistoryStaysSmallAndClose) {
  constexpr int kTransactions = 10'000;
  for (int i = 0; i < kTransactions; ++i) {
    WriteTwo(1);
    End(1, true);
  }
  WireWriter out;
  hidden_.Encode(out);
  EXPECT_LT(out.bytes().size(), 8 * HiddenOffsets::kStretchesMax);
  WireReader in(out.bytes());
  hidden_ = HiddenOffsets::Decode(in);
  ASSERT_TRUE(in.done());
  EXPECT_EQ(RecordsFrom(0), 2U * kTransactions);
  for (int64_t i = 0; i < kTransactions; ++i) {
    ASSERT_NEAR(static_cast<double>(RecordsFrom(3 * i)), static_cast<double>(2 * (kTransactions - i)), 2);
    ASSERT_EQ(hidden_.RecordsIn(Offset((3 * i) + 2), Offset((3 * i) + 3)), 0U);
  }
}

}  // namespace
}  // namespace chronik::records
