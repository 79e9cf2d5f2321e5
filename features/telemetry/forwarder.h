// SPDX-License-Identifier: Apache-2.0
// Takes pushes to their receiver through a bounded queue. No client waits for it: a push that does not fit, or that the
// receiver fails to take, is dropped and counted. Thread-safe.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "features/telemetry/pure/subscriptions.h"
#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/host/metrics.h"

namespace chronik::telemetry {

class Forwarder {
 public:
  // Runs on the worker, and may block. kInvalidRecord blames the push, and any other error the receiver.
  using Deliver = std::function<Status(const Labels& client, ByteView otlp)>;

  // `worker` must end before this object does. An empty queue takes one push of any size.
  Forwarder(Executor& worker, Deliver deliver, size_t bytes_max, host::MetricsRegistry& metrics);

  void Add(Labels client, Bytes otlp);
  // Why pushes were dropped in the last ten minutes, unless the receiver has caught up since.
  std::optional<std::string> problem() const;

 private:
  void Finish(size_t bytes, const Status& delivered);

  Executor& worker_;
  const Deliver deliver_;
  const size_t bytes_max_;
  host::Metric& delivered_;
  host::Metric& dropped_;

  mutable std::mutex mutex_;
  size_t bytes_ = 0;
  std::optional<std::string> problem_;
  Instant problem_at_;
};

}  // namespace chronik::telemetry
