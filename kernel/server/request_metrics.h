// SPDX-License-Identifier: Apache-2.0
// Latency and errors of Kafka requests by API. An API has series from its first request on.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <span>

#include "kernel/api/rows.h"
#include "kernel/base/clock.h"
#include "kernel/host/metrics.h"

namespace chronik::server {

class RequestMetrics {
 public:
  RequestMetrics(const api::Rows& rows, host::MetricsRegistry& registry) : rows_(rows), registry_(registry) {}

  // Any thread. Keys that the broker does not serve are ignored, so clients cannot create series.
  void OnAnswered(int16_t api_key, Duration took, std::span<const int16_t> errors);

 private:
  static constexpr size_t kApiKeys = 128;

  const api::Rows& rows_;
  host::MetricsRegistry& registry_;
  std::array<std::atomic<host::Metric*>, kApiKeys> latencies_{};
};

}  // namespace chronik::server
