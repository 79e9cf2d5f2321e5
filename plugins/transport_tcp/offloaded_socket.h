// SPDX-License-Identifier: Apache-2.0
// A Socket that works on one of the I/O threads, and is called and completes on the transport's loop.
#pragma once

#include <functional>
#include <memory>

#include "plugins/transport_tcp/env.h"
#include "plugins/transport_tcp/socket.h"

namespace chronik_transport_tcp {

// Without I/O threads this is `make(socket)`.
std::unique_ptr<Socket> Offload(Env& env, tcp::socket socket,
                                const std::function<std::unique_ptr<Socket>(tcp::socket)>& make);

}  // namespace chronik_transport_tcp
