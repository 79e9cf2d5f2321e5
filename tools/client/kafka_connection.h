// SPDX-License-Identifier: Apache-2.0
// A blocking connection to a Kafka listener. libcurl resolves the name, connects and does TLS; it sends nothing of its
// own. Every error is thrown as a Failure.
#pragma once

#include <chronik/sdk/curl_transfer.h>

#include <atomic>
#include <chrono>
#include <format>
#include <optional>
#include <string>

#include "kernel/base/bytes.h"
#include "kernel/protocol/header.h"
#include "tools/client/client_config.h"
#include "tools/client/failure.h"

namespace chronik::client {

extern const char* const kClientId;  // defined by each program

// The size, the header and the body of a request, in one block.
template <class Request>
Bytes EncodeRequest(const Request& request, int16_t version, int32_t correlation_id) {
  return protocol::EncodeRequestFrame({Request::kApiKey, version, correlation_id, kClientId}, request).Flatten();
}

// For a connection without a deadline.
struct Patience {
  std::chrono::milliseconds each_wait = std::chrono::minutes(2);
  const std::atomic<bool>* interrupted = nullptr;  // ends all waits once it is true
};

class KafkaConnection {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  // Does not authenticate with SASL. Failure(kNotReachable) if there is no connection by the deadline.
  explicit KafkaConnection(std::string server, const ClientConfig& client = {}, std::optional<Deadline> deadline = {},
                           Patience patience = {});
  KafkaConnection(const KafkaConnection&) = delete;
  KafkaConnection& operator=(const KafkaConnection&) = delete;

  const std::string& server() const { return server_; }
  // These two also limit other work that the connection waits for.
  long MillisecondsLeft() const;
  const std::atomic<bool>* interrupted() const { return patience_.interrupted; }

  template <class Response, class Request>
  Response Call(const Request& request, int16_t version = Request::kHighestVersion) {
    Write(EncodeRequest(request, version, NextCorrelationId()));
    return Receive<Response>(version);
  }

  // For pipelined requests, whose responses must carry the ids in the same order.
  int32_t NextCorrelationId() { return requests_++; }
  int32_t in_flight() const { return requests_ - responses_; }
  // With `more`, the bytes may wait for those of the next call.
  void Write(ByteView bytes, bool more = false);
  template <class Response>
  Response Receive(int16_t version) {
    BeginResponse();
    protocol::Reader reader(ReadBytes(remaining_));
    if (protocol::ResponseHeaderVersion(Response::kApiKey, version) > 0) reader.SkipTaggedFields();
    Response response;
    if (const Status status = response.Decode(reader, version); !status.ok())
      Reject(std::format("a malformed {}: {}", Response::kName, status.error().message));
    return response;
  }

  // For a response that is read piece by piece. Reads its size and correlation id.
  void BeginResponse();
  size_t remaining() const { return remaining_; }
  void Read(MutableByteView into) { Take(into.data(), into.size()); }
  Bytes ReadBytes(size_t size);

  // These two copy nothing, and so cannot be used with TLS.
  void WriteFile(int file, size_t offset, size_t size);
  void Skip(size_t size) { Take(nullptr, size); }

 private:
  void ConfigureTls(const ClientConfig& client);
  void CheckConnected(CURLcode code) const;
  void Take(uint8_t* into, size_t size);
  // The bytes that a system call or libcurl has moved. If it would block, waits for `events` and returns 0.
  size_t Moved(int64_t result, short events) const;
  size_t MovedByTls(CURLcode code, size_t bytes, short events) const;
  void Await(short events) const;
  [[noreturn]] void Reject(const std::string& what) const;

  const std::string server_;
  const std::optional<Deadline> deadline_;
  const Patience patience_;
  const bool tls_;
  int32_t requests_ = 0;
  int32_t responses_ = 0;
  size_t remaining_ = 0;
  sdk::CurlTransfer curl_;
  curl_socket_t socket_ = CURL_SOCKET_BAD;
};

}  // namespace chronik::client
