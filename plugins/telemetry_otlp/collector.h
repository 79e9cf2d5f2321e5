// SPDX-License-Identifier: Apache-2.0
// The client of one collector's OTLP/HTTP endpoint. It keeps its connection, and follows no redirect. Nothing is
// retried: the metrics are deltas, and would count twice.
#pragma once

#include <chronik/sdk/client_metrics.h>
#include <chronik/sdk/curl_tls.h>
#include <chronik/sdk/curl_transfer.h>

#include <atomic>
#include <string>
#include <string_view>

namespace chronik_telemetry_otlp {

namespace sdk = chronik::sdk;

class Collector {
 public:
  static void Validate(sdk::Host& host);
  explicit Collector(sdk::Host& host);

  // Checks the files, and does not connect.
  void Start(sdk::NoSink /*sink*/);
  void Stop(uint64_t /*timeout_ns*/) {}

  void Deliver(sdk::ClientLabels labels, std::string_view otlp);
  // libcurl notices it within a second.
  void Interrupt() noexcept { interrupted_ = true; }

 private:
  // Returns the HTTP status. Throws if there is none.
  long Post(const std::string& body);

  const std::string url_;
  const std::string headers_file_;
  std::atomic<bool> interrupted_{false};
  sdk::CurlTls tls_;
  sdk::CurlTransfer transfer_;
};

}  // namespace chronik_telemetry_otlp
