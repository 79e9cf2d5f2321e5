// SPDX-License-Identifier: Apache-2.0
// Work that a Service finishes during an orderly stop, while the replicas still run. The service inherits this too.
#pragma once

#include <cstdint>

#include "kernel/base/async.h"
#include "kernel/base/clock.h"
#include "kernel/base/result.h"

namespace chronik::broker {

class StopDuty {
 public:
  enum class Step : uint8_t {
    kBeforeHandOver,  // the node still serves; a failure does not count
    kAfterClients,    // no client is left; a failure gives the stop an exit code
  };

  virtual ~StopDuty() = default;
  // Shard 0. Gives up after about `timeout`, with an error that names what is left.
  virtual void Finish(Step step, Duration timeout, Callback<Status> done) = 0;
};

}  // namespace chronik::broker
