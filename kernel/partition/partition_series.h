// SPDX-License-Identifier: Apache-2.0
// The series that describe one kind of event in one partition, such as its elections. Shard thread only.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "kernel/base/ids.h"
#include "kernel/host/metrics.h"

namespace chronik::partition {

// SeriesFamily holds the counter and the series limit that all partitions share. It outlives their series.
struct SeriesFamily {
  static constexpr size_t kPartitionsMax = 1000;

  host::MetricsRegistry& registry;
  host::Labels labels = {};  // besides topic and partition
  const char* counter = nullptr;
  host::Metric* unlabelled = nullptr;  // the series of `counter` for the partitions that have none of their own
  std::atomic<size_t> partitions{0};
};

// The series appear with the first event for which the family has room, and go when the replica does.
class PartitionSeries {
 public:
  // `topic` outlives this.
  PartitionSeries(SeriesFamily& family, const std::string& topic, PartitionId partition)
      : family_(family), topic_(topic), partition_(partition) {}
  PartitionSeries(const PartitionSeries&) = delete;
  PartitionSeries& operator=(const PartitionSeries&) = delete;
  ~PartitionSeries() { Drop(); }

  // Requires a family with a counter.
  void Count();
  // `name` is a literal.
  void SetGauge(const char* name, const char* help, double value);
  // Makes room for another partition. The count is discarded: in the unlabelled series, rate() would show it as new
  // events.
  void Drop();

 private:
  bool Admit();
  host::Labels AllLabels() const;

  SeriesFamily& family_;
  const std::string& topic_;
  const PartitionId partition_;
  bool admitted_ = false;
  std::atomic<uint64_t> count_{0};  // read by the exporter's thread
  host::ComputedGauge counter_;
  std::map<std::string_view, host::ComputedGauge> gauges_;
};

}  // namespace chronik::partition
