// SPDX-License-Identifier: Apache-2.0
// The admission of a new connection, before its first request: the limits of its address, a place in the lobby, then
// the TLS handshake.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "kernel/base/async.h"
#include "kernel/security/session.h"
#include "kernel/server/listener.h"
#include "kernel/server/server_state.h"
#include "kernel/server/stream.h"

namespace chronik::server {

struct Greeting {
  Dispatcher& dispatcher;
  ShardState& shard;
  const Listener& listener;
  Stream& stream;
  security::Session& session;
  std::shared_ptr<void>& place;  // see api::Admission
  Lobby::Ticket& ticket;         // set if there is TLS or SASL; the connection leaves the lobby
  const Limits& limits;
};

// `done` must keep everything in `greeting` alive, and may run inside the call. An error without a text means that the
// client went away.
void Greet(const Greeting& greeting, Callback<Status> done);

// The address and port of the client, and its IP address as ACLs and quotas name it.
std::string PeerOf(const boost::asio::ip::tcp::socket& socket);
std::string AddressOf(const std::string& peer);

// A hint for the log from the first bytes of what is no Kafka request.
std::string GuessProtocol(std::string_view head);

}  // namespace chronik::server
