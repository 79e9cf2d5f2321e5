// SPDX-License-Identifier: Apache-2.0
// Applies the settings that a key stands for, and judges those that no step has taken.
#include <algorithm>
#include <format>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/config/kafka_names.h"
#include "kernel/config/kafka_values.h"
#include "kernel/config/keyless_settings.h"
#include "kernel/config/listeners.h"
#include "kernel/config/schema.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";
constexpr std::string_view kOAuthPrefix = "sasl.oauthbearer.";

std::vector<std::string> MechanismsAt(const Draft& draft, const config::Listener& listener) {
  if (!listener.sasl() || !draft.values.contains("security.sasl_mechanisms")) return {};
  const std::vector<std::string> own = config::MechanismsOf(listener);
  return own.empty() ? std::get<std::vector<std::string>>(draft.values.at("security.sasl_mechanisms")) : own;
}

// For each listener and mechanism to which a security setting matters, its value there, or null.
std::vector<const Setting*> TakeAtListeners(Draft& draft, const std::string& name) {
  std::vector<const Setting*> found;
  for (const config::Listener& listener : draft.listeners) {
    if (name.starts_with("ssl.")) {
      if (!listener.sasl() && !listener.tls_client_auth.empty()) found.push_back(draft.TakeFor(listener, name));
      continue;
    }
    for (const std::string& mechanism : MechanismsAt(draft, listener)) {
      if (mechanism == "OAUTHBEARER" || !name.starts_with(kOAuthPrefix))
        found.push_back(draft.TakeFor(listener, name, mechanism));
    }
  }
  return found;
}

// Kafka has the settings of TLS and SASL for each listener, and chronik these few for the whole node.
const Setting* TakeForNode(Draft& draft, const config::OptionSpec& spec, const std::string& name) {
  const bool of_listeners =
      name.starts_with("ssl.") || name.starts_with("sasl.") || name == "connections.max.reauth.ms";
  const std::vector<const Setting*> found = of_listeners ? TakeAtListeners(draft, name) : std::vector<const Setting*>();
  if (found.empty()) return name.starts_with(kOAuthPrefix) ? nullptr : draft.settings.Take(name);
  const auto value = [](const Setting* setting) { return setting != nullptr ? setting->value : ""; };
  const bool same = std::ranges::all_of(found, [&](const Setting* one) { return value(one) == value(found.front()); });
  for (const Setting* const setting : found) {
    draft.Note(same ? Outcome::kTranslated : Outcome::kRefused, setting,
               same ? spec.name() : "differs between listeners or mechanisms, but " + spec.name() + " holds for all");
  }
  return found.front();
}

void ApplyKey(Draft& draft, const config::OptionSpec& spec, const Setting& setting, const std::string& name) {
  const Result<config::FromKafka> converted = config::ValueFromKafka(spec, name, setting.value);
  if (!converted.ok()) return draft.Refuse(&setting, Printable(converted.error().message));
  draft.values[spec.name()] = converted->value;
  const std::string bound =
      converted->is_bound ? " = " + config::FormatValue(spec, converted->value) + ", its bound" : "";
  draft.Note(Outcome::kTranslated, &setting, spec.name() + bound);
}

void TranslateLists(Draft& draft) {
  if (const Setting* const users = draft.settings.Take("super.users")) {
    draft.values["security.super_users"] = Items(users->value, ';');
    draft.Note(Outcome::kTranslated, users, "security.super_users");
  }
  const Setting* const setting = draft.settings.Take("group.coordinator.rebalance.protocols");
  if (setting == nullptr) return;
  const std::vector<std::string> protocols = Items(ToLower(setting->value));
  draft.Set(setting, "groups.consumer_protocol", std::ranges::count(protocols, "consumer") != 0 ? "true" : "false");
  if (std::ranges::count(protocols, "streams") == 0) draft.Set(setting, "streams.enabled", "false");
}

// chronik requires each of these limits to be within the next. In Kafka too, no batch is larger than a request.
void FitLimits(Draft& draft) {
  constexpr int64_t kLargestBatchOfStore = 256 << 20;
  const int64_t request = draft.NumberOf("broker.socket_request_max_bytes");
  if (const int64_t batch = std::min(request, kLargestBatchOfStore);
      draft.NumberOf("broker.message_max_bytes") > batch) {
    draft.values["broker.message_max_bytes"] = batch;
    draft.Note(Outcome::kTranslated, draft.settings.Find("message.max.bytes"),
               std::format("{}, which is all that a request and the log store take", batch));
  }
  int64_t least = request;
  for (const char* key : {"broker.max_request_memory_per_connection", "broker.max_request_memory"}) {
    if (draft.NumberOf(key) < least) draft.values[key] = least;
    least = draft.NumberOf(key);
  }
  const int64_t heartbeat = draft.NumberOf("raft.election_timeout_ms") / 3;
  if (heartbeat < draft.NumberOf("raft.heartbeat_interval_ms")) draft.values["raft.heartbeat_interval_ms"] = heartbeat;
}

// The name without the prefixes of a listener and a mechanism. Empty if clients have no such listener.
std::optional<std::string> NameAtListener(const Draft& draft, const std::string& name) {
  if (!name.starts_with(kListenerPrefix)) return name;
  for (const config::Listener& listener : draft.listeners) {
    const std::string own = std::string(kListenerPrefix) + ToLower(listener.name) + '.';
    if (!name.starts_with(own)) continue;
    const std::string rest = name.substr(own.size());
    const std::string first = rest.substr(0, rest.find('.'));
    const auto is_it = [&first](const std::string& mechanism) { return ToLower(mechanism) == first; };
    return std::ranges::any_of(MechanismsAt(draft, listener), is_it) ? rest.substr(first.size() + 1) : rest;
  }
  return std::nullopt;
}

bool LacksProtocolOf(const Draft& draft, const std::string& name) {
  return (name.starts_with("ssl.") && std::ranges::none_of(draft.listeners, &config::Listener::tls)) ||
         (name.starts_with("sasl.") && std::ranges::none_of(draft.listeners, &config::Listener::sasl));
}

// Kafka would ignore such a setting too. But without a list of listeners, a plain one would open that nobody has named.
bool ProtectsNothing(const Draft& draft, const Setting& setting, bool configures_protocol) {
  if (draft.settings.Find("listeners") != nullptr || draft.settings.Find("advertised.listeners") != nullptr)
    return false;
  if (setting.name == "security.protocol") return setting.value != "PLAINTEXT";
  return configures_protocol && LacksProtocolOf(draft, setting.name);
}

// No value is printed, because it may be a secret.
void Judge(Draft& draft, const Setting& setting, const config::KafkaNames& keyed) {
  using enum config::KeylessSettings::Kind;
  const std::optional<std::string> name = NameAtListener(draft, setting.name);
  if (!name) return draft.Note(Outcome::kNeedless, &setting);
  const config::KeylessSettings* const row = config::FindKeylessSetting(*name);
  if (ProtectsNothing(draft, setting, keyed.contains(*name) || (row != nullptr && row->kind == kPart)))
    return draft.Refuse(&setting,
                        "protects nothing, because no listener has TLS or SASL; name one in `listeners`, or remove it");
  if (*name == "max.connections")
    return draft.Refuse(&setting, "chronik limits the connections of all listeners together");
  if (row == nullptr) return draft.Note(keyed.contains(*name) ? Outcome::kNeedless : Outcome::kIgnored, &setting);
  const auto is_given = [&setting](const auto value) {
    return ToLower({value.begin(), value.end()}) == ToLower(setting.value);
  };
  if (row->kind != kFixed || LacksProtocolOf(draft, *name) ||
      std::ranges::any_of(std::views::split(row->values, '|'), is_given))
    return draft.Note(Outcome::kNeedless, &setting);
  draft.Refuse(&setting, "chronik cannot honour this value: " + std::string(row->text));
}

}  // namespace

void TranslateKeys(Draft& draft) {
  TranslateLists(draft);
  const std::vector<const Setting*> remaining = draft.settings.Remaining();
  for (const config::OptionSpec& spec : config::ProgramSchema().options()) {
    bool applied = false;
    for (const std::string& name : spec.kafka_names) {
      // An earlier step has dealt with it.
      const Setting* const plain = draft.settings.Find(name);
      if (name == "sasl.enabled.mechanisms" || (plain != nullptr && std::ranges::count(remaining, plain) == 0))
        continue;
      const Setting* const setting = TakeForNode(draft, spec, name);
      if (setting == nullptr) continue;
      std::exchange(applied, true) ? draft.Note(Outcome::kNeedless, setting) : ApplyKey(draft, spec, *setting, name);
    }
  }
  FitLimits(draft);
}

void ReportRemaining(Draft& draft) {
  const config::KafkaNames keyed = config::KafkaNamesOf(config::ProgramSchema().options());
  for (const Setting* const setting : draft.settings.Remaining()) Judge(draft, *setting, keyed);
}

}  // namespace chronik::from_kafka
