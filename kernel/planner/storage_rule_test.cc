// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/storage_rule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kernel/metadata/apply.h"
#include "kernel/planner/config_plan.h"
#include "kernel/planner/topic_plan.h"

namespace chronik::planner {
namespace {

// Brokers 1 and 2 of three have the class "small", which cannot compact.
class StorageRuleTest : public testing::Test {
 protected:
  StorageRuleTest() {
    Commit(metadata::SetClusterId{"id", {NodeId(1)}, metadata::kStoresVersion});
    for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
      Commit(metadata::RegisterBroker{node, node.value, 0, "host", 9092, "", ""});
      if (node != NodeId(3)) Commit(metadata::SetBrokerStorage{node, {{"small", 2 << 20, false, true}}});
    }
  }
  void Commit(const metadata::Command& command) {
    image_ = metadata::Apply(*image_, *metadata::DecodeCommand(metadata::EncodeCommand(command)))->image;
  }
  Result<metadata::CreateTopic> PlanSmall(model::NewTopic topic) const {
    topic.configs.emplace_back("storage.class", "small");
    return PlanTopic(*image_, {}, {}, topic, TopicId{{1}}, 0);
  }

  metadata::ImagePtr image_ = metadata::MetadataImage::Empty();
};

TEST_F(StorageRuleTest, ATopicGoesOnlyWhereItsClassIs) {
  const auto planned = PlanSmall({"t", 6, 2, {}, {}});
  for (const auto& partition : planned->partitions)
    EXPECT_THAT(partition.replicas, testing::UnorderedElementsAre(NodeId(1), NodeId(2)));
  EXPECT_FALSE(StorageRule(*image_, planned->configs).IsAvailable(NodeId(3)));
  EXPECT_TRUE(StorageRule(*image_, {{"storage.class", "gone"}}).IsAvailable(NodeId(3)))
      << "a restored topic needs replicas";
  Commit(*planned);
  const model::TopicConfigChange compact{"t", false, {{"cleanup.policy", model::ConfigChange::How::kSet, "compact"}}};
  EXPECT_THAT(PlanConfigs(*image_, compact, false).error().message, testing::HasSubstr("cannot compact"));
}

TEST_F(StorageRuleTest, ARefusalHasTheReason) {
  for (const auto& [topic, reason] : std::vector<std::pair<model::NewTopic, const char*>>{
           {{"t", 1, 3, {}, {}}, "broker 3 has no store of that class"},
           {{"t", -1, -1, {{NodeId(3)}}, {}}, "broker 3 has no store of that class"},
           {{"t", 1, 1, {}, {{"cleanup.policy", "compact"}}}, "cannot compact"},
           {{"t", 1, 1, {}, {{"max.message.bytes", "3000000"}}}, "up to 2097152 bytes"},
       }) {
    EXPECT_THAT(PlanSmall(topic).error().message, testing::HasSubstr(reason));
  }
}

}  // namespace
}  // namespace chronik::planner
