// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/shard_data_plane.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/base/scan.h"
#include "kernel/partition/fetch_operation.h"
#include "kernel/partition/produce_operation.h"
#include "kernel/partition/scatter.h"

namespace chronik::broker {
namespace {

template <class Outcome>
Outcome NotLeader(const char* why) {
  Outcome outcome;
  outcome.error = Error{ErrorCode::kNotLeader, why};
  return outcome;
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

void ShardDataPlane::ListOffsets(std::vector<model::ListOffsetItem> items,
                                 Callback<std::vector<model::ListOffsetOutcome>> done) {
  partition::Scatter(
      shards_, here_.executor, std::move(items), std::move(done),
      [](auto& partition, const auto& item, auto answer) { partition.reader().ListOffset(item, std::move(answer)); });
}

void ShardDataPlane::OffsetForLeaderEpoch(std::vector<model::EpochQuery> items,
                                          Callback<std::vector<model::EpochOutcome>> done) {
  partition::Scatter(
      shards_, here_.executor, std::move(items), std::move(done),
      [](auto& partition, const auto& item, auto answer) { answer(partition.reader().OffsetForLeaderEpoch(item)); });
}

void ShardDataPlane::DeleteRecords(std::vector<model::DeleteRecordsItem> items,
                                   Callback<std::vector<model::DeleteRecordsOutcome>> done) {
  partition::Scatter(shards_, here_.executor, std::move(items), std::move(done),
                     [](auto& partition, const auto& item, auto answer) {
                       partition.retention().DeleteRecords(item.before, std::move(answer));
                     });
}

void ShardDataPlane::DescribeProducers(std::vector<model::PartitionRef> partitions,
                                       Callback<std::vector<model::ProducersOutcome>> done) {
  partition::Scatter(
      shards_, here_.executor, std::move(partitions), std::move(done), [](auto& partition, const auto&, auto answer) {
        if (partition.reader().CheckReadable(-1, true).ok())
          return answer({std::nullopt, partition.context().state.producers().Describe()});
        answer(NotLeader<model::ProducersOutcome>("this broker neither leads the partition nor follows its leader"));
      });
}

}  // namespace chronik::broker
