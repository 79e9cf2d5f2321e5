// SPDX-License-Identifier: Apache-2.0
// A node that the host has set: where its frames go while it is connected, and what the host was told of it.
#pragma once

#include <memory>
#include <mutex>
#include <span>
#include <string_view>

#include "plugins/transport_common/peer_status.h"
#include "plugins/transport_common/peer_table.h"
#include "plugins/transport_thrift/dialer.h"

namespace chronik_transport_thrift {

class Peer {
 public:
  Peer(Env& env, uint64_t id) : env_(env), id_(id) {}
  uint64_t id() const { return id_; }

  // [any]
  chr_status Send(uint32_t lane, std::span<const chr_buf> bufs);
  chr_status OpenStream(std::string_view header, const sdk::StreamEvents& events, Stream*& out);

  // --- the loop; reports to the host
  void Dial(const sdk::Address& address);  // again: moves it
  void Remove(const Loss& loss);           // no report follows; what its streams are told
  void Tick(uint64_t now_ns) {
    if (dialer_ != nullptr) dialer_->Tick(now_ns);
  }
  void OnUp(std::shared_ptr<OutboundSession> session);
  void OnDown(const Loss& loss);        // the session that was up
  void OnDialFailed(const Loss& loss);  // reported once until its text changes
  void OnPong();
  void OnInboundUp();
  void OnInboundDown(const Loss& loss);     // a session that the peer had dialled
  void OnInboundRefused(const Loss& loss);  // one that claims to be the peer, by either end

 private:
  std::shared_ptr<OutboundSession> session() const;

  Env& env_;
  const uint64_t id_;
  mutable std::mutex mutex_;
  std::shared_ptr<OutboundSession> session_;  // NULL: not connected

  // The loop's.
  std::shared_ptr<Dialer> dialer_;
  sdk::Address address_;
  chronik_transport_common::PeerStatus status_{env_.sink, env_.log, id_};
};

using PeerTable = chronik_transport_common::PeerTable<Peer>;

}  // namespace chronik_transport_thrift
