// SPDX-License-Identifier: Apache-2.0
// Goal: each of Kafka's settings is applied with Kafka's meaning, has no effect, or stops the start.
#include "tools/from_kafka/translation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <string>

#include "kernel/config/kafka_values.h"
#include "kernel/config/keyless_settings.h"
#include "tools/from_kafka/test_translations.h"

namespace chronik::from_kafka {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kThreeVoters = "node.id=1\ncontroller.quorum.voters=1@a:1,2@b:1,3@c:1\n";

std::string VariableOf(std::string variable) {
  std::ranges::transform(variable, variable.begin(), [](unsigned char c) { return c == '.' ? '_' : std::toupper(c); });
  return variable;
}

// A valid value in Kafka's terms; empty for a key that a step of its own translates.
std::string SampleOf(const config::OptionSpec& spec, const std::string& name) {
  using enum config::OptionType;
  if (name.starts_with("sasl.") || name.ends_with(".id") || name.ends_with(".protocols")) return "";
  if (spec.type == kBool || spec.type == kEnum) {
    return !spec.kafka_values.empty() ? spec.kafka_values.substr(0, spec.kafka_values.find('='))
                                      : spec.default_text.value_or("");
  }
  for (const char* number : {"1", "1000", "2000000"}) {
    const bool is_number = spec.type == kInt || spec.type == kBytes || spec.type == kDuration || spec.type == kFloat;
    if (is_number && config::ValueFromKafka(spec, name, number).ok()) return number;
  }
  return "";
}

TEST(FromKafka, EveryKeyWithANameOfKafkasIsSetFromTheFileAndFromBothKindsOfVariable) {
  size_t tried = 0;
  for (const config::OptionSpec& spec : config::ProgramSchema().options()) {
    for (const std::string& name : spec.kafka_names) {
      const std::string sample = SampleOf(spec, name);
      if (sample.empty()) continue;
      SCOPED_TRACE(name);
      ++tried;
      const Translation file = Of(Joined({name, sample}, "="));
      EXPECT_THAT(ReportOf(file), HasSubstr("translated: server.properties:1: " + name + " -> " + spec.name()));
      EXPECT_THAT(file.toml, HasSubstr('\n' + spec.key + " = "));
      for (const std::string prefix : {"KAFKA_", "KAFKA_CFG_"})
        EXPECT_EQ(Of("", {{prefix + VariableOf(name), sample}}).toml, file.toml);
      EXPECT_THAT(ReportOf(Of(name + "=many")), HasSubstr("error: server.properties:1: " + name + ": 'many' is "));
    }
  }
  EXPECT_GT(tried, 70U);
}

TEST(FromKafka, AFixedSettingIsAcceptedOnlyAtItsValues) {
  const std::string secured = std::string(kThreeVoters) +
                              "listeners=SASL_SSL://:1,PLAINTEXT://:2\nssl.keystore.location=/k\n" +
                              "sasl.enabled.mechanisms=PLAIN\n";
  for (const config::KeylessSettings& row : config::AllKeylessSettings()) {
    if (row.kind != config::KeylessSettings::Kind::kFixed) continue;
    for (const std::string& name : Items(row.names, ' ')) {
      EXPECT_THAT(ReportOf(Of(secured + name + "=hunter2")),
                  testing::AllOf(HasSubstr(name + ": chronik cannot honour"), Not(HasSubstr("hunter2"))));
      for (const std::string& value : Items(row.values, '|'))
        EXPECT_FALSE(Of(secured + Joined({name, value}, "=")).refused()) << name << '=' << value;
    }
  }
  EXPECT_FALSE(Of("unclean.leader.election.enable=true").refused()) << "a single node has no election";
}

TEST(FromKafka, ConvertsUnitsAndKeepsKafkasPrecedence) {
  EXPECT_EQ(Loaded(Of("log.retention.hours=2"), "broker.log_retention_ms"), "7200000");
  EXPECT_EQ(Loaded(Of("log.retention.hours=-1"), "broker.log_retention_ms"), "-1");
  EXPECT_EQ(Loaded(Of("log.retention.ms=5\nlog.retention.hours=2"), "broker.log_retention_ms"), "5");
  EXPECT_EQ(Loaded(Of("log.roll.hours=2"), "topic_defaults.segment_ms"), "7200000");
  EXPECT_EQ(Loaded(Of("log.roll.hours=2\nlog.roll.ms=7"), "topic_defaults.segment_ms"), "7");
  EXPECT_EQ(Loaded(Of("log.local.retention.ms=-2"), "topic_defaults.local_retention_ms"), "-2");
  EXPECT_EQ(Loaded(Of("log.cleanup.policy="), "topic_defaults.cleanup_policy"), "\"\"");
  EXPECT_EQ(Loaded(Of("offsets.retention.minutes=120"), "groups.offsets_retention"), "\"2h\"");
  EXPECT_EQ(Loaded(Of("group.consumer.assignors=range, uniform"), "groups.consumer_assignor"), "\"range\"");
  EXPECT_EQ(Loaded(Of("num.partitions=2", {{"KAFKA_NUM_PARTITIONS", "\"3\""}}), "broker.default_partitions"), "3");
}

TEST(FromKafka, OnlyCeilingsAndTuningAreFittedToTheirRanges) {
  for (const char* never : {"connections.max.idle.ms=-1", "connections.max.idle.ms=9223372036854775807"})
    EXPECT_EQ(Loaded(Of(never), "broker.connections_max_idle"), "\"876000h\"");
  const Translation largest = Of("socket.request.max.bytes=2147483647\nmessage.max.bytes=2147483647");
  EXPECT_EQ(Loaded(largest, "broker.max_request_memory"), "\"1GiB\"");
  EXPECT_EQ(Loaded(largest, "broker.message_max_bytes"), "\"256MiB\"");
  EXPECT_EQ(Loaded(Of("message.max.bytes=200000000"), "broker.message_max_bytes"), "\"100MiB\"");
  EXPECT_EQ(Loaded(Of("queued.max.request.bytes=1000"), "broker.max_request_memory"), "\"128MiB\"");
  EXPECT_EQ(Loaded(Of("controller.quorum.election.timeout.ms=150"), "raft.heartbeat_interval_ms"), "50");
  EXPECT_EQ(Loaded(Of("transaction.max.timeout.ms=2147483647"), "transactions.max_timeout"), "\"2147483647ms\"");
  ExpectRefusals({{"num.partitions=20000", "outside the range"},
                  {"log.segment.bytes=1024", "outside the range"},
                  {"log.cleaner.backoff.ms=-5", "outside the range"}});
}

TEST(FromKafka, ReadsFilesAsJavaDoesAndAsEditorsSaveThem) {
  const std::string expected = Of("num.partitions=3\nlisteners=PLAINTEXT://:1,CONTROLLER://:2\n").toml;
  for (const char* text : {"\xEF\xBB\xBFnum.partitions = 3 \r\nlisteners: PLAINTEXT://:1, \\\r\n  CONTROLLER://:2",
                           "# caf\xE9\rKAFKA_NUM_PARTITIONS=3\r\rlisteners=plaintext\\://\\:1,CONTROLLER://:2,\r",
                           "  num.partitions 3\nlisteners\tPLAINTEXT://:1,CONTROLLER://:2\nlog.retention.Hours=1"})
    EXPECT_EQ(Of(text).toml, expected);
  EXPECT_THAT(ReportOf(Of(std::string("\xFF\xFE\xE9\0", 4))), HasSubstr("save it as UTF-8"));
  EXPECT_EQ(ReportOf(Of("log.retention.Hours=1\nuser_hunter2=x")),
            "ignored, as by Kafka: server.properties:1: log.retention.Hours, server.properties:2");
}

TEST(FromKafka, AVariableHasTheEscapesOfAPropertiesFile) {
  const std::string rule = R"(RULE:^CN=(.*)\\.shop$/$1/,DEFAULT)";
  const std::string key = "security.principal_mapping_rules";
  EXPECT_EQ(Loaded(Of("", {{"KAFKA_SSL_PRINCIPAL_MAPPING_RULES", rule}}), key),
            Loaded(Of("ssl.principal.mapping.rules=" + rule), key));
  EXPECT_EQ(Loaded(Of("", {{"KAFKA_BROKER_RACK", "a\\\n   b\\\\c"}}), "cluster.rack"), R"("ab\\c")");
}

TEST(FromKafka, JoinsListenersAndDropsThatOfTheControllers) {
  const Translation translation = Of(
      "listeners=IN://:9092,OUT://10.0.0.1:9094,CONTROLLER://:9093\nadvertised.listeners=IN://:9092,OUT://localhost:1\n"
      "listener.security.protocol.map=IN:PLAINTEXT,OUT:PLAINTEXT");
  EXPECT_EQ(Loaded(translation, "broker.listeners"),
            R"([{ name = "IN", protocol = "plaintext", advertised = "box:9092", listen = "[::]:9092" }, )"
            R"({ name = "OUT", protocol = "plaintext", advertised = "localhost:1", listen = "10.0.0.1:9094" }])");
  EXPECT_THAT(Of("node.id=1", {{"KAFKA_OPTS", "-Djava.net.preferIPv4Stack=true"}}).toml, HasSubstr("\"0.0.0.0:9092\""));
}

TEST(FromKafka, WithoutListenersEachImageHasItsPort) {
  const std::string advertised = "PLAINTEXT://localhost:29092";
  EXPECT_THAT(Of("", {{"KAFKA_ADVERTISED_LISTENERS", advertised}}).toml, HasSubstr("listen = \"[::]:29092\""));
  EXPECT_THAT(Of("", {{"KAFKA_CFG_ADVERTISED_LISTENERS", advertised}}).toml, HasSubstr("listen = \"[::]:9092\""));
  EXPECT_THAT(Of("advertised.listeners=" + advertised).toml, HasSubstr("listen = \"[::]:9092\""));
  EXPECT_THAT(Of("", {{"KAFKA_ADVERTISED_HOST_NAME", "h"}, {"KAFKA_PORT", "7"}}).toml,
              HasSubstr("listen = \"[::]:7\"\nadvertised = \"h:7\""));
}

TEST(FromKafka, NodeZeroGetsAnIdThatNoVoterHas) {
  const std::string voters = "controller.quorum.voters=0@a:1,1@b:1,2@c:1\nnode.id=";
  EXPECT_EQ(Loaded(Of(voters + "0"), "cluster.node_id"), "3");
  EXPECT_EQ(Loaded(Of(voters + "1"), "cluster.node_id"), "1");
  EXPECT_EQ(Loaded(Of(voters + "0"), "cluster.peers.nodes"), Loaded(Of(voters + "2"), "cluster.peers.nodes"));
  EXPECT_THAT(ReportOf(Of("node.id=0\ncontroller.quorum.voters=0@:9093")), HasSubstr("clients see node 0 as broker 1"));
}

TEST(FromKafka, TheFirstControllersOfADynamicQuorumAreThePeers) {
  const std::string expected = Loaded(Of(kThreeVoters), "cluster.peers.nodes");
  const std::string dynamic = "node.id=1\ncontroller.quorum.bootstrap.servers=a:1,b:1,c:1";
  const std::string first = "1@a:1:AAAA,2@b:1:BBBB,3@c:1:CCCC";
  for (const Texts& variables :
       {Texts{{"KAFKA_INITIAL_CONTROLLERS", first}}, Texts{{"STORAGE_FORMAT_ARGS", "-I " + first}}})
    EXPECT_EQ(Loaded(Of(dynamic, variables), "cluster.peers.nodes"), expected);
  EXPECT_TRUE(Of("node.id=1", {{"STORAGE_FORMAT_ARGS", "--no-initial-controllers"}}).refused());
}

TEST(FromKafka, ANodeListensAtTheAddressThatTheOthersDial) {
  const std::string roles =
      "node.id=1\ncontroller.quorum.voters=1@a:9093,2@b:9093\nlisteners=PLAINTEXT://a:1,CONTROLLER://";
  EXPECT_EQ(Loaded(Of(roles + "a:19093"), "broker.rpc_listen"), "\"a:9093\"");
  EXPECT_EQ(Loaded(Of(roles + "0.0.0.0:19093"), "broker.rpc_listen"), "\"0.0.0.0:19093\"");
}

TEST(FromKafka, SaysThatABrokerWithZooKeeperRunsAlone) {
  EXPECT_THAT(ReportOf(Of("zookeeper.connect=z")), HasSubstr("zookeeper.connect -> a cluster of this node alone"));
}

TEST(FromKafka, AClusterOfThreeGetsThreeReplicasUnlessItSaysOtherwise) {
  EXPECT_EQ(Loaded(Of(kThreeVoters), "cluster.replication_factor"), "3");
  EXPECT_EQ(Loaded(Of(kThreeVoters), "cluster.min_insync_replicas"), "1");
  EXPECT_EQ(Loaded(Of(std::string(kThreeVoters) + "default.replication.factor=1"), "cluster.replication_factor"), "1");
  EXPECT_EQ(Loaded(Of("min.insync.replicas=2"), "cluster.min_insync_replicas"), "1");
}

TEST(FromKafka, AFileForLaterStaysOutOfKafkasDirectoriesAndNeedsTheMachinesName) {
  Inputs inputs = InputsOf("log.dirs=/a/kafka/,/b/kafka");
  inputs.beside_kafka = true;
  const Translation translation = Translate(inputs);
  EXPECT_EQ(Loaded(translation, "broker.data_dir"), "\"/a/kafka-chronik\"");
  EXPECT_THAT(translation.toml, HasSubstr("[[stores]]\nname = \"disk2\"\ndirectory = \"/b/kafka-chronik\""));
  inputs.properties = "group.min.session.timeout.ms=9\ngroup.max.session.timeout.ms=8";
  EXPECT_THAT(ReportOf(Translate(inputs)), HasSubstr("error: the translation: groups.min_session_timeout: "));
  inputs.host_name = [] { return ""; };
  EXPECT_THAT(ReportOf(Translate(inputs)), HasSubstr("error: listener PLAINTEXT: advertises the name of its machine"));
}

TEST(FromKafka, TakesWhatTheImagesScriptsTake) {
  EXPECT_EQ(Loaded(Of("node.id=1", {{"CLUSTER_ID", "'Mk-U_3'"}}), "cluster.id"), "\"Mk-U_3\"");
  const Texts topics = {{"KAFKA_CREATE_TOPICS", "a:2:1, b:1:1:compact"}};
  EXPECT_EQ(Loaded(Of("zookeeper.connect=z", topics), "broker.initial_topics"), R"(["a:2:1", "b:1:1:compact"])");
  EXPECT_THAT(ReportOf(Of("node.id=1", topics)), HasSubstr("ignored, as by Kafka: KAFKA_CREATE_TOPICS"));
  EXPECT_TRUE(Of("zookeeper.connect=z", {{"KAFKA_CREATE_TOPICS", "a:many:1"}}).refused());
  EXPECT_TRUE(Of("zookeeper.connect=z", {{"HOSTNAME_COMMAND", "hostname"}}).refused());
}

TEST(FromKafka, RefusesWhatItCannotHonour) {
  ExpectRefusals({
      {"listeners=OUT://:1", "lacks the listener OUT"},
      {"authorizer.class.name=com.example.Own", "'com.example.Own' is not one of"},
      {"# nothing", "server.properties: has no settings"},
      {"process.roles=controller", "every node of chronik is both"},
      {"node.id=4\ncontroller.quorum.voters=1@a:1", "lacks this node, 4"},
      {"zookeeper.connect=z:1\noffsets.topic.replication.factor=3", "suggests several brokers"},
      {"default.replication.factor=3", "needs as many brokers"},
      {"listener.name.plaintext.max.connections=5", "all listeners together"},
      {"ssl.key\xE2\x80\x8B.password=hunter2", "server.properties:1: is not KEY=VALUE"},
      {"num.partitions=\\u001b[2J\\n1", "'\\x1b[2J\\x0a1'"},
  });
}

TEST(FromKafka, VariablesOfKubernetesAndOfApplicationsAreNoBrokerSettings) {
  const Translation translation = Of("", {{"KAFKA_PORT", "tcp://10.0.0.1:9092"}, {"KAFKA_BOOTSTRAP_SERVERS", "a:1"}});
  EXPECT_FALSE(translation.has_broker_settings);
  EXPECT_EQ(ReportOf(translation), "ignored, as by Kafka: KAFKA_BOOTSTRAP_SERVERS");
  EXPECT_FALSE(Of("", {{"KAFKA_COMPRESSION_TYPE", "lz4"}}).has_broker_settings);
  EXPECT_TRUE(Of("", {{"KAFKA_LOG_MESSAGE_TIMESTAMP_TYPE", "LogAppendTime"}}).has_broker_settings);
}

}  // namespace
}  // namespace chronik::from_kafka
