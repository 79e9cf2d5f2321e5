// SPDX-License-Identifier: Apache-2.0
// The archive's metrics (docs/metrics.md) and its condition on this node. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/host/metrics.h"
#include "kernel/model/archive_condition.h"

namespace chronik::sink {

class ArchiveMonitor {
 public:
  // `registry` outlives the monitor.
  explicit ArchiveMonitor(host::MetricsRegistry& registry);

  // Each shard reports under its number, and the controller under these. Logs when failures begin and end.
  static constexpr size_t kMetadataSource = SIZE_MAX;
  static constexpr size_t kLeaseSource = SIZE_MAX - 1;
  static constexpr size_t kRestoreSource = SIZE_MAX - 2;
  static constexpr size_t kHorizonSource = SIZE_MAX - 3;
  void Report(size_t source, model::ArchiveCondition condition);
  model::ArchiveCondition condition() const;

  // See archive/horizon.h. It holds nothing back until a service keeps it.
  WallTime horizon() const { return horizon_; }
  void SetHorizon(WallTime horizon) { horizon_ = horizon; }
  // Compaction on a full disk does not wait for a late horizon, so it may have taken transactions up to this time.
  WallTime horizon_late_until() const { return horizon_late_until_; }
  void NoteLateHorizon(WallTime now) { horizon_late_until_ = now; }

  host::Metric& uploaded_chunks;
  host::Metric& uploaded_bytes;
  host::Metric& downloaded_bytes;
  host::Metric& bootstrap_bytes;
  host::Metric& bootstrap_fallbacks;
  host::Metric& request_errors;
  host::Metric& request_latency;

 private:
  std::atomic<WallTime> horizon_ = WallTime::max();
  std::atomic<WallTime> horizon_late_until_ = WallTime::min();
  mutable std::mutex mutex_;
  std::map<size_t, model::ArchiveCondition> conditions_;
  std::vector<host::ComputedGauge> gauges_;  // last: they read the rest
};

}  // namespace chronik::sink
