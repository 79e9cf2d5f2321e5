// SPDX-License-Identifier: Apache-2.0
#include "kernel/cluster/routes.h"

#include <algorithm>

namespace chronik::cluster {

template <class Predicate>
std::vector<NodeId> Routes::RemoveIf(Predicate is_lost) {
  std::vector<NodeId> lost;
  for (const auto& [target, route] : routes_) {
    if (is_lost(route)) lost.push_back(target);
  }
  for (const NodeId target : lost) routes_.erase(target);
  return lost;
}

std::vector<Routes::Probe> Routes::Probes(const std::vector<NodeId>& targets, const std::vector<NodeId>& relays) {
  std::vector<Probe> probes;
  const size_t width = std::min(kSearchWidth, relays.size());
  for (const NodeId target : targets) {
    if (const std::optional<NodeId> via = Via(target)) {
      probes.push_back({target, *via});
      continue;
    }
    for (size_t i = 0; i < width; ++i) probes.push_back({target, relays[(next_relay_ + i) % relays.size()]});
  }
  next_relay_ += width;
  return probes;
}

std::vector<NodeId> Routes::Age() {
  for (auto& [target, route] : routes_) ++route.silent_ticks;
  return RemoveIf([](const Route& route) { return route.silent_ticks > kSilentTicksMax; });
}

// A route keeps its relay for as long as it works, because frames of a lane must not overtake each other.
Routes::Change Routes::OnGreeting(NodeId target, NodeId via, uint64_t run) {
  const auto [route, found] = routes_.try_emplace(target, Route{via, run});
  if (found) return Change::kFound;
  if (route->second.run != run) {
    route->second = {via, run};
    return Change::kRestarted;
  }
  if (route->second.via == via) route->second.silent_ticks = 0;
  return Change::kNone;
}

std::vector<NodeId> Routes::OnRelayLost(NodeId via) {
  return RemoveIf([via](const Route& route) { return route.via == via; });
}

std::optional<NodeId> Routes::Via(NodeId target) const {
  const auto found = routes_.find(target);
  return found != routes_.end() ? std::optional(found->second.via) : std::nullopt;
}

}  // namespace chronik::cluster
