// SPDX-License-Identifier: Apache-2.0
// The client side of systemd's notification protocol (sd_notify(3)): one datagram for each change of state.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <optional>
#include <string_view>

#include "kernel/base/clock.h"

namespace chronik::main {

class ServiceNotifier {
 public:
  // Reads NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID. Without the first, Send does nothing.
  ServiceNotifier();
  ~ServiceNotifier();
  ServiceNotifier(const ServiceNotifier&) = delete;
  ServiceNotifier& operator=(const ServiceNotifier&) = delete;

  // Sends assignments such as "READY=1", one a line. Any thread; waits for at most a second.
  void Send(std::string_view state) const;
  // How often "WATCHDOG=1" is due; empty if the watchdog is off.
  std::optional<Duration> watchdog_interval() const { return watchdog_interval_; }

 private:
  int socket_ = -1;
  sockaddr_un address_{};
  socklen_t address_size_ = 0;
  std::optional<Duration> watchdog_interval_;
};

}  // namespace chronik::main
