// SPDX-License-Identifier: Apache-2.0
// What partitions of this broker are told and asked of transactions.
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/broker/local_broker.h"
#include "kernel/coordinator/group_host.h"

namespace chronik::broker {

// In `__consumer_offsets` the coordinator of groups writes the markers, as it has to know what they decide.
void LocalBroker::WriteMarkersHere(ShardId here, std::vector<model::TransactionMarker> markers,
                                   Callback<std::vector<std::optional<Error>>> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  if (markers.empty()) return answer({});
  Executor& asking = shard(here).executor;
  auto all = std::make_shared<Gather<std::optional<Error>>>(markers.size(), std::move(answer));
  for (size_t i = 0; i < markers.size(); ++i) {
    partition::ShardState& target = map_.of(markers[i].partition.group);
    target.executor.Post([this, &target, &asking, marker = markers[i], all, i] {
      auto put = [&asking, all, i](std::optional<Error> error) {
        asking.Post([all, i, error = std::move(error)]() mutable { all->Put(i, std::move(error)); });
      };
      const auto host = On(target).group_hosts.find(marker.partition.group);
      if (host != On(target).group_hosts.end()) return host->second->WriteMarker(marker, std::move(put));
      partition::Partition* const partition = target.Find(marker.partition.group);
      if (partition != nullptr) return partition->WriteMarker(marker, std::move(put));
      put(Error{ErrorCode::kNotLeader, "the partition is not open on this broker"});
    });
  }
}

void LocalBroker::DescribeProducers(ShardId here, std::vector<model::PartitionRef> partitions,
                                    Callback<std::vector<model::ProducersOutcome>> done) {
  Executor& asking = shard(here).executor;
  auto answer = AnswerOn(asking, std::move(done));
  if (partitions.empty()) return answer({});
  auto all = std::make_shared<Gather<model::ProducersOutcome>>(partitions.size(), std::move(answer));
  for (size_t i = 0; i < partitions.size(); ++i) {
    partition::ShardState& target = map_.of(partitions[i].group);
    target.executor.Post([&target, &asking, group = partitions[i].group, all, i] {
      model::ProducersOutcome outcome;
      const partition::Partition* const partition = target.Find(group);
      if (partition != nullptr && partition->replica().is_ready()) {
        outcome.producers = partition->DescribeProducers();
      } else {
        outcome.error = Error{ErrorCode::kNotLeader, "this broker does not lead the partition"};
      }
      asking.Post([all, i, outcome = std::move(outcome)]() mutable { all->Put(i, std::move(outcome)); });
    });
  }
}

}  // namespace chronik::broker
