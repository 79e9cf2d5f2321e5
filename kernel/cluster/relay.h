// SPDX-License-Identifier: Apache-2.0
// Keeps two members in touch through a third one while the link between them is broken. To the layers above, a relayed
// peer is connected: it gets the metadata, replicates and answers calls. Drives Routes.
//
// Frame: u8 version, u8 kind, u8 type, u64 source, u64 target. A probe and its reply go on with u64 run and a hello;
// the third type with a whole frame. A frame passes one relay at most, and all three nodes are members.
//
// Home shard's thread, unless a method says otherwise.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/timer.h"
#include "kernel/cluster/link_events.h"
#include "kernel/cluster/routes.h"

namespace chronik::cluster {

class Relay {
 public:
  // The direct links.
  class Network {
   public:
    virtual ~Network() = default;
    virtual Status SendDirectly(NodeId to, Lane lane, const ByteChain& frame) = 0;
    // Hands on a frame as if `from` had sent it directly.
    virtual void Deliver(NodeId from, Lane lane, Bytes frame) = 0;
    virtual Hello OwnHello() = 0;
    // The other members; none once the transport has stopped.
    virtual std::vector<NodeId> Members() = 0;
    // Whether the peer is a member.
    virtual bool Relays(NodeId peer) = 0;
    // Whether this is the hello of the member's present data directory. If so, it counts as the peer's latest.
    virtual bool AdmitMember(NodeId peer, const Hello& hello) = 0;
  };

  Relay(NodeId self, Executor& home, Network& network, LinkEvents& events);

  // The transport's report of a direct link. It is passed on, unless the peer is relayed.
  void OnDirect(NodeId peer, bool up, bool process_gone, const std::string& why);
  // A frame of the kind kRelayed. kCorrupt: it is malformed.
  Status OnFrame(NodeId from, Lane lane, const Bytes& frame);
  // Looks for routes, unless it does so already.
  void Wake();

  // The node that relays to `peer`, if one does. Any thread.
  std::optional<NodeId> Via(NodeId peer) const;
  // `frame` as it is sent to that node. Any thread.
  ByteChain Wrap(NodeId target, const ByteChain& frame) const;

 private:
  enum class Type : uint8_t { kProbe = 1, kReply = 2, kFrame = 3 };

  WireWriter Header(Type type, NodeId target) const;
  void Tick();
  void Greet(Type type, NodeId target, NodeId via);
  Status OnGreeting(Type type, NodeId source, NodeId via, WireReader in);
  void ReportLost(const std::vector<NodeId>& peers, const std::string& why);
  template <class Change>
  auto Update(Change change);

  const NodeId self_;
  const uint64_t run_;
  Network& network_;
  LinkEvents& events_;
  std::set<NodeId> direct_;
  Timer timer_;

  mutable std::mutex mutex_;
  Routes routes_;
  std::atomic<bool> has_routes_{false};  // lets the usual frame pass without the lock
};

}  // namespace chronik::cluster
