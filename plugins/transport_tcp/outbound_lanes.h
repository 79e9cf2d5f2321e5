// SPDX-License-Identifier: Apache-2.0
// The lanes of frames of a dialled session that is up. Adds stripes to those that are busy, one at a time. On the loop.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "plugins/transport_tcp/stripe_dialer.h"
#include "plugins/transport_tcp/stripes.h"

namespace chronik_transport_tcp {

class OutboundLanes {
 public:
  // The other end of the session.
  struct Listener {
    uint64_t node_id;
    tcp::endpoint endpoint;
    std::string identity;
    Token token;
  };

  // `owner` becomes that of all stripes.
  OutboundLanes(Env& env, Connection::Owner& owner, Listener listener);

  // Opens the next lane on its first connection.
  std::shared_ptr<Outlet> Open(std::shared_ptr<Connection> connection);
  // The owner may hear of a loss from inside this call.
  void Tick(uint64_t now_ns);
  void Close();

 private:
  struct Lane {
    std::shared_ptr<Outlet> outlet;
    Stripes stripes;
  };

  void AddStripe(uint32_t lane, std::shared_ptr<Connection> connection);
  void DialIfTooFew();
  void OnDialled(uint32_t lane, std::shared_ptr<Connection> connection, const std::string& failure);

  Env& env_;
  Connection::Owner& owner_;
  const Listener listener_;
  std::vector<Lane> lanes_;
  std::shared_ptr<StripeDialer> dialer_;
  uint64_t next_dial_ns_ = 0;  // not before
  bool closed_ = false;
};

}  // namespace chronik_transport_tcp
