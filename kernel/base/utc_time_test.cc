// SPDX-License-Identifier: Apache-2.0
// Goal: every timestamp that a record can have is shown as its date. Method: the ends of the range, and known dates.
#include "kernel/base/utc_time.h"

#include <gtest/gtest.h>

#include <limits>

namespace chronik {
namespace {

TEST(UtcTime, IsIso8601) {
  EXPECT_EQ(FormatUtc(1'000'000'000'999), "2001-09-09T01:46:40Z");
  EXPECT_EQ(FormatUtcWithMillis(1'000'000'000'007), "2001-09-09T01:46:40.007Z");
  EXPECT_EQ(FormatUtc(-1000), "1969-12-31T23:59:59Z");
}

TEST(UtcTime, GoesBeyondTheYearsOfChrono) {
  EXPECT_EQ(FormatUtcWithMillis(std::numeric_limits<int64_t>::max()), "292278994-08-17T07:12:55.807Z");
  EXPECT_EQ(FormatUtc(std::numeric_limits<int64_t>::min()), "-292275055-05-16T16:47:05Z");
}

}  // namespace
}  // namespace chronik
