// SPDX-License-Identifier: Apache-2.0
// One shard's requests that wait for elections (decision 55).
#pragma once

#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/base/timer.h"

namespace chronik::broker {

class ElectionWaiters {
 public:
  static constexpr std::chrono::milliseconds kPollInterval{10};
  static constexpr std::chrono::milliseconds kWaitMax{400};
  // After a wait in vain, no request waits for this long: it would hold up the responses behind it.
  static constexpr std::chrono::seconds kBackoff{30};

  ElectionWaiters(Executor& executor, std::function<bool(GroupId)> has_leader)
      : executor_(executor), has_leader_(std::move(has_leader)) {}

  // `done` never runs inside the call.
  void Await(std::vector<GroupId> groups, Task done);

 private:
  struct Waiter {
    std::vector<GroupId> leaderless;
    Instant deadline;
    Task done;
  };

  void Poll();

  Executor& executor_;
  const std::function<bool(GroupId)> has_leader_;
  std::vector<Waiter> waiters_;
  Instant backoff_end_ = Instant::min();
  Timer timer_{executor_};
};

}  // namespace chronik::broker
