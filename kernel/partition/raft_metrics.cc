// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/raft_metrics.h"

#include <algorithm>
#include <utility>

namespace chronik::partition {
namespace {

constexpr const char* kElections = "chronik_raft_election_count";
constexpr const char* kSnapshots = "chronik_raft_snapshot_count";
constexpr const char* kRpcLatency = "chronik_raft_rpc_latency_ms";
constexpr const char* kRpcErrors = "chronik_raft_rpc_errors_total";
constexpr const char* kRpcErrorsHelp = "Requests to other nodes that failed, and frames that were not sent";
constexpr const char* kRpcLatencyHelp = "From a request to another node until its answer";

const char* NameOf(cluster::Method method) {
  switch (method) {
    case cluster::Method::kProposeMetadata: return "propose_metadata";
    case cluster::Method::kJoin: return "join";
    case cluster::Method::kTransferLeadership: return "transfer_leadership";
    case cluster::Method::kDescribeQuorum: return "describe_quorum";
    case cluster::Method::kAskTransaction: return "ask_transaction";
    case cluster::Method::kWriteMarkers: return "write_markers";
    case cluster::Method::kMetadataEnd: return "metadata_end";
    case cluster::Method::kLogBounds: return "high_watermarks";
    case cluster::Method::kGroupLags: return "group_lags";
    case cluster::Method::kLogReports: return "log_reports";
    case cluster::Method::kDatacenterLags: return "datacenter_lags";
    case cluster::Method::kLogEnds: return "log_ends";
    case cluster::Method::kSelfTest: return "self_test";
    case cluster::Method::kPing: return "ping";
    case cluster::Method::kHeldRecords: return "held_records";
    case cluster::Method::kSyncShares: return "sync_shares";
    case cluster::Method::kWriteDeadLetters: return "write_dead_letters";
    case cluster::Method::kFullLinkReports: return "link_reports";
    case cluster::Method::kCopyOffsets: return "link_offsets";
    case cluster::Method::kCopiedEnd: return "copied_end";
    case cluster::Method::kReplicaSizes: return "replica_sizes";
    case cluster::Method::kUndelete: return "undelete";
    case cluster::Method::kMetadataCommit: return "metadata_commit";
    case cluster::Method::kForwardBatch: return "forward_batch";
    case cluster::Method::kStatusPart: return "status_part";
    case cluster::Method::kConfirmCurrent: return "confirm_current";
  }
  return "unknown";
}

const char* NameOf(cluster::Lane lane) {
  switch (lane) {
    case cluster::Lane::kControl: return "control";
    case cluster::Lane::kReplication: return "replication";
    case cluster::Lane::kForward: return "forward";
  }
  return "unknown";
}

}  // namespace

RaftMetrics::RaftMetrics(host::MetricsRegistry* registry, NodeId self)
    : own_(registry == nullptr ? std::make_unique<host::MetricsRegistry>() : nullptr),
      registry_(registry == nullptr ? *own_ : *registry),
      node_{{"node_id", std::to_string(self.value)}},
      elections_{registry_, node_, kElections, &registry_.Counter(kElections, "Elections that this node won", node_)},
      election_latency_(registry_.Histogram("chronik_raft_election_latency_ms", "ms",
                                            "From when this replica knew no leader until it led and could serve",
                                            node_)),
      commit_latency_(registry_.Histogram("chronik_raft_commit_latency_ms", "ms",
                                          "From a produce request's append until a majority had it on disk")),
      snapshots_{registry_,
                 {},
                 kSnapshots,
                 &registry_.Counter(kSnapshots, "Snapshots taken here, or pulled from other nodes and installed")},
      snapshot_bytes_(registry_.Histogram("chronik_raft_snapshot_size_bytes", "bytes", "Sizes of installed snapshots")),
      snapshot_latency_(registry_.Histogram("chronik_raft_snapshot_apply_latency_ms", "ms",
                                            "From when one was here until it was durable and in place")),
      append_latency_(registry_.Histogram(kRpcLatency, "ms", kRpcLatencyHelp, {{"rpc", "append_entries"}})),
      appends_rejected_(
          registry_.Counter(kRpcErrors, kRpcErrorsHelp, {{"rpc", "AppendEntries"}, {"error", "rejected"}})),
      appends_lost_(registry_.Counter(kRpcErrors, kRpcErrorsHelp, {{"rpc", "AppendEntries"}, {"error", "timeout"}})) {
  for (size_t lane = 0; lane < dropped_.size(); ++lane) {
    for (const bool full : {false, true}) {
      dropped_[lane][full ? 1 : 0] = &registry_.Counter(
          kRpcErrors, kRpcErrorsHelp,
          {{"rpc", NameOf(static_cast<cluster::Lane>(lane))}, {"error", full ? "queue full" : "not connected"}});
    }
  }
  constexpr std::array kFates = {"saved", "dropped", "unknown"};
  for (size_t fate = 0; fate < kFates.size(); ++fate) {
    stray_batches_.at(fate) = &registry_.Counter(
        "chronik_stray_batches_total",
        "Batches with acks=0, or acknowledged before their commit, that their broker refused or could not commit",
        {{"fate", kFates.at(fate)}});
  }
  leaders_ = registry_.GaugeFrom("chronik_raft_leader_count", "Partitions led by this node", node_,
                                 [state = state_] { return static_cast<double>(state->led.load()); });
  followers_ = registry_.GaugeFrom(
      "chronik_raft_follower_count", "Partitions with a replica on this node that it does not lead", node_,
      [state = state_] { return static_cast<double>(state->held.load() - state->led.load()); });
}

void RaftMetrics::OnElected(PartitionSeries& elections, std::optional<Duration> without_leader) {
  elections.Count();
  if (!without_leader) return;
  election_latency_.Observe(Milliseconds(*without_leader));
  elections.SetGauge("chronik_raft_last_election_latency_ms", "Duration of the last election that this node won",
                     Milliseconds(*without_leader));
}

void RaftMetrics::OnSnapshotInstalled(PartitionSeries& installs, uint64_t bytes, Duration took) {
  snapshot_bytes_.Observe(static_cast<double>(bytes));
  snapshot_latency_.Observe(Milliseconds(took));
  installs.SetGauge("chronik_raft_last_snapshot_size_bytes", "Size of the last installed snapshot",
                    static_cast<double>(bytes));
  installs.SetGauge("chronik_raft_last_snapshot_apply_latency_ms", "Time to install the last snapshot",
                    Milliseconds(took));
}

void RaftMetrics::OnCall(cluster::Method method, Duration took, const std::optional<Error>& error) {
  if (!error) {
    registry_.Histogram(kRpcLatency, "ms", kRpcLatencyHelp, {{"rpc", NameOf(method)}}).Observe(Milliseconds(took));
    return;
  }
  registry_
      .Counter(kRpcErrors, kRpcErrorsHelp,
               {{"rpc", NameOf(method)}, {"error", std::string(ErrorCodeName(error->code))}})
      .Increment();
}

void RaftMetrics::OnDropped(cluster::Lane lane, ErrorCode error) {
  dropped_[static_cast<size_t>(lane)][error == ErrorCode::kOverloaded ? 1 : 0]->Increment();
}

LedPartitionMetrics::Value::Value(host::MetricsRegistry& registry, const char* name, const char* help,
                                  host::Labels labels)
    : gauge_(registry.GaugeFrom(name, help, std::move(labels),
                                [value = value_] { return value->load(std::memory_order_relaxed); })) {}

LedPartitionMetrics::LedPartitionMetrics(RaftMetrics& metrics, const std::string& topic, PartitionId partition)
    : registry_(metrics.registry()),
      labels_{{"topic", topic}, {"partition", std::to_string(partition.value)}},
      in_sync_(registry_, "chronik_raft_isr_size", "In-sync replicas, the leader included; told by the leader",
               labels_) {}

void LedPartitionMetrics::DropLagsExceptOf(const std::vector<raft::PeerStatus>& followers) {
  const auto gone = [&](const OfFollowers::value_type& known) {
    return std::none_of(followers.begin(), followers.end(),
                        [&](const raft::PeerStatus& f) { return f.peer.node() == known.first; });
  };
  std::erase_if(lag_entries_, gone);
  std::erase_if(lag_ms_, gone);
}

void LedPartitionMetrics::Set(OfFollowers& values, const char* name, const char* help, NodeId follower, double value) {
  auto known = values.find(follower);
  if (known == values.end()) {
    host::Labels labels = labels_;
    labels.emplace_back("follower", std::to_string(follower.value));
    known = values.try_emplace(follower, registry_, name, help, std::move(labels)).first;
  }
  known->second.Set(value);
}

void LedPartitionMetrics::SetLag(NodeId follower, std::optional<uint64_t> entries, Duration time) {
  Set(lag_ms_, "chronik_raft_follower_lag_ms", "How long ago the follower had everything; told by the leader", follower,
      RaftMetrics::Milliseconds(time));
  if (!entries) return;
  Set(lag_entries_, "chronik_raft_follower_lag_entries", "Entries that the follower lacks; told by the leader",
      follower, static_cast<double>(*entries));
}

}  // namespace chronik::partition
