// SPDX-License-Identifier: Apache-2.0
// The options that both transports have.
#pragma once

#include <algorithm>
#include <cstdint>

#include <chronik/plugin.h>
#include <chronik/sdk/address.h>
#include <chronik/sdk/host.h>
#include <chronik/sdk/node_tls_settings.h>

namespace chronik_transport_common {

inline constexpr chr_option kListenOption{
    "listen",
    "string",
    "127.0.0.1:0",
    nullptr,
    "Where other nodes reach this one, host:port; [::1]:9500 for IPv6, port 0 for any free one.",
    0};
inline constexpr chr_option kReconnectBackoffMinOption{
    "reconnect_backoff_min", "duration", "50ms", "1ms..1m", "The first pause before connecting again; jittered.", 0};
inline constexpr chr_option kReconnectBackoffMaxOption{"reconnect_backoff_max",         "duration", "2s", "1ms..10m",
                                                       "Pauses double up to this one.", 0};
inline constexpr chr_option kMaxQueuedBytesOption{
    "max_queued_bytes",
    "bytes",
    "16MiB",
    "64KiB..1GiB",
    "What may wait to be sent to one peer in one lane, and in one stream; beyond it the sender is told to wait. "
    "Capped at 1/64 of the memory budget.",
    0};

struct Settings {
  chronik::sdk::Address listen;
  uint64_t connect_timeout_ns;
  uint64_t idle_timeout_ns;
  uint64_t reconnect_backoff_min_ns;
  uint64_t reconnect_backoff_max_ns;
  uint32_t max_frame_bytes;
  uint64_t max_queued_bytes;
  bool body_checksum;  // never where all connections use TLS
  chronik::sdk::NodeTlsSettings tls;
};

// Throws Error(CHR_E_CONFIG) where two options do not go together.
inline Settings ReadSettings(const chronik::sdk::Host& host) {
  const auto number = [&](const char* key) { return static_cast<uint64_t>(host.GetInt(key)); };
  Settings settings{.listen = chronik::sdk::ParseAddress("listen", host.GetString("listen")),
                    .connect_timeout_ns = number("connect_timeout"),
                    .idle_timeout_ns = number("idle_timeout"),
                    .reconnect_backoff_min_ns = number("reconnect_backoff_min"),
                    .reconnect_backoff_max_ns = number("reconnect_backoff_max"),
                    .max_frame_bytes = static_cast<uint32_t>(number("max_frame_bytes")),
                    .max_queued_bytes = std::min(number("max_queued_bytes"), host.BudgetBytes() / 64),
                    .body_checksum = host.GetBool("body_checksum"),
                    .tls = chronik::sdk::NodeTlsSettings::ReadAll(host)};
  if (settings.tls.required()) settings.body_checksum = false;
  if (settings.reconnect_backoff_min_ns > settings.reconnect_backoff_max_ns) {
    throw chronik::sdk::Error(CHR_E_CONFIG, "reconnect_backoff_min is above reconnect_backoff_max");
  }
  return settings;
}

}  // namespace chronik_transport_common
