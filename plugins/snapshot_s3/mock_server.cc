// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/mock_server.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <format>
#include <optional>
#include <sstream>
#include <system_error>

namespace chronik_snapshot_s3 {
namespace {

bool ReceiveMore(int socket, std::string* pending) {
  std::array<char, 65536> chunk;
  const ssize_t received = ::recv(socket, chunk.data(), chunk.size(), 0);
  if (received > 0) pending->append(chunk.data(), static_cast<size_t>(received));
  return received > 0;
}

// Ignores failures: a client may close its connection in the middle of a response.
void SendAll(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return;
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
}

MockRequest ParseHead(const std::string& head) {
  MockRequest request;
  std::istringstream lines(head);
  std::string target;
  lines >> request.method >> target;
  const size_t question_mark = target.find('?');
  request.path = target.substr(0, question_mark);
  if (question_mark != std::string::npos) request.query = target.substr(question_mark + 1);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    const size_t colon = line.find(": ");
    if (colon == std::string::npos) continue;
    std::string name = line.substr(0, colon);
    std::transform(name.begin(), name.end(), name.begin(), [](unsigned char c) { return std::tolower(c); });
    request.headers[name] = line.substr(colon + 2);
  }
  return request;
}

// Returns nullopt when the connection ends. Clients do not pipeline, so no bytes follow a request.
std::optional<MockRequest> ReceiveRequest(int socket) {
  std::string pending;
  while (pending.find("\r\n\r\n") == std::string::npos) {
    if (!ReceiveMore(socket, &pending)) return std::nullopt;
  }
  const size_t head_bytes = pending.find("\r\n\r\n") + 4;
  MockRequest request = ParseHead(pending.substr(0, head_bytes));
  if (request.Header("expect") == "100-continue") SendAll(socket, "HTTP/1.1 100 Continue\r\n\r\n");
  const size_t body_bytes = std::stoul("0" + request.Header("content-length"));
  while (pending.size() < head_bytes + body_bytes) {
    if (!ReceiveMore(socket, &pending)) return std::nullopt;
  }
  request.body = pending.substr(head_bytes);
  return request;
}

std::string ResponseHead(int status, const std::vector<std::string>& headers) {
  std::string head = std::format("HTTP/1.1 {} Mock\r\nDate: Sat, 31 Jan 2026 12:00:00 GMT\r\n", status);
  for (const std::string& header : headers) head += header + "\r\n";
  return head;
}

}  // namespace

std::string MockRequest::Header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

MockResponse Reply(int status, const std::string& body, const std::vector<std::string>& headers) {
  return {std::format("{}Content-Length: {}\r\n\r\n{}", ResponseHead(status, headers), body.size(), body)};
}

MockResponse ReplyAndClose(int status, const std::string& body, const std::vector<std::string>& headers) {
  return {ResponseHead(status, headers) + "Connection: close\r\n\r\n" + body, true};
}

MockResponse ErrorReply(int status, const std::string& code, const std::string& message, const std::string& more) {
  return Reply(status, "<Error><Code>" + code + "</Code><Message>" + message + "</Message>" + more + "</Error>");
}

MockServer::MockServer(Handler handler) : handler_(std::move(handler)), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (::bind(listener_, generic, size) != 0 || ::listen(listener_, 64) != 0 ||
      ::getsockname(listener_, generic, &size) != 0) {
    throw std::system_error(errno, std::generic_category(), "cannot listen on loopback");
  }
  authority_ = std::format("127.0.0.1:{}", ntohs(address.sin_port));
  acceptor_ = std::thread([this] { Accept(); });
}

MockServer::~MockServer() {
  ::shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
  for (std::thread& thread : threads_) thread.join();
  for (const int socket : sockets_) ::close(socket);
  ::close(listener_);
}

std::vector<MockRequest> MockServer::requests() const {
  const std::scoped_lock lock(mutex_);
  return requests_;
}

size_t MockServer::connections() const {
  const std::scoped_lock lock(mutex_);
  return sockets_.size();
}

void MockServer::Accept() {
  while (true) {
    const int socket = ::accept(listener_, nullptr, nullptr);
    if (socket < 0) return;
    const int on = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    const std::scoped_lock lock(mutex_);
    sockets_.push_back(socket);
    threads_.emplace_back([this, socket] { Serve(socket); });
  }
}

void MockServer::Serve(int socket) {
  while (const std::optional<MockRequest> request = ReceiveRequest(socket)) {
    {
      const std::scoped_lock lock(mutex_);
      requests_.push_back(*request);
    }
    const MockResponse response = handler_(*request);
    SendAll(socket, response.bytes);
    if (response.close) break;
  }
  ::shutdown(socket, SHUT_WR);
}

}  // namespace chronik_snapshot_s3
