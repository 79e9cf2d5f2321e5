// SPDX-License-Identifier: Apache-2.0
// Translates what the scripts of Kafka's images do before the broker starts: Apache's and Confluent's, Bitnami's and
// wurstmeister's. Most of it becomes settings of Kafka's, for the later steps.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/config/initial_topics.h"
#include "tools/from_kafka/draft.h"
#include "tools/from_kafka/storage_format.h"

namespace chronik::from_kafka {
namespace {

// A variable without the prefix KAFKA_.
std::optional<Setting> OwnVariable(const Draft& draft, const std::string& variable) {
  const auto found = draft.inputs.environment.find(variable);
  if (found == draft.inputs.environment.end()) return std::nullopt;
  const std::string value(Trim(found->second));
  return value.empty() ? std::nullopt : std::optional(Setting{"", value, variable, value});
}

void ImplyFrom(Draft& draft, const Setting* source, const std::string& name) {
  if (source == nullptr) return;
  draft.Note(Outcome::kNeedless, source);
  draft.settings.Imply({name, source->literal, source->where, source->literal});
}

void ApplyStorageFormat(Draft& draft, const Setting& source, const std::vector<std::string>& arguments) {
  const Result<StorageFormat> format = ParseStorageFormat(arguments, draft.inputs.entropy);
  if (!format.ok()) return draft.Refuse(&source, format.error().message);
  draft.Note(Outcome::kNeedless, &source);
  if (!format->cluster_id.empty()) draft.Set(&source, "cluster.id", format->cluster_id);
  if (!format->initial_controllers.empty())
    draft.settings.Imply({"initial.controllers", format->initial_controllers, source.where});
  if (format->joins) draft.settings.Imply({"no.initial.controllers", "true", source.where});
  for (const SaltedPassword& password : format->passwords) AddCredential(password, draft.scram_users);
  if (!format->passwords.empty()) draft.Note(Outcome::kTranslated, &source, "security.first_user_file");
}

// A later source of the cluster's id outranks an earlier one.
void TranslateStorageFormat(Draft& draft) {
  if (const std::optional<Setting> id = OwnVariable(draft, "CLUSTER_ID"))
    draft.Set(&*id, "cluster.id", Unquoted(id->value));
  for (const char* name : {"kraft.cluster.id", "cluster.id"}) {
    if (const Setting* const id = draft.settings.Take(name)) draft.Set(id, "cluster.id", id->value);
  }
  if (const std::optional<Setting> arguments = OwnVariable(draft, "STORAGE_FORMAT_ARGS")) {
    std::string words = arguments->value;
    std::ranges::replace(words, '\n', ' ');
    ApplyStorageFormat(draft, *arguments, Items(words, ' '));
  }
  if (draft.result.kafka_directories.empty()) return;
  if (const auto lines = draft.inputs.read_file(draft.result.kafka_directories.front() + kStorageFormatFile))
    ApplyStorageFormat(draft, {"", "", "kafka-storage format"}, Items(*lines, '\n'));
}

// Bitnami's image also takes each variable from the file that NAME_FILE names.
const Setting* TakeWithFile(Draft& draft, const std::string& name) {
  if (const Setting* const path = draft.settings.Take(name + ".file")) {
    const std::optional<std::string> text = draft.inputs.read_file(path->literal);
    if (!text) draft.Refuse(path, Quoted(path->literal) + " cannot be read");
    const std::string value(Trim(text.value_or("")));
    if (!value.empty()) draft.settings.Imply({name, value, path->where, value});
  }
  const Setting* const setting = draft.settings.Take(name);
  draft.Note(Outcome::kNeedless, setting);
  return setting;
}

// Unlike Bitnami's image, chronik has no default password.
std::vector<Login> TakeLogins(Draft& draft, const std::string& users_name, const std::string& passwords_name,
                              const char* default_user) {
  const Setting* const users = TakeWithFile(draft, users_name);
  const Setting* const passwords = TakeWithFile(draft, passwords_name);
  const auto items = [is_list = users_name.ends_with("users")](std::string text) {
    std::ranges::replace_if(text, [&](char c) { return is_list && (c == ';' || c == ' '); }, ',');
    return is_list ? Items(text) : std::vector{text};
  };
  if (users == nullptr && passwords == nullptr) return {};
  const std::vector<std::string> names = items(users != nullptr ? users->literal : default_user);
  const std::vector<std::string> words = passwords != nullptr ? items(passwords->literal) : std::vector<std::string>();
  std::vector<Login> logins;
  logins.reserve(names.size());
  for (size_t i = 0; i < names.size(); ++i)
    logins.push_back({names[i], names.size() == words.size() ? words[i] : "", {users, passwords}});
  return logins;
}

void TranslateBitnamiLogins(Draft& draft) {
  ImageLogins& logins = draft.image_logins;
  logins.clients = TakeLogins(draft, "client.users", "client.passwords", "user");
  for (Login& login : TakeLogins(draft, "client.user", "client.password", "user"))
    logins.clients.push_back(std::move(login));
  for (Login& login : TakeLogins(draft, "inter.broker.user", "inter.broker.password", "user"))
    logins.inter_broker = std::move(login);
  for (Login& login : TakeLogins(draft, "controller.user", "controller.password", "controller_user"))
    logins.controller = std::move(login);
}

// The certificates have fixed names in a mounted folder.
void TranslateBitnamiTls(Draft& draft) {
  ImplyFrom(draft, TakeWithFile(draft, "certificate.password"), "ssl.keystore.password");
  ImplyFrom(draft, draft.settings.Take("tls.truststore.file"), "ssl.truststore.location");
  ImplyFrom(draft, draft.settings.Take("tls.client.auth"), "ssl.client.auth");
  constexpr std::string_view kOfListener = "tls.";
  constexpr std::string_view kClientAuth = ".client.auth";
  for (const Setting* const setting : draft.settings.Remaining()) {
    if (!setting->name.starts_with(kOfListener) || !setting->name.ends_with(kClientAuth)) continue;
    std::string listener =
        setting->name.substr(kOfListener.size(), setting->name.size() - kOfListener.size() - kClientAuth.size());
    std::ranges::replace(listener, '.', '_');
    ImplyFrom(draft, draft.settings.Take(setting->name), "listener.name." + listener + ".ssl.client.auth");
  }
  const Setting* const type = draft.settings.Take("tls.type");
  draft.Note(Outcome::kNeedless, type);
  const bool pem = type != nullptr && ToLower(type->value) == "pem";
  for (const std::string folder : {"/bitnami/kafka/config/certs/", "/opt/bitnami/kafka/config/certs/"}) {
    const std::string keystore = folder + (pem ? "kafka.keystore.pem" : "kafka.keystore.jks");
    const std::string truststore = folder + (pem ? "kafka.truststore.pem" : "kafka.truststore.jks");
    if (!draft.inputs.read_file(keystore)) continue;
    draft.settings.Imply({"ssl.keystore.location", keystore, keystore});
    if (const auto key = pem ? draft.inputs.read_file(folder + "kafka.keystore.key") : std::nullopt)
      draft.settings.Imply({"ssl.keystore.key", *key, folder + "kafka.keystore.key"});
    if (draft.inputs.read_file(truststore)) draft.settings.Imply({"ssl.truststore.location", truststore, truststore});
    draft.settings.Imply({"ssl.client.auth", "required", "the default of KAFKA_TLS_CLIENT_AUTH"});
  }
}

// Only wurstmeister's image knows the variable, and all its releases need ZooKeeper.
void TranslateCreatedTopics(Draft& draft) {
  if (draft.settings.of_bitnami() || draft.settings.Find("zookeeper.connect") == nullptr) return;
  const Setting* const topics = draft.settings.Take("create.topics");
  const Setting* const separator = draft.settings.Take("create.topics.separator");
  if (topics == nullptr) return;
  const bool by_lines = separator != nullptr && separator->literal.contains("\\n");
  const std::vector<std::string> entries = Items(topics->literal, by_lines               ? '\n'
                                                                  : separator != nullptr ? separator->literal.front()
                                                                                         : ',');
  if (const auto parsed = config::ParseInitialTopics(entries); !parsed.ok())
    return draft.Refuse(topics, parsed.error().message);
  draft.values[config::kInitialTopicsKey] = entries;
  for (const Setting* const setting : {topics, separator})
    draft.Note(Outcome::kTranslated, setting, config::kInitialTopicsKey);
}

void RefuseCommands(Draft& draft) {
  for (const char* variable :
       {"HOSTNAME_COMMAND", "PORT_COMMAND", "BROKER_ID_COMMAND", "RACK_COMMAND", "KAFKA_NODE_ID_COMMAND",
        "KAFKA_BROKER_ID_COMMAND", "KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND"}) {
    if (OwnVariable(draft, variable))
      draft.Refuse(variable, "chronik runs no command for a setting; give the value itself");
  }
}

void TranslateLogLevel(Draft& draft) {
  const Setting* const setting = draft.settings.Take("log4j.root.loglevel");
  if (setting == nullptr) return;
  const std::string level = ToLower(setting->value);
  const bool below_debug = level == "trace" || level == "all";
  const bool above_error = level == "fatal" || level == "off";
  // Log4j takes any other word for its default.
  const bool same = std::ranges::count(SpecOf("log.level").choices, level) != 0;
  draft.Set(setting, "log.level", same ? level : below_debug ? "debug" : above_error ? "error" : "info");
}

// The variables of the JVM and of the images' scripts. A JAAS file that one of them names is read by the SASL step.
void DismissJavaVariables(Draft& draft) {
  for (const Setting* const setting : draft.settings.Remaining()) {
    const std::string& name = setting->name;
    if (name.ends_with("opts") || name.starts_with("jmx.") || name.contains("log4j.") || name == "enable.kraft")
      draft.Note(Outcome::kNeedless, draft.settings.Take(name));
  }
}

}  // namespace

void TranslateImageVariables(Draft& draft) {
  RefuseCommands(draft);
  TranslateStorageFormat(draft);
  TranslateBitnamiLogins(draft);
  if (draft.settings.of_bitnami()) TranslateBitnamiTls(draft);
  TranslateCreatedTopics(draft);
  TranslateLogLevel(draft);
  DismissJavaVariables(draft);
}

}  // namespace chronik::from_kafka
