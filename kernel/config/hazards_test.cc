// SPDX-License-Identifier: Apache-2.0
// Goal: each hazard is found, and the lines that its message names remove it.
#include "kernel/config/hazards.h"

#include <gmock/gmock.h>

#include "kernel/config/explain.h"
#include "kernel/config/loader.h"

namespace chronik::config {
namespace {

using Environment = std::map<std::string, std::string>;

void AddTextOptions(Loader& loader, const std::string& kind, const std::string& plugin, const Environment& defaults) {
  std::vector<OptionSpec> options;
  for (const auto& [key, text] : defaults) options.push_back(*MakePluginOption(kind, key, "string", text, "", ""));
  ASSERT_TRUE(loader.schema().AddPluginOptions(kind, plugin, options).ok());
}

// Dotted keys let a test add a line to any section.
Config ConfigWithPlugins(const std::string& toml, const Environment& environment = {}) {
  Loader loader({.files = {{"c.toml", toml}}, .environment = environment, .flags = {}, .defaults = {}, .problems = {}});
  AddTextOptions(loader, "transport", "transport_tcp",
                 {{"listen", "127.0.0.1:0"}, {"tls", "off"}, {"secret_file", ""}, {"tls_ca_file", ""}});
  AddTextOptions(loader, "metrics_exporter", "metrics_prometheus", {{"listen", "127.0.0.1:0"}, {"password_file", ""}});
  AddTextOptions(loader, "snapshot_sink", "snapshot_local", {{"directory", ""}});
  Result<Config> config = loader.Finish();
  CHRONIK_CHECK(config.ok()) << toml << config.error().message;
  return *std::move(config);
}

struct HazardCase {
  std::string toml;
  std::string message;
  std::vector<std::string> remedies;
};

void ExpectFoundAndRemedied(const std::vector<HazardCase>& cases) {
  for (const auto& [toml, message, remedies] : cases) {
    SCOPED_TRACE(toml);
    EXPECT_THAT(Hazards(ConfigWithPlugins(toml)), testing::ElementsAre(testing::HasSubstr(message)));
    for (const std::string& remedy : remedies)
      EXPECT_THAT(Hazards(ConfigWithPlugins(toml + remedy)), testing::IsEmpty()) << remedy;
  }
}

std::string ExposedCluster() { return "cluster.enabled = true\ncluster.peers.nodes = [{ id = 1, addr = 'a:9092' }]\n"; }

std::string ExposedListener(const std::string& name) {
  const std::string files = name.ends_with("SSL") ? ", tls_cert_file = 'c', tls_key_file = 'k'" : "";
  return "broker.listeners = [{ name = '" + name + "', listen = 'a:9093'" + files + " }]\n";
}

TEST(Hazards, AWayInStaysOpenOnlyIfThatIsWritten) {
  const std::string logins = ExposedListener("SASL_SSL");
  ExpectFoundAndRemedied({
      {ExposedCluster() + logins,
       R"(write tls = "off")",
       {"plugins.transport.tls = 'off'", "plugins.transport.tls = 'accept'", "broker.rpc_listen = '127.0.0.1:1'"}},
      {logins + "broker.http_listen = '0.0.0.0:1'\n",
       R"(password_file = "FILE" in [plugins.metrics_exporter] (CHRONIK_PLUGINS_METRICS_EXPORTER_PASSWORD_FILE))",
       {"plugins.metrics_exporter.password_file = 'p'", "plugins.metrics_exporter.password_file = ''"}},
      {logins + "broker.listen = 'a:9092'\n",
       "anybody who reaches a:9092",
       {"security.authorization = true", "security.authorization = false"}},
      {ExposedListener("SSL"), "anybody who reaches a:9093", {"security.authorization = true"}},
      {logins + "security.authorization = true\nbroker.advertised_listener = 'a:9092'\n",
       R"(write listen = "a:9092" in [broker])",
       {"broker.listen = 'a:9092'"}},
      {ExposedListener("SASL_PLAINTEXT"),
       "in clear text",
       {"security.sasl_mechanisms = ['SCRAM-SHA-512']", "security.sasl_mechanisms = ['PLAIN']"}},
  });
}

TEST(Hazards, ASettingIsNotIgnoredByDefault) {
  const std::string oauth = "security.oauth = { jwks_url = 'https://i', issuer = 'i', audience = ['a'] }\n";
  ExpectFoundAndRemedied({
      {"cluster.peers.nodes = [{ id = 1, addr = 'a:1' }]\n",
       "would run alone",
       {"cluster.enabled = true", "cluster.enabled = false"}},
      {"cluster.enabled = true\ncluster.peers.nodes = [{ id = 1, addr = 'a:1', datacenter = 'east' }, "
       "{ id = 2, addr = 'b:1', datacenter = 'west' }]\n",
       "one datacenter could hold all replicas",
       {}},
      {"plugins.transport.tls_ca_file = 'a'\n", "would talk in clear text", {"plugins.transport.tls = 'required'"}},
      {"security.super_users = ['User:a']\n",
       "every client could do everything",
       {"security.authorization = true", "security.authorization = false"}},
      {oauth, "clients would need no login", {ExposedListener("SASL_SSL")}},
      {"plugins.snapshot_sink.plugin = 'snapshot_local'\nbroker.data_dir = '/d'\n",
       R"(directory = "/d/snapshot_sink")",
       {"plugins.snapshot_sink.directory = '/d/snapshot_sink'"}},
      {"broker.data_dir = '~/d'\n", "'~' is not expanded", {}},
  });
}

TEST(Hazards, AClusterWithoutAnyProtectionHasNone) {
  EXPECT_THAT(Hazards(ConfigWithPlugins(ExposedCluster() + "broker.http_listen = '0.0.0.0:1'")), testing::IsEmpty());
}

TEST(Hazards, AnEmptyVariableAndAPrintedConfigurationOpenNothing) {
  const std::string toml = ExposedListener("SASL_SSL") + "broker.http_listen = '0.0.0.0:1'\n";
  EXPECT_THAT(Hazards(ConfigWithPlugins(toml, {{"CHRONIK_PLUGINS_METRICS_EXPORTER_PASSWORD_FILE", ""}})),
              testing::SizeIs(1));
  const Config open = ConfigWithPlugins(ExposedCluster() + toml + "broker.listen = 'a:9092'");
  EXPECT_THAT(Hazards(open), testing::SizeIs(3));
  EXPECT_THAT(Hazards(ConfigWithPlugins(PrintConfig(open))), testing::SizeIs(3));
}

}  // namespace
}  // namespace chronik::config
