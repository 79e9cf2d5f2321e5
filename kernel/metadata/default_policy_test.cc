// SPDX-License-Identifier: Apache-2.0
// Goal: a topic has the brokers' default policy, and no change of that default takes records that should stay.
#include "kernel/metadata/default_policy.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "kernel/metadata/retention_guard.h"

namespace chronik::metadata {
namespace {

ConfigMap WithDefault(const std::string& policy) { return {{kBrokerCleanupPolicy, policy}}; }

ConfigMap Created(const ConfigMap& static_configs, ConfigMap configs = {}, std::string_view name = "t") {
  EXPECT_TRUE(AddDefaultPolicy(name, static_configs, kDefaultPolicyVersion, configs).ok());
  return configs;
}

ConfigMap Followed(const ConfigMap& configs, const ConfigMap& static_configs) {
  SetTopicConfigs change;
  FollowDefaultPolicy({{}, "t", {}, configs, {}}, static_configs, change);
  return ChangedConfigs(configs, change);
}

TEST(DefaultPolicy, HoldsUnlessTheTopicHasItsOwn) {
  const TopicSettings compacted = SettingsOf(Created(WithDefault("compact"), {{"retention.ms", "5"}}));
  EXPECT_TRUE(compacted.compact);
  EXPECT_EQ(compacted.retention_ms, -1);
  const TopicSettings own = SettingsOf(Created(WithDefault("compact"), {{kCleanupPolicy, "delete"}}));
  EXPECT_FALSE(own.compact);
  EXPECT_EQ(own.retention_ms, TopicSettings().retention_ms);
  const TopicSettings none = SettingsOf(Created(WithDefault("")));
  EXPECT_FALSE(none.compact);
  EXPECT_EQ(none.retention_ms, -1);
}

TEST(DefaultPolicy, ComesBackWhenAClientRemovesThePolicyOrTheHiddenConfig) {
  const Topic topic{{}, "t", {}, Created(WithDefault("compact"), {{kCleanupPolicy, "delete"}}), {}};
  SetTopicConfigs change{{}, {}, {kCleanupPolicy, kDefaultPolicyConfig}};
  AddGuardChanges(topic, {}, change);
  EXPECT_TRUE(SettingsOf(ChangedConfigs(topic.configs, change)).compact);
}

TEST(DefaultPolicy, SparesInternalTopicsAndDeadLetters) {
  EXPECT_EQ(Created(WithDefault("compact"), {}, "__consumer_offsets"), ConfigMap());
  EXPECT_FALSE(SettingsOf(Created(WithDefault("compact"), {{kDeadLetterOptIn, "true"}})).compact);
}

TEST(DefaultPolicy, ExistingTopicsFollowTheDefault) {
  const ConfigMap compacted = Followed({}, WithDefault("compact"));
  EXPECT_TRUE(SettingsOf(compacted).compact);
  EXPECT_EQ(Followed(compacted, {}), ConfigMap());
  EXPECT_EQ(Followed(compacted, WithDefault("delete")), ConfigMap());
}

TEST(DefaultPolicy, ProtectedAndTieredTopicsDoNotFollow) {
  for (const char* name : {"deletion.protection", "remote.storage.enable"}) {
    const ConfigMap configs = {{name, "true"}};
    EXPECT_EQ(Followed(configs, WithDefault("compact")), configs) << name;
  }
  const ConfigMap kept = Created(WithDefault("compact"), {{"deletion.protection", "true"}});
  EXPECT_EQ(Followed(kept, WithDefault("delete")), kept);
}

TEST(DefaultPolicy, IsRefusedWhileOlderNodesWouldIgnoreIt) {
  ConfigMap configs;
  EXPECT_FALSE(AddDefaultPolicy("t", WithDefault("compact"), kDefaultPolicyVersion - 1, configs).ok());
  EXPECT_TRUE(AddDefaultPolicy("t", WithDefault("delete"), kDefaultPolicyVersion - 1, configs).ok());
  configs[kCleanupPolicy] = "delete";
  EXPECT_TRUE(AddDefaultPolicy("t", WithDefault("compact"), kDefaultPolicyVersion - 1, configs).ok());
  EXPECT_FALSE(configs.contains(kDefaultPolicyConfig));
}

}  // namespace
}  // namespace chronik::metadata
