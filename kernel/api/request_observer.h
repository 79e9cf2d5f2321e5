// SPDX-License-Identifier: Apache-2.0
// Lets a feature see every request when it is answered.
#pragma once

#include <optional>

#include "kernel/base/clock.h"
#include "kernel/model/partition_ref.h"

namespace chronik::api {

class Call;
struct Answer;

// Where the time of a request went, as far as its handler knows.
struct RequestTimes {
  Instant began;
  Duration long_poll{};                             // how long the client is willing to wait for records
  std::optional<model::PartitionRef> slowest = {};  // of the partitions written, with its two times
  Duration disk{};
  Duration replicas{};
};

class RequestObserver {
 public:
  virtual ~RequestObserver() = default;
  // On the call's shard, before the answer is sent. The header may not have been decoded.
  virtual void OnAnswered(const Call& call, const Answer& answer) = 0;
};

}  // namespace chronik::api
