// SPDX-License-Identifier: Apache-2.0
// Goal: the files of any shape of Kafka cluster give nodes that agree on their peers.
#include "tools/from_kafka/whole_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tools/from_kafka/test_translations.h"

namespace chronik::from_kafka {
namespace {

using testing::HasSubstr;
using testing::Not;

std::vector<Translation> OfFiles(const std::vector<std::string>& texts) {
  std::vector<Inputs> files;
  for (const std::string& text : texts) {
    Inputs& inputs = files.emplace_back(InputsOf(text));
    inputs.host_name = [] { return ""; };
    inputs.beside_kafka = true;
  }
  return TranslateWholeCluster(files);
}

// `lines` has # for the broker's number.
std::vector<std::string> Brokers(const std::string& lines, const std::string& numbers = "123") {
  std::vector<std::string> texts;
  for (const char number : numbers) std::ranges::replace(texts.emplace_back(lines), '#', number);
  return texts;
}

void ExpectPeers(const std::vector<Translation>& nodes, const std::vector<std::string>& rpc_addresses) {
  const std::string peers = Loaded(nodes.front(), "cluster.peers.nodes");
  for (size_t i = 0; i < rpc_addresses.size(); ++i) {
    EXPECT_EQ(Loaded(nodes.at(i), "cluster.peers.nodes"), peers);
    EXPECT_THAT(peers, HasSubstr("rpc_addr = \"" + rpc_addresses[i] + '"'));
  }
}

TEST(WholeCluster, BrokersWithZooKeeperBecomePeers) {
  const auto nodes =
      OfFiles(Brokers("broker.id=#\nzookeeper.connect=z\nadvertised.listeners=PLAINTEXT://k#:9092\n"
                      "offsets.topic.replication.factor=3\ndefault.replication.factor=3",
                      "012"));
  ExpectPeers(nodes, {"k0:19092", "k1:19092", "k2:19092"});
  EXPECT_EQ(nodes.front().node_id, 3);
  EXPECT_TRUE(nodes.front().files.empty());
}

TEST(WholeCluster, SeparateControllersGoAndLeaveTheirSettings) {
  std::vector<std::string> texts =
      Brokers("process.roles=broker\nnode.id=#\ncontroller.quorum.voters=9@c:9093\nlisteners=PLAINTEXT://k#:9092");
  texts.emplace_back("process.roles=controller\nnode.id=9\nlisteners=CONTROLLER://:9093\ndelete.topic.enable=false");
  const auto nodes = OfFiles(texts);
  ExpectPeers(nodes, {"k1:19092", "k2:19092", "k3:19092"});
  EXPECT_EQ(Loaded(nodes[1], "broker.delete_topics"), "false");
  EXPECT_TRUE(nodes.back().toml.empty() && !nodes.back().refused());
  texts.back() += "\ncreate.topic.policy.class.name=com.example.Own";
  EXPECT_TRUE(OfFiles(texts).front().refused());
}

TEST(WholeCluster, RefusesAControllerThatDecidesOtherwiseThanTheBrokers) {
  const auto report = [](const std::string& of_broker, const std::string& of_controller) {
    return ReportOf(OfFiles({"process.roles=broker\nnode.id=1\nlisteners=PLAINTEXT://k:9092\n" + of_broker,
                             "process.roles=controller\nnode.id=9\nlisteners=CONTROLLER://:9093\n" + of_controller})
                        .front());
  };
  const std::string acls = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n";
  EXPECT_THAT(report("delete.topic.enable=true", "delete.topic.enable=false"), HasSubstr("one value for both"));
  EXPECT_THAT(report("", acls), HasSubstr("allows more than"));
  EXPECT_THAT(report(acls + "allow.everyone.if.no.acl.found=true", acls), HasSubstr("allows more than"));
  EXPECT_THAT(report(acls + "super.users=User:a;User:b", acls + "super.users=User:a"), HasSubstr("allows more than"));
  EXPECT_THAT(report(acls + "super.users=User:a", acls + "super.users=User:b;User:a"), Not(HasSubstr("error")));
}

TEST(WholeCluster, RefusesBrokersThatDisagreeOnASettingOfTheCluster) {
  std::vector<std::string> texts = Brokers("broker.id=#\nlisteners=PLAINTEXT://k#:9092\nbroker.rack=r#\n");
  texts[1] += "log.retention.hours=168";
  EXPECT_FALSE(OfFiles(texts)[1].refused());
  texts[2] += "log.retention.hours=1";
  EXPECT_THAT(ReportOf(OfFiles(texts)[2]), HasSubstr("gives broker.log_retention_ms another value"));
}

TEST(WholeCluster, ADynamicQuorumKeepsItsPorts) {
  ExpectPeers(OfFiles(Brokers(
                  "process.roles=broker,controller\nnode.id=#\ncontroller.quorum.bootstrap.servers=k1:9093,k2:9093\n"
                  "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\nadvertised.listeners=PLAINTEXT://k#:9092")),
              {"k1:9093", "k2:9093", "k3:9093"});
}

TEST(WholeCluster, BrokersOnOneMachineGetPortsOfTheirOwn) {
  const auto nodes = OfFiles(Brokers("broker.id=#\nzookeeper.connect=z\nlisteners=PLAINTEXT://localhost:1909#"));
  ExpectPeers(nodes, {"localhost:19094", "localhost:19095", "localhost:19096"});
  EXPECT_EQ(Loaded(nodes[2], "broker.http_listen"), "\"127.0.0.1:9646\"");
}

TEST(WholeCluster, AProtectedClusterGetsOneSecret) {
  const auto nodes =
      OfFiles(Brokers("broker.id=#\nlisteners=SASL_PLAINTEXT://k#:9092\nsasl.enabled.mechanisms=SCRAM-SHA-512"));
  EXPECT_THAT(nodes[0].toml, HasSubstr("tls = \"required\""));
  EXPECT_EQ(nodes[0].files.at("cluster.secret"), nodes[2].files.at("cluster.secret"));
}

TEST(WholeCluster, RefusesFilesThatAreNoWholeCluster) {
  const auto reason = [](const std::vector<std::string>& texts) { return ReportOf(OfFiles(texts).front()); };
  EXPECT_THAT(reason(Brokers("broker.id=1\nlisteners=PLAINTEXT://k#:1")), HasSubstr("so has another file"));
  EXPECT_THAT(reason(Brokers("broker.id=-1\nlisteners=PLAINTEXT://k#:1")), HasSubstr("needs node.id or broker.id"));
  EXPECT_THAT(reason(Brokers("broker.id=#")), HasSubstr("advertises the name of its machine"));
  EXPECT_THAT(reason(Brokers("process.roles=controller\nnode.id=#")), HasSubstr("no file is a broker's"));
  EXPECT_THAT(reason(Brokers("process.roles=broker,controller\nnode.id=#\ncontroller.quorum.voters=1@a:2,2@b:2,3@c:2\n"
                             "listeners=PLAINTEXT://:1,CONTROLLER://:2",
                             "12")),
              HasSubstr("names the voter 3, whose file is missing"));
}

}  // namespace
}  // namespace chronik::from_kafka
