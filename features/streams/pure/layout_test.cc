// SPDX-License-Identifier: Apache-2.0
// Goal: internal topics get the partition counts that Kafka gives them, and topics that do not fit are named.
#include "features/streams/pure/layout.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "features/streams/pure/test_member.h"
#include "kernel/groups/test_coordinator.h"

namespace chronik::streams {
namespace {

// Subtopology 1 reads "wide" and "narrow", and writes to "moved". Subtopology 0 reads that and "table".
class StreamsLayoutTest : public testing::Test {
 protected:
  StreamsLayoutTest() {
    topics.Set("wide", 6);
    topics.Set("narrow", 2);
    topics.Set("table", 3);
    reader.repartition_source_topics = {{"moved", 0, 0, {}}};
    writer.repartition_sink_topics = {"moved"};
  }
  Layout Laid() const { return *LayOut({0, {reader, writer}}, topics); }
  void ExpectProblem(StatusCode code, const std::string& detail) const {
    const GroupStatus problem = Laid().problem.value_or(GroupStatus());
    EXPECT_EQ(static_cast<StatusCode>(problem.status_code), code);
    EXPECT_THAT(problem.status_detail, testing::HasSubstr(detail));
  }

  groups::TestTopics topics;
  Subtopology reader = Reading("0", {"table"}, "log");
  Subtopology writer = Reading("1", {"wide", "narrow"});
};

TEST_F(StreamsLayoutTest, InternalTopicsFollowTheWidestInput) {
  EXPECT_EQ(Laid().partitions.at("moved"), 6);
  EXPECT_EQ(Laid().partitions.at("log"), 6);
  ExpectProblem(StatusCode::kMissingInternalTopics, "log, moved");
  topics.Set("moved", 6);
  topics.Set("log", 6);
  EXPECT_TRUE(Laid().ready());
  EXPECT_EQ(Laid().subtopologies.at("0").tasks, 6);
}

TEST_F(StreamsLayoutTest, AJoinGivesARepartitionTopicTheCountOfItsPartner) {
  reader.copartition_groups = {{{0}, {}, {0}}};
  EXPECT_EQ(Laid().partitions.at("moved"), 3);
  reader.repartition_source_topics[0].partitions = 5;
  ExpectProblem(StatusCode::kIncorrectlyPartitionedTopics, "table has 3 and moved has 5");
}

TEST_F(StreamsLayoutTest, NothingIsCreatedWhileTopicsDoNotFit) {
  topics.Set("moved", 4);
  ExpectProblem(StatusCode::kIncorrectlyPartitionedTopics, "moved has 4 partitions, but the topology needs 6");
  EXPECT_TRUE(Laid().missing.empty());
  writer.copartition_groups = {{{0, 1}, {}, {}}};
  ExpectProblem(StatusCode::kIncorrectlyPartitionedTopics, "narrow has 2 and wide has 6");
  topics.Remove("table");
  ExpectProblem(StatusCode::kMissingSourceTopics, "table");
  EXPECT_TRUE(Laid().missing.empty());
}

TEST_F(StreamsLayoutTest, ACountTravelsAlongAChainInAnyOrder) {
  Topology chain{0, {}};
  for (int i = 0; i < 1000; ++i) {
    const std::string input = "r" + std::to_string(i + 1);
    chain.subtopologies.push_back({std::to_string(i), {}, {}, {}, {"r" + std::to_string(i)}, {{input, 0, 0, {}}}, {}});
  }
  chain.subtopologies.push_back({"source", {"wide"}, {}, {}, {"r1000"}, {}, {}});
  EXPECT_EQ(LayOut(chain, topics)->partitions.at("r1"), 6);
}

}  // namespace
}  // namespace chronik::streams
