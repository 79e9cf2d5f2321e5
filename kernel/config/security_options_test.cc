// SPDX-License-Identifier: Apache-2.0
// Goal: listeners and [security] arrive as written, and a configuration that would leave a hole is refused or warned
// of.
#include <gmock/gmock.h>

#include "kernel/config/explain.h"
#include "kernel/config/loader.h"
#include "kernel/config/settings.h"
#include "kernel/config/warnings.h"

namespace chronik::config {
namespace {

using testing::HasSubstr;

Result<Config> LoadSecured(const std::string& toml, const std::string& listeners_variable = "") {
  Inputs inputs;
  inputs.files.push_back({"c.toml", toml});
  if (!listeners_variable.empty()) inputs.environment["CHRONIK_BROKER_LISTENERS"] = listeners_variable;
  return Loader(inputs).Finish();
}

std::string ListenerWith(const std::string& fields) { return "[broker]\nlisteners = [{ " + fields + " }]\n"; }

std::string WarningsOf(const std::string& toml) { return testing::PrintToString(Warnings(*LoadSecured(toml))); }

TEST(SecurityOptions, AFileAndAVariableGiveTheSameListeners) {
  const Config config = *LoadSecured(R"(
[[broker.listeners]]
name = "outside"
listen = "0.0.0.0:9093"
advertised = "b.example:443"
protocol = "SASL_SSL"
tls_cert_file = "c"
tls_key_file = "k"
tls_ca_file = "a"
[[broker.listeners]]
name = "plaintext"
listen = "127.0.0.1:9092")");
  const std::vector<Listener> expected = {
      {"OUTSIDE", {"0.0.0.0", 9093}, {"b.example", 443}, "sasl_ssl", "c", "k", "a", "required"},
      {"PLAINTEXT", {"127.0.0.1", 9092}, {}, "plaintext"}};
  const std::string variable =
      "outside@0.0.0.0:9093;advertised=b.example:443;protocol=sasl_ssl;tls_cert_file=c;tls_key_file=k;tls_ca_file=a,"
      "PLAINTEXT@127.0.0.1:9092";
  for (const Config& form : {config, *LoadSecured("", variable), *LoadSecured(PrintConfig(config))}) {
    EXPECT_TRUE(MakeSettings(form).broker.listeners == expected);
    EXPECT_FALSE(MakeSettings(form).broker.default_listener);
  }
}

TEST(SecurityOptions, APeerEntryOpensNoPlainListenerBesideNamedOnes) {
  const std::string named = ListenerWith(R"(name = "a", listen = "0.0.0.0:9093", protocol = "sasl_plaintext")");
  const std::string cluster = "[cluster]\nenabled = true\npeers.nodes = [{ id = 1, addr = \"b1:9092\" }]\n";
  const BrokerSettings broker = MakeSettings(*LoadSecured(named + cluster)).broker;
  EXPECT_FALSE(broker.default_listener);
  EXPECT_EQ(broker.listeners.at(0).advertised.ToString(), "b1:9093");
  EXPECT_TRUE(MakeSettings(*LoadSecured(named + "listen = \"b1:9092\"\n" + cluster)).broker.default_listener);
}

TEST(SecurityOptions, MistakesAreRefusedWithTheirCause) {
  const std::string at = R"(listen = "127.0.0.1:1", )";
  for (const auto& [toml, cause] : std::vector<std::pair<std::string, std::string>>{
           {ListenerWith(at + R"(name = "secure")"), "protocol is plaintext, ssl"},
           {ListenerWith(at + R"(name = "ssl")"), "needs tls_cert_file"},
           {ListenerWith(at + R"(name = "ssl", protocol = "plaintext")"), "contradicts"},
           {ListenerWith(at + R"(name = "plaintext", tls_ca_file = "a")"), "need the protocol ssl"},
           {ListenerWith(at + R"(name = "plaintext", advertized = "a:1")"), "did you mean 'advertised'"},
           {ListenerWith(R"(name = "plaintext", listen = "0.0.0.0:1")"), "an `advertised` address"},
           {ListenerWith(at + R"(name = "plaintext")") + "listen = \"127.0.0.1:2\"", "remove broker.listen"},
           {"[broker.listeners]\nname = \"a\"", "[[broker.listeners]]"},
           {"[security]\nsuper_users = [\"admin\"]", "write User:admin"},
           {"[security]\nsuper_users = [\"User:a;User:b\"]", "list each by itself"},
           {"[security]\nsuper_users = [\"user:a\"]", "its type is written User:"},
           {"[security]\nsasl_mechanisms = [\"GSSAPI\"]", "'GSSAPI' is not"},
           {"[security]\nsasl_mechanisms = [\"OAUTHBEARER\"]", "needs security.oauth.jwks_url"},
           {"[security.oauth]\njwks_url = \"https://idp/keys\"", "security.oauth.audience"},
           {"[security.oauth]\ngroups_claim = \"groups\"", "groups_claim: needs security.oauth.jwks_url"},
           {"[security.oauth]\ngroups_claim = \"$.groups\"", "'$.groups' is not a claim's name"},
           {"[security.oauth]\ngroups_required = true", "needs security.oauth.groups_claim"},
           {"[security]\nsuper_users = [\"Group:ops\"]\noauth.groups_claim = \"g\"", "makes no member a super user"},
           {"[security]\nsuper_users = [\"Group:ops\"]\n[plugins.authenticator]\nplugin = 'a'", "makes no member"},
           {"[plugins.authorizer]\nplugin = \"opa\"", "is never asked"}}) {
    const Result<Config> config = LoadSecured(toml);
    ASSERT_FALSE(config.ok()) << toml;
    EXPECT_THAT(config.error().message, HasSubstr(cause));
  }
}

TEST(SecurityOptions, OnlyAnOpenListenerBeyondLoopbackIsWarnedOf) {
  const std::string open = "[broker]\nlisten = \"10.0.0.1:9092\"\n";
  const std::string tls = R"(listen = "10.0.0.1:1", tls_cert_file = "c", tls_key_file = "k", )";
  EXPECT_EQ(WarningsOf(""), "{}");
  EXPECT_THAT(WarningsOf(open), HasSubstr("anybody who reaches 10.0.0.1:9092"));
  EXPECT_EQ(WarningsOf(open + "[security]\nauthorization = true"), "{}");
  EXPECT_THAT(WarningsOf(open + "[security]\nauthorization = true\nsuper_users = ['User:ANONYMOUS']"),
              HasSubstr("anybody who reaches"));
  EXPECT_THAT(WarningsOf(ListenerWith(tls + R"(name = "ssl")")), HasSubstr("anybody who reaches"));
  EXPECT_EQ(WarningsOf(ListenerWith(tls + R"(name = "ssl", tls_ca_file = "a")")), "{}");
  EXPECT_EQ(WarningsOf(ListenerWith(tls + R"(name = "sasl_ssl")")), "{}");
  const std::string clear = ListenerWith(R"(name = "sasl_plaintext", listen = "10.0.0.1:1")");
  EXPECT_THAT(WarningsOf(clear + "[security]\nsasl_mechanisms = ['PLAIN']"), HasSubstr("clear text"));
  EXPECT_EQ(WarningsOf(clear + "[security]\nsasl_mechanisms = ['SCRAM-SHA-256']"), "{}");
}

}  // namespace
}  // namespace chronik::config
