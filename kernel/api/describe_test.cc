// SPDX-License-Identifier: Apache-2.0
// Goal: what admin clients are told about partitions, disks, configs and the metadata's quorum is true, and comes in
// pages where there is much of it. Method: one broker, or a fake one of a cluster, asked as on the wire.
#include <set>

#include "kernel/api/test_api.h"

namespace chronik::api {
namespace {

// All operations of a resource, as Apache Kafka reports them: one bit for each AclOperation.
constexpr int32_t kTopicOperations = 3576;
constexpr int32_t kGroupOperations = 3400;
constexpr int32_t kClusterOperations = 8096;

using protocol::DescribeLogDirsRequest;
using protocol::DescribeQuorumRequest;
using protocol::DescribeTopicPartitionsRequest;
using protocol::ListConfigResourcesRequest;

class DescribeTest : public ApiTest {
 protected:
  void SetUp() override {
    SetLogLevel(LogLevel::kError);
    model::Settings settings;
    settings.log_dir = "/var/lib/chronik";
    settings.disk_space = [] { return model::DiskSpace{1000, 400}; };
    StartBroker(settings);
  }
};

TEST_F(DescribeTest, PagesOfPartitionsTogetherAreAllOfThem) {
  ASSERT_NE(CreateTopic("a", 5), nullptr);
  ASSERT_NE(CreateTopic("b", 1), nullptr);
  ASSERT_NE(CreateTopic("c", 4), nullptr);
  for (const int32_t limit : {1, 2, 3, 5, 6, 10, 2000}) {
    SCOPED_TRACE("pages of " + std::to_string(limit));
    DescribeTopicPartitionsRequest request;
    request.response_partition_limit = limit;
    std::vector<std::pair<std::string, int32_t>> seen;
    for (int page = 0; page < 20; ++page) {
      const auto response = Reply(request, 0);
      int32_t count = 0;
      for (const auto& topic : response.topics) {
        EXPECT_EQ(topic.error_code, 0);
        EXPECT_EQ(topic.topic_authorized_operations, kTopicOperations);
        for (const auto& partition : topic.partitions) {
          EXPECT_EQ(partition.leader_id, 1);
          EXPECT_EQ(partition.isr_nodes, std::vector<int32_t>{1});
          EXPECT_EQ(partition.eligible_leader_replicas, std::vector<int32_t>()) << "null fails in the Java client";
          EXPECT_EQ(partition.last_known_elr, std::vector<int32_t>());
          seen.emplace_back(*topic.name, partition.partition_index);
          ++count;
        }
      }
      EXPECT_LE(count, limit);
      if (!response.next_cursor) break;
      EXPECT_EQ(count, limit);
      request.cursor.emplace(protocol::DescribeTopicPartitionsRequest::Cursor{});
      request.cursor->topic_name = response.next_cursor->topic_name;
      request.cursor->partition_index = response.next_cursor->partition_index;
    }
    std::vector<std::pair<std::string, int32_t>> all;
    for (const auto& [name, partitions] : {std::pair("a", 5), std::pair("b", 1), std::pair("c", 4)}) {
      for (int32_t i = 0; i < partitions; ++i) all.emplace_back(name, i);
    }
    EXPECT_EQ(seen, all);
  }
}

TEST_F(DescribeTest, OnlyTheTopicsAskedForAreDescribedAndUnknownOnesAreSaidToBe) {
  ASSERT_NE(CreateTopic("a", 1), nullptr);
  ASSERT_NE(CreateTopic("b", 1), nullptr);
  DescribeTopicPartitionsRequest request;
  request.topics = {{"missing"}, {"b"}, {"bad name"}};
  const auto response = Reply(request, 0);
  ASSERT_EQ(response.topics.size(), 3u);
  EXPECT_EQ(*response.topics[0].name, "b");
  EXPECT_EQ(response.topics[0].partitions.size(), 1u);
  EXPECT_EQ(response.topics[1].error_code, Code(KafkaError::kInvalidTopicException));
  EXPECT_EQ(response.topics[2].error_code, Code(KafkaError::kUnknownTopicOrPartition));
  EXPECT_FALSE(response.next_cursor.has_value());
}

TEST_F(DescribeTest, ACursorBeforeTheFirstPartitionIsRefused) {
  DescribeTopicPartitionsRequest request;
  request.cursor.emplace(protocol::DescribeTopicPartitionsRequest::Cursor{}).partition_index = -1;
  EXPECT_EQ(Reply(request, 0).topics.at(0).error_code, Code(KafkaError::kInvalidRequest));
}

TEST_F(DescribeTest, LogDirectoriesTellTheBytesOfEachReplica) {
  ASSERT_NE(CreateTopic("full", 2), nullptr);
  ASSERT_NE(CreateTopic("other", 1), nullptr);
  ASSERT_EQ(Produce("full", 1, Batch({std::string(5000, 'x')})).error_code, 0);
  DescribeLogDirsRequest request;
  request.topics.emplace().push_back({"full", {1}});
  const auto response = Reply(request, 5);
  ASSERT_EQ(response.results.size(), 1u);
  const auto& directory = response.results[0];
  EXPECT_EQ(directory.log_dir, "/var/lib/chronik");
  EXPECT_EQ(directory.total_bytes, 1000);
  EXPECT_EQ(directory.usable_bytes, 400);
  ASSERT_EQ(directory.topics.size(), 1u);
  ASSERT_EQ(directory.topics[0].partitions.size(), 1u);
  EXPECT_EQ(directory.topics[0].partitions[0].partition_index, 1);
  EXPECT_GE(directory.topics[0].partitions[0].partition_size, 5000);

  request.topics.reset();
  std::set<std::string> names;
  const auto all = Reply(request, 4);
  for (const auto& topic : all.results.at(0).topics) names.insert(topic.name);
  EXPECT_EQ(names, (std::set<std::string>{"full", "other"}));
}

TEST_F(DescribeTest, ConfigsOfAResourceThatIsNamedRepeatedlyAreToldOnce) {
  ASSERT_NE(CreateTopic("t", 1), nullptr);
  protocol::DescribeConfigsRequest request;
  for (int i = 0; i < 3; ++i) {
    request.resources.push_back({2, "t", std::nullopt});
    request.resources.push_back({4, "1", std::nullopt});
  }
  const auto response = Reply(request, 4);
  ASSERT_EQ(response.results.size(), 2u);
  EXPECT_EQ(response.results[0].resource_name, "t");
  EXPECT_EQ(response.results[1].resource_name, "1");
}

TEST_F(DescribeTest, ProducersOfAPartitionThatIsNamedRepeatedlyAreToldOnce) {
  ASSERT_NE(CreateTopic("t", 2), nullptr);
  protocol::DescribeProducersRequest request;
  request.topics = {{"t", {1, 1, 0}}, {"t", {0, 1}}};
  const auto response = Reply(request, 0);
  ASSERT_EQ(response.topics.size(), 2u);
  ASSERT_EQ(response.topics[0].partitions.size(), 2u);
  EXPECT_EQ(response.topics[0].partitions[0].partition_index, 1);
  EXPECT_EQ(response.topics[0].partitions[1].partition_index, 0);
  EXPECT_TRUE(response.topics[1].partitions.empty());
}

// Each partition costs the client four bytes.
TEST_F(DescribeTest, ALongNameIsNotRepeatedForEachPartitionThatIsMissing) {
  protocol::DescribeProducersRequest request;
  request.topics = {{std::string(30000, 'x'), std::vector<int32_t>(1000, 7)}};
  const auto asked = Ask(request, 0);
  EXPECT_EQ(asked.Get().topics.at(0).partitions.at(0).error_code, Code(KafkaError::kUnknownTopicOrPartition));
  EXPECT_LT(asked.frame_bytes(), 200000u);
}

TEST_F(DescribeTest, TheQuorumOfOneNodeIsItself) {
  DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}, {1}}});
  const auto response = Reply(request, 2);
  ASSERT_EQ(response.error_code, 0) << response.error_message.value_or("");
  const auto& partitions = response.topics.at(0).partitions;
  ASSERT_EQ(partitions.size(), 2u);
  EXPECT_EQ(partitions[0].leader_id, 1);
  EXPECT_GE(partitions[0].leader_epoch, 1);
  ASSERT_EQ(partitions[0].current_voters.size(), 1u);
  EXPECT_EQ(partitions[0].current_voters[0].replica_id, 1);
  EXPECT_EQ(partitions[0].current_voters[0].log_end_offset, partitions[0].high_watermark);
  EXPECT_TRUE(partitions[0].observers.empty());
  EXPECT_EQ(partitions[1].error_code, Code(KafkaError::kUnknownTopicOrPartition));
  EXPECT_EQ(response.nodes.size(), 1u);
}

TEST_F(DescribeTest, ConfigResourcesAreTopicsAndBrokers) {
  ASSERT_NE(CreateTopic("t", 1), nullptr);
  const auto list = [this](std::vector<int8_t> types, int16_t version) {
    ListConfigResourcesRequest request;
    request.resource_types = std::move(types);
    return Reply(request, version);
  };
  EXPECT_TRUE(list({}, 0).config_resources.empty());   // client metrics
  EXPECT_EQ(list({}, 1).config_resources.size(), 3u);  // with the broker's logger
  const auto topics = list({2}, 1).config_resources;
  ASSERT_EQ(topics.size(), 1u);
  EXPECT_EQ(topics[0].resource_name, "t");
  EXPECT_EQ(list({4}, 1).config_resources.at(0).resource_name, "1");
  EXPECT_EQ(list({99}, 1).error_code, Code(KafkaError::kUnsupportedVersion));
}

TEST_F(DescribeTest, OperationsAreToldToThoseWhoAsk) {
  CreateTopic("a");
  ASSERT_EQ(Reply(protocol::FindCoordinatorRequest{"g", 0, {}}, 1).error_code, 0);
  constexpr int32_t kNotAsked = INT32_MIN;
  for (const bool ask : {false, true}) {
    protocol::MetadataRequest metadata;
    metadata.include_topic_authorized_operations = metadata.include_cluster_authorized_operations = ask;
    const auto shown = Reply(metadata, 10);
    EXPECT_EQ(shown.topics.at(0).topic_authorized_operations, ask ? kTopicOperations : kNotAsked);
    EXPECT_EQ(shown.cluster_authorized_operations, ask ? kClusterOperations : kNotAsked);
    protocol::DescribeClusterRequest cluster;
    cluster.include_cluster_authorized_operations = ask;
    EXPECT_EQ(Reply(cluster, 1).cluster_authorized_operations, ask ? kClusterOperations : kNotAsked);
    protocol::DescribeGroupsRequest groups;
    groups.groups = {"g"};
    groups.include_authorized_operations = ask;
    EXPECT_EQ(Reply(groups, 5).groups.at(0).authorized_operations, ask ? kGroupOperations : kNotAsked);
  }
}

}  // namespace
}  // namespace chronik::api
