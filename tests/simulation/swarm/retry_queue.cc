// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/retry_queue.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/records/builder.h"
#include "tests/simulation/swarm/queues.h"

namespace chronik::sim::swarm {
namespace {

constexpr const char* kRetries = "retries";   // the group and its topic
constexpr share::Holder kRetryHolder = 1000;  // unlike those of the other group
constexpr int kRetryDeliveries = 3;
constexpr int kJobsPerRound = 4;
constexpr int32_t kJoins = 0;  // member epochs
constexpr int32_t kLeaves = -1;

bool AlwaysFails(Offset offset) { return offset.value % kJobsPerRound == 1; }

}  // namespace

void RetryQueue::Create() {
  const model::NewTopic topic{
      kRetries, 1, -1, {}, {{"retention.ms", "-1"}, {"message.timestamp.type", "LogAppendTime"}}};
  metadata::ChangeGroupConfigs configs{kRetries,
                                       {{"share.auto.offset.reset", "earliest"},
                                        {"share.delivery.count.limit", std::to_string(kRetryDeliveries)},
                                        {"share.record.lock.duration.ms", "1000"}}};
  backoff_ = world_.random().OneIn(2) ? 100ms : 600ms;
  delay_ = world_.random().OneIn(2) ? 0ms : 400ms;
  configs.configs["share.retry.backoff.ms"] = std::to_string(backoff_.count());
  configs.configs["share.delivery.delay.ms"] = std::to_string(delay_.count());
  const metadata::TopicPtr created = CreateWithGroupConfigs(world_, topic, configs);
  ref_ = {created->id, PartitionId(0), created->partitions.front().group};
}

void RetryQueue::Step() {
  if (phase_ == Phase::kProducing) return Produce();
  if (phase_ != Phase::kWorking) return StartOver();
  Heartbeat(epoch_);
  if (assigned_) Work();
}

void RetryQueue::Audit() {
  client_.Await("the queue with retries does not finish its jobs", [this, goal = rounds_ + 2] {
    Step();
    return rounds_ >= goal;
  });
  world_.doomed_topics.push_back(ref_.topic);
}

void RetryQueue::Produce() {
  phase_ = Phase::kWorking;
  const Instant sent = client_.Now();
  const auto outcomes = client_.Call<std::vector<model::ProduceOutcome>>(
      client_.LeaderOf(ref_.group), [ref = ref_](broker::Broker& broker, auto answer) {
        records::BatchBuilder batch;
        for (int i = 0; i < kJobsPerRound; ++i) batch.Add(WallTime(), std::nullopt, AsBytes("job"));
        model::ProduceRequest request;
        request.timeout = 200ms;
        request.items.push_back({ref, batch.Build()});
        broker.data.Produce(std::move(request), answer);
      });
  if (!outcomes || outcomes->front().error) return;
  for (int i = 0; i < kJobsPerRound; ++i) produced_[outcomes->front().base_offset + i] = sent;
}

// Only a joining member names its topics, so the worker depends on being told each new assignment.
void RetryQueue::Heartbeat(int32_t epoch) {
  groups::ShareGroupHeartbeat request{kRetries, "worker", epoch, {}, {}, {}, 1s, 100ms};
  if (epoch == kJoins) request.topics = std::vector<std::string>{kRetries};
  const auto response = client_.AskGroup(kRetries, request);
  if (!response) return;
  const auto& reply = std::get<groups::ConsumerGroupHeartbeatReply>(*response);
  epoch_ = reply.error == groups::GroupError::kNone ? std::max(reply.epoch, 0) : kJoins;
  if (reply.assignment) assigned_ = !reply.assignment->empty();
}

// The worker fails a job by releasing it, or by closing its share session.
void RetryQueue::Work() {
  const size_t slot = client_.LeaderOf(ref_.group);
  const auto fetched = client_.CallNode<std::vector<model::ShareFetchOutcome>>(
      slot, [ref = ref_](brokers::Node& node, ShardId here, auto answer) {
        node.queues().Fetch(here, {kRetries, kRetryHolder, {{ref}}, 150ms}, answer);
      });
  if (!fetched || fetched->front().acquired.empty()) return EndRoundIfDone();

  model::ShareAcknowledgeItem item{ref_, kRetries, kRetryHolder, {}, world_.random().OneIn(4)};
  std::map<Offset, uint8_t> failed;
  for (const share::Acquired& range : fetched->front().acquired) {
    for (Offset offset = range.first; offset < range.end; ++offset) {
      CheckNotEarly(offset, range.deliveries);
      if (range.deliveries > kRetryDeliveries) Violate("has exceeded its limit of deliveries");
      if (!AlwaysFails(offset)) {
        accepted_.insert(offset);
        item.ranges.push_back({offset, offset + 1, share::Verdict::kAccept});
      } else if (!item.releases_rest) {
        failed[offset] = range.deliveries;
        item.ranges.push_back({offset, offset + 1, share::Verdict::kRelease});
      }
    }
  }
  const Instant sent = client_.Now();
  const auto outcomes = client_.CallNode<std::vector<model::ShareAcknowledgeOutcome>>(
      slot,
      [item](brokers::Node& node, ShardId here, auto answer) { node.queues().Acknowledge(here, {item}, answer); });
  if (!outcomes || outcomes->front().error) return;
  for (const auto& [offset, delivery] : failed) released_[offset] = {delivery, sent};
}

// A wrong clock runs up to a fifth too fast, and its jumps make any record look old. A reset with an unknown outcome
// may take effect late, and restarts the count of deliveries.
void RetryQueue::CheckNotEarly(Offset offset, uint8_t delivery) {
  const bool wrong_clocks = world_.Has(Feature::kClocks);
  const std::string got = "gets offset " + std::to_string(offset.value);
  if (!wrong_clocks && produced_.contains(offset) && client_.Now() < produced_.at(offset) + delay_)
    Violate(got + " before its delay");
  const auto release = released_.find(offset);
  if (release == released_.end() || delivery <= release->second.delivery) return;
  const Duration pause = backoff_ * (1 << (release->second.delivery - 1));
  if (client_.Now() < release->second.sent + (wrong_clocks ? pause * 4 / 5 : pause))
    Violate(got + " before the end of its pause");
}

void RetryQueue::EndRoundIfDone() {
  const auto response = client_.AskGroup(kRetries, groups::ShareOffsets{kRetries, 1s});
  if (!response) return;
  const auto& partitions = std::get<groups::ShareOffsetsReply>(*response).partitions;
  if (partitions.empty()) return;
  const share::Report& report = partitions.front().report;
  if (report.error || report.lag > 0 || produced_.lower_bound(report.start) != produced_.end()) return;

  const int64_t failed = report.start.value - std::distance(accepted_.begin(), accepted_.lower_bound(report.start));
  if (std::cmp_less(report.given_up, failed))
    Violate("has given up " + std::to_string(report.given_up) + " of " + std::to_string(failed) + " unaccepted jobs");
  if (report.redelivered < report.given_up * (kRetryDeliveries - 1))
    Violate("has given up a job before its last delivery");
  ++rounds_;
  if (!world_.random().OneIn(4)) Heartbeat(kLeaves);
  phase_ = world_.random().OneIn(2) ? Phase::kResetting : Phase::kDeleting;
}

// Both requests fail until the worker has left or its session has expired.
void RetryQueue::StartOver() {
  using enum groups::GroupError;
  if (phase_ == Phase::kResetting) {
    const auto response = client_.AskGroup(kRetries, groups::AlterShareOffsets{kRetries, {{{kRetries, 0}, Offset(0)}}});
    if (!response || std::get<groups::OffsetDeleteReply>(*response).error != kNone) return;
  } else {
    const auto response = client_.AskGroup(kRetries, groups::DeleteGroups{{kRetries}});
    if (!response) return;
    const groups::GroupError error = std::get<groups::DeleteGroupsReply>(*response).groups.at(0).error;
    if (error != kNone && error != kGroupIdNotFound) return;
  }
  phase_ = Phase::kProducing;
  assigned_ = false;
  released_.clear();
  accepted_.clear();
}

void RetryQueue::Violate(const std::string& what) { world_.cluster.Violate("the queue with retries " + what); }

}  // namespace chronik::sim::swarm
