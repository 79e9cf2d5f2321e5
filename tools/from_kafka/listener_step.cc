// SPDX-License-Identifier: Apache-2.0
// Joins listeners, advertised.listeners and listener.security.protocol.map.
#include <algorithm>
#include <cctype>

#include "kernel/config/text.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

constexpr const char* kAnyHost = "0.0.0.0";

struct Endpoint {
  std::string name;
  config::HostPort address;
};

std::string Upper(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::toupper(c); });
  return text;
}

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
    const std::string name = Upper(item.substr(0, scheme));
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

// Before Kafka 3.0, a host and a port could stand for advertised.listeners.
std::vector<Endpoint> AdvertisedEndpoints(Draft& draft) {
  const Setting* const list = draft.settings.Take("advertised.listeners");
  if (list != nullptr || draft.settings.Find("advertised.host.name") == nullptr) return Endpoints(draft, list);
  Setting joined = *draft.settings.Take("advertised.host.name");
  const Setting* const port = draft.settings.Take("advertised.port");
  joined.value = "PLAINTEXT://" + joined.value + ':' + (port != nullptr ? port->value : "9092");
  draft.Note(Outcome::kTranslated, port, "broker.listeners");
  return Endpoints(draft, &joined);
}

// Without `listeners`, Kafka's images listen at the advertised ports.
std::vector<Endpoint> BoundEndpoints(Draft& draft, const std::vector<Endpoint>& advertised) {
  if (const Setting* list = draft.settings.Take("listeners")) return Endpoints(draft, list);
  if (draft.settings.Find("advertised.listeners") == nullptr) return {{"PLAINTEXT", {kAnyHost, 9092}}};
  std::vector<Endpoint> bound = advertised;
  for (Endpoint& endpoint : bound) endpoint.address.host = kAnyHost;
  return bound;
}

std::map<std::string, std::string> Protocols(Draft& draft) {
  std::map<std::string, std::string> protocols;
  const Setting* const setting = draft.settings.Take("listener.security.protocol.map");
  if (setting == nullptr) return protocols;
  for (const std::string& item : Items(setting->value)) {
    const std::vector<std::string> pair = Items(Upper(item), ':');
    if (pair.size() != 2 || !IsProtocol(pair[1]) || protocols.emplace(pair[0], pair[1]).first->second != pair[1])
      draft.Refuse(setting, Quoted(item) + " is not a listener's one NAME:PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  draft.Note(Outcome::kTranslated, setting, "broker.listeners");
  return protocols;
}

}  // namespace

void TranslateListeners(Draft& draft) {
  const std::vector<Endpoint> advertised = AdvertisedEndpoints(draft);
  const std::vector<Endpoint> bound = BoundEndpoints(draft, advertised);
  std::map<std::string, std::string> protocols = Protocols(draft);
  const Setting* const named = draft.settings.Take("controller.listener.names");
  const std::vector<std::string> controllers = Items(named != nullptr ? Upper(named->value) : "CONTROLLER");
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
                              config::ToLower(protocols[name])};
    if (listener.advertised.IsWildcard()) listener.advertised.host = draft.inputs.host_name;
    if (IsProtocol(name) && protocols[name] != name)
      draft.Refuse(source, "the listener " + name + " has the protocol " + protocols[name] + "; give it another name");
    (controller ? draft.controller_listeners : draft.listeners).push_back(std::move(listener));
  }
  for (const Endpoint& endpoint : advertised) {
    if (std::ranges::count(bound, endpoint.name, &Endpoint::name) == 0)
      draft.Refuse(advertising, "the listener " + endpoint.name + " is not among `listeners`");
  }
  if (draft.listeners.empty()) draft.Refuse(source, "has no listener for clients");
}

}  // namespace chronik::from_kafka
