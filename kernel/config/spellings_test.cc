// SPDX-License-Identifier: Apache-2.0
// Goal: settings are taken as people write them, and risky ones get a warning.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "kernel/config/loader.h"
#include "kernel/config/settings.h"
#include "kernel/config/warnings.h"

namespace chronik::config {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Variables = std::map<std::string, std::string>;

const std::string kThreePeers =
    "[cluster.peers]\nnodes = [{ id = 1, addr = 'a:9092' }, { id = 2, addr = 'b:9092' }, { id = 3, addr = 'c:9092' "
    "}]\n";

Result<Config> Load(const std::string& toml, const Variables& variables = {}) {
  Inputs inputs;
  inputs.files.push_back({"c.toml", toml});
  inputs.environment = variables;
  Loader loader(std::move(inputs));
  const Status added =
      loader.schema().AddPluginOptions("transport", "transport_tcp",
                                       {*MakePluginOption("transport", "tls", "enum:off,required", "off", "", ""),
                                        *MakePluginOption("transport", "tls_cert_file", "path", "", "", "")});
  if (!added.ok()) return added.error();
  return loader.Finish();
}

// The value as --print-config shows it, or the error.
std::string Shown(const std::string& name, const std::string& toml, const Variables& variables = {}) {
  const Result<Config> config = Load(toml, variables);
  return config.ok() ? FormatValue(config->Find(name)->spec, config->Find(name)->value) : config.error().message;
}

std::string BrokerKey(const std::string& key, const std::string& text) {
  return Shown("broker." + key, "[broker]\n" + key + " = '" + text + "'\n");
}

std::string ErrorOf(const std::string& toml, const Variables& variables = {}) {
  return Shown("broker.listen", toml, variables);
}

TEST(Spellings, Sizes) {
  for (const char* text : {"10MiB", "10Mi", "10 mib", "10240 KiB", " 10MIB\r"}) EXPECT_EQ(*ParseBytes(text), 10 << 20);
  for (const char* text : {"10 MB", "10M", "10mb", "0.01GB"}) EXPECT_EQ(*ParseBytes(text), 10'000'000);
  EXPECT_EQ(*ParseBytes("1.5GiB"), 3 << 29);
  for (const char* text : {"", "MiB", "1.MiB", "1.5", "1MiB1KiB", "-1MiB", "9999999TiB", "1 Mbit"})
    EXPECT_FALSE(ParseBytes(text).ok()) << text;
}

TEST(Spellings, Durations) {
  for (const char* text : {"90s", "1m30s", "1 min 30 sec", "1.5M", "90 Seconds"})
    EXPECT_EQ(*ParseDuration(text), 90'000'000'000);
  EXPECT_EQ(*ParseDuration("1w"), *ParseDuration("7 days"));
  for (const char* text : {"", "90", "1m30", "1 month", "106751d106751d"})
    EXPECT_FALSE(ParseDuration(text).ok()) << text;
}

TEST(Spellings, IntegersTakeTheUnitThatTheirNameStates) {
  EXPECT_EQ(BrokerKey("log_retention_bytes", "10GiB"), "10737418240");
  EXPECT_EQ(BrokerKey("log_retention_bytes", "-1"), "-1");
  EXPECT_EQ(BrokerKey("log_retention_ms", "2d"), "172800000");
  EXPECT_EQ(BrokerKey("shards", "2"), "2");
  EXPECT_THAT(BrokerKey("log_retention_ms", "1500us"), HasSubstr("not a whole number of milliseconds"));
  EXPECT_THAT(BrokerKey("shards", "2s"), HasSubstr("'2s' is not an integer"));
}

TEST(Spellings, BooleansChoicesAndListeners) {
  for (const char* text : {"TRUE", "Yes", "on"}) EXPECT_EQ(BrokerKey("fetch_from_followers", text), "true");
  for (const char* text : {"False", "NO", "off"}) EXPECT_EQ(BrokerKey("auto_create_topics", text), "false");
  EXPECT_EQ(Shown("log.level", "[log]\nlevel = 'WARN'"), "\"warn\"");
  EXPECT_EQ(BrokerKey("listen", "PLAINTEXT://h:1"), "\"h:1\"");
  EXPECT_EQ(ParseHostPort("PLAINTEXT://:9092")->ToString(), "0.0.0.0:9092");
  EXPECT_THAT(BrokerKey("listen", "SSL://h:1"), HasSubstr("the only protocol is PLAINTEXT"));
  EXPECT_THAT(BrokerKey("listen", "PLAINTEXT://h:1,CONTROLLER://h:2"), HasSubstr("only one listener"));
}

TEST(Spellings, TheSnapshotTable) {
  const std::string table = "[raft.snapshots]\nmax_log_size_mb = 32\nmin_interval_entries = 5\n";
  EXPECT_EQ(Shown("raft.snapshot_max_log_size_mb", table), "32");
  EXPECT_EQ(Shown("raft.snapshot_min_interval_entries", table), "5");
  EXPECT_THAT(ErrorOf("[raft]\nsnapshot_max_log_size_mb = 1\n" + table), HasSubstr("stands at c.toml:"));
  EXPECT_THAT(ErrorOf("[raft.snapshots]\nnonesuch = 1\n"), HasSubstr("raft.snapshots.nonesuch: unknown key"));
}

TEST(Spellings, PeersWithoutIdsCountFromOne) {
  EXPECT_EQ(Shown("cluster.peers.nodes", "", {{"CHRONIK_CLUSTER_PEERS", "a:1, b:1;rack=r"}}),
            Shown("cluster.peers.nodes", "", {{"CHRONIK_CLUSTER_PEERS", "1@a:1,2@b:1;rack=r"}}));
  EXPECT_THAT(ErrorOf("", {{"CHRONIK_CLUSTER_PEERS", "a:1,1@b:1"}}), HasSubstr("give every peer an id"));
}

TEST(Variables, EveryKeyHasOneOfItsOwn) {
  std::set<std::string> names;
  const Schema schema;
  for (const OptionSpec& spec : schema.options()) {
    EXPECT_TRUE(names.insert(spec.variable()).second) << spec.name();
    if (spec.name() == "broker.plugin_dir") continue;
    const Result<Config> config = Load("", {{spec.variable(), *spec.default_text}});
    ASSERT_TRUE(config.ok()) << config.error();
    EXPECT_EQ(config->Find(spec.name())->origin.where, spec.variable());
  }
}

TEST(Variables, ChooseAndConfigurePlugins) {
  EXPECT_EQ(Shown("plugins.transport.tls", "", {{"CHRONIK_PLUGINS_TRANSPORT_TLS", "Required"}}), "\"required\"");
  Inputs inputs;
  inputs.environment["CHRONIK_PLUGINS_LOG_STORE_PLUGIN"] = "log_memory";
  EXPECT_EQ(Loader(inputs).PluginName("log_store"), "log_memory");
}

TEST(Variables, MistakesNameTheRightOne) {
  EXPECT_THAT(ErrorOf("", {{"CHRONIK_DATA_DIR", "/d"}}), HasSubstr("'CHRONIK_BROKER_DATA_DIR'"));
  EXPECT_THAT(ErrorOf("", {{"CHRONIK_NODE_ID", "1"}, {"CHRONIK_CLUSTER_NODE_ID", "2"}}), HasSubstr("another value"));
}

TEST(KafkaNames, AreAnsweredWithOurs) {
  for (const char* toml : {"num.partitions = 3", "[broker]\nnum.partitions = 3", "[broker]\nnum_partitions = 3",
                           "[broker]\n'num.partitions' = 3", "listeners=PLAINTEXT://:9092\nnum.partitions=3\n"})
    EXPECT_THAT(ErrorOf(toml), HasSubstr("Kafka's num.partitions is broker.default_partitions here")) << toml;
  EXPECT_THAT(ErrorOf("log.retention.hours = 1"), HasSubstr("broker.log_retention_ms"));
  EXPECT_THAT(ErrorOf("log.dirs = '/d'"), HasSubstr("broker.data_dir"));
  EXPECT_THAT(ErrorOf("", {{"CHRONIK_PROCESS_ROLES", "broker"}}), HasSubstr("not needed"));
}

TEST(Listen, DefaultsToTheAdvertisedAddress) {
  const std::string node_2 = "[cluster]\nenabled = true\nnode_id = 2\n" + kThreePeers;
  EXPECT_EQ(Shown("broker.listen", node_2), "\"b:9092\"");
  EXPECT_EQ(Shown("broker.listen", node_2 + "[broker]\nadvertised_listener = 'x:1'"), "\"x:1\"");
  EXPECT_EQ(Shown("broker.listen", node_2 + "[broker]\nlisten = '0.0.0.0:1'"), "\"0.0.0.0:1\"");
  EXPECT_EQ(Shown("broker.listen", kThreePeers), "\"127.0.0.1:9092\"");
}

TEST(RaftSettings, ReachTheBroker) {
  const RaftSettings raft =
      MakeSettings(*Load("[raft]\nrpc_timeout_ms = 70\n[raft.advanced]\nbatch_append_entries = false")).raft;
  EXPECT_EQ(raft.rpc_timeout, std::chrono::milliseconds(70));
  EXPECT_EQ(raft.max_append_bytes, 1U);
}

TEST(Warnings, NameRiskySettings) {
  const auto warnings = [](const std::string& toml) { return Warnings(*Load(toml)); };
  const std::string cluster = "[security]\nauthorization = true\n[cluster]\nenabled = true\n" + kThreePeers;
  EXPECT_THAT(warnings(""), IsEmpty());
  EXPECT_THAT(warnings(cluster), IsEmpty());
  EXPECT_THAT(warnings("[cluster]\nenabled = false\n" + kThreePeers),
              ElementsAre(HasSubstr("c.toml:4: cluster.peers.nodes: is ignored")));
  EXPECT_THAT(warnings(cluster + "[broker]\nlisten = '127.0.0.1:1'"), ElementsAre(HasSubstr("sent to a:9092")));
}

}  // namespace
}  // namespace chronik::config
