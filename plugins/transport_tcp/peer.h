// SPDX-License-Identifier: Apache-2.0
// A node that the host has set: where its frames go while it is connected, and what the host was told of it.
#pragma once

#include <array>
#include <memory>
#include <mutex>
#include <span>
#include <string_view>

#include "plugins/transport_common/peer_status.h"
#include "plugins/transport_common/peer_table.h"
#include "plugins/transport_tcp/env.h"
#include "plugins/transport_tcp/outlet.h"
#include "plugins/transport_tcp/stream.h"

namespace chronik_transport_tcp {

class Dialer;

// Three lanes of frames and one of streams; each begins with a connection of its own.
inline constexpr size_t kStreamLane = CHR_LANE_COUNT;
inline constexpr size_t kConnections = CHR_LANE_COUNT + 1;

// What a dialled session offers to senders.
struct Session {
  std::array<std::shared_ptr<Outlet>, CHR_LANE_COUNT> lanes;
  std::shared_ptr<StreamMux> streams;
  uint32_t max_frame_bytes = 0;  // what both ends take
};

class Peer {
 public:
  Peer(Env& env, uint64_t id);
  ~Peer();
  uint64_t id() const { return id_; }

  // [any]
  chr_status Send(uint32_t lane, std::span<const chr_buf> bufs);
  chr_status OpenStream(std::string_view header, const sdk::StreamEvents& events, Stream*& out);

  // --- the loop; reports to the host
  void Dial(const sdk::Address& address);  // again: moves it
  void Remove(const Loss& loss);           // no report follows; what its streams are told
  void Tick(uint64_t now_ns);
  void OnUp(Session session);
  void OnDown(const Loss& loss);        // the session that was up
  void OnDialFailed(const Loss& loss);  // reported once until its text changes
  void OnRoom(uint32_t lane);
  void OnPong();
  void OnInboundUp();
  void OnInboundDown(const Loss& loss);     // a session that the peer had dialled
  void OnInboundRefused(const Loss& loss);  // one that claims to be the peer, by either end

 private:
  void Withdraw(const Loss& loss);

  Env& env_;
  const uint64_t id_;
  std::mutex mutex_;
  std::shared_ptr<const Session> session_;  // NULL: not connected

  // The loop's.
  std::shared_ptr<Dialer> dialer_;
  sdk::Address address_;
  chronik_transport_common::PeerStatus status_{env_.sink, env_.log, id_};
};

using PeerTable = chronik_transport_common::PeerTable<Peer>;

}  // namespace chronik_transport_tcp
