// SPDX-License-Identifier: Apache-2.0
// The metrics of one link on this node. They go with the object.
#pragma once

#include <algorithm>
#include <atomic>
#include <limits>
#include <string>
#include <vector>

#include "features/links/pure/reports.h"
#include "kernel/host/metrics.h"

namespace chronik::link {

class LinkGauges {
 public:
  LinkGauges(host::MetricsRegistry& registry, const std::string& link) {
    const auto add = [&](const char* name, const char* help, const std::atomic<double>& value) {
      gauges_.push_back(registry.GaugeFrom(name, help, {{"link", link}}, [&value] { return value.load(); }));
    };
    add("chronik_link_lag_offsets", "Offsets that a link has yet to copy to the partitions that this node leads.",
        offsets_);
    add("chronik_link_lag_seconds", "The most that one of those partitions is behind its source; +Inf if unknown.",
        seconds_);
    add("chronik_link_group_lag_seconds",
        "The age of a link's group offsets, on the leader of the metadata; +Inf if unknown.", group_seconds_);
    add("chronik_link_stuck", "Partitions and other parts of a link that have failed for ten seconds.", stuck_);
  }

  void Set(const Reports& reports, int64_t group_lag_ms, size_t stuck) {
    double offsets = 0;
    double ms = 0;
    for (const auto& [group, copy] : reports.copies) {
      offsets += Figure(copy.lag);
      ms = std::max(ms, Figure(copy.lag_ms));
    }
    offsets_ = offsets;
    seconds_ = ms / 1000;
    group_seconds_ = Figure(group_lag_ms) / 1000;
    stuck_ = static_cast<double>(stuck);
  }

 private:
  static constexpr double kUnknown = std::numeric_limits<double>::infinity();
  static double Figure(int64_t value) { return value < 0 ? kUnknown : static_cast<double>(value); }

  std::atomic<double> offsets_{0};
  std::atomic<double> seconds_{0};
  std::atomic<double> group_seconds_{0};
  std::atomic<double> stuck_{0};
  std::vector<host::ComputedGauge> gauges_;
};

}  // namespace chronik::link
