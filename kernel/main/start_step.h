// SPDX-License-Identifier: Apache-2.0
// For the steps of a start that the main thread takes through a broker that serves already.
#pragma once

#include <poll.h>

#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "kernel/base/clock.h"
#include "kernel/base/result.h"

namespace chronik::main {

// Calls `work(done)` on the shard, and waits for the value that it passes to `done`.
template <class T, class Work>
T AwaitOnShard(Executor& shard, Work work) {
  const auto promise = std::make_shared<std::promise<T>>();
  std::future<T> future = promise->get_future();
  shard.Post([work, promise] { work([promise](T value) { promise->set_value(std::move(value)); }); });
  return future.get();
}

// Repeats `attempt` for a minute, as long as it fails with another error than kConfig. Returns success early if
// `stop_event` becomes readable. `key` is the setting that asks for the step.
template <class Attempt>
Status RetryStartStep(const std::string& key, int stop_event, Attempt attempt) {
  constexpr std::chrono::seconds kTimeout{60};
  constexpr int kPauseMs = 200;
  const auto deadline = std::chrono::steady_clock::now() + kTimeout;
  for (;;) {
    Status done = attempt();
    if (done.ok() || done.error().code == ErrorCode::kConfig) return done;
    if (std::chrono::steady_clock::now() >= deadline)
      return Error{done.error().code, key + ": " + done.error().message};
    if (pollfd stop{stop_event, POLLIN, 0}; ::poll(&stop, 1, kPauseMs) > 0) return {};
  }
}

}  // namespace chronik::main
