// SPDX-License-Identifier: Apache-2.0
// The plugin's options, and their values as the code wants them.
#pragma once

#include "plugins/transport_common/settings.h"

namespace chronik_transport_tcp {

inline constexpr chr_option kOptions[] = {
    chronik_transport_common::kListenOption,
    {"connect_timeout", "duration", "3s", "50ms..5m",
     "From the first packet of a connection until its greeting is accepted.", 0},
    {"idle_timeout", "duration", "5s", "100ms..10m",
     "A connection that shows no sign of life for so long is dropped; a third of it is the pause between signs of "
     "life.",
     0},
    chronik_transport_common::kReconnectBackoffMinOption,
    chronik_transport_common::kReconnectBackoffMaxOption,
    {"max_frame_bytes", "bytes", "16MiB", "2MiB..256MiB",
     "The longest frame that is sent or taken. A peer may make this node hold one such frame a lane.", 0},
    chronik_transport_common::kMaxQueuedBytesOption,
    {"body_checksum", "bool", "true", nullptr,
     "CRC-32C of each frame's bytes, besides the one of its header. Never computed with tls = required, which "
     "authenticates them.",
     0},
    {"io_threads", "int", "0", "0..256",
     "Threads that read, write, check and encrypt the frames between nodes. 0: they start as the load grows, up to one "
     "for every two shards. 1: the thread tcp-loop does it all. More: up to that many, whatever the load.",
     0},
    chronik::sdk::kTlsOption,
    chronik::sdk::kSecretFileOption,
    chronik::sdk::kTlsCertFileOption,
    chronik::sdk::kTlsKeyFileOption,
    chronik::sdk::kTlsKeyPasswordFileOption,
    chronik::sdk::kTlsCaFileOption,
    chronik::sdk::kTlsCrlFileOption,
};

using chronik_transport_common::ReadSettings;
using chronik_transport_common::Settings;

}  // namespace chronik_transport_tcp
