// SPDX-License-Identifier: Apache-2.0
// Decides through which node a member is reached while there is no connection to it. Pure; Relay drives it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::cluster {

class Routes {
 public:
  // A route that has carried no greeting for so many ticks is lost.
  static constexpr int kSilentTicksMax = 3;
  // How many relays are tried in a tick for a member without a route, which is usually just down.
  static constexpr size_t kSearchWidth = 2;

  struct Probe {
    NodeId target;
    NodeId via;
    friend bool operator==(const Probe&, const Probe&) = default;
  };
  enum class Change : uint8_t { kNone, kFound, kRestarted };

  // The probes of this tick. `targets`: the members without a connection. `relays`: the connected ones that relay.
  std::vector<Probe> Probes(const std::vector<NodeId>& targets, const std::vector<NodeId>& relays);
  // A tick has passed. Returns the targets whose routes are lost.
  std::vector<NodeId> Age();
  // A greeting of `target` has arrived through `via`. `run` differs between two processes of a node.
  Change OnGreeting(NodeId target, NodeId via, uint64_t run);
  // The connection to `via` has ended. Returns the targets whose routes are lost.
  std::vector<NodeId> OnRelayLost(NodeId via);
  // Whether there was a route.
  bool Remove(NodeId target) { return routes_.erase(target) != 0; }

  std::optional<NodeId> Via(NodeId target) const;
  bool empty() const { return routes_.empty(); }

 private:
  struct Route {
    NodeId via;
    uint64_t run = 0;
    int silent_ticks = 0;
  };

  template <class Predicate>
  std::vector<NodeId> RemoveIf(Predicate is_lost);

  std::map<NodeId, Route> routes_;
  size_t next_relay_ = 0;
};

}  // namespace chronik::cluster
