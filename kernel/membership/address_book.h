// SPDX-License-Identifier: Apache-2.0
// Where the other nodes can be reached, and which address to dial.
//
// Addresses come from the configuration, discovery, handshakes and the metadata. Any of them may be outdated or
// unreachable from this node, so none is final: the newest is tried first, the others in turn, and a working connection
// is left alone. An address says nothing about membership.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::membership {

class AddressBook {
 public:
  static constexpr size_t kAddressesPerNodeMax = 8;

  using Addresses = std::map<NodeId, std::string>;

  // `configured` is already being dialled.
  AddressBook(NodeId self, const Addresses& configured);

  void Learn(NodeId node, const std::string& address);
  // For an address that may be older than the known ones: it is tried after them.
  void LearnAsLast(NodeId node, const std::string& address);
  // A report that the source has confirmed. Only a `complete` one can withdraw a node.
  void OnDiscovered(const Addresses& nodes, bool complete, Instant now);
  // A report from the configuration, when discovery has no result.
  void OnFallback(const Addresses& nodes);
  void SetConnected(NodeId node, bool connected);
  // Allows Expire to forget the node from `time` on.
  void ExpireAfter(NodeId node, Instant time) { nodes_[node].expires = time; }

  // A new address waits for Settle, because it may come from the handshake of a connection that is about to work.
  bool unsettled() const;
  void Settle();
  // Moves each unreachable node on to its next address.
  void Rotate();
  // Forgets and returns the expired nodes that are not connected, configured, discovered or members.
  std::vector<NodeId> Expire(Instant now, const std::function<bool(NodeId)>& is_member);

  // The addresses to dial that have changed since the last call.
  Addresses TakeChanges();
  // Empty if none is known.
  std::string dialled(NodeId node) const;

 private:
  struct Entry {
    std::vector<std::string> known;  // newest first
    std::string dialled;
    std::string discovered;
    bool configured = false;
    bool connected = false;
    bool unsettled = false;
    std::optional<Instant> expires;
  };

  void Dial(NodeId node, Entry& entry, const std::string& address);

  const NodeId self_;
  std::map<NodeId, Entry> nodes_;
  Addresses changes_;
};

}  // namespace chronik::membership
