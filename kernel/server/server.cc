// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/server.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <future>
#include <list>
#include <thread>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/start_errors.h"
#include "kernel/server/connection.h"
#include "kernel/server/greeting.h"
#include "kernel/server/server_state.h"

namespace chronik::server {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr auto kAcceptRetry = std::chrono::milliseconds(100);

constexpr auto kGrace = std::chrono::seconds(1);

// Runs `task` on the shard and waits until it ran; not longer than a grace after `until`, as a shard may be stuck in a
// plugin, and its process must still end.
template <class F>
void RunOn(Shard& shard, std::chrono::steady_clock::time_point until, F task) {
  auto ran = std::make_shared<std::promise<void>>();
  std::future<void> done = ran->get_future();
  shard.Post([task, ran] {
    task();
    ran->set_value();
  });
  if (done.wait_until(until + kGrace) != std::future_status::ready)
    CHRONIK_LOG(kError) << "a shard is stuck: its connections are not closed";
}

// Those that are open now, and no more of them.
void EndEach(ShardState& shard, void (Connection::*end)()) {
  shard.draining = true;
  const auto open = shard.connections;  // closing takes them off the set
  for (const auto& connection : open) ((*connection).*end)();
}

}  // namespace

struct Server::Impl {
  struct Port {
    tcp::acceptor acceptor;
    std::shared_ptr<const Listener> listener;
    const tcp::endpoint any_port;  // of its address
    Executor::TimerId retry = 0;
  };

  std::shared_ptr<ServerState> state = std::make_shared<ServerState>();
  host::ComputedGauge open;
  host::ComputedGauge memory;
  std::vector<std::unique_ptr<Shard>> handshake_threads;
  Shard* accepting;
  // The rest: the accepting shard's thread only, but for Listen.
  std::list<Port> ports;
  size_t next_shard = 0;
  bool stopping = false;

  explicit Impl(Shard* shard) : accepting(shard) {}

  // Signatures take milliseconds, which Raft on the shards cannot spare.
  void StartHandshakeThreads() {
    constexpr size_t kShardsPerThread = 2;
    for (const auto& shard : state->shards) {
      if (shard->id.value % kShardsPerThread == 0) handshake_threads.push_back(std::make_unique<Shard>("tls"));
      shard->handshakes = handshake_threads.back().get();
    }
  }

  boost::system::error_code OpenPort(const tcp::endpoint& endpoint, std::shared_ptr<const Listener> listener) {
    boost::system::error_code error;
    tcp::acceptor acceptor(accepting->io());
    acceptor.open(endpoint.protocol(), error);
    // [::] stands for every address, also where the system keeps IPv4 off such sockets, or has no IPv6.
    if (endpoint.address() == asio::ip::address(asio::ip::address_v6::any())) {
      if (error == asio::error::address_family_not_supported)
        return OpenPort({tcp::v4(), endpoint.port()}, std::move(listener));
      if (!error) acceptor.set_option(asio::ip::v6_only(false), error);
    }
    if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor.bind(endpoint, error);
    if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
    if (!error) ports.push_back({std::move(acceptor), std::move(listener), {endpoint.address(), 0}});
    return error;
  }

  void AcceptNext(Port& port) {
    ShardState& target = *state->shards[next_shard++ % state->shards.size()];
    port.acceptor.async_accept(target.shard->io(),
                               [this, &port, &target](const boost::system::error_code& error, tcp::socket socket) {
                                 // First, as it may come when the server is gone.
                                 if (error == asio::error::operation_aborted) return;
                                 OnAccept(port, target, error, std::move(socket));
                               });
  }

  void StopAccepting() {
    stopping = true;
    for (Port& port : ports) {
      accepting->Cancel(port.retry);
      boost::system::error_code ignored;
      port.acceptor.close(ignored);
    }
  }

  void OnAccept(Port& port, ShardState& target, const boost::system::error_code& error, tcp::socket socket) {
    if (stopping) return;
    if (error) {
      // Out of descriptors: the backlog keeps them waiting, a loop would only burn the CPU.
      CHRONIK_LOG(kWarn) << "accept: " << error.message();
      port.retry = accepting->Schedule(kAcceptRetry, [this, &port] { AcceptNext(port); });
      return;
    }
    Admit(port, target, std::move(socket));
    AcceptNext(port);
  }

  void Admit(const Port& port, ShardState& target, tcp::socket socket) {
    if (!state->Enter()) {
      return state->Refused(PeerOf(socket),
                            "there are " + std::to_string(state->limits.connections_max) +
                                " connections already (broker.max_connections) or all that ulimit -n allows");
    }
    auto connection = std::make_shared<Connection>(state, target, port.listener, std::move(socket));
    target.shard->Post([&target, connection = std::move(connection)] {
      if (target.draining) return connection->Close();
      target.connections.insert(connection);
      connection->Start();
    });
  }
};

Server::Server(std::vector<Shard*> shards, host::MetricsRegistry& metrics, Limits limits)
    : impl_(std::make_unique<Impl>(shards.front())) {
  ServerState& s = *impl_->state;
  s.limits = limits;
  s.weights.SetHeaviest(std::min(limits.request_weight_max, limits.total_weight_max / 3 * 2));
  for (size_t i = 0; i < shards.size(); ++i) {
    s.shards.push_back(std::make_unique<ShardState>(ShardState{
        ShardId(static_cast<uint32_t>(i)), shards[i], {}, false, {}, Lobby(limits.lobby_bytes_max / shards.size())}));
  }
  s.requests = &metrics.Counter("chronik_requests_total", "Requests received from clients");
  s.bytes_in = &metrics.Counter("chronik_received_bytes_total", "Bytes received from clients");
  s.bytes_out = &metrics.Counter("chronik_sent_bytes_total", "Bytes sent to clients");
  s.refused =
      &metrics.Counter("chronik_connections_refused_total", "Connections closed for what they sent, or over the limit");
  s.evictions = &metrics.Counter("chronik_fetch_responses_evicted_total",
                                 "Fetch responses freed because their clients did not read them");
  s.sendfile_bytes = &metrics.Counter("chronik_fetch_sendfile_bytes_total",
                                      "Bytes of Fetch responses sent from the page cache without a copy");
  impl_->open = metrics.GaugeFrom("chronik_connections", "Open client connections", {},
                                  [&s] { return static_cast<double>(s.connections()); });
  impl_->memory = metrics.GaugeFrom("chronik_request_memory_bytes", "Bytes of requests and responses in memory", {},
                                    [&s] { return static_cast<double>(s.bytes.load()); });
}

Server::~Server() = default;

Result<uint16_t> Server::Listen(const std::string& host, uint16_t port, Listener listener) {
  const std::string where = host + ":" + std::to_string(port);
  boost::system::error_code error;
  tcp::resolver resolver(impl_->accepting->io());
  const auto found =
      resolver.resolve(host, std::to_string(port), tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error || found.empty()) return Error{ErrorCode::kTimedOut, "cannot listen on " + where + ": " + error.message()};
  const tcp::endpoint endpoint = found.begin()->endpoint();
  if (endpoint.address().is_loopback() && host != "localhost" && host != endpoint.address().to_string())
    CHRONIK_LOG(kWarn) << where << " resolves to " << endpoint.address().to_string()
                       << ", which no other machine can reach; see /etc/hosts";
  const auto shared = std::make_shared<const Listener>(std::move(listener));
  if (error = impl_->OpenPort(endpoint, shared); error) {
    return Error{StartErrorOf(error.value()),
                 "cannot listen on " + where + ": " + error.message() +
                     (error == asio::error::address_in_use ? "; another program has this port" : "")};
  }
  if (shared->tls && impl_->handshake_threads.empty()) impl_->StartHandshakeThreads();
  const uint16_t bound = impl_->ports.back().acceptor.local_endpoint().port();

  // Linux prefers the IPv6 address of a name such as localhost, but Java's clients try only its IPv4 address.
  const auto v4 =
      std::find_if(found.begin(), found.end(), [](const auto& entry) { return entry.endpoint().address().is_v4(); });
  if (endpoint.address().is_v6() && v4 != found.end()) {
    const tcp::endpoint second(v4->endpoint().address(), bound);
    if (error = impl_->OpenPort(second, shared); error)
      CHRONIK_LOG(kWarn) << where << " serves only IPv6: cannot listen on " << second << ": " << error.message();
  }
  return bound;
}

void Server::Accept(Dispatcher& dispatcher) {
  impl_->state->dispatcher = &dispatcher;
  impl_->accepting->Post([impl = impl_.get()] {
    for (Impl::Port& port : impl->ports) impl->AcceptNext(port);
  });
}

// Binding a socket needs a descriptor and the address, as accepting does, and no client or metric notices it.
std::string Server::WhyNotAccepting() const {
  const ServerState& state = *impl_->state;
  if (state.connections() >= state.limits.connections_max)
    return "it has " + std::to_string(state.limits.connections_max) +
           " connections (broker.max_connections) or all that ulimit -n allows";
  for (const Impl::Port& port : impl_->ports) {
    const tcp::endpoint& address = port.any_port;
    const int probe = ::socket(address.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const int error =
        probe < 0 || ::bind(probe, address.data(), static_cast<socklen_t>(address.size())) != 0 ? errno : 0;
    if (probe >= 0) ::close(probe);
    if (error != 0)
      return "the listener at " + address.address().to_string() + ": " + std::system_category().message(error);
  }
  return "";
}

void Server::AwaitQuiet(std::chrono::milliseconds quiet, std::chrono::milliseconds limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  for (double before = -1, now = impl_->state->requests->value();
       now != before && std::chrono::steady_clock::now() < until; now = impl_->state->requests->value()) {
    before = now;
    std::this_thread::sleep_for(quiet);  // that nothing comes is no event
  }
}

void Server::Leave() {
  impl_->accepting->Post([impl = impl_.get()] {
    impl->StopAccepting();
    for (const auto& shard : impl->state->shards) {
      shard->shard->Post([&s = *shard] { EndEach(s, &Connection::Drain); });
    }
  });
}

void Server::Stop(std::chrono::milliseconds deadline) {
  const auto until = std::chrono::steady_clock::now() + deadline;
  RunOn(*impl_->accepting, until, [impl = impl_.get()] { impl->StopAccepting(); });
  // From here on no shard is given a connection: what was admitted before is in its queue already.
  const auto end_all = [this, until](void (Connection::*end)()) {
    for (const auto& shard : impl_->state->shards) RunOn(*shard->shard, until, [&s = *shard, end] { EndEach(s, end); });
  };
  end_all(&Connection::Drain);
  impl_->state->WaitUntilEmpty(until);
  end_all(&Connection::Close);
  for (const auto& thread : impl_->handshake_threads) thread->Stop();
}

}  // namespace chronik::server
