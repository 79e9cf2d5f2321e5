// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/reporter.h"

#include <algorithm>
#include <map>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kShardTimeout{2};
constexpr std::chrono::seconds kConfirmTimeout{2};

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

std::vector<NodeId> NodesOf(const std::vector<ReplicaId>& replicas) {
  std::vector<NodeId> out;
  for (const ReplicaId replica : replicas) out.push_back(replica.node());
  return out;
}

void AddSelfTests(const SelfTests::Results& tests, model::ClusterReport& report) {
  for (model::MemberReport& member : report.members) {
    const auto test = tests.find(member.id);
    if (test == tests.end()) continue;
    member.store_works = member.store_works && test->second.store_works;
    member.unreachable.clear();
    for (const model::MemberReport& other : report.members) {
      if (other.id != member.id && std::ranges::count(test->second.reached, other.id) == 0)
        member.unreachable.push_back(other.id);
    }
  }
}

}  // namespace

Reporter::Reporter(Context& context, Sources sources) : context_(context), from_(sources) {
  cluster::Serve<cluster::Empty, model::QuorumReport>(
      context.calls, cluster::Method::kDescribeQuorum,
      [this](NodeId, cluster::Empty, auto respond) { respond(DescribeOwnQuorum()); });
}

model::ClusterReport Reporter::DescribeCluster() const {
  CHRONIK_CHECK_THREAD(context_.executor);
  const metadata::MetadataImage& image = *from_.metadata.image();
  model::ClusterReport out;
  out.cluster_id = image.cluster_id();
  out.self = context_.self();
  out.serving = context_.serving();
  out.metadata_leader = from_.metadata.leader();
  out.metadata_version = image.version();
  out.members = DescribeMembers();
  out.has_sink = context_.environment.sink != nullptr;
  out.balancer_paused = image.balancer_paused();
  out.default_replication_factor = static_cast<size_t>(context_.settings.default_replication_factor);
  if (const MetadataGroup* const group = from_.metadata.group()) out.metadata_term = group->soft_state().term;
  if (const raft::RaftGroup* const raft = from_.metadata.raft()) AddMetadataVoters(*raft, out);
  if (const auto plan = from_.decommissioner.Plan()) out.drain_blocked = plan->waiting;
  from_.upgrades.Describe(out);
  out.datacenters = from_.datacenters.Describe();
  return out;
}

void Reporter::DescribeConfirmedCluster(Callback<model::ClusterReport> done) {
  const auto tests = std::make_shared<SelfTests::Results>();
  auto describe = [this, tests, done = std::move(done)](const std::vector<Status>& steps) mutable {
    model::ClusterReport report = DescribeCluster();
    report.metadata_confirmed = steps.front().ok();
    AddSelfTests(*tests, report);
    done(std::move(report));
  };
  if (!context_.serving() || from_.metadata.leader() == NodeId(0)) return describe({ShuttingDown()});
  const auto steps = std::make_shared<Gather<Status>>(2, std::move(describe));
  from_.metadata.CatchUp(steps->Slot(0), kConfirmTimeout);
  from_.self_tests.AskPeers([tests, steps](SelfTests::Results results) {
    *tests = std::move(results);
    steps->Put(1, {});
  });
}

void Reporter::AddMetadataVoters(const raft::RaftGroup& raft, model::ClusterReport& out) const {
  const metadata::MetadataImage& image = *from_.metadata.image();
  const raft::Configuration& configuration = raft.configuration();
  out.metadata_voters = NodesOf(configuration.voters);
  if (configuration.joint()) out.metadata_next_voters = NodesOf(configuration.next_voters);
  out.metadata_reconfiguring = configuration.joint() || raft.configurations().newest_index() > raft.commit_index();
  for (const ReplicaId voter : configuration.voters) {
    if (voter.generation() < image.ReplicaOf(voter.node()).generation())
      out.metadata_lost_voters.push_back(voter.node());
  }
  out.metadata_voters_as_planned =
      out.metadata_lost_voters.empty() && std::ranges::is_permutation(out.metadata_voters, image.metadata_voters());
}

void Reporter::AddStatus(model::MemberReport& member) const {
  const metadata::MetadataImage& image = *from_.metadata.image();
  member.other_directory = from_.peers.HasOtherDirectory(member.id, image);
  member.ready = from_.statuses.IsReady(member.id);
  member.software = from_.guard.SoftwareOf(member.id);
  if (const model::NodeUsage* const usage = from_.usages.UsageOf(member.id)) {
    member.disk_bytes = usage->disk_bytes;
    member.disk_used_bytes = usage->used_bytes;
  }
  const model::NodeStatus* const status = from_.statuses.StatusOf(member.id);
  if (status == nullptr) return;
  if (status->evidence) member.findings = status->evidence->findings;
  member.store_works = !from_.statuses.HasHungDisk(member.id);
  member.other_settings = from_.statuses.OtherSettingsOf(member.id);
  member.archive = status->archive;
  if (member.id == context_.self() && context_.archives()) member.archive = context_.archive_monitor.condition();
  member.stuck = status->shard_stuck || from_.statuses.IsSilent(member.id);
  for (const metadata::Broker& other : image.Brokers()) {
    if (other.id != member.id && std::ranges::count(status->connected, other.id) == 0)
      member.unreachable.push_back(other.id);
  }
}

std::vector<model::MemberReport> Reporter::DescribeMembers() const {
  const metadata::MetadataImage& image = *from_.metadata.image();
  std::map<NodeId, model::MemberReport> members;
  for (const NodeId founder : from_.membership.founders()) {
    if (image.FindBroker(founder) == nullptr && image.RetiredGeneration(founder)) continue;
    members[founder].founder = true;
    members[founder].rpc_address = from_.peers.AddressOf(founder);
  }
  members[context_.self()].incarnation = from_.identity.life().incarnation;
  members[context_.self()].rpc_address = from_.identity.rpc_address();
  for (const metadata::Broker& broker : image.Brokers()) {
    model::MemberReport& member = members[broker.id];
    member.incarnation = broker.incarnation;
    member.generation = broker.generation;
    member.leaving = broker.leaving;
    member.maintenance = broker.maintenance;
    member.host = broker.host;
    member.port = broker.port;
    member.rack = broker.rack;
    member.datacenter = broker.datacenter;
    member.given_up = broker.given_up;
    member.rpc_address = broker.rpc_address;
  }
  for (const auto& [node, cluster_id] : from_.guard.OtherClusters()) members[node].other_cluster = cluster_id;
  std::vector<model::MemberReport> out;
  for (auto& [id, member] : members) {
    member.id = id;
    member.alive = context_.state().IsAlive(id);
    if (member.alive) AddStatus(member);
    out.push_back(std::move(member));
  }
  return out;
}

void Reporter::DescribePartitions(const std::string& topic, Callback<Result<PartitionReports>> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const metadata::MetadataImage& image = *from_.metadata.image();
  PartitionReports reports;
  if (topic.empty()) {
    image.ForEachTopic([&](const metadata::TopicPtr& each) { DescribeTopic(*each, reports); });
  } else if (const metadata::TopicPtr found = image.FindTopic(topic)) {
    DescribeTopic(*found, reports);
  } else if (from_.metadata.group() != nullptr) {
    return done(Error{ErrorCode::kUnknownTopic, "there is no topic '" + topic + "'"});
  }
  AddLocalReplicas(std::move(reports), std::move(done));
}

void Reporter::DescribeTopic(const metadata::Topic& topic, PartitionReports& out) const {
  const metadata::TopicSettings settings = context_.topic_defaults.For(topic, *context_.state().image);
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const metadata::Partition& partition = topic.partitions[i];
    model::PartitionReport& report = out.emplace_back();
    report.topic = topic.name;
    report.topic_id = topic.id;
    report.partition = PartitionId(static_cast<int32_t>(i));
    report.group = partition.group;
    report.replicas = partition.replicas;
    report.previous = partition.previous;
    report.learners = partition.learners;
    report.previous_learners = partition.previous_learners;
    report.leader = context_.state().leader(partition.group);
    report.in_sync = context_.state().in_sync(partition.group);
    report.min_in_sync = planner::MinInSync(partition, settings);
    report.stuck = planner::IsHeldBy(partition, context_.self());  // until its shard responds
    if (const model::LeaderClaim* const claim = context_.state().leaders.winner(partition.group)) {
      report.reconfiguring = claim->reconfiguring;
      report.move_stalled = claim->move_stalled && partition.moving();
    }
    for (const NodeId node : partition.Holders()) {
      const model::NodeStatus* const status = node != context_.self() ? from_.statuses.StatusOf(node) : nullptr;
      if (status != nullptr && status->faults.contains(partition.group))
        report.remote_faults[node] = status->faults.at(partition.group);
    }
  }
}

void Reporter::AddLocalReplicas(PartitionReports reports, Callback<Result<PartitionReports>> done) {
  struct Local {
    size_t position;  // in `reports`
    GroupId group;
    std::optional<model::ReplicaReport> report = {};
  };
  using Locals = std::vector<Local>;
  std::map<ShardId, Locals> by_shard;
  for (size_t i = 0; i < reports.size(); ++i) {
    if (reports[i].stuck) by_shard[context_.shards.of(reports[i].group).id].push_back({i, reports[i].group});
  }
  if (by_shard.empty()) return done(std::move(reports));
  const auto gather = std::make_shared<Gather<Locals>>(
      by_shard.size(), [reports = std::move(reports), done = std::move(done)](std::vector<Locals> shards) mutable {
        for (Locals& locals : shards) {
          for (Local& local : locals) {
            reports[local.position].local = std::move(local.report);
            reports[local.position].stuck = false;
          }
        }
        done(std::move(reports));
      });
  gather->SetDeadline(context_.executor, kShardTimeout);
  size_t slot = 0;
  for (auto& entry : by_shard) {
    const partition::ShardState& shard = context_.shards.at(entry.first);
    CallOn(shard.executor, context_.executor, gather->Slot(slot++),
           [&shard, &manager = *from_.managers[shard.id.value], locals = std::move(entry.second)](auto answer) mutable {
             for (Local& local : locals) local.report = DescribeLocal(shard, manager, local.group);
             answer(std::move(locals));
           });
  }
}

void Reporter::DescribeQuorum(Callback<Result<model::QuorumReport>> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const NodeId leader = from_.metadata.leader();
  if (leader == NodeId(0) || leader == context_.self()) return done(DescribeOwnQuorum());
  cluster::Call(context_.calls, leader, cluster::Method::kDescribeQuorum, cluster::Empty{},
                context_.settings.rpc_timeout, std::move(done));
}

Result<model::QuorumReport> Reporter::DescribeOwnQuorum() const {
  if (!from_.metadata.leads())
    return Error{ErrorCode::kNotController, "this node does not lead the cluster's metadata"};
  const raft::RaftGroup& raft = *from_.metadata.raft();
  const int64_t now = context_.executor.WallNow().time_since_epoch().count();
  model::QuorumReport report;
  report.leader = {context_.self(), static_cast<int32_t>(raft.soft_state().term.value)};
  report.commit_index = raft.commit_index();
  report.members.push_back({context_.self(), raft.last_index(), true, now});
  for (const raft::PeerStatus& peer : raft.peers())
    report.members.push_back({peer.peer.node(), peer.match, !peer.learner, peer.recently_active ? now : -1});
  std::ranges::sort(report.members, {}, &model::QuorumMember::node);
  return report;
}

}  // namespace chronik::controller
