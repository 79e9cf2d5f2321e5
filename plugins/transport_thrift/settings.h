// SPDX-License-Identifier: Apache-2.0
// The plugin's options, and their values as the code wants them.
#pragma once

#include "plugins/transport_common/settings.h"

namespace chronik_transport_thrift {

inline constexpr chr_option kOptions[] = {
    chronik_transport_common::kListenOption,
    {"connect_timeout", "duration", "3s", "50ms..5m",
     "From the first packet of a session until all its connections are greeted.", 0},
    {"idle_timeout", "duration", "5s", "100ms..10m",
     "A call that is not answered for so long, or a connection without a call, is a loss; the same on all nodes.", 0},
    chronik_transport_common::kReconnectBackoffMinOption,
    chronik_transport_common::kReconnectBackoffMaxOption,
    {"max_frame_bytes", "bytes", "16MiB", "2MiB..256MiB",
     "The longest frame that is sent or taken. A peer may make this node hold a few such frames a lane.", 0},
    chronik_transport_common::kMaxQueuedBytesOption,
    {"body_checksum", "bool", "true", nullptr,
     "CRC-32C of each call's frames. Never computed with TLS, which authenticates them.", 0},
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

}  // namespace chronik_transport_thrift
