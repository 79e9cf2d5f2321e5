// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_series.h"

#include <utility>

namespace chronik::partition {

void PartitionSeries::Count() {
  if (!Admit()) return family_.unlabelled->Increment();
  if (count_++ > 0) return;
  counter_ = family_.registry.CounterFrom(family_.counter, "", AllLabels(),
                                          [this] { return static_cast<double>(count_.load()); });
}

void PartitionSeries::SetGauge(const char* name, const char* help, double value) {
  if (Admit()) gauges_[name] = family_.registry.GaugeFrom(name, help, AllLabels(), [value] { return value; });
}

void PartitionSeries::Drop() {
  if (!std::exchange(admitted_, false)) return;
  gauges_.clear();
  counter_.reset();
  count_ = 0;
  --family_.partitions;
}

bool PartitionSeries::Admit() {
  if (admitted_) return true;
  admitted_ = ++family_.partitions <= SeriesFamily::kPartitionsMax;
  if (!admitted_) --family_.partitions;
  return admitted_;
}

host::Labels PartitionSeries::AllLabels() const {
  host::Labels labels = family_.labels;
  labels.emplace_back("topic", topic_);
  labels.emplace_back("partition", std::to_string(partition_.value));
  return labels;
}

}  // namespace chronik::partition
