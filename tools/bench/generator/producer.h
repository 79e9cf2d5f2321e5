// SPDX-License-Identifier: Apache-2.0
// Produces to the partitions of one leader over one connection, with acks=all and idempotence.
#pragma once

#include <chrono>
#include <cstdint>

#include "tools/bench/generator/discovery.h"
#include "tools/bench/generator/request_pool.h"
#include "tools/bench/generator/totals.h"

namespace chronik::generator {

struct ProduceLimits {
  int64_t batches = 0;  // of the whole topic; batch n goes to partition n modulo their number
  int32_t in_flight = 0;
  std::chrono::steady_clock::time_point deadline;  // no further round over the partitions begins after it
  std::chrono::milliseconds round_period{};        // between the beginnings of rounds; 0: at full speed
};

// Returns when every request has been acknowledged. An error code, or an offset other than the next one of its
// partition, ends the process; so nobody else may write to the topic.
Totals Produce(const Topic& topic, const Leader& leader, const RequestPool& pool, const ProduceLimits& limits);

}  // namespace chronik::generator
