// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/usage_part.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "kernel/admin/json.h"

namespace chronik::admin {
namespace {

std::map<std::string, TopicUsage> OwnUsage() {
  return {{"t",
           {.local_bytes = 10,
            .archived_bytes = 300,
            .led_archived_bytes = 100,
            .produced_per_second = 1,
            .fetched_per_second = {}}}};
}

TEST(SumUsage, AddsTheOtherNodesAndCountsAnArchivedPartitionOnce) {
  const ClusterUsage sums = SumUsage(
      OwnUsage(), ParseObject(R"({"rows": [{"topic": "t", "local": 20, "archived": 200, "in": 2}], "missing": [3]})"));
  const TopicUsage& usage = sums.topics.at("t");
  EXPECT_EQ(usage.local_bytes, 30U);
  EXPECT_EQ(usage.archived_bytes, 300U);
  EXPECT_EQ(usage.produced_per_second, 3U);
  EXPECT_EQ(usage.fetched_per_second, std::nullopt);
  EXPECT_EQ(sums.missing, std::vector{NodeId(3)});
}

TEST(SumUsage, OfASingleNodeIsItsOwn) {
  EXPECT_EQ(SumUsage(OwnUsage(), ParseObject(R"({"rows": []})")).topics.at("t").local_bytes, 10U);
}

TEST(SumUsage, IsUnknownUntilTheOtherNodesHaveBeenAsked) { EXPECT_TRUE(SumUsage(OwnUsage(), {}).topics.empty()); }

}  // namespace
}  // namespace chronik::admin
