// SPDX-License-Identifier: Apache-2.0
// Asks many partitions, each on its own shard, and gathers their outcomes.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "kernel/base/gather.h"
#include "kernel/base/scan.h"
#include "kernel/partition/shard_map.h"
#include "kernel/partition/shard_state.h"

namespace chronik::partition {

// Calls `send(i)`, which posts to a shard and returns it, for each i from `first` to below `count`. A slice waits until
// the shards have taken the previous one, because a shard runs all that has piled up in one turn.
inline void SendInSlices(Executor& here, size_t first, size_t count, UniqueFunction<Executor*(size_t)> send) {
  const size_t end = std::min(count, first + kSliceItems);
  std::vector<Executor*> targets;
  for (size_t i = first; i < end; ++i) {
    Executor* const target = send(i);
    if (end < count && std::ranges::find(targets, target) == targets.end()) targets.push_back(target);
  }
  if (end == count) return;
  ++CurrentActivity().slices;
  auto next = [&here, end, count, send = std::move(send)](const std::vector<Status>&) mutable {
    SendInSlices(here, end, count, std::move(send));
  };
  GatherAll<Status>(targets.size(), std::move(next), [&](size_t i, Callback<Status> slot) {
    CallOn(*targets[i], here, std::move(slot), [](auto answer) { answer({}); });
  });
}

inline GroupId GroupOfItem(const model::PartitionRef& partition) { return partition.group; }
GroupId GroupOfItem(const auto& item) { return item.partition.group; }

// Calls `ask(partition, item, answer)` on the shard of each item whose partition is open; the others get kNotLeader.
// Runs on `here` and calls back there, never inside the call.
template <class Item, class Outcome, class Ask>
void Scatter(ShardMap shards, Executor& here, std::vector<Item> items, Callback<std::vector<Outcome>> done, Ask ask) {
  CHRONIK_CHECK_THREAD(here);
  if (items.empty()) return AnswerOn(here, std::move(done))({});
  const size_t count = items.size();
  const auto outcomes = std::make_shared<Gather<Outcome>>(count, std::move(done));
  SendInSlices(here, 0, count, [shards, &here, items = std::move(items), outcomes, ask](size_t i) {
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
    shards.Post(GroupOfItem(items[i]),
                [item = items[i], ask, answer = AnswerOn(here, outcomes->Slot(i))](Partition* partition) mutable {
                  if (partition != nullptr) return ask(*partition, item, std::move(answer));
                  Outcome outcome;
                  outcome.error = Error{ErrorCode::kNotLeader, "the partition is not open on this broker"};
                  answer(std::move(outcome));
                });
    return &shards.of(GroupOfItem(items[i])).executor;
  });
}

}  // namespace chronik::partition
