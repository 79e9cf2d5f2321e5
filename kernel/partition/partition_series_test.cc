// SPDX-License-Identifier: Apache-2.0
// Goal: only the partitions that a node holds count against the limit of series, and no event is counted twice.
#include "kernel/partition/partition_series.h"

#include <gtest/gtest.h>

#include <deque>

namespace chronik::partition {
namespace {

TEST(PartitionSeries, APartitionThatLeavesMakesRoomAndAddsToNoOtherSeries) {
  host::MetricsRegistry registry;
  host::Metric& unlabelled = registry.Counter("events", "Events");
  SeriesFamily family{registry, {}, "events", &unlabelled};
  const std::string topic = "t";
  std::deque<PartitionSeries> held;
  for (int32_t i = 0; held.size() <= SeriesFamily::kPartitionsMax; ++i)
    held.emplace_back(family, topic, PartitionId(i)).Count();
  held.front().Count();
  EXPECT_EQ(unlabelled.value(), 1);

  held.pop_front();
  EXPECT_EQ(unlabelled.value(), 1);
  held.back().Count();
  EXPECT_EQ(unlabelled.value(), 1);

  held.clear();
  EXPECT_EQ(unlabelled.value(), 1);
  EXPECT_EQ(family.partitions, 0);
}

}  // namespace
}  // namespace chronik::partition
