// SPDX-License-Identifier: Apache-2.0
#include "kernel/health/shared_addresses.h"

#include <format>

#include "kernel/health/conditions.h"

namespace chronik::health {

std::multimap<NodeId, model::Finding> SharedAddresses(const std::vector<AdvertisedAddress>& advertised) {
  std::map<std::string, NodeId> first_users;
  std::multimap<NodeId, model::Finding> findings;
  for (const auto& [node, listener, address] : advertised) {
    const NodeId first = first_users.try_emplace(address, node).first->second;
    if (first == node) continue;
    findings.emplace(node, Found("shared_address", std::format("its listener {} advertises {}, as node {} does",
                                                               listener, address, first.value)));
  }
  return findings;
}

}  // namespace chronik::health
