// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/translation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "kernel/config/kafka_names.h"
#include "kernel/config/loader.h"
#include "tools/from_kafka/draft.h"
#include "tools/from_kafka/rules.h"

namespace chronik::from_kafka {
namespace {

using testing::HasSubstr;
using testing::Not;
using Variables = std::map<std::string, std::string>;

Translation Of(const std::string& properties, const Variables& variables = {}) {
  return Translate({properties.empty() ? "" : "server.properties", properties, variables, "box", "/data"});
}

std::string ReportOf(const Translation& translation) {
  std::string text;
  for (const std::string& line : translation.Report()) text += line + '\n';
  return text;
}

// A key's value as the broker's own loader reads it from the translation.
std::string Loaded(const Translation& translation, const std::string& key) {
  if (translation.refused()) return ReportOf(translation);
  config::Inputs inputs;
  inputs.files = {{"translated.toml", translation.toml}};
  const Result<config::Config> loaded = config::Loader(std::move(inputs), config::ProgramSchema()).Finish();
  return loaded.ok() ? config::FormatValue(SpecOf(key), loaded->Find(key)->value) : loaded.error().message;
}

std::string VariableOf(std::string_view name) {
  std::string variable(name);
  std::ranges::transform(variable, variable.begin(), [](unsigned char c) { return c == '.' ? '_' : std::toupper(c); });
  return variable;
}

std::string SampleOf(const Rule& rule) {
  if (rule.kind == RuleKind::kChoice) return Items(rule.detail, '=').front();
  return rule.detail.empty() ? "7" : std::string(rule.detail);
}

TEST(FromKafka, EveryRuleWorksFromTheFileAndFromBothKindsOfVariable) {
  for (const Rule& rule : Rules()) {
    std::string name(rule.name);
    std::ranges::replace(name, '*', 'x');
    SCOPED_TRACE(name);
    const Translation file = Of(name + '=' + SampleOf(rule));
    EXPECT_FALSE(file.refused()) << ReportOf(file);
    EXPECT_THAT(ReportOf(file), HasSubstr(name));
    for (const std::string prefix : {"KAFKA_", "KAFKA_CFG_"})
      EXPECT_EQ(Of("", {{prefix + VariableOf(name), SampleOf(rule)}}).toml, file.toml);
    if (rule.key.empty()) {
      EXPECT_THAT(ReportOf(file), testing::StartsWith("not needed: "));
      continue;
    }
    EXPECT_THAT(file.toml, HasSubstr('\n' + SpecOf(rule.key).key + " = "));
    const config::KafkaNames known = config::KafkaNamesOf(config::ProgramSchema().options());
    EXPECT_EQ(known.contains(name) ? known.at(name) : rule.key, rule.key);
    if (rule.kind != RuleKind::kText) {
      EXPECT_THAT(ReportOf(Of(name + "=many")), HasSubstr("error: server.properties:1: " + name + ": 'many' is not"));
    }
  }
}

TEST(FromKafka, ConvertsUnitsAndKeepsKafkasPrecedenceAndDefaults) {
  EXPECT_EQ(Loaded(Of("log.retention.hours=2"), "broker.log_retention_ms"), "7200000");
  EXPECT_EQ(Loaded(Of("log.retention.hours=-1"), "broker.log_retention_ms"), "-1");
  EXPECT_EQ(Loaded(Of("log.retention.ms=5\nlog.retention.hours=2"), "broker.log_retention_ms"), "5");
  EXPECT_EQ(Loaded(Of("offsets.retention.minutes=120"), "groups.offsets_retention"), "\"2h\"");
  EXPECT_EQ(Loaded(Of("connections.max.idle.ms=9223372036854775807"), "broker.connections_max_idle"), "\"24h\"");
  EXPECT_EQ(Loaded(Of("socket.request.max.bytes=2147483647"), "broker.max_request_memory"), "\"1GiB\"");
  EXPECT_EQ(Loaded(Of("message.max.bytes=200000000"), "broker.message_max_bytes"), "\"100MiB\"");
  EXPECT_EQ(Loaded(Of("num.partitions=2", {{"KAFKA_NUM_PARTITIONS", "\"3\""}}), "broker.default_partitions"), "3");
  EXPECT_EQ(Loaded(Of("node.id=1"), "cluster.min_insync_replicas"), "1");
  EXPECT_EQ(Loaded(Of("node.id=1\ncontroller.quorum.voters=1@a:1,2@b:1,3@c:1"), "cluster.raise_two_replicas"), "true");
}

TEST(FromKafka, ReadsFilesAsEditorsSaveThem) {
  const std::string expected = Of("num.partitions=3\nlisteners=PLAINTEXT://:1,CONTROLLER://:2\n").toml;
  for (const char* text : {"\xEF\xBB\xBFnum.partitions = 3 \r\nlisteners: PLAINTEXT://:1, \\\r\n  CONTROLLER://:2",
                           "# caf\xE9\rKAFKA_NUM_PARTITIONS=3\r\rlisteners=plaintext\\://\\:1,CONTROLLER://:2,\r"})
    EXPECT_EQ(Of(text).toml, expected);
  EXPECT_THAT(ReportOf(Of(std::string("\xFF\xFEn\0", 4))), HasSubstr("save it as UTF-8"));
}

TEST(FromKafka, JoinsListenersAndDropsThatOfTheControllers) {
  const Translation translation = Of(
      "listeners=IN://:9092,OUT://0.0.0.0:9094,CONTROLLER://:9093\nadvertised.listeners=IN://:9092,OUT://localhost:1\n"
      "listener.security.protocol.map=IN:PLAINTEXT,OUT:PLAINTEXT");
  EXPECT_EQ(Loaded(translation, "broker.listeners"),
            R"([{ name = "IN", protocol = "plaintext", advertised = "box:9092", listen = "0.0.0.0:9092" }, )"
            R"({ name = "OUT", protocol = "plaintext", advertised = "localhost:1", listen = "0.0.0.0:9094" }])");
}

TEST(FromKafka, NodeZeroGetsAnIdThatNoVoterHas) {
  const std::string voters = "controller.quorum.voters=0@a:1,1@b:1,2@c:1\nnode.id=";
  EXPECT_EQ(Loaded(Of(voters + "0"), "cluster.node_id"), "3");
  EXPECT_EQ(Loaded(Of(voters + "1"), "cluster.node_id"), "1");
  EXPECT_EQ(Loaded(Of(voters + "0"), "cluster.peers.nodes"), Loaded(Of(voters + "2"), "cluster.peers.nodes"));
  EXPECT_THAT(ReportOf(Of("node.id=0")), HasSubstr("clients see node 0 as broker 1"));
}

TEST(FromKafka, RefusesWhatWouldBeUnsafe) {
  const std::string sasl = "listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=PLAIN\n";
  const std::string tls = "listeners=SSL://:1\nssl.keystore.location=/k\nssl.keystore.password=hunter2\n";
  const Variables cases = {
      {"listeners=SASL_PLAINTEXT://:1", "GSSAPI"},
      {"sasl.enabled.mechanisms=PLAIN", "no listener of clients uses SASL"},
      {"ssl.keystore.password=hunter2", "no listener of clients uses TLS"},
      {"listeners=OUT://:1", "lacks the listener OUT"},
      {"listeners=SSL://:1", "needs ssl.keystore.location"},
      {sasl + "listener.name.sasl_plaintext.plain.sasl.jaas.config=x required user_a=\"hunter2\";", "user create"},
      {sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=/j", "JAAS file"},
      {sasl + "KAFKA_CLIENT_PASSWORDS=hunter2", "user create"},
      {tls + "ssl.cipher.suites=X", "cannot honour"},
      {tls + "ssl.client.auth=required", "needs ssl.truststore.location"},
      {"authorizer.class.name=com.example.Own", "'com.example.Own' is not one of"},
      {"principal.builder.class=com.example.Own", "cannot honour"},
      {"node.id=1\ncontroller.quorum.voters=1@a:1,2@b:1\nsecurity.inter.broker.protocol=SSL", "between nodes"},
      {"# nothing", "server.properties: has no settings"},
      {"security.protocol=SASL_SSL", "cannot honour"},
      {"process.roles=controller", "every node of chronik is both"},
      {"node.id=4\ncontroller.quorum.voters=1@a:1", "lacks this node, 4"},
      {"zookeeper.connect=z:1\noffsets.topic.replication.factor=3", "suggests several brokers"},
      {"log.cleanup.policy=compact", "set cleanup.policy on each topic"},
      {"ssl.key.password hunter2", "server.properties:1: is not KEY=VALUE"},
      {"num.partitions=\\u001b[2J\\n1", "'\\x1b[2J\\x0a1'"},
  };
  for (const auto& [properties, reason] : cases) {
    const Translation translation = Of(properties);
    EXPECT_TRUE(translation.refused() && translation.toml.empty()) << properties;
    EXPECT_THAT(ReportOf(translation), testing::AllOf(HasSubstr(reason), Not(HasSubstr("hunter2"))));
  }
  const Translation honoured = Of(tls);
  EXPECT_THAT(honoured.toml + ReportOf(honoured), Not(HasSubstr("hunter2")));
  EXPECT_EQ(honoured.passwords, (Variables{{"/etc/chronik/SSL.password", "hunter2"}}));
}

TEST(FromKafka, VariablesOfKubernetesAndOfApplicationsAreNoBrokerSettings) {
  const Translation translation = Of("", {{"KAFKA_PORT", "tcp://10.0.0.1:9092"}, {"KAFKA_BOOTSTRAP_SERVERS", "a:1"}});
  EXPECT_FALSE(translation.has_broker_settings);
  EXPECT_EQ(ReportOf(translation), "warning: KAFKA_BOOTSTRAP_SERVERS: is not applied: chronik has no such setting\n");
}

}  // namespace
}  // namespace chronik::from_kafka
