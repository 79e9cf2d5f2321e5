// SPDX-License-Identifier: Apache-2.0
// Ports for tests that bind one more than once, or expect that nothing listens on it. A port that the system chose
// (port 0) can go to another process as soon as it is released.
#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <random>
#include <stdexcept>
#include <string>

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN
namespace testing {

// Returns whether a socket of this type (SOCK_STREAM, SOCK_DGRAM) can bind the port on 127.0.0.1 now.
inline bool CanBindPort(int type, uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int fd = ::socket(AF_INET, type | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const bool bound = ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return bound;
}

// Returns a free TCP and UDP port of 127.0.0.1 below the ephemeral range, reserved until this process ends. The
// reservation is a Unix socket bound to the abstract name "chronik-test-port-N", which other test processes respect.
inline uint16_t ReservePort() {
  constexpr unsigned kFirst = 10'000;
  unsigned ephemeral = 0;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> ephemeral;
  const unsigned count = (ephemeral > kFirst ? ephemeral : UINT16_MAX) - kFirst;
  const unsigned start = std::random_device()() % count;
  for (unsigned i = 0; i < count; ++i) {
    const auto port = static_cast<uint16_t>(kFirst + (start + i) % count);
    const std::string name = "chronik-test-port-" + std::to_string(port);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path + 1, name.size());
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) break;
    if (::bind(fd, reinterpret_cast<const sockaddr*>(&address), size) == 0 && CanBindPort(SOCK_STREAM, port) &&
        CanBindPort(SOCK_DGRAM, port)) {
      return port;
    }
    ::close(fd);
  }
  throw std::runtime_error("cannot reserve a port between 10000 and " + std::to_string(kFirst + count));
}

}  // namespace testing
CHRONIK_SDK_END
