// SPDX-License-Identifier: Apache-2.0
// Goal: however many topics come and go, the number of their series is bounded.
#include "kernel/partition/topic_traffic.h"

#include <gtest/gtest.h>

namespace chronik::partition {
namespace {

TEST(TopicTrafficTable, TopicsBeyondTheLimitShareCountersUntilThereIsRoom) {
  host::MetricsRegistry registry;
  TopicTrafficTable table(registry);
  std::vector<std::shared_ptr<TopicTraffic>> held;
  for (size_t i = 0; i < TopicTrafficTable::kTopicsMax; ++i) held.push_back(table.Of(std::to_string(i)));
  EXPECT_EQ(table.Of("0"), held[0]);
  EXPECT_NE(held[0], held[1]);
  const auto other = table.Of("a");
  EXPECT_EQ(table.Of("b"), other);
  held.clear();
  EXPECT_NE(table.Of("b"), other);
}

}  // namespace
}  // namespace chronik::partition
