// SPDX-License-Identifier: Apache-2.0
// Measures the turns of a shard, and reports the long ones with the activity that took most of them. A turn is work
// that nothing interrupts: all tasks that were posted meanwhile, a timer, or the handler of a request.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/activity.h"
#include "kernel/base/clock.h"
#include "kernel/host/metrics.h"

namespace chronik::server {

// The CPU time of the calling thread.
Duration ThreadCpuTime();

// On the shard's thread only.
class StallMeter {
 public:
  static constexpr std::chrono::milliseconds kStall{100};
  static constexpr std::chrono::seconds kLogInterval{10};

  // `clock` and `metrics` outlive this.
  StallMeter(std::string shard, const Clock& clock, std::function<Duration()> cpu_time, host::MetricsRegistry& metrics)
      : shard_(std::move(shard)), clock_(clock), cpu_time_(std::move(cpu_time)), metrics_(metrics) {}

  void BeginTurn();
  // Attributes the time since the previous task, or since BeginTurn.
  void EndTask(const Activity& activity);
  void EndTurn();
  // Within the turn of a timer. Only its delay shows that an idle thread was kept from running.
  void OnTimer(Instant due);

 private:
  struct Share {
    std::string_view activity;
    Duration time{};
  };

  host::Labels LabelsOf(std::string_view activity) const;
  void ReportStall(Duration took, Duration cpu, const Share& largest);

  const std::string shard_;
  const Clock& clock_;
  const std::function<Duration()> cpu_time_;
  host::MetricsRegistry& metrics_;
  Instant turn_began_;
  Instant task_began_;
  std::pair<Instant, Instant> pause_;  // the latest long time between two turns
  std::vector<Share> shares_;          // of this turn
  Instant sampled_at_;
  Duration sampled_cpu_{};
  std::map<std::string_view, host::Metric*> slices_;  // saves the registry's lock, which a scrape holds
  Instant quiet_until_;
  Duration logged_{};  // the length of the stall in the last line
  size_t unlogged_ = 0;
};

}  // namespace chronik::server
