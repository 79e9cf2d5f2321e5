// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/recovery_throttle.h"

#include <algorithm>
#include <utility>

namespace chronik::replica {
namespace {

constexpr Duration kShortestWait = std::chrono::milliseconds(1);
constexpr Duration kLongestWait = std::chrono::milliseconds(100);  // a rate may be raised, or another stream may come

}  // namespace

void RecoveryThrottle::Ask(const void* who, GroupId group, NodeId to, Task go) {
  const RecoveryStream stream = limits_.StreamOf(group, to);
  const auto is_ready = [this](const auto& other) {
    return limits_.Delay(other.first, executor_.Now()) == Duration(0);
  };
  const bool overtakes = waiting_.contains(stream) || std::ranges::any_of(waiting_, is_ready);
  if (!overtakes && limits_.Delay(stream, executor_.Now()) == Duration(0)) return go();
  waiting_[stream].push_back({who, std::move(go)});
  if (!timer_.pending()) WaitForTokens();
}

void RecoveryThrottle::Forget(const void* who) {
  for (auto& [stream, queue] : waiting_) std::erase_if(queue, [who](const Waiting& one) { return one.who == who; });
  std::erase_if(waiting_, [](const auto& stream) { return stream.second.empty(); });
}

void RecoveryThrottle::WaitForTokens() {
  if (waiting_.empty()) return;
  Duration wait = kLongestWait;
  for (const auto& [stream, queue] : waiting_) wait = std::min(wait, limits_.Delay(stream, executor_.Now()));
  timer_.Start(std::max(wait, kShortestWait), [this] {
    ServeNext();
    WaitForTokens();
  });
}

// One at a time, because only what it reads tells how much it took. The streams take turns.
void RecoveryThrottle::ServeNext() {
  auto next = waiting_.upper_bound(last_served_);
  for (size_t tried = 0; tried < waiting_.size(); ++tried, ++next) {
    if (next == waiting_.end()) next = waiting_.begin();
    if (limits_.Delay(next->first, executor_.Now()) > Duration(0)) continue;
    last_served_ = next->first;
    Task go = std::move(next->second.front().go);
    next->second.pop_front();
    if (next->second.empty()) waiting_.erase(next);
    return go();
  }
}

}  // namespace chronik::replica
