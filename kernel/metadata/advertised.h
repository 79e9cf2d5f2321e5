// SPDX-License-Identifier: Apache-2.0
// The addresses that a broker has registered for its clients.
#pragma once

#include <format>
#include <string>
#include <vector>

#include "kernel/metadata/image.h"

namespace chronik::metadata {

inline std::vector<Endpoint> AdvertisedBy(const Broker& broker) {
  if (!broker.listeners.empty()) return broker.listeners;
  return {{std::string(kDefaultListener), broker.host, broker.port}};
}

// "host:port", with IPv6 in brackets.
inline std::string AddressOf(const Endpoint& endpoint) {
  const bool is_ipv6 = endpoint.host.contains(':');
  return std::format("{}:{}", is_ipv6 ? "[" + endpoint.host + "]" : endpoint.host, endpoint.port);
}

}  // namespace chronik::metadata
