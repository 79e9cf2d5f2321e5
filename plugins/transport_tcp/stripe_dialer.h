// SPDX-License-Identifier: Apache-2.0
// Dials one more connection for a lane of a session that is up. A failure leaves the session alone. On the loop.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "plugins/transport_tcp/connection.h"

namespace chronik_transport_tcp {

class StripeDialer final : private Connection::Owner, public std::enable_shared_from_this<StripeDialer> {
 public:
  // Gets the attached connection, or null and the reason. Called once, unless Stop came first.
  using Done = std::function<void(std::shared_ptr<Connection> connection, const std::string& failure)>;

  // `identity` is the one that the peer proved for the session.
  StripeDialer(Env& env, Attach attach, std::string identity, Done done);
  ~StripeDialer() { Stop(); }
  StripeDialer(const StripeDialer&) = delete;
  StripeDialer& operator=(const StripeDialer&) = delete;

  void Start(const tcp::endpoint& endpoint);  // that of the session
  void Tick(uint64_t now_ns);
  void Stop();

 private:
  void OnFrame(Connection& connection, const Header& header, const sdk::Buffer& body) override;
  void OnLost(Connection& /*connection*/, const Loss& loss) override { Finish(nullptr, loss.why); }
  void OnRoom(uint32_t /*lane*/) override {}

  void OnConnected();
  void OnHandshake(error_code ec);
  void Finish(std::shared_ptr<Connection> connection, const std::string& failure);

  Env& env_;
  const Attach attach_;
  const std::string identity_;
  const uint64_t deadline_ns_;
  Done done_;  // empty: finished or stopped
  tcp::socket connecting_;
  std::shared_ptr<Connection> connection_;
};

}  // namespace chronik_transport_tcp
