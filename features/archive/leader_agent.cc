// SPDX-License-Identifier: Apache-2.0
#include "features/archive/leader_agent.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <set>
#include <utility>

#include "features/archive/plan.h"
#include "kernel/archive/horizon.h"
#include "kernel/base/gather.h"
#include "kernel/base/scan.h"
#include "kernel/cluster/rpc.h"
#include "kernel/coordinator/group_host.h"
#include "kernel/coordinator/txn_host.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::undelete {
namespace {

constexpr std::chrono::seconds kOrderTimeout{1};
constexpr std::chrono::seconds kRefillRetry{1};
constexpr int kRefillsPerShard = 2;  // each holds a few blocks

// A deposed leader may answer beside its successor, which has at least as many records.
Callback<std::vector<Reports>> Joining(Callback<Reports> done) {
  return [done = std::move(done)](const std::vector<Reports>& parts) mutable {
    Reports all;
    for (const Reports& part : parts) {
      for (const auto& [group, report] : part.by_group) {
        if (Report& known = all.by_group[group]; report.end >= known.end) known = report;
      }
      all.offsets.insert(all.offsets.end(), part.offsets.begin(), part.offsets.end());
      all.staying.insert(part.staying.begin(), part.staying.end());
    }
    done(std::move(all));
  };
}

// Null unless this shard has the partition's leader.
partition::Partition* FindLeader(const partition::ShardState& shard, GroupId group) {
  partition::Partition* const found = shard.Find(group);
  return found != nullptr && found->replica().is_ready() && !found->replica().closing() ? found : nullptr;
}

// The topic whose leaders carry the order out.
metadata::TopicPtr AddresseeOf(const Order& order, const metadata::MetadataImage& image) {
  if (order.kind == Order::Kind::kAbortTransactions) return image.FindTopic(coordinator::kTransactionsTopic);
  return order.concerns_groups() ? image.FindTopic(coordinator::kOffsetsTopic) : image.FindTopic(order.topic);
}

bool SurveysAll(const Order& order) {
  return order.kind == Order::Kind::kHorizon || (order.kind == Order::Kind::kReport && order.topic.IsZero());
}

void LearnHorizon(controller::Context& context, WallTime horizon) {
  sink::ArchiveMonitor& monitor = context.archive_monitor;
  const WallTime now = context.shards.at(ShardId(0)).agreed_clock.Now(context.executor);
  if (archive::HorizonIsLate(monitor.horizon(), now, context.settings.archive)) monitor.NoteLateHorizon(now);
  monitor.SetHorizon(horizon);
}

// The nodes that may lead a partition which the order concerns. This node may not have heard of the latest election.
std::set<NodeId> ReceiversOf(const Order& order, const metadata::MetadataImage& image) {
  std::set<NodeId> nodes;
  if (order.flushes() || SurveysAll(order)) {
    for (const metadata::Broker& broker : image.Brokers()) nodes.insert(broker.id);
  } else if (const metadata::TopicPtr topic = AddresseeOf(order, image)) {
    for (const metadata::Partition& partition : topic->partitions) {
      for (const NodeId node : partition.Holders()) nodes.insert(node);
    }
  }
  return nodes;
}

Report Flush(partition::Partition& leader) {
  const Offset end = leader.replica().log_end_offset();
  const Status flushed = end > Offset(0) ? leader.archive().Flush() : Status();
  const archive::Manifest& manifest = leader.archive().manifest();
  return {{manifest.start, manifest.end.offset, 0, flushed.ok()},
          end,
          flushed.ok(),
          flushed.ok() ? "" : flushed.error().message};
}

// Followers pause too, because one of them may be elected. A coordinator must go on, to end its transactions.
void PauseProducers(const partition::ShardState& shard, const std::set<GroupId>& groups) {
  for (const GroupId group : groups) {
    partition::Partition* const replica = shard.Find(group);
    if (replica != nullptr && !metadata::IsInternalTopic(replica->context().topic))
      replica->context().frozen_until = shard.executor.Now() + kOrderLifetime;
  }
}

Reports FlushAll(const partition::ShardState& shard, const metadata::MetadataImage& image) {
  Reports reports;
  image.ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      if (partition::Partition* const leader = FindLeader(shard, partition.group))
        reports.by_group[partition.group] = Flush(*leader);
    }
  });
  return reports;
}

// Reports how far the logs and the archives of a shard's replicas go.
class ReplicaSurvey final : public Scan {
 public:
  ReplicaSurvey(const partition::ShardState& shard, bool only_leaders, Callback<Reports> done)
      : Scan(1), shard_(shard), only_leaders_(only_leaders), done_(std::move(done)) {}

 private:
  size_t Open(size_t /*list*/) override {
    for (const auto& [group, partition] : shard_.partitions) groups_.push_back(group);
    return groups_.size();
  }
  void Visit(size_t /*list*/, size_t item) override {
    const GroupId group = groups_[item];
    partition::Partition* const partition = only_leaders_ ? FindLeader(shard_, group) : shard_.Find(group);
    if (partition == nullptr) return;
    const archive::Manifest& manifest = partition->archive().manifest();
    const Offset end = partition->replica().high_watermark();
    reports_.by_group[group] = {{manifest.start, manifest.end.offset, 0, partition->archive().published()},
                                end,
                                end <= std::max(manifest.end.offset, partition->context().log_start_offset())};
  }
  void Finish() override { done_(std::move(reports_)); }

  const partition::ShardState& shard_;
  const bool only_leaders_;
  Callback<Reports> done_;
  std::vector<GroupId> groups_;
  Reports reports_;
};

void DescribeReplicas(const partition::ShardState& shard, bool only_leaders, Callback<Reports> done) {
  RunScan(shard.executor, std::make_unique<ReplicaSurvey>(shard, only_leaders, std::move(done)));
}

// A coordinator acknowledges a commit before it writes the markers, so an open transaction may be a committed one.
Report ArchiveFrozen(partition::Partition& leader, uint64_t attempt) {
  partition::PartitionContext& context = leader.context();
  Report report = Flush(leader);
  if (report.archived.complete && context.last_stable_offset() < report.end) {
    report.archived.complete = false;
    report.problem = "a transaction is open";
    for (const auto& producer : context.state.producers().Describe()) {
      if (producer.open_since) report.open_transactions.insert(producer.producer_id);
    }
  }
  if (report.archived.complete && context.state.frozen_for() < attempt) {
    report.archived.complete = false;
    report.problem = "its replicas have not stored the freeze";
  }
  // A chunk counts only once the sink has the manifest that names it.
  report.has_only_copy = !report.done && leader.replica().high_watermark() > context.log_start_offset();
  for (const archive::Chunk& chunk : leader.archive().manifest().chunks) {
    report.archived.bytes += chunk.log_bytes;
    if (!chunk.origin.empty()) report.origin = chunk.origin;
  }
  return report;
}

// The source may be purged as soon as the restore has ended, so the new topic needs its own archive by then.
Report ArchiveRestored(partition::Partition& leader) {
  const Offset end = leader.replica().high_watermark();
  const Status flushed = end > Offset(0) ? leader.archive().Flush() : Status();
  return {{},
          end,
          flushed.ok(),
          flushed.ok() || flushed.error().code == ErrorCode::kTimedOut ? "" : flushed.error().message};
}

PartitionRefill::Source SourceOf(const metadata::MetadataImage& image, const metadata::KeptTopic& kept, size_t index,
                                 const metadata::ConfigMap& configs) {
  const metadata::KeptPartition& partition = kept.partitions.at(index);
  const bool with_deleted = configs.contains(metadata::kRestoresRecordsConfig);
  if (!kept.origin.empty()) return {kept.origin, partition, {}, StartOf(configs, index), with_deleted};
  // Unless its leader knew of objects, those from before a take-over may be the other branch's.
  const bool contested = !image.FindTopic(kept.id) && partition.archived.end == Offset(0) &&
                         image.archive_lease().IsContested(partition.group, {});
  return {image.cluster_id(), partition, contested ? image.archive_lease().floor.term : Term{}, StartOf(configs, index),
          with_deleted};
}

}  // namespace

LeaderAgent::LeaderAgent(controller::Controller& controller, const broker::Broker& broker, Freezer& freezer)
    : controller_(controller),
      context_(controller.context()),
      freezer_(freezer),
      coordinators_(context_, broker.groups, broker.transactions),
      refills_(context_.shards.size()) {
  cluster::Serve<Order, Reports>(
      context_.calls, cluster::Method::kUndelete,
      [this](NodeId, const Order& order, auto respond) { Receive(order, std::move(respond)); });
}

void LeaderAgent::AskLeaders(const Order& order, Callback<Reports> done) {
  if (!context_.serving()) return done({});
  std::set<NodeId> nodes = ReceiversOf(order, *context_.state().image);
  std::erase_if(nodes, [this](NodeId node) { return !context_.state().IsAlive(node); });
  auto next = nodes.begin();
  GatherAll<Reports>(nodes.size(), Joining(std::move(done)), [&](size_t, Callback<Reports> slot) {
    const NodeId node = *next++;
    if (node == context_.self()) return Receive(order, std::move(slot));
    cluster::Call<Reports>(context_.calls, node, cluster::Method::kUndelete, order, kOrderTimeout,
                           [slot = std::move(slot)](Result<Reports> reports) mutable {
                             slot(reports.ok() ? *std::move(reports) : Reports());
                           });
  });
}

void LeaderAgent::AskReplicas(Callback<Reports> done) {
  GatherAll<Reports>(context_.shards.size(), Joining(std::move(done)), [&](size_t i, Callback<Reports> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot),
           [&shard](auto answer) { DescribeReplicas(shard, false, std::move(answer)); });
  });
}

void LeaderAgent::AskCoordinators(const Order& order, Callback<Result<GroupOffsets>> done) {
  const metadata::TopicPtr topic = context_.state().image->FindTopic(coordinator::kOffsetsTopic);
  if (!topic) return done(GroupOffsets());
  AskLeaders(order, [topic, done = std::move(done)](Reports reports) mutable {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (const Report report = reports.Of(topic->partitions[i].group); !report.done)
        return done(Error{ErrorCode::kCoordinatorNotAvailable,
                          std::format("{} partition {}: {}", topic->name, i, report.problem)});
    }
    done(std::move(reports.offsets));
  });
}

void LeaderAgent::Receive(const Order& order, Callback<Reports> done) {
  if (!context_.serving()) return done({});
  if (order.kind == Order::Kind::kHorizon) LearnHorizon(context_, order.horizon);
  std::map<GroupId, Report> of_metadata;
  if (order.flushes() && controller_.metadata().leads() && controller_.archiver() != nullptr) {
    const Status flushed = controller_.archiver()->Flush();
    of_metadata[kMetaGroup] = {.done = flushed.ok(), .problem = flushed.ok() ? "" : flushed.error().message};
  }
  std::set<NodeId> staying;
  if (order.kind == Order::Kind::kLastFlush && !leaving_) staying.insert(context_.self());
  auto respond = [of_metadata, staying, done = std::move(done)](Reports reports) mutable {
    reports.by_group.merge(of_metadata);
    reports.staying = staying;
    done(std::move(reports));
  };
  if (order.kind == Order::Kind::kAbortTransactions) return coordinators_.AbortTransactions(order, std::move(respond));
  order.concerns_groups() ? coordinators_.CarryOut(order, std::move(respond)) : AskShards(order, std::move(respond));
}

void LeaderAgent::AskShards(const Order& order, Callback<Reports> done) {
  GatherAll<Reports>(context_.shards.size(), Joining(std::move(done)), [&](size_t i, Callback<Reports> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot),
           [this, order, &shard, image = context_.state().image](auto answer) {
             if (SurveysAll(order)) return DescribeReplicas(shard, true, std::move(answer));
             answer(CarryOut(order, shard, *image));
           });
  });
}

Reports LeaderAgent::CarryOut(const Order& order, const partition::ShardState& shard,
                              const metadata::MetadataImage& image) {
  PauseProducers(shard, order.paused);
  if (order.flushes()) return FlushAll(shard, image);
  Reports reports;
  const metadata::TopicPtr topic = image.FindTopic(order.topic);
  if (!topic) return reports;
  const metadata::KeptTopicPtr source = metadata::RestoreSourceOf(image, topic->configs);
  Refills& refills = refills_[shard.id.value];
  const bool freezes = order.kind == Order::Kind::kFreezeAndArchive;
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    const GroupId group = topic->partitions[i].group;
    if (partition::Partition* const replica = shard.Find(group); replica != nullptr && freezes)
      freezer_.Freeze(*replica, order.attempt);
    partition::Partition* const leader = FindLeader(shard, group);
    if (leader == nullptr) {
      refills.erase(group);
    } else if (freezes) {
      reports.by_group[group] = ArchiveFrozen(*leader, order.attempt);
    } else if (leader->context().state.copy().value_or(link::CopyState()).sealed) {
      refills.erase(group);
      reports.by_group[group] = ArchiveRestored(*leader);
    } else {
      if (source && order.kind == Order::Kind::kRefill) Refill(*leader, SourceOf(image, *source, i, topic->configs));
      Report& report = reports.by_group[group] = {.end = leader->replica().high_watermark()};
      if (!refills.contains(group)) continue;
      report.archived = refills.at(group)->range();
      report.problem = refills.at(group)->problem();
    }
  }
  return reports;
}

void LeaderAgent::Refill(partition::Partition& target, PartitionRefill::Source source) {
  const GroupId group = target.context().ref.group;
  Refills& refills = RefillsBeside(group);
  const std::shared_ptr<PartitionRefill> known = refills.contains(group) ? refills.at(group) : nullptr;
  if (known && !known->ended_at()) return known->Run();
  if (known && target.context().executor.Now() - *known->ended_at() < kRefillRetry) return;
  if (std::ranges::count_if(refills, [](const auto& other) { return !other.second->ended_at(); }) >= kRefillsPerShard)
    return;
  refills[group] = std::make_shared<PartitionRefill>(target, std::move(source), known.get());
  refills[group]->Run();
}

}  // namespace chronik::undelete
