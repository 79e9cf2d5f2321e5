// SPDX-License-Identifier: Apache-2.0
// Where a request came from, as far as its answer depends on that.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "kernel/base/wait_signal.h"

namespace chronik {

namespace security {
class Session;
}

struct Origin {
  std::string peer = {};                            // the client's address and port, "127.0.0.1:41234"
  std::shared_ptr<security::Session> session = {};  // of the connection; null: an anonymous client
  // The rest is known of requests whose answer may be large.
  std::shared_ptr<WaitSignal> followed = {};  // null, or ends when the client asks for something behind this
  std::chrono::microseconds round_trip{0};    // the shortest to the client and back; 0: not known

  std::chrono::nanoseconds queued{0};  // of any request: how long its connection had been paused
};

}  // namespace chronik
