// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/service_notifier.h"

#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "kernel/base/log.h"

namespace chronik::main {
namespace {

std::string_view Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

// 0 unless the variable holds a number.
int64_t NumberIn(const char* name) {
  const std::string_view text = Variable(name);
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

ServiceNotifier::ServiceNotifier() {
  const std::string_view path = Variable("NOTIFY_SOCKET");
  if (path.empty()) return;
  if ((path.front() != '/' && path.front() != '@') || path.size() >= sizeof address_.sun_path) {
    CHRONIK_LOG(kWarn) << "NOTIFY_SOCKET is not the address of a Unix socket: " << path;
    return;
  }
  address_.sun_family = AF_UNIX;
  path.copy(address_.sun_path, path.size());
  if (path.front() == '@') address_.sun_path[0] = '\0';  // the abstract namespace
  address_size_ = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const timeval timeout{1, 0};
  ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);

  const int64_t watched = NumberIn("WATCHDOG_PID");
  const std::chrono::microseconds limit(NumberIn("WATCHDOG_USEC"));
  constexpr std::chrono::hours kLongestLimit{24};
  if (limit.count() > 0 && (watched == 0 || watched == ::getpid()))
    watchdog_interval_ = Duration(std::min<std::chrono::microseconds>(limit, kLongestLimit)) / 3;
}

ServiceNotifier::~ServiceNotifier() {
  if (socket_ >= 0) ::close(socket_);
}

void ServiceNotifier::Send(std::string_view state) const {
  if (socket_ < 0) return;
  const auto* const to = reinterpret_cast<const sockaddr*>(&address_);
  if (::sendto(socket_, state.data(), state.size(), MSG_NOSIGNAL, to, address_size_) < 0)
    CHRONIK_LOG(kWarn) << "cannot notify the service manager: " << std::strerror(errno);
}

}  // namespace chronik::main
