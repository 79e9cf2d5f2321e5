// SPDX-License-Identifier: Apache-2.0
// What every part of one instance shares: the host, the settings, the loop, and the log that cannot be flooded.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <string>

#include <chronik/sdk/host.h>
#include <chronik/sdk/reloadable.h>
#include <chronik/sdk/transport.h>

#include "plugins/transport_common/reports.h"
#include "plugins/transport_tcp/io_threads.h"
#include "plugins/transport_tcp/scaling.h"
#include "plugins/transport_tcp/sender_count.h"
#include "plugins/transport_tcp/settings.h"

namespace chronik_transport_tcp {

namespace sdk = chronik::sdk;
using chronik_transport_common::Loss;

class Resolver;
struct Tls;

struct Env {
  Env(sdk::Host& the_host, sdk::TransportSink the_sink)
      : host(the_host),
        sink(the_sink),
        settings(ReadSettings(the_host)),
        counters(the_host, "chronik_transport_tcp"),
        log(the_host),
        scaling{.io_threads = static_cast<size_t>(the_host.GetInt("io_threads"))} {}

  // Runs `fn` on the loop, later; nothing runs once the loop has ended. [any]
  template <class Fn>
  void Post(Fn fn) {
    boost::asio::post(loop, std::move(fn));
  }

  // For one new connection; NULL with tls = off.
  std::shared_ptr<Tls> CurrentTls() { return tls ? tls->Get() : nullptr; }
  std::shared_ptr<Tls> DiallingTls() { return settings.tls.dials_tls() ? CurrentTls() : nullptr; }

  sdk::Host& host;
  const sdk::TransportSink sink;
  const Settings settings;
  const chronik_transport_common::Counters counters;
  chronik_transport_common::QuietLog log;
  std::shared_ptr<Resolver> resolver;
  std::optional<sdk::Reloadable<Tls>> tls;         // none with tls = off
  std::mt19937_64 random{std::random_device{}()};  // the loop's: jitter; tokens come from OpenSSL
  SenderCount senders;
  Scaling scaling;  // the loop's
  IoThreads io_threads{log};
  boost::asio::io_context loop{1};  // last: what its queue holds refers to the rest
};

}  // namespace chronik_transport_tcp
