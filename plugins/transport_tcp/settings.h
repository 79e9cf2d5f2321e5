// SPDX-License-Identifier: Apache-2.0
// The plugin's options, and their values as the code wants them.
#pragma once

#include <cstdint>
#include <string>

#include <chronik/plugin.h>
#include <chronik/sdk/address.h>
#include <chronik/sdk/host.h>
#include <chronik/sdk/node_tls_settings.h>

namespace chronik_transport_tcp {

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

inline constexpr chr_option kOptions[] = {
    {"listen", "string", "127.0.0.1:0", nullptr,
     "Where other nodes reach this one, host:port; [::1]:9500 for IPv6, port 0 for any free one.", 0},
    {"connect_timeout", "duration", "3s", "50ms..5m",
     "From the first packet of a connection until its greeting is accepted.", 0},
    {"idle_timeout", "duration", "5s", "100ms..10m",
     "A connection that shows no sign of life for so long is dropped; a third of it is the pause between signs of "
     "life.",
     0},
    {"reconnect_backoff_min", "duration", "50ms", "1ms..1m", "The first pause before connecting again; jittered.", 0},
    {"reconnect_backoff_max", "duration", "2s", "1ms..10m", "Pauses double up to this one.", 0},
    {"max_frame_bytes", "bytes", "16MiB", "2MiB..256MiB",
     "The longest frame that is sent or taken. A peer may make this node hold one such frame a lane.", 0},
    {"max_queued_bytes", "bytes", "16MiB", "64KiB..1GiB",
     "What may wait to be sent to one peer in one lane, and in one stream; beyond it the sender is told to wait. "
     "Capped at 1/64 of the memory budget.",
     0},
    {"body_checksum", "bool", "true", nullptr,
     "CRC-32C of each frame's bytes, besides the one of its header. Never computed with tls = required, which "
     "authenticates them.",
     0},
    chronik::sdk::kTlsOption,
    chronik::sdk::kSecretFileOption,
    chronik::sdk::kTlsCertFileOption,
    chronik::sdk::kTlsKeyFileOption,
    chronik::sdk::kTlsKeyPasswordFileOption,
    chronik::sdk::kTlsCaFileOption,
    chronik::sdk::kTlsCrlFileOption,
};

// Throws chronik::sdk::Error(CHR_E_CONFIG) where two options do not go together.
Settings ReadSettings(const chronik::sdk::Host& host);

}  // namespace chronik_transport_tcp
