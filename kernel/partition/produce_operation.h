// SPDX-License-Identifier: Apache-2.0
// One Produce request on its way through the shards: split by shard, appended there, gathered again in order.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/model/data_requests.h"
#include "kernel/partition/shard_map.h"

namespace chronik::partition {

class ProduceOperation : public std::enable_shared_from_this<ProduceOperation> {
 public:
  ProduceOperation(const ShardMap& shards, ShardState& home, model::ProduceRequest request,
                   Callback<std::vector<model::ProduceOutcome>> done);

  // On the home shard; `done` comes later, never inside.
  void Start();
  bool IsOverdue(Instant now) const;
  // Time is up: whatever is not answered has an unknown outcome.
  void Expire();

 private:
  void AppendOn(ShardState& shard, const std::vector<size_t>& items);
  void Admit(ShardState& shard, size_t item);
  void OnWaited(const ShardState& shard);
  void Append(ShardState& shard, Partition* partition, size_t item);
  void OnOutcome(ShardState& shard, size_t item, model::ProduceOutcome outcome);
  void AnswerAtHome(const ShardState& shard, size_t item, model::ProduceOutcome outcome);
  Instant DeadlineFrom(Instant now) const;
  void BoundBadRecords(std::vector<records::BadRecord>& bad);
  void Answered(size_t item, model::ProduceOutcome outcome);
  void Finish();

  const ShardMap shards_;
  ShardState& home_;
  model::ProduceRequest request_;
  Callback<std::vector<model::ProduceOutcome>> done_;
  std::atomic<Instant> deadline_;   // any shard
  std::atomic<size_t> queued_ = 0;  // items that wait for room, or for the end of a pause; any shard
  std::vector<std::optional<model::ProduceOutcome>> outcomes_;
  size_t missing_;
  std::atomic<size_t> bad_records_ = 0;  // of all items; any shard
  bool starting_ = true;
  std::optional<std::list<std::shared_ptr<ProduceOperation>>::iterator> listed_;
};

}  // namespace chronik::partition
