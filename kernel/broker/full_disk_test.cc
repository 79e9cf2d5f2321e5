// SPDX-License-Identifier: Apache-2.0
// Goal: while the disks of a cluster are full, it writes nothing of its own accord that uses up the room kept for
// deletions. Method: whole brokers over stores and a network to order, on one virtual clock.
#include <gtest/gtest.h>

#include "kernel/broker/test_cluster.h"
#include "kernel/coordinator/group_host.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;

class FullDiskTest : public ClusterTest {
 protected:
  template <class Reply>
  Reply Ask(const groups::Request& request) {
    const uint64_t leader = std::max<uint64_t>(Leader(1, coordinator::kOffsetsTopic, 0), 1);
    std::optional<groups::Response> answer;
    nodes_.at(leader)->shards[0]->Post([&] {
      At(leader).on(ShardId(0)).groups.AskGroup("g", request, [&](groups::Response response) {
        answer = std::move(response);
      });
    });
    Until([&] { return answer.has_value(); });
    return std::get<Reply>(*answer);
  }
  groups::GroupError Commit(const std::string& topic) {
    groups::OffsetCommit commit;
    commit.group = "g";
    commit.topics = {{topic, {{0, 42, -1, ""}}, Ref(1, topic, 0).topic}};
    return Ask<groups::OffsetCommitReply>(commit).partitions.at(0).error;
  }
  int64_t Committed(const std::string& topic) {
    groups::OffsetFetch fetch;
    fetch.group = "g";
    fetch.topics = {{topic, {0}}};
    return Ask<groups::OffsetFetchReply>(fetch).partitions.at(0).offset;
  }
  bool Delete(const std::string& topic) {
    std::optional<std::vector<std::optional<Error>>> deleted;
    nodes_.at(1)->shards[0]->Post([&, id = Ref(1, topic, 0).topic] {
      At(1).on(ShardId(0)).topics.DeleteTopics({{id}}, seconds(10), [&](auto errors) { deleted = std::move(errors); });
    });
    Until([&] { return deleted.has_value(); });
    return !deleted->front();
  }
  size_t Written() const {
    size_t appends = 0;
    for (const auto& [id, node] : nodes_) appends += node->disk->appends();
    return appends;
  }
};

TEST_F(FullDiskTest, OffsetsOfADeletedTopicWaitForRoom) {
  StartAll();
  for (const char* topic : {coordinator::kOffsetsTopic, "kept", "gone"}) ASSERT_FALSE(CreateTopic(1, topic, 1));
  Until([&] { return Commit("kept") == groups::GroupError::kNone; });
  ASSERT_EQ(Commit("gone"), groups::GroupError::kNone);
  for (auto& [id, node] : nodes_) node->disk->FailClientsWith(CHR_E_NO_SPACE);
  for (int i = 0; i < 30; ++i) {
    EXPECT_NE(Commit("kept"), groups::GroupError::kNone);
    threads_.Advance(seconds(1));
  }
  EXPECT_TRUE(Delete("gone"));
  threads_.Advance(seconds(10));
  const size_t written = Written();
  threads_.Advance(seconds(100));
  EXPECT_EQ(Written(), written);
  for (auto& [id, node] : nodes_) node->disk->FailClientsWith(CHR_OK);
  threads_.Advance(seconds(12));
  EXPECT_EQ(Committed("gone"), -1);
  EXPECT_EQ(Committed("kept"), 42);
  EXPECT_EQ(Commit("kept"), groups::GroupError::kNone);
}

TEST_F(FullDiskTest, ANodeThatIsAloneStartsThoughAPartitionFindsNoRoom) {
  in_cluster_ = false;
  Start(1);
  ASSERT_FALSE(CreateTopic(1, "t", 2, {}, 1));
  for (int32_t p = 0; p < 2; ++p) ASSERT_FALSE(Produce(1, Ref(1, "t", p), "before").error);
  Stop(1);
  Node& node = *nodes_.at(1);
  node.shards[1]->Hold(true);  // one of the partitions is there, the metadata is not
  Start(1);
  ASSERT_FALSE(node.started);
  node.disk->FailWith(CHR_E_NO_SPACE);
  node.shards[1]->Hold(false);
  Until([this] { return Started(1); });
  for (int32_t p = 0; p < 2; ++p) EXPECT_FALSE(Fetch(1, Ref(1, "t", p), Offset(0)).records.empty());
}

TEST_F(FullDiskTest, AStartWithoutRoomForTheMetadataFails) {
  in_cluster_ = false;
  Start(1);
  Stop(1);
  nodes_.at(1)->disk->FailWith(CHR_E_NO_SPACE);
  Start(1);
  Until([this] { return nodes_.at(1)->started.has_value(); });
  ASSERT_FALSE(nodes_.at(1)->started->ok());
  EXPECT_EQ(nodes_.at(1)->started->error().code, ErrorCode::kNoSpace);
}

// It starts over once a second then, which whoever waits at the end must not hear of: librdkafka, which pauses after an
// error, would meet the next start each time, and never learn that it has read everything.
TEST_F(FullDiskTest, WhoeverWaitsAtTheEndOfAPartitionOfOneReplicaHearsOfNoError) {
  StartAll();
  const model::PartitionRef partition = CreateOn("t", {NodeId(1)}, {{"min.insync.replicas", "1"}});
  Until([&] { return Leader(1, "t", 0) == 1; });
  ASSERT_FALSE(Produce(1, partition, "before").error);
  nodes_.at(1)->disk->FailWith(CHR_E_NO_SPACE);
  EXPECT_TRUE(Produce(1, partition, "no room").error);
  for (int i = 0; i < 20; ++i) {
    model::FetchRequest request;
    request.max_wait = std::chrono::milliseconds(1300);
    request.items.push_back(model::FetchItem{partition, Offset(1)});
    std::optional<model::FetchOutcome> outcome;
    nodes_.at(1)->shards[0]->Post([&] {
      At(1).on(ShardId(0)).data.Fetch(std::move(request), [&](auto outcomes) { outcome = std::move(outcomes[0]); });
    });
    Until([&] { return outcome.has_value(); });
    ASSERT_FALSE(outcome->error) << i << ": " << *outcome->error;
  }
  EXPECT_EQ(Fetch(1, partition, Offset(0)).high_watermark, Offset(1));
}

}  // namespace
}  // namespace chronik::broker
