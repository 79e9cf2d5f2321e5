// SPDX-License-Identifier: Apache-2.0
// What is configured of transaction coordinators. The names in comments are Kafka's.
#pragma once

#include <chrono>
#include <cstddef>

#include "kernel/base/clock.h"

namespace chronik::txn {

struct Options {
  std::chrono::milliseconds max_timeout = std::chrono::minutes(15);      // transaction.max.timeout.ms
  std::chrono::milliseconds id_expiration = std::chrono::hours(24 * 7);  // transactional.id.expiration.ms
  Duration abort_interval = std::chrono::seconds(10);                    // transaction.abort.timed.out.transaction.
                                                                         //   cleanup.interval.ms
  Duration expiry_interval = std::chrono::hours(1);                      // transaction.remove.expired.transaction.
                                                                         //   cleanup.interval.ms
  size_t max_ids = SIZE_MAX;                                             // of this coordinator; its log may hold more
  size_t max_partitions = 100000;                                        // ours: of one transaction
  size_t renewal_bytes = 1u << 20;                                       // written anew at once, about
};

}  // namespace chronik::txn
