// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/request_metrics.h"

#include <algorithm>

#include "kernel/api/table.h"
#include "kernel/protocol/errors.h"

namespace chronik::server {

void RequestMetrics::OnAnswered(int16_t api_key, Duration took, std::span<const int16_t> errors) {
  const api::ApiEntry* const api = rows_.Find(api_key);
  if (api == nullptr) return;
  std::atomic<host::Metric*>& latency = latencies_.at(static_cast<size_t>(api_key));
  if (latency == nullptr) {
    latency = &registry_.Histogram("chronik_request_seconds", "seconds",
                                   "Time from the start of a request's handling until its response is ready",
                                   {{"api", std::string(api->name)}});
  }
  latency.load()->Observe(std::chrono::duration<double>(took).count());
  for (const int16_t code : errors) {
    const std::string error(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(code)));
    registry_
        .Counter("chronik_request_errors_total", "Responses that contain this error",
                 {{"api", std::string(api->name)}, {"error", error}})
        .Increment();
  }
}

}  // namespace chronik::server
