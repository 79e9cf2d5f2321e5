// SPDX-License-Identifier: Apache-2.0
// Goal: clients cannot create more partitions than a request or a node may have, also not with many topics at once.
// Method: one broker with a low limit.
#include <gmock/gmock.h>

#include "kernel/broker/test_broker.h"

namespace chronik::broker {
namespace {

class PartitionLimitsTest : public testing::Test {
 protected:
  static model::Settings WithLimit() {
    model::Settings settings;
    settings.max_partitions_per_node = 10;
    return settings;
  }
  void SetUp() override { ASSERT_TRUE(node_.Start().value_or(Error{}).ok()); }

  // The error message of each topic; empty if it was created.
  std::vector<std::string> Create(size_t topics, int32_t partitions) {
    std::vector<model::NewTopic> wanted(topics);
    for (model::NewTopic& topic : wanted) topic = {"t" + std::to_string(names_++), partitions, -1, {}, {}};
    std::vector<std::string> errors;
    node_.broker->on(ShardId(0))
        .topics.CreateTopics(std::move(wanted), false, std::chrono::seconds(10),
                             [&](const std::vector<model::CreateTopicOutcome>& outcomes) {
                               for (const auto& outcome : outcomes)
                                 errors.push_back(outcome.error ? outcome.error->message : "");
                             });
    node_.threads.Run();
    return errors;
  }
  std::string Grow(const std::string& topic, int32_t count) {
    std::string error = "no answer";
    node_.broker->on(ShardId(0))
        .topics.CreatePartitions(
            {{topic, count, {}}}, false, std::chrono::seconds(10),
            [&](const std::vector<std::optional<Error>>& errors) { error = errors[0] ? errors[0]->message : ""; });
    node_.threads.Run();
    return error;
  }

  TestBroker node_{2, WithLimit()};
  int names_ = 0;
};

TEST_F(PartitionLimitsTest, ARequestForTooManyIsRefusedAsAWhole) {
  EXPECT_THAT(Create(50, 20000),
              testing::AllOf(testing::SizeIs(50), testing::Each(testing::HasSubstr("1000000 new partitions"))));
  EXPECT_EQ(node_.image().topic_count(), 0u);
}

TEST_F(PartitionLimitsTest, TopicsThatAreStillBeingCreatedCount) {
  EXPECT_THAT(Create(3, 4),
              testing::ElementsAre("", "", testing::HasSubstr("would hold 12 partitions, and the limit is 10")));
  EXPECT_THAT(Create(1, 2), testing::ElementsAre(""));
}

TEST_F(PartitionLimitsTest, AddedPartitionsCount) {
  EXPECT_THAT(Create(1, 4), testing::ElementsAre(""));
  EXPECT_THAT(Grow("t0", 11), testing::HasSubstr("broker.max_partitions"));
  EXPECT_EQ(Grow("t0", 10), "");
}

}  // namespace
}  // namespace chronik::broker
