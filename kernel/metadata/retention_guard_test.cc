// SPDX-License-Identifier: Apache-2.0
// Goal: no change of a config makes the records of a protected or a restored topic due.
#include "kernel/metadata/retention_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

namespace chronik::metadata {
namespace {

constexpr int64_t kWeekMs = 604'800'000;

Topic TopicWith(ConfigMap configs) { return {{}, "t", {}, std::move(configs), {}}; }
SetTopicConfigs Setting(ConfigMap configs) { return {{}, std::move(configs), {}}; }
SetTopicConfigs Removing(const std::string& name) { return {{}, {}, {name}}; }

Topic Changed(Topic topic, SetTopicConfigs change, const TopicSettings& defaults = {}) {
  AddGuardChanges(topic, defaults, change);
  topic.configs = ChangedConfigs(topic.configs, change);
  return topic;
}

Topic Protected(ConfigMap configs) {
  return Changed(TopicWith(std::move(configs)), Setting({{"deletion.protection", "true"}}));
}

std::string RefusalOf(const Topic& topic, const SetTopicConfigs& change) {
  const Status kept = CheckKeepsRecords(topic, change, {});
  return kept.ok() ? "" : kept.error().message;
}

TEST(RetentionGuard, RefusesEachChangeThatDeletesSooner) {
  const Topic topic = Protected({{"retention.ms", "700000000"}, {"min.compaction.lag.ms", "5"}});
  for (const auto& [name, value] : ConfigMap{{"retention.ms", "30"},
                                             {"retention.bytes", "1"},
                                             {"cleanup.policy", "compact"},
                                             {"retention.exact", "true"},
                                             {"min.compaction.lag.ms", "4"},
                                             {"delete.retention.ms", "0"},
                                             {"remote.log.delete.on.disable", "true"}})
    EXPECT_THAT(RefusalOf(topic, Setting({{name, value}})), testing::HasSubstr(name));
  EXPECT_NE(RefusalOf(topic, Removing("retention.ms")), "");
  EXPECT_NE(RefusalOf(topic, Setting({{"retention.ms", "30"}, {"deletion.protection", "false"}})), "");
  EXPECT_NE(
      RefusalOf(Protected({{"cleanup.policy", "compact"}}), {{}, {}, {}, {{"cleanup.policy", "delete", false, ""}}}),
      "");
}

TEST(RetentionGuard, AllowsChangesThatKeepAsMuch) {
  const Topic topic = Protected({{"cleanup.policy", "compact,delete"}});
  for (const auto& [name, value] : ConfigMap{{"retention.ms", "-1"},
                                             {"cleanup.policy", "compact"},
                                             {"local.retention.ms", "1"},
                                             {"segment.ms", "1000"},
                                             {"deletion.protection", "false"}})
    EXPECT_EQ(RefusalOf(topic, Setting({{name, value}})), "") << name;
  EXPECT_EQ(RefusalOf(TopicWith({}), Setting({{"retention.ms", "30"}})), "");
}

TEST(RetentionGuard, FollowsOnlyTheDefaultsThatKeepMore) {
  const TopicSettings mistyped{.retention_ms = 30, .retention_bytes = 1};
  Topic topic = Changed(Protected({}), Removing("deletion.kept.retention.ms"), mistyped);
  EXPECT_EQ(SettingsOf(topic.configs, mistyped).retention_ms, kWeekMs);
  EXPECT_EQ(SettingsOf(topic.configs, mistyped).retention_bytes, -1);
  topic = Changed(topic, {}, {.retention_ms = 2 * kWeekMs});
  EXPECT_EQ(SettingsOf(topic.configs).retention_ms, 2 * kWeekMs);
  EXPECT_EQ(RefusalOf(topic, Setting({{"max.message.bytes", "77"}})), "");
  topic = Changed(topic, Removing("deletion.protection"));
  EXPECT_EQ(topic.configs, ConfigMap());
}

TEST(RetentionGuard, CanBeLiftedAfterADefaultWithoutALimit) {
  TopicSettings unlimited;
  unlimited.retention_ms = -1;
  const Topic topic = Changed(Protected({}), {}, unlimited);
  TopicSettings weekly;
  weekly.retention_ms = kWeekMs;
  EXPECT_TRUE(CheckKeepsRecords(topic, Removing("deletion.protection"), weekly).ok());
  EXPECT_TRUE(CheckKeepsRecords(topic, Setting({{"deletion.protection", "false"}}), weekly).ok());
}

TEST(RetentionGuard, APauseLastsFromAnHourToADay) {
  using std::chrono::hours;
  const WallTime now{hours(1000)};
  for (const auto& [retention, pause] :
       {std::pair("10000", hours(1)), {"7200000", hours(2)}, {"604800000", hours(24)}}) {
    Topic topic = TopicWith({{"retention.ms", retention}});
    const auto advance = [&topic](WallTime time) {
      SetTopicConfigs change;
      AdvancePause(topic, {}, time, change);
      topic.configs = ChangedConfigs(topic.configs, change);
      return SettingsOf(topic.configs).retention_ms;
    };
    PauseRetention(topic.configs);
    EXPECT_EQ(advance(now), -1);
    EXPECT_EQ(advance(now + pause - std::chrono::milliseconds(1)), -1);
    EXPECT_EQ(advance(now + pause), std::stoll(retention));
  }
}

TEST(RetentionGuard, OnlyAShorterRetentionEndsAPauseEarly) {
  Topic topic = TopicWith({{"retention.ms", "5000"}});
  PauseRetention(topic.configs);
  EXPECT_TRUE(IsPaused(Changed(topic, Setting({{"retention.ms", "6000"}})).configs));
  EXPECT_FALSE(IsPaused(Changed(topic, Setting({{"retention.ms", "4000"}})).configs));
}

}  // namespace
}  // namespace chronik::metadata
