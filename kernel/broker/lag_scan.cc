// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/lag_scan.h"

#include <algorithm>
#include <utility>

namespace chronik::broker {
namespace {

std::vector<model::TopicLag> SumShares(const groups::ShareOffsetsReply& reply) {
  std::vector<model::TopicLag> topics;
  for (const auto& one : reply.partitions) {
    if (topics.empty() || topics.back().topic != one.topic) topics.push_back({one.topic});
    model::TopicLag& sum = topics.back();
    sum.complete &= !one.report.error;
    sum.records += one.report.lag;
    sum.locks += one.report.locks;
    sum.redelivered += one.report.redelivered;
    sum.given_up += one.report.given_up;
  }
  return topics;
}

uint64_t RecordsDeletedFrom(const LagScan::Bounds& bounds, GroupId partition, Offset from, Offset start) {
  const auto hidden = bounds.hidden.find(partition);
  if (hidden != bounds.hidden.end()) return hidden->second.RecordsIn(from, start);
  return static_cast<uint64_t>(std::max<int64_t>(0, start - from));
}

// Deleted records wait for nobody. Without a commit the lag is unknown, because the consumer may have begun anywhere.
void AddPartition(const LagScan::Bounds& bounds, GroupId partition, int64_t committed, model::TopicLag& lag) {
  const auto end = bounds.ends.offsets.find(partition);
  if (end == bounds.ends.offsets.end()) {
    lag.complete = false;
    return;
  }
  const int64_t start = bounds.starts.offsets.contains(partition) ? bounds.starts.offsets.at(partition).value : 0;
  const auto unread = static_cast<uint64_t>(std::max<int64_t>(0, end->second.value - std::max(start, committed)));
  if (committed >= 0) {
    lag.records += unread;
    lag.missed += RecordsDeletedFrom(bounds, partition, Offset(committed), Offset(start));
  } else if (unread > 0) {
    lag.uncommitted += unread;
    lag.complete = false;
  }
}

}  // namespace

LagScan::LagScan(const controller::ClusterState& state, model::GroupsReport report,
                 std::vector<groups::Response> offsets, AskLeader ask, Callback<model::GroupsReport> done)
    : Scan(offsets.size()),
      state_(state),
      offsets_(std::move(offsets)),
      ask_(std::move(ask)),
      sums_(std::make_shared<Sums>(Sums{std::move(report), std::move(done)})) {}

size_t LagScan::Open(size_t list) {
  model::GroupsReport& report = sums_->report;
  if (const auto* const shares = std::get_if<groups::ShareOffsetsReply>(&offsets_[list])) {
    report.complete &= shares->error == groups::GroupError::kNone;
    report.groups[list].topics = SumShares(*shares);
    return 0;
  }
  const auto& reply = std::get<groups::OffsetFetchReply>(offsets_[list]);
  report.complete &= reply.error == groups::GroupError::kNone;
  return reply.partitions.size();
}

// A group's offsets are ordered by topic.
void LagScan::Visit(size_t list, size_t item) {
  const auto& at = std::get<groups::OffsetFetchReply>(offsets_[list]).partitions[item];
  const metadata::TopicPtr topic = state_.image->FindTopic(at.topic);
  if (!topic || static_cast<size_t>(at.partition) >= topic->partitions.size()) return;
  std::vector<model::TopicLag>& topics = sums_->report.groups[list].topics;
  if (topics.empty() || topics.back().topic != at.topic) topics.push_back({at.topic});
  topics.back().missed += at.missed;
  const GroupId partition = topic->partitions[static_cast<size_t>(at.partition)].group;
  const NodeId leader = state_.leader(partition).leader;
  if (!state_.IsAlive(leader)) {
    topics.back().complete = false;
    return;
  }
  std::vector<Committed>& unasked = unasked_[leader];
  unasked.push_back({list, topics.size() - 1, partition, at.offset});
  if (unasked.size() == kSliceItems) Ask(leader, std::exchange(unasked, {}));
}

void LagScan::Finish() {
  for (auto& [leader, unasked] : unasked_) {
    if (!unasked.empty()) Ask(leader, std::move(unasked));
  }
  if (--sums_->pending == 0) sums_->done(std::move(sums_->report));
}

void LagScan::Ask(NodeId leader, std::vector<Committed> committed) {
  std::vector<GroupId> partitions;
  partitions.reserve(committed.size());
  for (const Committed& at : committed) partitions.push_back(at.partition);
  std::ranges::sort(partitions);
  partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
  ++sums_->pending;
  ask_(leader, partitions, [sums = sums_, committed = std::move(committed)](const Bounds& bounds) {
    for (const Committed& at : committed)
      AddPartition(bounds, at.partition, at.offset, sums->report.groups[at.group].topics[at.topic]);
    if (--sums->pending == 0) sums->done(std::move(sums->report));
  });
}

}  // namespace chronik::broker
