// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/meeting.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tools/from_kafka/test_translations.h"

namespace chronik::from_kafka {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

Inputs BrokerAt(const std::string& host, const std::string& more = "") {
  return InputsOf("zookeeper.connect=z:1,y/a/b\nadvertised.listeners=PLAINTEXT://" + host + ":9092\n" + more);
}

Seeker SeekerAt(const std::string& host, const std::string& more = "") {
  return SeekerOf(BrokerAt(host, more)).value_or(Seeker());
}

TEST(Meeting, TakesServersChrootAndAFreePortFromTheSettings) {
  const Seeker seeker = SeekerAt("k", "listeners=PLAINTEXT://:9092,SSL://:19092");
  EXPECT_THAT(seeker.servers, testing::ElementsAre(config::HostPort{"z", 1}, config::HostPort{"y", 2181}));
  EXPECT_EQ(seeker.znode, "/chronik-a-b");
  EXPECT_EQ(NoticeOf(seeker), "new@k:19093");
  EXPECT_TRUE(SeekerOf(BrokerAt("k", "zookeeper.ssl.client.enable=true"))) << "it must not run alone unasked";
  EXPECT_FALSE(SeekerOf(BrokerAt("k", "controller.quorum.voters=1@k:1")));
}

TEST(Meeting, TheFirstDecidesWhenNobodyHasArrivedForAWhile) {
  Meeting first(SeekerAt("a", "broker.id=0"));
  EXPECT_FALSE(first.Observe({}, 0s));
  EXPECT_FALSE(first.Observe({"new@b:19092"}, 2s));
  EXPECT_FALSE(first.Observe({"new@b:19092"}, 4s));
  EXPECT_EQ(first.Observe({"new@b:19092"}, 5s), "0@a:19092,1001@b:19092");

  Meeting second(SeekerAt("b"));
  EXPECT_FALSE(second.Observe({"0@a:19092"}, 0s));
  EXPECT_FALSE(second.Observe({"0@a:19092"}, 9s));
  EXPECT_EQ(second.Observe({"0@a:19092", "0@a:19092 0@a:19092,1001@b:19092"}, 10s), "0@a:19092,1001@b:19092");
}

TEST(Meeting, WaitsForAsManyBrokersAsTheReplicationFactorNeeds) {
  Meeting meeting(SeekerAt("a", "offsets.topic.replication.factor=3"));
  EXPECT_FALSE(meeting.Observe({"new@b:19092"}, 0s));
  EXPECT_FALSE(meeting.Observe({"new@b:19092"}, 9s));
  EXPECT_THAT(meeting.obstacle(), HasSubstr("needs 3 brokers, and ZooKeeper has 2"));
}

TEST(Meeting, ALateBrokerJoinsAClusterButNeverRunsBesideASingleNode) {
  Meeting meeting(SeekerAt("c"));
  EXPECT_FALSE(meeting.Observe({"new@a:19092 1@a:19092"}, 9s));
  EXPECT_THAT(meeting.obstacle(), HasSubstr("new@a:19092 has already started"));
  EXPECT_EQ(meeting.Observe({"new@a:1 1001@a:1,1002@b:1"}, 9s), "1001@a:1,1002@b:1,1003@c:19092");
}

TEST(Meeting, ItsVotersBecomeThePeers) {
  Inputs inputs = BrokerAt("b", "broker.id=-1\noffsets.topic.replication.factor=2\nlisteners=PLAINTEXT://b:9092");
  inputs.met = {1002, "1001@a:19092,1002@b:19092"};
  EXPECT_EQ(Loaded(Translate(inputs), "cluster.node_id"), "1002");
  EXPECT_EQ(Loaded(Translate(inputs), "broker.rpc_listen"), "\"b:19092\"");
  inputs = BrokerAt("b", "broker.id=2");
  inputs.met = {2, "2@b:19092"};
  EXPECT_EQ(Loaded(Translate(inputs), "cluster.enabled"), "false");
}

}  // namespace
}  // namespace chronik::from_kafka
