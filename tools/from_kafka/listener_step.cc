// SPDX-License-Identifier: Apache-2.0
// Joins listeners, advertised.listeners and listener.security.protocol.map.
#include <algorithm>
#include <cctype>

#include "kernel/base/ascii.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

constexpr const char* kAnyHost = "0.0.0.0";

struct Endpoint {
  std::string name;
  config::HostPort address;
};

bool IsProtocol(const std::string& name) {
  return name == "PLAINTEXT" || name == "SSL" || name == "SASL_PLAINTEXT" || name == "SASL_SSL";
}

// A list of NAME://HOST:PORT, in which a missing host becomes 0.0.0.0.
std::vector<Endpoint> Endpoints(Draft& draft, const Setting* setting) {
  std::vector<Endpoint> endpoints;
  if (setting == nullptr) return endpoints;
  for (const std::string& item : Items(setting->value)) {
    const size_t scheme = item.find("://");
    const std::string rest = scheme != std::string::npos ? item.substr(scheme + 3) : "";
    const std::string name = ToUpper(item.substr(0, scheme));
    const auto address = config::ParseHostPort(rest.starts_with(':') ? kAnyHost + rest : rest);
    const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; };
    if (!address.ok() || name.empty() || !std::ranges::all_of(name, fits)) {
      draft.Refuse(setting, Quoted(item) + " is not NAME://HOST:PORT");
    } else if (std::ranges::count(endpoints, name, &Endpoint::name) != 0) {
      draft.Refuse(setting, "names the listener " + name + " twice");
    } else {
      endpoints.push_back({name, *address});
    }
  }
  draft.Note(Outcome::kTranslated, setting, "broker.listeners");
  return endpoints;
}

// Before Kafka 3.0, a host and a port could stand for a list with one plain listener. `prefix` is "advertised." or
// empty.
std::vector<Endpoint> FormerEndpoint(Draft& draft, const std::string& prefix, uint16_t default_port) {
  const Setting* const host = draft.settings.Take(prefix + "host.name");
  const Setting* const port = draft.settings.Take(prefix + "port");
  if (host == nullptr && port == nullptr) return {};
  Setting joined = host != nullptr ? *host : *port;
  joined.value = "PLAINTEXT://" + (host != nullptr ? host->value : "") + ':' +
                 (port != nullptr ? port->value : std::to_string(default_port));
  draft.Note(Outcome::kTranslated, port, "broker.listeners");
  return Endpoints(draft, &joined);
}

// Without `listeners`, the images of Apache and Confluent listen at the advertised ports, and Kafka itself at 9092.
std::vector<Endpoint> BoundEndpoints(Draft& draft, std::vector<Endpoint> advertised) {
  constexpr uint16_t kDefaultPort = 9092;
  if (const Setting* list = draft.settings.Take("listeners")) return Endpoints(draft, list);
  const bool by_image = draft.inputs.environment.contains("KAFKA_ADVERTISED_LISTENERS") && !draft.settings.of_bitnami();
  const auto is_named = [](const Endpoint& endpoint) { return endpoint.name != "PLAINTEXT"; };
  if (!advertised.empty() && (by_image || std::ranges::any_of(advertised, is_named))) {
    for (Endpoint& endpoint : advertised) endpoint.address.host = kAnyHost;
    return advertised;
  }
  const std::vector<Endpoint> former = FormerEndpoint(draft, "", kDefaultPort);
  return former.empty() ? std::vector<Endpoint>{{"PLAINTEXT", {kAnyHost, kDefaultPort}}} : former;
}

std::map<std::string, std::string> Protocols(Draft& draft) {
  std::map<std::string, std::string> protocols;
  const Setting* const setting = draft.settings.Take("listener.security.protocol.map");
  if (setting == nullptr) return protocols;
  for (const std::string& item : Items(setting->value)) {
    const std::vector<std::string> pair = Items(ToUpper(item), ':');
    if (pair.size() != 2 || !IsProtocol(pair[1]) || protocols.emplace(pair[0], pair[1]).first->second != pair[1])
      draft.Refuse(setting, Quoted(item) + " is not a listener's one NAME:PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  draft.Note(Outcome::kTranslated, setting, "broker.listeners");
  return protocols;
}

void AdvertiseOwnName(Draft& draft, config::Listener& listener) {
  listener.advertised.host = draft.inputs.host_name();
  if (!listener.advertised.host.empty()) return;
  draft.Refuse("listener " + listener.name,
               "advertises the name of its machine, which is not known here; put it into advertised.listeners, or "
               "for a single file say --host");
}

}  // namespace

void TranslateListeners(Draft& draft) {
  std::vector<Endpoint> advertised = Endpoints(draft, draft.settings.Take("advertised.listeners"));
  const std::vector<Endpoint> bound = BoundEndpoints(draft, advertised);
  const auto plain = std::ranges::find(bound, "PLAINTEXT", &Endpoint::name);
  if (advertised.empty() && plain != bound.end())
    advertised = FormerEndpoint(draft, "advertised.", plain->address.port);
  std::map<std::string, std::string> protocols = Protocols(draft);
  const Setting* const named = draft.settings.Take("controller.listener.names");
  const std::vector<std::string> controllers = Items(named != nullptr ? ToUpper(named->value) : "CONTROLLER");
  draft.Note(Outcome::kNeedless, named);
  const Setting* const advertising = draft.settings.Find("advertised.listeners");
  const Setting* const source =
      draft.settings.Find("listeners") != nullptr ? draft.settings.Find("listeners") : advertising;

  for (const auto& [name, address] : bound) {
    const bool controller = std::ranges::count(controllers, name) != 0;
    if (IsProtocol(name) || controller) protocols.emplace(name, IsProtocol(name) ? name : "PLAINTEXT");
    if (!protocols.contains(name)) draft.Refuse(source, "listener.security.protocol.map lacks the listener " + name);
    const auto told = std::ranges::find(advertised, name, &Endpoint::name);
    config::Listener listener{name, address, told != advertised.end() ? told->address : address,
                              ToLower(protocols[name])};
    if (listener.advertised.IsWildcard() && !controller) AdvertiseOwnName(draft, listener);
    (controller ? draft.controller_listeners : draft.listeners).push_back(std::move(listener));
  }
  for (const Endpoint& endpoint : advertised) {
    if (std::ranges::count(bound, endpoint.name, &Endpoint::name) == 0)
      draft.Refuse(advertising, "the listener " + endpoint.name + " is not among `listeners`");
  }
  if (draft.listeners.empty() && HasRole(draft, "broker")) draft.Refuse(source, "has no listener for clients");
}

// Until now, the listeners had to keep the names by which Kafka's settings know them.
void FinishListeners(Draft& draft) {
  const bool only_ipv4 = std::ranges::any_of(draft.inputs.environment, [](const auto& variable) {
    return variable.second.contains("-Djava.net.preferIPv4Stack=true");
  });
  for (config::Listener& listener : draft.listeners) {
    // Java serves both families at the wildcard address.
    if (listener.listen.host == kAnyHost && !only_ipv4) listener.listen.host = "::";
    // chronik refuses a name that is that of another protocol.
    if (IsProtocol(listener.name) && listener.name != ToUpper(listener.protocol))
      listener.name += "_AS_" + ToUpper(listener.protocol);
  }
}

}  // namespace chronik::from_kafka
