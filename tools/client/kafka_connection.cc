// SPDX-License-Identifier: Apache-2.0
#include "tools/client/kafka_connection.h"

#include <chronik/sdk/http_policy.h>
#include <poll.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <format>
#include <utility>

#include "kernel/base/endian.h"
#include "kernel/base/invariant.h"

namespace chronik::client {

KafkaConnection::KafkaConnection(std::string server, const ClientConfig& client, std::optional<Deadline> deadline,
                                 Patience patience)
    : server_(std::move(server)),
      deadline_(deadline),
      patience_(patience),
      tls_(client.tls()),
      curl_((client.tls() ? "https://" : "http://") + server_) {
  const std::chrono::milliseconds left(std::max(MillisecondsLeft(), 1L));
  sdk::HttpPolicy{.connect_timeout = left, .interrupted = patience.interrupted}.Apply(curl_, server_);
  curl_.Set(CURLOPT_CONNECT_ONLY, 1L);
  if (client.tls()) ConfigureTls(client);
  CheckConnected(curl_easy_perform(curl_.get()));
  curl_easy_getinfo(curl_.get(), CURLINFO_ACTIVESOCKET, &socket_);
}

// libcurl verifies the certificate and the host name by default.
void KafkaConnection::ConfigureTls(const ClientConfig& client) {
  curl_.Set(CURLOPT_SSL_ENABLE_ALPN, 0L);
  if (!client.checks_host_name) curl_.Set(CURLOPT_SSL_VERIFYHOST, 0L);
  if (!client.ca_location.empty()) {
    // Setting both options removes the system's authorities.
    std::error_code ignored;
    const bool directory = std::filesystem::is_directory(client.ca_location, ignored);
    curl_.Set(CURLOPT_CAINFO, directory ? nullptr : client.ca_location.c_str());
    curl_.Set(CURLOPT_CAPATH, directory ? client.ca_location.c_str() : nullptr);
  }
  if (client.certificate_location.empty()) return;
  curl_.Set(CURLOPT_SSLCERT, client.certificate_location.c_str());
  curl_.Set(CURLOPT_SSLKEY, client.key_location.c_str());
}

void KafkaConnection::CheckConnected(CURLcode code) const {
  const std::string why = curl_.Explain(code);
  switch (code) {
    case CURLE_OK: return;
    case CURLE_PEER_FAILED_VERIFICATION:
      throw UntrustedCertificate(std::format(
          "the certificate of {} is rejected: {}; check the host name, and ssl.ca.location in --client-config", server_,
          why));
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_BAD_FUNCTION_ARGUMENT: throw Failure(kUsage, "a TLS file of --client-config cannot be used: " + why);
    case CURLE_SSL_CONNECT_ERROR:
      throw SecurityFailure(std::format(
          "the TLS handshake with {} failed: {}; does security.protocol in --client-config fit this listener?", server_,
          why));
    default: throw Failure(kNotReachable, curl_easy_strerror(code));
  }
}

void KafkaConnection::Write(ByteView bytes, bool more) {
  for (size_t sent = 0; !bytes.empty(); bytes = bytes.subspan(sent)) {
    if (tls_) {
      const CURLcode code = curl_easy_send(curl_.get(), bytes.data(), bytes.size(), &sent);
      sent = MovedByTls(code, sent, POLLOUT);
    } else {
      sent = Moved(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | (more ? MSG_MORE : 0)), POLLOUT);
    }
  }
}

void KafkaConnection::WriteFile(int file, size_t offset, size_t size) {
  CHRONIK_CHECK(!tls_);
  auto position = static_cast<off_t>(offset);
  while (size > 0) size -= Moved(::sendfile(socket_, file, &position, size), POLLOUT);
}

void KafkaConnection::BeginResponse() {
  constexpr int32_t kResponseBytesMax = 256 << 20;
  if (remaining_ != 0) Reject(std::format("{} surplus bytes in a response", remaining_));
  std::array<uint8_t, 8> head{};
  remaining_ = head.size();
  Read(head);
  const auto size = LoadBig<int32_t>(head.data());
  const auto id = LoadBig<int32_t>(head.data() + 4);
  if (size < 4 || size > kResponseBytesMax)
    throw ConnectionDropped(kFailed, server_ + " does not speak Kafka's protocol");
  if (id != responses_) Reject(std::format("correlation id {}, expected {}", id, responses_));
  ++responses_;
  remaining_ = static_cast<size_t>(size) - 4;
}

Bytes KafkaConnection::ReadBytes(size_t size) {
  uint8_t* memory = nullptr;
  Bytes bytes = Bytes::Allocate(size, &memory);
  Read({memory, size});
  return bytes;
}

void KafkaConnection::Take(uint8_t* into, size_t size) {
  if (size > remaining_) Reject("a response that is shorter than its content");
  remaining_ -= size;
  for (size_t done = 0, got = 0; done < size; done += got) {
    if (tls_) {
      CHRONIK_CHECK(into != nullptr);
      const CURLcode code = curl_easy_recv(curl_.get(), into + done, size - done, &got);
      got = MovedByTls(code, got, POLLIN);
    } else if (into != nullptr) {
      got = Moved(::recv(socket_, into + done, size - done, 0), POLLIN);
    } else {  // not recv(), which sanitizers take for a write to the null buffer
      got = Moved(::syscall(SYS_recvfrom, socket_, nullptr, size - done, MSG_TRUNC, nullptr, nullptr), POLLIN);
    }
  }
}

size_t KafkaConnection::Moved(int64_t result, short events) const {
  if (result > 0) return static_cast<size_t>(result);
  if (result == 0)
    throw ConnectionDropped(kNotReachable,
                            "the broker closed the connection without an answer; the outcome is unknown");
  if (errno != EAGAIN && errno != EINTR) throw ConnectionDropped(kNotReachable, std::strerror(errno));
  Await(events);
  return 0;
}

size_t KafkaConnection::MovedByTls(CURLcode code, size_t bytes, short events) const {
  if (code == CURLE_OK) return Moved(static_cast<int64_t>(bytes), events);
  if (code != CURLE_AGAIN) throw ConnectionDropped(kNotReachable, curl_easy_strerror(code));
  Await(events);
  return 0;
}

void KafkaConnection::Await(short events) const {
  constexpr long kSliceMs = 100;
  pollfd fd{socket_, events, 0};
  for (long left = MillisecondsLeft(); left > 0; left -= kSliceMs) {
    if (patience_.interrupted != nullptr && *patience_.interrupted) break;
    if (::poll(&fd, 1, static_cast<int>(std::min(left, kSliceMs))) != 0) return;
  }
  throw Failure(kNotReachable, "no answer in time; the outcome is unknown");
}

void KafkaConnection::Reject(const std::string& what) const { throw Failure(kFailed, server_ + " sent " + what); }

long KafkaConnection::MillisecondsLeft() const {
  const auto left = deadline_ ? *deadline_ - std::chrono::steady_clock::now() : patience_.each_wait;
  return std::chrono::duration_cast<std::chrono::milliseconds>(left).count();
}

}  // namespace chronik::client
