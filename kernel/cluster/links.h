// SPDX-License-Identifier: Apache-2.0
// The kernel's typed view of a transport plugin: messages of replicas out of a shard and into the shard that has the
// group, frames of other kinds to the home shard, and who can be reached.
//
// What a shard sends within one task leaves together, as one frame a peer and lane: replicas' heartbeats of a tick are
// coalesced without knowing of each other. Nothing is promised: a frame that cannot be sent now is dropped and counted,
// as Raft sends again what matters. A frame that is too large for the transport travels in pieces (pieces.h),
// and one for a member whose link is broken travels through a third node (relay.h).
#pragma once

#include <chronik/transport.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <shared_mutex>
#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/base/result.h"
#include "kernel/cluster/hello.h"
#include "kernel/cluster/lane_backlog.h"
#include "kernel/cluster/link_events.h"
#include "kernel/cluster/message_wire.h"
#include "kernel/cluster/pieces.h"
#include "kernel/cluster/relay.h"
#include "kernel/replica/peers.h"

namespace chronik::cluster {

class Links final : private Relay::Network {
 public:
  struct Options {
    NodeId self;
    std::vector<Executor*> shards;                    // [0] is home; they outlive the links
    std::function<ShardId(GroupId)> shard_of;         // any thread
    Hello hello;                                      // cluster_id may be set later
    uint64_t backlog_bytes_max = 64ull << 20;         // received and not yet taken by a shard; beyond it the peers wait
    size_t frame_bytes = 1 << 20;                     // a frame that grows beyond this leaves at once
    std::function<void(Lane, ErrorCode)> on_dropped;  // a frame could not be sent; any thread; may be empty
  };

  Links(Options options, LinkEvents& events);
  ~Links() override;
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;

  // The sink to start the plugin instance with; lives as long as this object.
  const chr_transport_sink* sink() const { return &sink_; }
  // The created (not yet started) instance.
  Status Attach(const chr_transport& table, void* self);
  // The instance is about to be stopped, and is not called once this returns. Shards may still have frames to send.
  void Detach();
  Result<std::string> bound_address() const;
  // The largest log entry that can travel to another node.
  static constexpr size_t entry_bytes_max() { return kWholeFrameBytesMax - kFrameOverheadBytes; }

  // Control thread.
  Status SetPeer(NodeId peer, const std::string& address);
  void RemovePeer(NodeId peer);  // also one that has greeted and has no address

  // From now on presented and demanded. Any thread.
  void SetClusterId(const std::string& cluster_id);
  void SetClusterVersion(uint16_t version);
  // This node takes part from now on. Any thread.
  void SetGeneration(std::optional<uint32_t> generation);
  // Where this node is found, if that has changed: said in hellos from now on. Any thread.
  void SetRpcAddress(const std::string& address);
  // Which life of a peer is the present one: earlier ones are refused from now on. Any thread.
  void SetPresentLife(NodeId peer, uint64_t incarnation, uint32_t generation);

  // How the replicas of a shard speak. Shard's thread.
  replica::Peers& peers(ShardId shard);

  // At most once, now or never. Any thread.
  Status Send(NodeId to, Lane lane, const ByteChain& frame);
  // The peer is reached through a third node. Any thread.
  bool IsRelayed(NodeId peer) const { return relay_.Via(peer).has_value(); }

  struct Counters {
    std::atomic<uint64_t> frames_sent{0};
    std::atomic<uint64_t> messages_sent{0};
    std::atomic<uint64_t> frames_dropped{0};  // queue full, not connected, or too large
    std::atomic<uint64_t> frames_received{0};
    std::atomic<uint64_t> frames_refused{0};  // malformed, or of a version that is not known
  };
  const Counters& counters() const { return counters_; }

 private:
  class Outbox;

  static constexpr size_t kFrameOverheadBytes = 64 << 10;  // of a message around its record batch, amply

  // What is known of another node.
  struct Peer {
    bool connected = false;
    uint64_t incarnation = 0;  // of the process that it is, or was last, connected to
    Instant greeting_until;    // that process was let in and may be about to connect; until then no other is
    uint64_t present_incarnation = 0;
    std::optional<uint32_t> present_generation;
    std::string refusal;    // what was logged last of its hello
    bool newcomer = false;  // it greeted before anybody named it
  };

  using PeerLane = std::pair<NodeId, uint32_t>;

  Status SendDirectly(NodeId to, Lane lane, const ByteChain& frame) override;
  void Deliver(NodeId from, Lane lane, Bytes frame) override;
  Hello OwnHello() override;
  std::vector<NodeId> Members() override;
  bool Relays(NodeId peer) override;
  bool AdmitMember(NodeId peer, const Hello& hello) override;

  template <class Call>
  chr_status IfAttached(Call call);
  chr_status SendWhole(PeerLane to, const ByteChain& frame);
  chr_status SendInOrder(PeerLane to, const ByteChain& frame);
  void SendBacklog(PeerLane to);
  void ForgetPieces(NodeId peer);
  Result<Bytes> Assemble(PeerLane from, ByteView piece);
  size_t OnHelloAsked(void* out, size_t cap);
  Status CheckLife(const Peer& peer, const Hello& theirs) const;
  Status CheckRoom() const;
  bool MayBeMember(const Peer& peer, uint64_t incarnation) const;
  void OnPeer(NodeId id, bool up, chr_status status, std::string why);
  Status OnHello(NodeId peer, chr_str identity, chr_str hello);
  void LogRefusal(NodeId id, Peer& peer, const std::string& why);
  chr_status OnFrame(NodeId from, uint32_t lane, const chr_buf* bufs, size_t count);
  void Refused(NodeId from, const Error& error);
  void LogRefused(const char* direction, NodeId peer, const Error& error);
  void Handled(size_t bytes);

  const Options options_;
  LinkEvents& events_;
  chr_transport_sink sink_{};
  chr_transport table_{};
  void* self_ = nullptr;
  std::shared_mutex calls_mutex_;  // shared during each call of the instance
  bool detached_ = false;
  size_t frame_bytes_max_ = SIZE_MAX;  // what the transport carries
  std::vector<std::unique_ptr<Outbox>> outboxes_;
  Counters counters_;

  std::mutex pieces_mutex_;  // never held together with mutex_
  std::map<PeerLane, LaneBacklog> backlogs_;
  std::atomic<bool> has_backlog_{false};  // lets the usual frame pass without the lock
  std::map<PeerLane, PieceAssembler> assemblers_;

  std::mutex mutex_;
  Hello hello_;
  std::map<NodeId, Peer> known_;
  Peer stranger_;                                     // stands for all others
  Instant next_refusal_logged_;                       // not before
  std::vector<std::pair<NodeId, uint32_t>> waiting_;  // (peer, lane) whose frame was not taken
  // By direction, "from" or "to", and node: so that only the 1st, 2nd, 4th, 8th ... is logged.
  std::map<std::pair<std::string, NodeId>, uint64_t> refused_frames_;
  std::atomic<uint64_t> backlog_bytes_{0};

  Relay relay_{options_.self, *options_.shards.at(0), *this, events_};
};

}  // namespace chronik::cluster
