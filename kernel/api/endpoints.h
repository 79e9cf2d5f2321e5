// SPDX-License-Identifier: Apache-2.0
// The addresses of brokers that a client is told: those of the listener that it came by.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "kernel/api/call.h"
#include "kernel/metadata/image.h"

namespace chronik::api {

// Empty if the broker has no listener of that name.
inline std::optional<metadata::Endpoint> EndpointOf(const Call& call, const metadata::Broker& broker) {
  const std::string& name = call.session.listener();
  const model::Settings& settings = call.broker.cluster.settings();
  // A node registers its listeners only after it has begun to serve.
  const auto& listeners = broker.id == settings.node_id ? settings.listeners : broker.listeners;
  if (listeners.empty() && name == metadata::kDefaultListener)
    return metadata::Endpoint{name, broker.host, broker.port};
  const auto found = std::ranges::find(listeners, name, &metadata::Endpoint::listener);
  return found != listeners.end() ? std::optional(*found) : std::nullopt;
}

// Appends the broker to a list of a response, and returns its entry. Null if it lacks the listener.
template <class Entry>
Entry* AddBroker(const Call& call, const metadata::Broker& broker, int32_t Entry::* id, std::vector<Entry>& list) {
  const std::optional<metadata::Endpoint> endpoint = EndpointOf(call, broker);
  if (!endpoint) return nullptr;
  Entry& entry = list.emplace_back();
  entry.*id = static_cast<int32_t>(broker.id.value);
  entry.host = endpoint->host;
  entry.port = endpoint->port;
  if (!broker.rack.empty()) entry.rack = broker.rack;
  return &entry;
}

// For the hints of KIP-951, which name new leaders.
template <class NodeEndpoint>
std::vector<NodeEndpoint> Endpoints(const Call& call) {
  std::vector<NodeEndpoint> out;
  for (const metadata::Broker& broker : call.broker.cluster.image()->Brokers())
    AddBroker(call, broker, &NodeEndpoint::node_id, out);
  return out;
}

}  // namespace chronik::api
