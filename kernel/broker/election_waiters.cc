// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/election_waiters.h"

namespace chronik::broker {

void ElectionWaiters::Await(std::vector<GroupId> groups, Task done) {
  if (executor_.Now() < backoff_end_) return executor_.Post(std::move(done));
  waiters_.push_back({std::move(groups), executor_.Now() + kWaitMax, std::move(done)});
  if (!timer_.pending()) timer_.Start(kPollInterval, [this] { Poll(); });
}

void ElectionWaiters::Poll() {
  const Instant now = executor_.Now();
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    while (!waiter.leaderless.empty() && has_leader_(waiter.leaderless.back())) waiter.leaderless.pop_back();
    if (!waiter.leaderless.empty() && now >= waiter.deadline) backoff_end_ = now + kBackoff;
    if (waiter.leaderless.empty() || now < backoff_end_) {
      executor_.Post(std::move(waiter.done));
    } else {
      waiters_.push_back(std::move(waiter));
    }
  }
  if (!waiters_.empty()) timer_.Start(kPollInterval, [this] { Poll(); });
}

}  // namespace chronik::broker
