// SPDX-License-Identifier: Apache-2.0
#include "features/queues/holdings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/base/invariant.h"

namespace chronik::queues {

void Holdings::Update(std::span<const share::Holding> before, std::span<const share::Holding> after) {
  if (std::ranges::equal(before, after)) return;
  std::vector<Task> due;
  std::unique_lock lock(mutex_);
  const auto count = [&](const share::Holding& holding, int step) {
    Member& member = members_[holding.holder];
    member.holdings += step;
    member.last_deliveries += holding.last ? step : 0;
    CHRONIK_CHECK(member.last_deliveries >= 0 && member.last_deliveries <= member.holdings) << "a lock ends twice";
    if (member.holdings > 0) return;
    if (member.on_free) due.push_back(std::move(member.on_free));
    members_.erase(holding.holder);
  };
  for (const share::Holding& holding : after) {
    if (!std::ranges::binary_search(before, holding)) count(holding, 1);
  }
  for (const share::Holding& holding : before) {
    if (!std::ranges::binary_search(after, holding)) count(holding, -1);
  }
  lock.unlock();
  for (Task& task : due) task();
}

bool Holdings::MayTake(share::Holding wanted, Task on_free) {
  const std::scoped_lock lock(mutex_);
  const auto member = members_.find(wanted.holder);
  if (member == members_.end() || (!wanted.last && member->second.last_deliveries == 0)) return true;
  member->second.on_free = std::move(on_free);
  return false;
}

}  // namespace chronik::queues
