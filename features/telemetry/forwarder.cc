// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/forwarder.h"

#include <chrono>
#include <utility>

#include "kernel/base/invariant.h"
#include "kernel/base/printable.h"

namespace chronik::telemetry {

Forwarder::Forwarder(Executor& worker, Deliver deliver, size_t bytes_max, host::MetricsRegistry& metrics)
    : worker_(worker),
      deliver_(std::move(deliver)),
      bytes_max_(bytes_max),
      delivered_(
          metrics.Counter("chronik_telemetry_delivered_total", "Pushes of client metrics that their receiver took")),
      dropped_(metrics.Counter("chronik_telemetry_dropped_total",
                               "Pushes of client metrics that were accepted, and not delivered")) {}

void Forwarder::Add(Labels client, Bytes otlp) {
  constexpr size_t kLabelBytes = 128;
  size_t bytes = otlp.size();
  for (const auto& [name, value] : client) bytes += kLabelBytes + value.size();
  const std::scoped_lock lock(mutex_);
  if (bytes_ > 0 && bytes_ + bytes > bytes_max_) {
    problem_ = problem_.value_or("the receiver is too slow");
    problem_at_ = worker_.Now();
    return dropped_.Increment();
  }
  bytes_ += bytes;
  worker_.Post(
      [this, bytes, client = std::move(client), otlp = std::move(otlp)] { Finish(bytes, deliver_(client, otlp)); });
}

void Forwarder::Finish(size_t bytes, const Status& delivered) {
  const std::scoped_lock lock(mutex_);
  CHRONIK_CHECK(bytes <= bytes_) << "a push was not counted";
  bytes_ -= bytes;
  (delivered.ok() ? delivered_ : dropped_).Increment();
  if (delivered.ok() && bytes_ <= bytes_max_ / 2) problem_.reset();
  if (delivered.ok() || delivered.error().code == ErrorCode::kInvalidRecord) return;
  problem_ = Printable(delivered.error().message);
  problem_at_ = worker_.Now();
}

std::optional<std::string> Forwarder::problem() const {
  constexpr std::chrono::minutes kProblemMemory{10};
  const std::scoped_lock lock(mutex_);
  return problem_ && worker_.Now() - problem_at_ < kProblemMemory ? problem_ : std::nullopt;
}

}  // namespace chronik::telemetry
