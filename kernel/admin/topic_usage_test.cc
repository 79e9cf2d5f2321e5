// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <vector>

#include "kernel/admin/topic_usage.h"
#include "kernel/base/size_text.h"

namespace chronik::admin {
namespace {

model::PartitionReport ReplicaWithTraffic(uint64_t group, raft::Role role, uint64_t produced) {
  model::PartitionReport report;
  report.topic = "t";
  report.group = GroupId(group);
  model::ReplicaReport& local = report.local.emplace();
  local.role = role;
  local.local_bytes = 10;
  local.archived_bytes = 100;
  local.produced_bytes = produced;
  return report;
}

TEST(TopicUsage, SumsReplicasAndSurvivesACounterThatRestarts) {
  using enum raft::Role;
  const std::vector before = {ReplicaWithTraffic(2, kLeader, 1000), ReplicaWithTraffic(3, kFollower, 5000)};
  const std::vector now = {ReplicaWithTraffic(2, kLeader, 3000), ReplicaWithTraffic(3, kFollower, 200)};
  const TopicUsage usage = UsageByTopic(now, SampleTraffic(before), std::chrono::seconds(2)).at("t");
  EXPECT_EQ(usage.local_bytes, 20U);
  EXPECT_EQ(usage.archived_bytes, 200U);
  EXPECT_EQ(usage.led_archived_bytes, 100U);
  EXPECT_EQ(usage.produced_per_second, 1100U);
  EXPECT_EQ(UsageByTopic(now, {}, {}).at("t").produced_per_second, std::nullopt);
}

TEST(SizeText, HasOneDecimal) {
  EXPECT_EQ(SizeText(1023), "1023 B");
  EXPECT_EQ(SizeText(3 << 19), "1.5 MiB");
  EXPECT_EQ(SizeText(UINT64_MAX), "15.9 EiB");
}

}  // namespace

}  // namespace chronik::admin
