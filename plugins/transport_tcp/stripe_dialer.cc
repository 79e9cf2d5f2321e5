// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/stripe_dialer.h"

#include <utility>

namespace chronik_transport_tcp {

StripeDialer::StripeDialer(Env& env, Attach attach, std::string identity, Done done)
    : env_(env),
      attach_(attach),
      identity_(std::move(identity)),
      deadline_ns_(env.host.MonoNs() + env.settings.connect_timeout_ns),
      done_(std::move(done)),
      connecting_(env.loop) {}

void StripeDialer::Start(const tcp::endpoint& endpoint) {
  connecting_.async_connect(endpoint, [self = shared_from_this()](error_code ec) {
    if (self->done_) ec ? self->Finish(nullptr, ec.message()) : self->OnConnected();
  });
}

void StripeDialer::OnConnected() {
  connection_ = Connection::Make(env_, MakeDialledSocket(std::move(connecting_), env_.DiallingTls()), *this);
  connection_->socket().Handshake(true, [self = shared_from_this(), kept = connection_](error_code ec, size_t) {
    if (self->done_) self->OnHandshake(ec);
  });
}

void StripeDialer::OnHandshake(error_code ec) {
  if (ec) return Finish(nullptr, connection_->socket().HandshakeFailure(ec));
  if (connection_->socket().Identity() != identity_) return Finish(nullptr, "certificates of two nodes");
  connection_->Start(kGreetingBytesMax);
  connection_->Send(Kind::kAttach, 0, Encode(attach_));
}

void StripeDialer::OnFrame(Connection& connection, const Header& header, const sdk::Buffer& /*body*/) {
  if (header.kind == Kind::kAttached) return Finish(std::exchange(connection_, nullptr), {});
  if (header.kind != Kind::kPong) connection.RejectKind(header.kind);
}

void StripeDialer::Tick(uint64_t now_ns) {
  if (now_ns >= deadline_ns_) Finish(nullptr, "no greeting within the connect_timeout");
}

void StripeDialer::Finish(std::shared_ptr<Connection> connection, const std::string& failure) {
  const auto self = shared_from_this();  // `done` drops the caller's reference
  const Done done = std::move(done_);
  Stop();
  done(std::move(connection), failure);
}

void StripeDialer::Stop() {
  done_ = nullptr;
  error_code ignored;
  connecting_.close(ignored);
  if (connection_ != nullptr) connection_->Close();
}

}  // namespace chronik_transport_tcp
