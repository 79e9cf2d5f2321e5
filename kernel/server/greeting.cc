// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/greeting.h"

#include <format>
#include <utility>

#include "kernel/security/address.h"

namespace chronik::server {
namespace {

// With SASL a certificate only admits the client, and SASL names it.
Status TakePrincipal(const Greeting& greeting, const TlsChannel& tls) {
  const std::optional<std::string> subject = greeting.listener.sasl ? std::nullopt : tls.PeerSubject();
  if (!subject) return {};
  const std::optional<std::string> principal = greeting.listener.mapper.PrincipalOf(*subject);
  if (!principal) return security::Refusal("no rule of security.principal_mapping_rules names '" + *subject + "'");
  greeting.session.SetPrincipal(*principal);
  return {};
}

void Secure(const Greeting& greeting, Callback<Status> done) {
  if (!greeting.listener.tls) return done({});
  TlsChannel& tls = greeting.stream.BeginTls(*greeting.listener.tls);
  tls.Handshake(*greeting.shard.handshakes,
                [greeting, &tls, done = std::move(done)](const boost::system::error_code& error, size_t) mutable {
                  const Status outcome = error ? security::Refusal(tls.failure()) : TakePrincipal(greeting, tls);
                  const bool open = greeting.stream.socket().is_open();  // else the dispatcher may be gone
                  if (open && !outcome.ok() && !outcome.error().message.empty())
                    greeting.dispatcher.OnTlsFailure(greeting.session, outcome.error().message);
                  done(outcome);
                });
}

// A client that has sent nothing needs no memory yet.
void EnterLobby(const Greeting& greeting, Callback<Status> done) {
  if (!greeting.listener.tls && !greeting.listener.sasl) return done({});
  greeting.stream.socket().async_wait(
      boost::asio::socket_base::wait_read,
      [greeting, done = std::move(done)](const boost::system::error_code& error) mutable {
        if (error || !greeting.stream.socket().is_open()) return done(security::Refusal(""));
        constexpr uint64_t kHandshakeBytes = 176 << 10;  // OpenSSL takes a ClientHello of 128 KiB
        const uint64_t bytes = greeting.limits.authentication_bytes_max + (greeting.listener.tls ? kHandshakeBytes : 0);
        greeting.ticket = greeting.shard.lobby.Enter(bytes, [greeting, done = std::move(done)]() mutable {
          greeting.shard.shard->Post(
              [greeting, done = std::move(done)]() mutable { Secure(greeting, std::move(done)); });
        });
      });
}

}  // namespace

void Greet(const Greeting& greeting, Callback<Status> done) {
  Result<api::Admission> admission = greeting.dispatcher.Admit(greeting.shard.id, greeting.session.address());
  if (!admission.ok()) return done(admission.error());
  greeting.place = std::move(admission->place);
  if (admission->delay == Duration(0)) return EnterLobby(greeting, std::move(done));
  greeting.shard.shard->Schedule(
      admission->delay, [greeting, done = std::move(done)]() mutable { EnterLobby(greeting, std::move(done)); });
}

std::string PeerOf(const boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  if (error) return "unknown";
  // A listener for both families sees IPv4 addresses in their IPv6 form.
  const std::string address = endpoint.address().to_string();
  return std::format("{}:{}", security::CanonicalAddress(address).value_or(address), endpoint.port());
}

std::string AddressOf(const std::string& peer) {
  return security::CanonicalAddress(std::string_view(peer).substr(0, peer.rfind(':'))).value_or(peer);
}

std::string GuessProtocol(std::string_view head) {
  for (const char* method : {"GET ", "POST", "PUT ", "HEAD", "OPTI", "DELE"}) {
    if (head.starts_with(method)) return "it looks like HTTP, this listener speaks Kafka";
  }
  if (head.starts_with("\x16\x03")) return "it looks like TLS, this listener speaks plain Kafka";
  return "";
}

}  // namespace chronik::server
