// SPDX-License-Identifier: Apache-2.0
// What every part of one instance shares: the host, the settings, the threads, and the log that cannot be flooded.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <chronik/sdk/host.h>
#include <chronik/sdk/reloadable.h>
#include <chronik/sdk/transport.h>

#include "plugins/transport_common/reports.h"
#include "plugins/transport_thrift/loop.h"
#include "plugins/transport_thrift/resolve.h"
#include "plugins/transport_thrift/settings.h"

namespace chronik_transport_thrift {

namespace sdk = chronik::sdk;
using chronik_transport_common::Loss;

// Lanes of frames, and the two connections of streams; together a session.
inline constexpr size_t kPushLane = CHR_LANE_COUNT;
inline constexpr size_t kPullLane = CHR_LANE_COUNT + 1;
inline constexpr size_t kConnections = CHR_LANE_COUNT + 2;
inline constexpr int32_t kVersion = 1;
inline constexpr size_t kBatchBytes = 256 << 10;
inline constexpr size_t kBatchFrames = 1024;

class TlsFactory;

struct Env {
  Env(sdk::Host& the_host, sdk::TransportSink the_sink)
      : host(the_host),
        sink(the_sink),
        settings(ReadSettings(the_host)),
        counters(the_host, "chronik_transport_thrift"),
        log(the_host),
        loop(the_host),
        threads(the_host) {}

  sdk::Host& host;
  const sdk::TransportSink sink;
  const Settings settings;
  const bool checksums = settings.body_checksum && !settings.tls.dials_tls();  // of the sessions that this node dials
  const chronik_transport_common::Counters counters;
  chronik_transport_common::QuietLog log;
  const std::shared_ptr<Resolver> resolver = std::make_shared<Resolver>();
  std::optional<sdk::Reloadable<TlsFactory>> tls;  // none with tls = off
  Loop loop;
  Threads threads;  // last: they use the rest
};

}  // namespace chronik_transport_thrift
