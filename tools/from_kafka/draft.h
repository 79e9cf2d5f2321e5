// SPDX-License-Identifier: Apache-2.0
// A translation in progress: what its steps read, and what they have decided.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/config/loader.h"
#include "kernel/config/option.h"
#include "kernel/metadata/client_commands.h"
#include "tools/from_kafka/kafka_settings.h"
#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

struct Login {
  std::string user;
  std::string password;
  std::vector<const Setting*> sources = {};
};

// The logins that Bitnami's variables name.
struct ImageLogins {
  std::vector<Login> clients;
  std::optional<Login> inter_broker;
  std::optional<Login> controller;
};

// A broker's peers, port and secret, which follow only from the files of the whole cluster.
struct ClusterPlace {
  std::vector<config::Peer> peers;  // with Kafka's ids
  config::HostPort rpc_listen;
  std::string secret;
};

class Draft {
 public:
  explicit Draft(const Inputs& given) : inputs(given), settings(given, result.findings) {}

  // These three do nothing without a setting.
  void Note(Outcome outcome, const Setting* setting, const std::string& text = "");
  void Refuse(const Setting* setting, const std::string& why) { Note(Outcome::kRefused, setting, why); }
  // Gives chronik's `key` the value that `text` stands for, or refuses the setting.
  void Set(const Setting* setting, const std::string& key, std::string_view text);
  // For what is no single setting, such as a listener.
  void Refuse(const std::string& subject, const std::string& why);

  // Takes the value that Kafka gives a listener: that of the mechanism, of the listener, or of all listeners.
  const Setting* TakeFor(const config::Listener& listener, const std::string& name, const std::string& mechanism = "");
  // Returns the path under which the broker finds it.
  std::string AddFile(const std::string& name, std::string content);

  int64_t NumberOf(const std::string& key) const;  // its default unless it is in `values`
  const config::Listener* InterBrokerListener() const;
  std::string KernelToml() const;  // without the keys of plugins
  std::string Toml() const;

  const Inputs& inputs;
  Translation result;
  KafkaSettings settings;
  std::optional<ClusterPlace> place;

  std::map<std::string, config::Value> values;   // by chronik's key
  std::map<std::string, std::string> transport;  // the keys of [plugins.transport]
  std::vector<std::string> store_directories;
  std::vector<config::Listener> listeners;  // those of clients
  std::vector<config::Listener> controller_listeners;
  size_t nodes = 1;
  ImageLogins image_logins;
  std::vector<metadata::ChangeUser> scram_users;
  std::optional<Login> node_login;  // with which Kafka's brokers log in to each other, or to the controllers
};

// `key` must be one of the schema's.
const config::OptionSpec& SpecOf(std::string_view key);

// The steps, in their order.
void TranslateDirectories(Draft& draft);
void TranslateImageVariables(Draft& draft);
void TranslateListeners(Draft& draft);
void TranslateIdentity(Draft& draft);
void TranslateTls(Draft& draft);
void TranslateSasl(Draft& draft);
void TranslateKeys(Draft& draft);
void TranslateReplication(Draft& draft);
void TranslateWaysIn(Draft& draft);
void ReportRemaining(Draft& draft);
void FinishListeners(Draft& draft);

Translation RunSteps(Draft& draft);
// Reads the result of the steps as the broker will.
Result<config::Config> LoadTranslated(const Draft& draft);

// Parts of the steps that others need too.
// The listener with its keystore, and with its truststore if it has one.
config::Listener WithStores(Draft& draft, config::Listener listener);
// Kafka's node id; empty if there is none, or if it is refused.
std::optional<uint64_t> NodeIdOf(Draft& draft);
// The controllers that the settings list with their ids.
std::vector<config::Peer> VotersOf(Draft& draft);
bool HasRole(const Draft& draft, const std::string& role);

}  // namespace chronik::from_kafka
