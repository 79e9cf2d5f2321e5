// SPDX-License-Identifier: Apache-2.0
// One shard's DataPlane: splits each request by the shards of its partitions, and gathers the outcomes.
#pragma once

#include <vector>

#include "kernel/broker/data_plane.h"
#include "kernel/partition/shard_map.h"

namespace chronik::broker {

class ShardDataPlane final : public DataPlane {
 public:
  ShardDataPlane(partition::ShardMap shards, ShardId here) : shards_(shards), here_(shards.at(here)) {}

  void Produce(model::ProduceRequest request, Callback<std::vector<model::ProduceOutcome>> done) override;
  void Fetch(model::FetchRequest request, Callback<std::vector<model::FetchOutcome>> done) override;
  void ListOffsets(std::vector<model::ListOffsetItem> items,
                   Callback<std::vector<model::ListOffsetOutcome>> done) override;
  void OffsetForLeaderEpoch(std::vector<model::EpochQuery> items,
                            Callback<std::vector<model::EpochOutcome>> done) override;
  void DeleteRecords(std::vector<model::DeleteRecordsItem> items,
                     Callback<std::vector<model::DeleteRecordsOutcome>> done) override;
  void DescribeProducers(std::vector<model::PartitionRef> partitions,
                         Callback<std::vector<model::ProducersOutcome>> done) override;

 private:
  const partition::ShardMap shards_;
  partition::ShardState& here_;
};

}  // namespace chronik::broker
