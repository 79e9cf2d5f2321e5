// SPDX-License-Identifier: Apache-2.0
// The Kafka listeners: they accept on one thread, and deal connections out to the shards in turn.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/host/metrics.h"
#include "kernel/server/dispatcher.h"
#include "kernel/server/limits.h"
#include "kernel/server/listener.h"
#include "kernel/server/shard.h"

namespace chronik::server {

class Server {
 public:
  // Everything given outlives the server.
  Server(std::vector<Shard*> shards, host::MetricsRegistry& metrics, Limits limits);
  ~Server();

  // Binds and listens, once for each listener; `port` 0 takes a free one. Returns the port.
  Result<uint16_t> Listen(const std::string& host, uint16_t port, Listener listener = {});
  // From now on clients are accepted, and their requests handed over. After Listen.
  void Accept(Dispatcher& dispatcher);
  // Empty if every listener could take another client. After Listen; any thread.
  std::string WhyNotAccepting() const;
  // Goes on serving until no request came for `quiet`, at most for `limit`: clients of a broker that gave its
  // partitions away learn from it where they are now. Blocks; as Stop.
  void AwaitQuiet(std::chrono::milliseconds quiet, std::chrono::milliseconds limit);
  // Accepts no more, answers what is in flight and closes each connection then. Does not block; any thread, before
  // Stop.
  void Leave();
  // Accepts no more, answers what is in flight, at most for `deadline`; then closes everything. Blocks. When it
  // returns, the dispatcher is not called and will not be; a responder that is still held may be used or dropped at any
  // time as long as the shards exist. Not from a shard's thread; the shards run. Before destruction, if Accept was
  // called.
  void Stop(std::chrono::milliseconds deadline);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace chronik::server
