// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_thrift/settings.h"

#include <algorithm>

namespace chronik_transport_thrift {

using chronik::sdk::Error;

Settings ReadSettings(const chronik::sdk::Host& host) {
  Settings out;
  out.listen = chronik::sdk::ParseAddress("listen", host.GetString("listen"));
  out.connect_timeout_ns = static_cast<uint64_t>(host.GetInt("connect_timeout"));
  out.idle_timeout_ns = static_cast<uint64_t>(host.GetInt("idle_timeout"));
  out.reconnect_backoff_min_ns = static_cast<uint64_t>(host.GetInt("reconnect_backoff_min"));
  out.reconnect_backoff_max_ns = static_cast<uint64_t>(host.GetInt("reconnect_backoff_max"));
  out.max_frame_bytes = static_cast<uint32_t>(host.GetInt("max_frame_bytes"));
  out.max_queued_bytes = std::min(static_cast<uint64_t>(host.GetInt("max_queued_bytes")), host.BudgetBytes() / 64);
  out.tls = chronik::sdk::NodeTlsSettings::ReadAll(host);
  out.body_checksum = host.GetBool("body_checksum");
  out.checksums = out.body_checksum && !out.tls.dials_tls();
  if (out.reconnect_backoff_min_ns > out.reconnect_backoff_max_ns) {
    throw Error(CHR_E_CONFIG, "reconnect_backoff_min is above reconnect_backoff_max");
  }
  return out;
}

}  // namespace chronik_transport_thrift
