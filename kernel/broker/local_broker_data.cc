// SPDX-License-Identifier: Apache-2.0
// What clients ask of partitions: produce, fetch, offsets. Each request is taken to the shards of its partitions and
// back.
#include <algorithm>
#include <utility>

#include "kernel/broker/local_broker.h"
#include "kernel/partition/fetch_operation.h"
#include "kernel/partition/produce_operation.h"

namespace chronik::broker {

model::LeaderInfo LocalBroker::leader(ShardId here, GroupId group) const {
  const auto found = shard(here).leaders.find(group);
  return found == shard(here).leaders.end() ? model::LeaderInfo{} : found->second;
}

const replica::Replica* LocalBroker::replica(GroupId group) const {
  if (group == kMetaGroup) return metadata_ ? &metadata_->replica() : nullptr;
  const partition::Partition* const partition = map_.of(group).Find(group);
  return partition != nullptr ? &partition->replica() : nullptr;
}

void LocalBroker::Produce(ShardId here, model::ProduceRequest request,
                          Callback<std::vector<model::ProduceOutcome>> done) {
  std::make_shared<partition::ProduceOperation>(map_, shard(here), std::move(request), std::move(done))->Start();
}

void LocalBroker::Fetch(ShardId here, model::FetchRequest request, Callback<std::vector<model::FetchOutcome>> done) {
  std::make_shared<partition::FetchOperation>(map_, shard(here), std::move(request), std::move(done))->Start();
}

// Asks each item's partition on its own shard: `ask(partition, item, answer)`, partition null if it is not open here.
// The answers are gathered on `here`.
template <class Item, class Outcome, class Ask>
void LocalBroker::Scatter(ShardId here, std::vector<Item> items, Callback<std::vector<Outcome>> done, Ask ask) {
  struct Gather {
    std::vector<Outcome> outcomes;
    size_t missing;
    Callback<std::vector<Outcome>> done;
  };
  auto gather = std::make_shared<Gather>(Gather{std::vector<Outcome>(items.size()), items.size(), std::move(done)});
  Executor& home_executor = shard(here).executor;
  if (items.empty()) return home_executor.Post([gather] { gather->done({}); });
  for (size_t i = 0; i < items.size(); ++i) {
    partition::ShardState& target = map_.of(items[i].partition.group);
    target.executor.Post([&target, &home_executor, item = items[i], i, gather, ask] {
      ask(target.Find(item.partition.group), item, [&home_executor, i, gather](Outcome outcome) {
        home_executor.Post([i, gather, outcome = std::move(outcome)]() mutable {
          gather->outcomes[i] = std::move(outcome);
          if (--gather->missing == 0) gather->done(std::move(gather->outcomes));
        });
      });
    });
  }
}

void LocalBroker::ListOffsets(ShardId here, std::vector<model::ListOffsetItem> items,
                              Callback<std::vector<model::ListOffsetOutcome>> done) {
  Scatter(here, std::move(items), std::move(done),
          [](partition::Partition* partition, const model::ListOffsetItem& item,
             Callback<model::ListOffsetOutcome> answer) {
            if (partition != nullptr) return partition->ListOffset(item, std::move(answer));
            model::ListOffsetOutcome missing;
            missing.error = Error{ErrorCode::kNotLeader, "the partition is not open on this broker"};
            answer(std::move(missing));
          });
}

void LocalBroker::OffsetForLeaderEpoch(ShardId here, std::vector<model::EpochQuery> items,
                                       Callback<std::vector<model::EpochOutcome>> done) {
  Scatter(here, std::move(items), std::move(done),
          [](partition::Partition* partition, const model::EpochQuery& item, Callback<model::EpochOutcome> answer) {
            if (partition != nullptr) return answer(partition->OffsetForLeaderEpoch(item));
            model::EpochOutcome missing;
            missing.error = Error{ErrorCode::kNotLeader, "the partition is not open on this broker"};
            answer(std::move(missing));
          });
}

void LocalBroker::DeleteRecords(ShardId here, std::vector<model::DeleteRecordsItem> items,
                                Callback<std::vector<model::DeleteRecordsOutcome>> done) {
  Scatter(here, std::move(items), std::move(done),
          [](partition::Partition* partition, const model::DeleteRecordsItem& item,
             Callback<model::DeleteRecordsOutcome> answer) {
            if (partition != nullptr) return partition->DeleteRecords(item.before, std::move(answer));
            answer({Error{ErrorCode::kNotLeader, "the partition is not open on this broker"}, Offset(-1)});
          });
}

}  // namespace chronik::broker
