// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/segment_meter.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>

namespace chronik::partition {
namespace {

SegmentMeter MeterFrom(int64_t begin, int64_t segment_ms = 1000) {
  return {Offset(begin), {.segment_bytes = 1000, .segment_ms = segment_ms}};
}

TEST(SegmentMeterTest, ASegmentTakesBatchesUpToItsSize) {
  SegmentMeter meter = MeterFrom(10);
  EXPECT_TRUE(meter.Add({Offset(12), 600, 5}));
  EXPECT_TRUE(meter.Add({Offset(13), 400, 5}));
  EXPECT_FALSE(meter.Add({Offset(14), 1, 5}));
  EXPECT_EQ(meter.segment().end, Offset(13));
  EXPECT_EQ(meter.segment().bytes, 1000U);
}

TEST(SegmentMeterTest, TheFirstBatchFitsAtAnySize) { EXPECT_TRUE(MeterFrom(0).Add({Offset(1), 5000, 5})); }

TEST(SegmentMeterTest, TheSpanCountsFromTheFirstBatch) {
  SegmentMeter meter = MeterFrom(0);
  EXPECT_TRUE(meter.Add({Offset(1), 1, 5000}));
  EXPECT_TRUE(meter.Add({Offset(2), 1, 10}));
  EXPECT_TRUE(meter.Add({Offset(3), 1, 6000}));
  EXPECT_FALSE(meter.Add({Offset(4), 1, 6001}));
}

TEST(SegmentMeterTest, TheLongestSpanNeverEnds) {
  constexpr int64_t kLongest = std::numeric_limits<int64_t>::max();
  SegmentMeter meter = MeterFrom(0, kLongest);
  EXPECT_TRUE(meter.Add({Offset(1), 1, 5000}));
  EXPECT_TRUE(meter.Add({Offset(2), 1, kLongest}));
}

TEST(SegmentMeterTest, TheEndIsExtrapolatedFromTheLargerRecords) {
  SegmentMeter meter = MeterFrom(100);
  EXPECT_TRUE(meter.Add({Offset(110), 100, 5}));
  EXPECT_EQ(meter.Extrapolate(Offset(999), 1).end, Offset(200));
  EXPECT_EQ(meter.Extrapolate(Offset(999), 90).end, Offset(120));
  EXPECT_EQ(meter.Extrapolate(Offset(150), 1).end, Offset(150));
  EXPECT_EQ(meter.Extrapolate(Offset(150), 1).bytes, 500U);
}

}  // namespace
}  // namespace chronik::partition
