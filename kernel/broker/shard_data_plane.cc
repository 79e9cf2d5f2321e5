// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/shard_data_plane.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "features/queues/queues.h"
#include "features/queues/share_fetch.h"
#include "kernel/base/gather.h"
#include "kernel/base/scan.h"
#include "kernel/partition/fetch_operation.h"
#include "kernel/partition/produce_operation.h"

namespace chronik::broker {
namespace {

GroupId GroupOf(const model::PartitionRef& partition) { return partition.group; }
GroupId GroupOf(const auto& item) { return item.partition.group; }

template <class Outcome>
Outcome NotLeader(const char* why) {
  Outcome outcome;
  outcome.error = Error{ErrorCode::kNotLeader, why};
  return outcome;
}

// Calls `send(i)`, which posts to a shard and returns it, for each i from `first` to below `count`. A slice waits until
// the shards have taken the previous one, because a shard runs all that has piled up in one turn.
void SendInSlices(Executor& here, size_t first, size_t count, UniqueFunction<Executor*(size_t)> send) {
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

}  // namespace

void ShardDataPlane::Produce(model::ProduceRequest request, Callback<std::vector<model::ProduceOutcome>> done) {
  CHRONIK_CHECK_THREAD(here_.executor);
  std::make_shared<partition::ProduceOperation>(shards_, here_, std::move(request), std::move(done))->Start();
}

void ShardDataPlane::Fetch(model::FetchRequest request, Callback<std::vector<model::FetchOutcome>> done) {
  CHRONIK_CHECK_THREAD(here_.executor);
  std::make_shared<partition::FetchOperation>(shards_, here_, std::move(request), std::move(done))->Start();
}

// Calls `ask(partition, item, answer)` on the shard of each item whose partition is open.
template <class Item, class Outcome, class Ask>
void ShardDataPlane::Scatter(std::vector<Item> items, Callback<std::vector<Outcome>> done, Ask ask) {
  CHRONIK_CHECK_THREAD(here_.executor);
  if (items.empty()) return AnswerOn(here_.executor, std::move(done))({});
  const size_t count = items.size();
  const auto outcomes = std::make_shared<Gather<Outcome>>(count, std::move(done));
  SendInSlices(here_.executor, 0, count, [this, items = std::move(items), outcomes, ask](size_t i) {
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
    shards_.Post(GroupOf(items[i]), [item = items[i], ask, answer = AnswerOn(here_.executor, outcomes->Slot(i))](
                                        partition::Partition* partition) mutable {
      if (partition != nullptr) return ask(*partition, item, std::move(answer));
      answer(NotLeader<Outcome>("the partition is not open on this broker"));
    });
    return &shards_.of(GroupOf(items[i])).executor;
  });
}

void ShardDataPlane::ListOffsets(std::vector<model::ListOffsetItem> items,
                                 Callback<std::vector<model::ListOffsetOutcome>> done) {
  Scatter(std::move(items), std::move(done), [](auto& partition, const auto& item, auto answer) {
    partition.reader().ListOffset(item, std::move(answer));
  });
}

void ShardDataPlane::OffsetForLeaderEpoch(std::vector<model::EpochQuery> items,
                                          Callback<std::vector<model::EpochOutcome>> done) {
  Scatter(std::move(items), std::move(done), [](auto& partition, const auto& item, auto answer) {
    answer(partition.reader().OffsetForLeaderEpoch(item));
  });
}

void ShardDataPlane::DeleteRecords(std::vector<model::DeleteRecordsItem> items,
                                   Callback<std::vector<model::DeleteRecordsOutcome>> done) {
  Scatter(std::move(items), std::move(done), [](auto& partition, const auto& item, auto answer) {
    partition.retention().DeleteRecords(item.before, item.patience, std::move(answer));
  });
}

void ShardDataPlane::DescribeProducers(std::vector<model::PartitionRef> partitions,
                                       Callback<std::vector<model::ProducersOutcome>> done) {
  Scatter(std::move(partitions), std::move(done), [](auto& partition, const auto&, auto answer) {
    if (partition.reader().CheckReadable(-1, true).ok())
      return answer({std::nullopt, partition.context().state.producers().Describe()});
    answer(NotLeader<model::ProducersOutcome>("this broker neither leads the partition nor follows its leader"));
  });
}

void ShardDataPlane::ShareFetch(model::ShareFetchRequest request,
                                Callback<std::vector<model::ShareFetchOutcome>> done) {
  CHRONIK_CHECK_THREAD(here_.executor);
  std::make_shared<queues::ShareFetch>(queues_, here_.executor, std::move(request), std::move(done))->Start();
}

void ShardDataPlane::ShareAcknowledge(std::vector<model::ShareAcknowledgeItem> items,
                                      Callback<std::vector<model::ShareAcknowledgeOutcome>> done) {
  Scatter(std::move(items), std::move(done), [&queues = queues_](auto&, const auto& item, auto answer) {
    const auto queue = queues.Open(item.partition.group, item.group);
    if (!queue.ok()) return answer({queue.error()});
    (*queue)->Acknowledge(item,
                          [answer = std::move(answer)](const Status& status) mutable { answer({ErrorOf(status)}); });
  });
}

}  // namespace chronik::broker
