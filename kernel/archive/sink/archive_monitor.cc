// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/archive_monitor.h"

#include <utility>

#include "kernel/base/log.h"

namespace chronik::sink {

ArchiveMonitor::ArchiveMonitor(host::MetricsRegistry& registry)
    : uploaded_chunks(registry.Counter("chronik_raft_snapshot_uploaded_chunks_total", "Chunks added to the archive")),
      uploaded_bytes(registry.Counter("chronik_raft_snapshot_uploaded_bytes_total", "Bytes written to the sink")),
      downloaded_bytes(registry.Counter("chronik_raft_snapshot_downloaded_bytes_total", "Bytes read from the sink")),
      bootstrap_bytes(registry.Counter("chronik_raft_snapshot_bootstrap_bytes_total",
                                       "Bytes of entries that replicas took from the sink instead of their leaders")),
      bootstrap_fallbacks(registry.Counter("chronik_raft_snapshot_bootstrap_fallbacks_total",
                                           "Times that a replica could not read the sink, and asked its leader")),
      request_errors(registry.Counter("chronik_raft_snapshot_sink_errors_total", "Calls of the sink that failed")),
      request_latency(
          registry.Histogram("chronik_raft_snapshot_sink_latency_ms", "ms", "Time that a call of the sink took")) {
  gauges_ = {
      registry.GaugeFrom("chronik_raft_snapshot_lag_seconds", "Age of the oldest committed record that is not archived",
                         {}, [this] { return static_cast<double>(condition().lag_seconds); }),
      registry.GaugeFrom("chronik_raft_snapshot_pending_bytes", "Committed bytes that are not archived", {},
                         [this] { return static_cast<double>(condition().pending_bytes); }),
      registry.GaugeFrom("chronik_raft_snapshot_sink_failing", "1 while the sink is down, slow or returns wrong data",
                         {}, [this] { return condition().error.empty() ? 0.0 : 1.0; }),
  };
}

void ArchiveMonitor::Report(size_t source, model::ArchiveCondition condition) {
  const bool fails = !condition.error.empty();
  std::unique_lock lock(mutex_);
  const model::ArchiveCondition before = std::exchange(conditions_[source], condition);
  lock.unlock();
  if (fails && before.error.empty()) CHRONIK_LOG(kWarn) << "archive: " << condition.error;
  if (!fails && !before.error.empty()) CHRONIK_LOG(kInfo) << "archive: resolved: " << before.error;
}

model::ArchiveCondition ArchiveMonitor::condition() const {
  const std::scoped_lock lock(mutex_);
  model::ArchiveCondition all;
  for (const auto& [source, one] : conditions_) all.Merge(one);
  // Without the lease nothing is uploaded, so its failure is the cause of the others.
  if (const auto lease = conditions_.find(kLeaseSource); lease != conditions_.end() && !lease->second.error.empty())
    all.error = lease->second.error;
  return all;
}

}  // namespace chronik::sink
