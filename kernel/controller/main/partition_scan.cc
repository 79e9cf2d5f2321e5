// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/main/partition_scan.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/planner/min_in_sync.h"

namespace chronik::controller {
namespace {

// For one slice, so that a shard with many replicas does not count as stuck.
constexpr std::chrono::seconds kShardTimeout{2};
constexpr size_t kTopicSettingsCost = 4;

model::ReplicaReport DescribeReplica(const partition::Partition& partition) {
  const replica::Replica& replica = partition.replica();
  model::ReplicaReport out;
  out.role = replica.soft_state().role;
  out.term = replica.soft_state().term;
  out.first_index = replica.first_index();
  out.applied_index = replica.applied().index;
  out.log_start_offset = partition.context().log_start_offset();
  out.high_watermark = replica.high_watermark();
  out.log_end_offset = replica.log_end_offset();
  out.local_start_offset = std::max(out.log_start_offset, replica.first_offset());
  const archive::Manifest& manifest = partition.archive().manifest();
  out.archived_offset = manifest.end.offset;
  out.archived_chunks = manifest.chunks.size();
  for (const archive::Chunk& chunk : manifest.chunks) out.archived_bytes += chunk.object_bytes;
  out.local_bytes = replica.disk_bytes();
  out.produced_bytes = partition.context().produced_bytes;
  out.fetched_bytes = partition.context().fetched_bytes;
  out.failed = replica.failed() || replica.damaged();
  out.writes_refused = replica.writes_refused();
  out.tier_unreadable = partition.archive().tier_unreadable();
  out.disk_full = replica.disk_full();
  const raft::RaftGroup* const raft = replica.raft();
  if (raft == nullptr) return out;  // it is still reading its log
  out.last_index = raft->last_index();
  out.commit_index = raft->commit_index();
  for (const raft::PeerStatus& peer : raft->peers()) {
    const uint64_t lag = peer.match >= out.last_index ? 0 : out.last_index - peer.match;
    out.followers.push_back({peer.peer.node(), peer.match, lag, peer.recently_active, peer.learner});
  }
  return out;
}

std::optional<model::ReplicaReport> DescribeLocal(const partition::ShardState& shard,
                                                  const partition::PartitionManager& manager, GroupId group) {
  if (const partition::Partition* const partition = shard.Find(group)) return DescribeReplica(*partition);
  if (!manager.FailedToOpen(group)) return std::nullopt;
  model::ReplicaReport report;
  report.failed = true;
  return report;
}

// The replicas of one shard that are still to be described.
struct LocalReplicas {
  const partition::ShardState& shard;
  const partition::PartitionManager& manager;
  PartitionScan::Reports& reports;  // `done` keeps them
  std::vector<size_t> positions;
  Callback<Status> done;
};

void AddLocalReplicas(Executor& home, LocalReplicas rest) {
  using Described = std::vector<std::optional<model::ReplicaReport>>;
  std::vector<GroupId> groups;
  for (auto at = rest.positions.rbegin(); at != rest.positions.rend() && groups.size() < kSliceItems; ++at)
    groups.push_back(rest.reports[*at].group);
  Executor& target = rest.shard.executor;
  auto describe = [&shard = rest.shard, &manager = rest.manager, groups = std::move(groups)](auto answer) {
    Described described;
    described.reserve(groups.size());
    for (const GroupId group : groups) described.push_back(DescribeLocal(shard, manager, group));
    answer(std::move(described));
  };
  auto add = [&home, rest = std::move(rest)](std::vector<Described> answers) mutable {
    for (auto& local : answers.front()) {
      model::PartitionReport& report = rest.reports[rest.positions.back()];
      rest.positions.pop_back();
      report.local = std::move(local);
      report.stuck = false;
    }
    const bool timed_out = answers.front().empty();
    if (timed_out || rest.positions.empty()) return rest.done({});
    ++CurrentActivity().slices;
    AddLocalReplicas(home, std::move(rest));
  };
  const auto slice = std::make_shared<Gather<Described>>(1, std::move(add));
  slice->SetDeadline(home, kShardTimeout);
  CallOn(target, home, slice->Slot(0), std::move(describe));
}

}  // namespace

PartitionScan::PartitionScan(Context& context, const StatusExchange& statuses,
                             const partition::PartitionManagers& managers, std::vector<metadata::TopicPtr> topics,
                             Callback<Result<Reports>> done)
    : Scan(topics.size(), kTopicSettingsCost),
      context_(context),
      statuses_(statuses),
      managers_(managers),
      topics_(std::move(topics)),
      image_version_(context.state().image->version()),
      done_(std::move(done)) {
  size_t count = 0;
  for (const metadata::TopicPtr& topic : topics_) count += topic->partitions.size();
  reports_.reserve(count);
}

size_t PartitionScan::Open(size_t list) {
  settings_ = context_.topic_defaults.For(*topics_[list], *context_.state().image);
  return topics_[list]->partitions.size();
}

void PartitionScan::Visit(size_t list, size_t item) {
  // Leaders are current, so the replicas must be too: a deleted or moved partition would look unhealthy.
  const metadata::MetadataImage& image = *context_.state().image;
  const metadata::TopicPtr topic =
      image.version() == image_version_ ? topics_[list] : image.FindTopic(topics_[list]->id);
  if (!topic || item >= topic->partitions.size()) return;
  const metadata::Partition& partition = topic->partitions[item];
  model::PartitionReport& report = reports_.emplace_back();
  report.topic = topic->name;
  report.topic_id = topic->id;
  report.partition = PartitionId(static_cast<int32_t>(item));
  report.group = partition.group;
  report.replicas = partition.replicas;
  report.previous = partition.previous;
  report.learners = partition.learners;
  report.previous_learners = partition.previous_learners;
  report.leader = context_.state().leader(partition.group);
  report.in_sync = context_.state().in_sync(partition.group);
  const planner::MinInSync min_in_sync = planner::MinInSyncOf(image, *topic, partition, settings_);
  report.min_in_sync = min_in_sync.enforced;
  report.wanted_in_sync = min_in_sync.wanted;
  report.stuck = planner::IsHeldBy(partition, context_.self());  // until its shard responds
  if (const model::LeaderClaim* const claim = context_.state().leaders.winner(partition.group)) {
    report.reconfiguring = claim->reconfiguring;
    report.move_stalled = claim->move_stalled && partition.moving();
  }
  for (const NodeId node : partition.Holders()) {
    const model::NodeStatus* const status = node != context_.self() ? statuses_.StatusOf(node) : nullptr;
    if (status != nullptr && status->faults.contains(partition.group))
      report.remote_faults[node] = status->faults.at(partition.group);
  }
  if (report.stuck) local_[context_.shards.of(report.group).id].push_back(reports_.size() - 1);
}

void PartitionScan::Finish() {
  const auto reports = std::make_shared<Reports>(std::move(reports_));
  auto answer = [reports, done = std::move(done_)](const std::vector<Status>&) mutable { done(std::move(*reports)); };
  auto next = local_.begin();
  GatherAll<Status>(local_.size(), std::move(answer), [&](size_t, Callback<Status> slot) {
    auto& [shard, positions] = *next++;
    AddLocalReplicas(context_.executor, {context_.shards.at(shard), *managers_[shard.value], *reports,
                                         std::move(positions), std::move(slot)});
  });
}

}  // namespace chronik::controller
