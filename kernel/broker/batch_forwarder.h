// SPDX-License-Identifier: Apache-2.0
// Takes the batches with acks=0 that this node could not commit to the leader of their partition, one at a time for
// each partition, and stores those that other nodes bring. Shard 0 only.
#pragma once

#include <deque>
#include <map>

#include "kernel/base/timer.h"
#include "kernel/broker/shard_data_plane.h"
#include "kernel/cluster/rpc_messages.h"
#include "kernel/controller/context.h"
#include "kernel/model/stray_batch.h"

namespace chronik::broker {

class BatchForwarder {
 public:
  BatchForwarder(controller::Context& context, partition::RaftMetrics& metrics);

  // `done` runs once the batch's fate is counted.
  void Forward(model::StrayBatch batch, Task done);

 private:
  using Stored = Callback<Result<cluster::Empty>>;

  struct Waiting {
    model::StrayBatch batch;
    Instant deadline;  // for a leader to be found
    Task done;
  };
  struct Queue {
    explicit Queue(Executor& executor) : timer(executor) {}
    std::deque<Waiting> batches;  // the first one is under way
    Timer timer;
  };

  void SendFirst(GroupId group);
  void OnAnswer(GroupId group, const Status& status);
  void Store(model::StrayBatch batch, Stored done);
  void Append(const model::StrayBatch& batch, Stored done);

  controller::Context& context_;
  partition::RaftMetrics& metrics_;
  ShardDataPlane data_;
  std::map<GroupId, Queue> queues_;  // none is empty
};

}  // namespace chronik::broker
