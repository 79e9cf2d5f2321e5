// SPDX-License-Identifier: Apache-2.0
// Sends each request on an idle connection, or on a new one. Thread-safe.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "plugins/sink_common/http_client.h"

namespace chronik_sink_common {

class ConnectionPool {
 public:
  ConnectionPool(const chronik::sdk::Host& host, chronik::sdk::Counter requests)
      : settings_(HttpClient::SettingsOf(host)), requests_(requests) {}

  // See HttpClient::Do.
  HttpResponse Send(const HttpRequest& request, const std::stop_token& stop, std::chrono::milliseconds deadline = {});

 private:
  const HttpClient::Settings settings_;
  const chronik::sdk::Counter requests_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<HttpClient>> idle_;
};

}  // namespace chronik_sink_common
