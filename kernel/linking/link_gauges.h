// SPDX-License-Identifier: Apache-2.0
// The metrics of one link on this node. They go with the object.
#pragma once

#include <algorithm>
#include <atomic>
#include <string>
#include <vector>

#include "kernel/host/metrics.h"
#include "kernel/link/reports.h"

namespace chronik::linking {

class LinkGauges {
 public:
  LinkGauges(host::MetricsRegistry& registry, const std::string& link) {
    const auto add = [&](const char* name, const char* help, const std::atomic<double>& value) {
      gauges_.push_back(registry.GaugeFrom(name, help, {{"link", link}}, [&value] { return value.load(); }));
    };
    add("chronik_link_lag_offsets", "Offsets that a link has yet to copy to the partitions that this node leads.",
        offsets_);
    add("chronik_link_lag_seconds", "The most that one of those partitions is behind its source.", seconds_);
    add("chronik_link_stuck", "Partitions and other parts of a link that have failed for ten seconds.", stuck_);
  }

  void Set(const link::Reports& reports, size_t stuck) {
    int64_t offsets = 0;
    int64_t ms = 0;
    for (const auto& [group, copy] : reports.copies) {
      offsets += std::max<int64_t>(copy.lag, 0);
      ms = std::max(ms, copy.lag_ms);
    }
    offsets_ = static_cast<double>(offsets);
    seconds_ = static_cast<double>(ms) / 1000;
    stuck_ = static_cast<double>(stuck);
  }

 private:
  std::atomic<double> offsets_{0};
  std::atomic<double> seconds_{0};
  std::atomic<double> stuck_{0};
  std::vector<host::ComputedGauge> gauges_;
};

}  // namespace chronik::linking
