// SPDX-License-Identifier: Apache-2.0
// A connection to a Kafka listener. libcurl resolves the name, connects and does TLS; it sends nothing of its own.
#pragma once

#include <chronik/sdk/curl_transfer.h>

#include <chrono>
#include <string>

#include "kernel/base/bytes.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

// TLS or SASL failed, or the listener needs other security settings. Another attempt would fail too.
class SecurityFailure : public Failure {
 public:
  explicit SecurityFailure(const std::string& message) : Failure(kFailed, message) {}
};

// The peer accepted the connection, and then closed it or sent something that is not Kafka's protocol.
class ConnectionDropped : public Failure {
 public:
  using Failure::Failure;
};

// TLS is spoken, but the broker's certificate is not trusted or names another host.
class UntrustedCertificate : public SecurityFailure {
 public:
  using SecurityFailure::SecurityFailure;
};

class KafkaConnection {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  // Does not authenticate with SASL. Failure(kNotReachable) if there is no connection by the deadline.
  KafkaConnection(std::string server, const ClientConfig& client, Deadline deadline);
  KafkaConnection(const KafkaConnection&) = delete;
  KafkaConnection& operator=(const KafkaConnection&) = delete;

  // Sends a request frame and returns the response without its size.
  Bytes Exchange(const ByteChain& frame);
  const std::string& server() const { return server_; }

 private:
  void ConfigureTls(const ClientConfig& client);
  void CheckConnected(CURLcode code) const;
  Bytes Receive(size_t size);
  // Waits for the socket after CURLE_AGAIN, and throws after any other error.
  void Check(CURLcode code, short events) const;
  long MillisecondsLeft() const;

  const std::string server_;
  const Deadline deadline_;
  sdk::CurlTransfer curl_;
  curl_socket_t socket_ = CURL_SOCKET_BAD;
};

}  // namespace chronik::ctl
