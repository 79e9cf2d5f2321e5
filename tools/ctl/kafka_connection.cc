// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/kafka_connection.h"

#include <poll.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "kernel/base/endian.h"
#include "kernel/protocol/header.h"

namespace chronik::ctl {

KafkaConnection::KafkaConnection(std::string server, const ClientConfig& client, Deadline deadline)
    : server_(std::move(server)), deadline_(deadline), curl_((client.tls() ? "https://" : "http://") + server_) {
  curl_.Set(CURLOPT_PROXY, "");
  curl_.Set(CURLOPT_CONNECT_ONLY, 1L);
  curl_.Set(CURLOPT_CONNECTTIMEOUT_MS, std::max(MillisecondsLeft(), 1L));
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
      throw UntrustedCertificate("the certificate of " + server_ + " is rejected: " + why +
                                 "; check the host name, and ssl.ca.location in --client-config");
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_BAD_FUNCTION_ARGUMENT: throw Failure(kUsage, "a TLS file of --client-config cannot be used: " + why);
    case CURLE_SSL_CONNECT_ERROR:
      throw SecurityFailure("the TLS handshake with " + server_ + " failed: " + why +
                            "; does security.protocol in --client-config fit this listener?");
    default: throw Failure(kNotReachable, curl_easy_strerror(code));
  }
}

Bytes KafkaConnection::Exchange(const ByteChain& frame) {
  constexpr int32_t kResponseBytesMax = 64 << 20;
  const Bytes request = frame.Flatten();
  for (ByteView rest = request.view(); !rest.empty();) {
    size_t sent = 0;
    Check(curl_easy_send(curl_.get(), rest.data(), rest.size(), &sent), POLLOUT);
    rest = rest.subspan(sent);
  }
  const auto size = LoadBig<int32_t>(Receive(protocol::kFrameSizeBytes).data());
  if (size < 0 || size > kResponseBytesMax)
    throw ConnectionDropped(kFailed, server_ + " does not speak Kafka's protocol");
  return Receive(static_cast<size_t>(size));
}

Bytes KafkaConnection::Receive(size_t size) {
  uint8_t* out = nullptr;
  Bytes bytes = Bytes::Allocate(size, &out);
  for (size_t have = 0; have < size;) {
    size_t got = 0;
    const CURLcode code = curl_easy_recv(curl_.get(), out + have, size - have, &got);
    if (code == CURLE_OK && got == 0)
      throw ConnectionDropped(kNotReachable,
                              "the broker closed the connection without an answer; the outcome is unknown");
    Check(code, POLLIN);
    have += got;
  }
  return bytes;
}

void KafkaConnection::Check(CURLcode code, short events) const {
  if (code == CURLE_OK) return;
  if (code != CURLE_AGAIN) throw ConnectionDropped(kNotReachable, curl_easy_strerror(code));
  const long left = MillisecondsLeft();
  pollfd fd{socket_, events, 0};
  if (left <= 0 || ::poll(&fd, 1, static_cast<int>(left)) == 0)
    throw Failure(kNotReachable, "no answer in time; the outcome is unknown");
}

long KafkaConnection::MillisecondsLeft() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(deadline_ - std::chrono::steady_clock::now()).count();
}

}  // namespace chronik::ctl
