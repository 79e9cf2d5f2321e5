// SPDX-License-Identifier: Apache-2.0
#include "tools/launcher/ready_line.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <iostream>
#include <string>
#include <system_error>

#include "tools/launcher/companion.h"

namespace chronik::launcher {
namespace {

// The child reads on after the line, because the broker warns if a later notification finds nobody.
[[noreturn]] void WatchBroker(int notifications, int64_t node_id) {
  std::array<char, 512> message{};
  while (true) {
    const ssize_t size = ::recv(notifications, message.data(), message.size(), 0);
    if (size < 0) break;
    if (!std::string_view(message.data(), static_cast<size_t>(size)).starts_with("READY=1")) continue;
    std::cout << "chronik-launch: ready; in Kafka's words: [KafkaServer id=" << node_id
              << "] started, Kafka Server started, Transitioning from RECOVERY to RUNNING\n"
              << std::flush;
  }
  ::_exit(0);
}

}  // namespace

void PrintReadyLineLater(int64_t node_id) {
  constexpr const char* kVariable = "NOTIFY_SOCKET";
  if (std::getenv(kVariable) != nullptr) return;  // a service manager waits for the broker itself
  const int notifications = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  // Given only the family, Linux chooses a free name in the abstract namespace.
  if (::bind(notifications, generic, sizeof address.sun_family) != 0 ||
      ::getsockname(notifications, generic, &size) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot make a socket for the broker's notifications");
  const std::string name = '@' + std::string(&address.sun_path[1], size - offsetof(sockaddr_un, sun_path) - 1);
  ::setenv(kVariable, name.c_str(), 1);
  if (ForkCompanion()) WatchBroker(notifications, node_id);
}

}  // namespace chronik::launcher
