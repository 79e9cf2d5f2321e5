// SPDX-License-Identifier: Apache-2.0
// The metrics chronik_raft_* (docs/metrics.md): what this node's replicas do, and what its leaders know of their
// followers.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/cluster/calls.h"
#include "kernel/cluster/links.h"
#include "kernel/host/metrics.h"
#include "kernel/partition/partition_series.h"
#include "kernel/partition/topic_traffic.h"
#include "kernel/raft/raft.h"

namespace chronik::partition {

// The fate of a batch that its client takes for delivered, and whose broker did not lead the partition.
enum class StrayFate : uint8_t { kSaved, kDropped, kUnknown };

class RaftMetrics {
 public:
  // registry null: counted, and exported nowhere. Else it outlives this.
  RaftMetrics(host::MetricsRegistry* registry, NodeId self);
  RaftMetrics(const RaftMetrics&) = delete;
  RaftMetrics& operator=(const RaftMetrics&) = delete;

  // Any thread.
  // This node leads the partition now.
  void OnElected(PartitionSeries& elections, std::optional<Duration> without_leader);
  void OnCommitted(Duration took) { commit_latency_.Observe(Milliseconds(took)); }
  void OnSnapshotInstalled(PartitionSeries& installs, uint64_t bytes, Duration took);
  void OnAppendFailed(bool rejected) { (rejected ? appends_rejected_ : appends_lost_).Increment(); }
  void OnProducersForgotten(size_t count) {
    if (count > 0) producers_forgotten_.Add(static_cast<double>(count));
  }
  void OnStrayBatch(StrayFate fate) { stray_batches_.at(static_cast<size_t>(fate))->Increment(); }
  void OnRoundTrip(Duration took) { append_latency_.Observe(Milliseconds(took)); }
  void OnCall(cluster::Method method, Duration took, const std::optional<Error>& error);
  void OnDropped(cluster::Lane lane, ErrorCode error);
  std::atomic<int64_t>& held() { return state_->held; }  // partitions with a replica here
  std::atomic<int64_t>& led() { return state_->led; }    // of those: led from here

  SeriesFamily& elections() { return elections_; }
  SeriesFamily& snapshots() { return snapshots_; }
  SeriesFamily& installs() { return installs_; }
  TopicTrafficTable& traffic() { return traffic_; }
  host::MetricsRegistry& registry() { return registry_; }
  static double Milliseconds(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }

 private:
  struct State {
    std::atomic<int64_t> held{0};
    std::atomic<int64_t> led{0};
  };

  std::unique_ptr<host::MetricsRegistry> own_;
  host::MetricsRegistry& registry_;
  const host::Labels node_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
  SeriesFamily elections_;
  host::Metric& election_latency_;
  host::Metric& commit_latency_;
  SeriesFamily snapshots_;
  host::Metric& snapshot_bytes_;
  host::Metric& snapshot_latency_;
  host::Metric& append_latency_;
  host::Metric& appends_rejected_;
  host::Metric& appends_lost_;
  host::Metric& producers_forgotten_ =
      registry_.Counter("chronik_producers_evicted_total",
                        "Idle producers that a partition forgot early, to stay within the memory budget");
  std::array<host::Metric*, 3> stray_batches_{};  // by StrayFate
  TopicTrafficTable traffic_{registry_};
  SeriesFamily installs_{registry_};
  // [lane][the queue was full]: a dead peer drops every frame, so nothing is looked up then.
  std::array<std::array<host::Metric*, 2>, CHR_LANE_COUNT> dropped_{};
  host::ComputedGauge leaders_;
  host::ComputedGauge followers_;
};

// What a leader tells of its partition's followers: exported as long as it lives, which is as long as it leads. One
// thread; read by the exporter's.
class LedPartitionMetrics {
 public:
  LedPartitionMetrics(RaftMetrics& metrics, const std::string& topic, PartitionId partition);
  LedPartitionMetrics(const LedPartitionMetrics&) = delete;
  LedPartitionMetrics& operator=(const LedPartitionMetrics&) = delete;

  void SetInSync(size_t count) { in_sync_.Set(static_cast<double>(count)); }
  // `entries`: nullopt if they are not known.
  void SetLag(NodeId follower, std::optional<uint64_t> entries, Duration time);
  void DropLagsExceptOf(const std::vector<raft::PeerStatus>& followers);

 private:
  // A gauge that goes with this.
  class Value {
   public:
    Value(host::MetricsRegistry& registry, const char* name, const char* help, host::Labels labels);
    void Set(double value) { value_->store(value, std::memory_order_relaxed); }

   private:
    std::shared_ptr<std::atomic<double>> value_ = std::make_shared<std::atomic<double>>(0);
    host::ComputedGauge gauge_;
  };
  using OfFollowers = std::map<NodeId, Value>;
  void Set(OfFollowers& values, const char* name, const char* help, NodeId follower, double value);

  host::MetricsRegistry& registry_;
  const host::Labels labels_;
  Value in_sync_;
  OfFollowers lag_entries_;
  OfFollowers lag_ms_;
};

}  // namespace chronik::partition
