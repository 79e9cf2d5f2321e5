// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/batch_forwarder.h"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "kernel/cluster/rpc.h"
#include "kernel/records/assign.h"
#include "kernel/records/batch.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kForwardPatience{10};
constexpr std::chrono::milliseconds kForwardRetryInterval{50};

partition::StrayFate FateOf(const model::StrayBatch& batch, const Status& status) {
  if (status.ok()) return partition::StrayFate::kSaved;
  const bool may_be_stored = batch.appended || status.error().code == ErrorCode::kTimedOut;
  return may_be_stored ? partition::StrayFate::kUnknown : partition::StrayFate::kDropped;
}

}  // namespace

BatchForwarder::BatchForwarder(controller::Context& context, partition::RaftMetrics& metrics)
    : context_(context), metrics_(metrics), data_(context.shards, ShardId(0)) {
  cluster::Serve<model::StrayBatch, cluster::Empty>(
      context.calls, cluster::Method::kForwardBatch,
      [this](NodeId, model::StrayBatch batch, auto respond) { Store(std::move(batch), std::move(respond)); });
}

void BatchForwarder::Forward(model::StrayBatch batch, Task done) {
  const GroupId group = batch.partition.group;
  const auto [queue, is_first] = queues_.try_emplace(group, context_.executor);
  queue->second.batches.push_back({std::move(batch), context_.executor.Now() + kForwardPatience, std::move(done)});
  if (is_first) SendFirst(group);
}

void BatchForwarder::SendFirst(GroupId group) {
  const model::StrayBatch& batch = queues_.at(group).batches.front().batch;
  Stored answered = [this, group](const Result<cluster::Empty>& stored) { OnAnswer(group, StatusOf(stored)); };
  const NodeId leader = context_.state().leader(group).leader;
  if (leader == NodeId(0) || leader == context_.self()) return Store(batch, std::move(answered));
  cluster::Call(context_.calls, leader, cluster::Method::kForwardBatch, batch, kForwardPatience, std::move(answered));
}

// Only kNotLeader proves that the batch was not appended, so nothing else is tried again.
void BatchForwarder::OnAnswer(GroupId group, const Status& status) {
  Queue& queue = queues_.at(group);
  const bool leaderless = !status.ok() && status.error().code == ErrorCode::kNotLeader;
  if (leaderless && context_.serving() && context_.executor.Now() < queue.batches.front().deadline)
    return queue.timer.Start(kForwardRetryInterval, [this, group] { SendFirst(group); });
  Waiting first = std::move(queue.batches.front());
  queue.batches.pop_front();
  if (queue.batches.empty()) {
    queues_.erase(group);
  } else {
    queue.timer.Start(Duration(0), [this, group] { SendFirst(group); });
  }
  metrics_.OnStrayBatch(FateOf(first.batch, status));
  first.done();
}

// By Raft's log matching, this leader has the batch if its log goes past that offset in that epoch.
void BatchForwarder::Store(model::StrayBatch batch, Stored done) {
  if (!context_.serving() || context_.state().leader(batch.partition.group).leader != context_.self())
    return done(Error{ErrorCode::kNotLeader, "this broker does not lead the partition"});
  if (!batch.appended) return Append(batch, std::move(done));
  const model::EpochQuery query{batch.partition, -1, batch.appended->leader_epoch};
  data_.OffsetForLeaderEpoch({query}, [this, batch = std::move(batch), done = std::move(done)](
                                          const std::vector<model::EpochOutcome>& outcomes) mutable {
    const auto& [error, end] = outcomes.front();
    if (error) return done(Error{ErrorCode::kNotLeader, error->message});
    const bool stored = end.epoch == batch.appended->leader_epoch && end.end_offset > batch.appended->offset;
    stored ? done(cluster::Empty{}) : Append(batch, std::move(done));
  });
}

void BatchForwarder::Append(const model::StrayBatch& batch, Stored done) {
  Bytes records = Bytes::Copy(batch.records);
  // The former leader has written its offset into the batch.
  if (batch.appended && records::BatchView::Parse(records).ok())
    records::AssignOffsets({records.unsafe_mutable_data(), records.size()}, Offset(0), -1);
  model::ProduceRequest request;
  request.acks = model::Acks::kLeader;
  request.timeout = kForwardPatience;
  request.zstd_allowed = batch.zstd_allowed;
  request.items.push_back({batch.partition, std::move(records)});
  if (batch.sender) request.sender = std::make_shared<model::Sender>(*batch.sender);
  data_.Produce(std::move(request),
                [done = std::move(done)](const std::vector<model::ProduceOutcome>& outcomes) mutable {
                  const std::optional<Error>& error = outcomes.front().error;
                  error ? done(*error) : done(cluster::Empty{});
                });
}

}  // namespace chronik::broker
