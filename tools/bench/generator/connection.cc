// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/generator/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <sstream>

#include "kernel/base/endian.h"

namespace chronik::generator {
namespace {

constexpr int kSocketTimeoutSeconds = 120;
constexpr int32_t kResponseBytesMax = 1 << 28;

// Returns a connected socket, or -1 and the reason in `error`.
int Dial(const std::string& address, std::string& error) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) Fail("'" + address + "' is not host:port");
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int code = ::getaddrinfo(address.substr(0, colon).c_str(), address.substr(colon + 1).c_str(), &hints, &found);
  if (code != 0) {
    error = ::gai_strerror(code);
    return -1;
  }
  int socket = -1;
  for (const addrinfo* at = found; at != nullptr && socket < 0; at = at->ai_next) {
    socket = ::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (socket >= 0 && ::connect(socket, at->ai_addr, at->ai_addrlen) == 0) break;
    error = std::strerror(errno);
    if (socket >= 0) ::close(socket);
    socket = -1;
  }
  ::freeaddrinfo(found);
  return socket;
}

}  // namespace

Connection::Connection(const std::string& addresses) {
  std::istringstream list(addresses);
  std::string error = "no address";
  while (socket_ < 0 && std::getline(list, address_, ',')) socket_ = Dial(address_, error);
  if (socket_ < 0) Fail("cannot connect to " + addresses + ": " + error);
  const int on = 1;
  const timeval timeout{kSocketTimeoutSeconds, 0};
  if (::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
      ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0) {
    Fail(std::string("setsockopt: ") + std::strerror(errno));
  }
}

Connection::~Connection() { ::close(socket_); }

size_t Connection::Moved(int64_t result, const char* action) const {
  if (result > 0) return static_cast<size_t>(result);
  if (result == 0) Fail(address_ + " closed the connection");
  const int error = errno;
  if (error == EINTR) return 0;
  const std::string why =
      error == EAGAIN ? "no progress for " + std::to_string(kSocketTimeoutSeconds) + " s" : std::strerror(error);
  Fail(std::string("cannot ") + action + " " + address_ + ": " + why);
}

void Connection::Write(ByteView bytes, bool more) {
  while (!bytes.empty()) {
    bytes = bytes.subspan(Moved(::send(socket_, bytes.data(), bytes.size(), more ? MSG_MORE : 0), "send to"));
  }
}

void Connection::WriteFile(int file, size_t offset, size_t size) {
  auto position = static_cast<off_t>(offset);
  while (size > 0) size -= Moved(::sendfile(socket_, file, &position, size), "send to");
}

void Connection::BeginResponse() {
  if (remaining_ != 0) Fail(address_ + " sent " + std::to_string(remaining_) + " surplus bytes in a response");
  std::array<uint8_t, 8> head{};
  remaining_ = head.size();
  Read(head);
  const auto size = LoadBig<int32_t>(head.data());
  const auto id = LoadBig<int32_t>(head.data() + 4);
  if (size < 4 || size > kResponseBytesMax) Fail(address_ + " sent a response of size " + std::to_string(size));
  if (id != responses_) {
    Fail(address_ + " sent correlation id " + std::to_string(id) + ", expected " + std::to_string(responses_));
  }
  ++responses_;
  remaining_ = static_cast<size_t>(size) - 4;
}

void Connection::Take(uint8_t* into, size_t size, int flags) {
  if (size > remaining_) Fail(address_ + " sent a response that is shorter than its content");
  remaining_ -= size;
  for (size_t done = 0; done < size;) {
    // Not recv(), which sanitizers take for a write to the null buffer of Skip.
    uint8_t* const buffer = into != nullptr ? into + done : nullptr;
    done += Moved(::syscall(SYS_recvfrom, socket_, buffer, size - done, flags, nullptr, nullptr), "receive from");
  }
}

void Connection::Read(MutableByteView into) { Take(into.data(), into.size(), MSG_WAITALL); }

void Connection::Skip(size_t size) { Take(nullptr, size, MSG_WAITALL | MSG_TRUNC); }

Bytes Connection::ReadBytes(size_t size) {
  uint8_t* memory = nullptr;
  Bytes bytes = Bytes::Allocate(size, &memory);
  Read({memory, size});
  return bytes;
}

}  // namespace chronik::generator
