// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/connection_pool.h"

namespace chronik_sink_common {

HttpResponse ConnectionPool::Send(const HttpRequest& request, const std::stop_token& stop,
                                  std::chrono::milliseconds deadline) {
  std::unique_ptr<HttpClient> client;
  {
    const std::scoped_lock lock(mutex_);
    if (!idle_.empty()) {
      client = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (!client) client = std::make_unique<HttpClient>(settings_);
  requests_.Add();
  HttpResponse response = client->Do(request, stop, deadline);
  const std::scoped_lock lock(mutex_);
  idle_.push_back(std::move(client));
  return response;
}

}  // namespace chronik_sink_common
