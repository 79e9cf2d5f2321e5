// SPDX-License-Identifier: Apache-2.0
// Goal: the translation admits those whom Kafka admits, at the same listeners, and leaves no other way in.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kernel/security/scram.h"
#include "kernel/security/users_text.h"
#include "tools/from_kafka/storage_format.h"
#include "tools/from_kafka/test_translations.h"

namespace chronik::from_kafka {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

std::string TwoSaslListeners() {
  return "listeners=IN://:1,OUT://:2\nlistener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT\n"
         "inter.broker.listener.name=IN\nsasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n";
}

std::string NodeOfThree(int id) {
  return "controller.quorum.voters=1@a:9,2@b:9,3@c:9\nnode.id=" + std::to_string(id) + '\n';
}

// The users of a file that have one of these passwords, as NAME=PASSWORD; only the name if it is none of them.
std::vector<std::string> LoginsIn(const Translation& translation, const std::string& file,
                                  const std::vector<std::string>& passwords) {
  if (!translation.files.contains(file)) return {ReportOf(translation)};
  std::vector<std::string> logins;
  for (const metadata::ChangeUser& user : security::ParseUsers(translation.files.at(file)).value()) {
    metadata::ClientState::Credentials stored;
    for (const auto& [mechanism, credential] : user.credentials)
      stored[mechanism] = credential.value_or(metadata::ScramCredential());
    logins.push_back(user.name);
    for (const std::string& password : passwords)
      logins.back() += security::IsPassword(stored, password) ? '=' + password : "";
  }
  return logins;
}

TEST(KafkasLogins, EachListenerHasTheUsersOfItsMostSpecificJaas) {
  const std::string file = std::string("// no user_x=\"y\";\nKafkaServer {\n ") + kPlainModule +
                           "/* user_gone=\"a\" */ user_shop=\"a;//b\\\"\";\n};\nin.KafkaServer { " + kPlainModule +
                           "user_node = \"n\"; };\nKafkaClient { " + kPlainModule + "user_client=\"c\"; };";
  const Texts options = {{"EXTRA_ARGS", "-Xmx1g -Djava.security.auth.login.config=/j -Dx"}};
  const Translation of_file = Of(TwoSaslListeners(), options, {{"/j", file}});
  EXPECT_THAT(LoginsIn(of_file, "OUT.users", {"a;//b\""}), ElementsAre("shop=a;//b\""));
  EXPECT_THAT(LoginsIn(of_file, "IN.users", {"n"}), ElementsAre("node=n"));
  const Translation of_setting =
      Of(TwoSaslListeners() + "listener.name.out.plain.sasl.jaas.config=" + kPlainModule +
             "\\\n  user_own=\"hunter2\";\nsasl.jaas.config=" + kPlainModule + "user_ignored=\"i\";",
         options, {{"/j", file}});
  EXPECT_THAT(LoginsIn(of_setting, "OUT.users", {"hunter2"}), ElementsAre("own=hunter2"));
  EXPECT_THAT(of_setting.toml + ReportOf(of_setting) + of_setting.files.at("OUT.users"), Not(HasSubstr("hunter2")));
}

TEST(KafkasLogins, ListenersKeepTheirOwnMechanisms) {
  const Translation translation = Of(TwoSaslListeners() + "listener.name.out.sasl.enabled.mechanisms=SCRAM-SHA-512");
  EXPECT_EQ(Loaded(translation, "security.sasl_mechanisms"), R"(["PLAIN", "SCRAM-SHA-512"])");
  EXPECT_THAT(translation.toml, testing::AllOf(HasSubstr("sasl_mechanisms = \"PLAIN\""),
                                               HasSubstr("sasl_mechanisms = \"SCRAM-SHA-512\"")));
}

TEST(KafkasLogins, BitnamisUsersHaveAllItsMechanismsButNoDefaultPassword) {
  Texts variables = {{"KAFKA_CFG_LISTENERS", "INTERNAL://:1,CLIENT://:2"},
                     {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP", "INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT"},
                     {"KAFKA_CLIENT_USERS", "a,b"},
                     {"KAFKA_INTER_BROKER_USER", "node"},
                     {"KAFKA_INTER_BROKER_PASSWORD", "n\\n"}};
  EXPECT_THAT(ReportOf(Of("", variables)), HasSubstr("error: KAFKA_CLIENT_USERS: the user 'a' needs"));
  variables["KAFKA_CLIENT_PASSWORDS_FILE"] = "/p";
  const Translation translation = Of("", variables, {{"/p", "x;y\n"}});
  const std::vector<std::string> passwords = {"x", "y", "n\\n"};
  EXPECT_THAT(LoginsIn(translation, "CLIENT.users", passwords), ElementsAre("a=x", "b=y"));
  EXPECT_THAT(LoginsIn(translation, "INTERNAL.users", passwords), ElementsAre("node=n\\n", "a=x", "b=y"));
  EXPECT_THAT(LoginsIn(translation, "first-users", passwords), ElementsAre("node=n\\n", "a=x", "b=y"));
}

TEST(KafkasLogins, TheUsersOfKafkaStorageOutlastTheFormatWithoutTheirPasswords) {
  const auto format =
      ParseStorageFormat({"-g", "-t", "id", "--config=x", "-S", "SCRAM-SHA-256=[name=a,password=hunter2]",
                          R"(--add-scram=SCRAM-SHA-512=[name="b",iterations=8192,password="p=q"])"},
                         "seeded");
  ASSERT_TRUE(format.ok()) << format.error();
  const std::string kept = Joined(ArgumentsOf(*format), "\n");
  EXPECT_THAT(kept, Not(HasSubstr("hunter2")));
  const Translation translation = Of("node.id=1", {}, {{std::string("/data") + kStorageFormatFile, kept}});
  EXPECT_THAT(LoginsIn(translation, "first-users", {"hunter2", "p=q"}), ElementsAre("a=hunter2", "b=p=q"));
  EXPECT_EQ(Loaded(translation, "cluster.id"), "\"id\"");
  for (const char* bad : {"SCRAM-SHA-1=[name=a,password=hunter2]", "SCRAM-SHA-256=[name=a,password=hunter2,more]",
                          "SCRAM-SHA-256=[name=a]"}) {
    const auto refused = ParseStorageFormat({"-S", bad}, "seeded");
    ASSERT_FALSE(refused.ok()) << bad;
    EXPECT_THAT(refused.error().message, Not(HasSubstr("hunter2")));
  }
}

TEST(KafkasLogins, AnOAuthListenerKeepsItsProviderAndTheLoginInItsUrl) {
  const std::string own = "\nlistener.name.out.oauthbearer.";
  const std::string properties =
      TwoSaslListeners() + "listener.name.out.sasl.enabled.mechanisms=OAUTHBEARER" + own +
      "sasl.jaas.config=x.OAuthBearerLoginModule required;" + own +
      "sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer."
      "OAuthBearerValidatorCallbackHandler" +
      own +
      "sasl.oauthbearer.jwks.endpoint.url=https://me:word@idp/keys\nsasl.oauthbearer.expected.issuer=i\n"
      "listener.name.out.sasl.oauthbearer.expected.audience=a,b";
  const Translation translation = Of(properties);
  EXPECT_THAT(translation.toml, HasSubstr("jwks_url = \"https://me:word@idp/keys\"")) << ReportOf(translation);
  EXPECT_EQ(Loaded(translation, "security.oauth.audience"), R"(["a", "b"])");
  EXPECT_THAT(Of(TwoSaslListeners() + "sasl.oauthbearer.jwks.endpoint.url=https://idp").toml,
              Not(HasSubstr("jwks_url")));
}

TEST(KafkasLogins, StoresKeepTheirOwnPasswordsAndInlinePemBecomesFiles) {
  const Translation stores =
      Of("listeners=SSL://:1\nssl.keystore.location=/k\nssl.keystore.password=hunter2\nssl.key.password=hunter2\n"
         "ssl.client.auth=required\nssl.truststore.location=/t\nssl.truststore.password=other");
  EXPECT_THAT(stores.toml + ReportOf(stores), Not(HasSubstr("hunter2")));
  EXPECT_EQ(stores.files, (Texts{{"SSL.keystore.password", "hunter2"}, {"SSL.truststore.password", "other"}}));
  const Translation pem = Of(
      "listeners=SSL://:1\nssl.keystore.type=PEM\nssl.keystore.key=-----BEGIN A B----- ab \\\n cd -----END A B-----\n"
      "ssl.keystore.certificate.chain=-----BEGIN C-----ef-----END C-----");
  EXPECT_EQ(pem.files, (Texts{{"SSL.crt", "-----BEGIN C-----\nef\n-----END C-----\n"},
                              {"SSL.key", "-----BEGIN A B-----\nabcd\n-----END A B-----\n"}}));
}

TEST(KafkasLogins, TheBrokersOwnLoginGivesAllNodesOneSecret) {
  const auto secret = [](int id, const std::string& password) {
    Inputs inputs =
        InputsOf(NodeOfThree(id) + TwoSaslListeners() + "listener.name.in.plain.sasl.jaas.config=" + kPlainModule +
                 "username=\"node\" password=\"" + password + "\";");
    inputs.entropy = std::to_string(id);
    Translation translation = Translate(inputs);
    EXPECT_THAT(translation.toml, HasSubstr("tls = \"required\"")) << ReportOf(translation);
    return translation.files["cluster.secret"];
  };
  EXPECT_EQ(secret(1, "a"), secret(2, "a"));
  EXPECT_NE(secret(1, "a"), secret(1, "b"));
}

TEST(KafkasLogins, ThePortBetweenNodesIsOpenOnlyWhereKafkasIs) {
  const std::string mixed =
      NodeOfThree(1) + "listeners=PLAINTEXT://:1,SASL_PLAINTEXT://:2\nsasl.enabled.mechanisms=PLAIN\n";
  const std::string tls =
      NodeOfThree(1) +
      "listeners=SSL://:1\nsecurity.inter.broker.protocol=SSL\nssl.keystore.location=/k\nssl.truststore.location=/t\n";
  const std::string authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n";
  EXPECT_THAT(Of(mixed).toml, testing::AllOf(HasSubstr("tls = \"off\""), HasSubstr("authorization = false")));
  EXPECT_THAT(Of(mixed + authorizer + "super.users=User:ANONYMOUS").toml, HasSubstr("tls = \"off\""));
  EXPECT_THAT(Of(tls).toml, testing::AllOf(HasSubstr("tls = \"required\""), HasSubstr("tls_ca_file = \"/t\"")));
  EXPECT_THAT(Of(NodeOfThree(1)).toml, testing::AllOf(Not(HasSubstr("tls")), Not(HasSubstr("authorization"))));
  EXPECT_THAT(Of(TwoSaslListeners()).toml, Not(HasSubstr("authorization")));
  const std::string reason = "share no password";
  ExpectRefusals(
      {{mixed + authorizer, reason}, {tls + authorizer, reason}, {NodeOfThree(1) + TwoSaslListeners(), reason}});
  EXPECT_FALSE(Of(mixed + authorizer, {{"CHRONIK_PLUGINS_TRANSPORT_TLS", "required"}}).refused());
}

TEST(KafkasLogins, WhatKafkaIgnoresStopsNothing) {
  const Translation translation = Of(TwoSaslListeners() +
                                     "security.protocol=SASL_PLAINTEXT\nssl.keystore.location=/k\nssl.cipher.suites=X\n"
                                     "listener.name.controller.principal.builder.class=x\nsuper.users=User:admin");
  EXPECT_EQ(Loaded(translation, "security.authorization"), "false");
  EXPECT_THAT(Of("listeners=PLAINTEXT://"
                 ":1\nlistener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN")
                  .toml,
              HasSubstr("name = \"PLAINTEXT_AS_SASL_PLAINTEXT\"\nprotocol = \"sasl_plaintext\""));
}

TEST(KafkasLogins, RefusesWhatWouldBeUnsafe) {
  const std::string sasl = TwoSaslListeners();
  const std::string tls = "listeners=SSL://:1\nssl.keystore.location=/k\nssl.keystore.password=hunter2\n";
  const std::string jaas = sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=";
  ExpectRefusals(
      {{"listeners=SASL_PLAINTEXT://:1", "GSSAPI"},
       {"sasl.enabled.mechanisms=PLAIN", "protects nothing"},
       {"ssl.keystore.password=hunter2", "protects nothing"},
       {"security.protocol=SASL_SSL", "protects nothing"},
       {"listeners=SSL://:1", "needs ssl.keystore.location"},
       {jaas + "/missing", "'/missing' cannot be read"},
       {jaas + "/cut", "'/cut' is no JAAS file"},
       {jaas + "/placeholder", "is a placeholder"},
       {sasl + "listener.name.out.plain.sasl.server.callback.handler.class=com.example.Ldap", "runs no Java"},
       {sasl + "listener.name.out.connections.max.reauth.ms=5", "differs between listeners"},
       {tls + "ssl.client.auth=required", "needs ssl.truststore.location"},
       {tls + "ssl.enabled.protocols=TLSv1.3", "lacks TLSv1.2"},
       {tls + "ssl.keystore.location=/jks", "is a JKS"}},
      {{"/cut", "KafkaServer { x required user_a=\"hunter2\";"},
       {"/placeholder", std::string("KafkaServer { ") + kPlainModule + "user_a=\"${hunter2}\"; };"},
       {"/jks", "\xFE\xED\xFE\xED"}});
}

}  // namespace
}  // namespace chronik::from_kafka
