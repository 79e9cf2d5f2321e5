// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/traffic_meter.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace chronik::planner {

// The time constant is a third of the window, so a window after a start the averages have reached 95 %.
std::optional<model::NodeTraffic> TrafficMeter::Add(const std::map<GroupId, uint64_t>& bytes, Instant now) {
  using Seconds = std::chrono::duration<double>;
  if (!first_) first_ = latest_ = now;
  const double constant = Seconds(window_).count() / 3;
  const double span = constant + Seconds(now - std::exchange(latest_, now)).count();
  for (auto& [group, rate] : rates_) rate *= constant / span;
  for (const auto& [group, count] : bytes) rates_[group] += static_cast<double>(count) / span;
  std::erase_if(rates_, [](const auto& rate) { return rate.second < 1; });
  if (now - *first_ < window_) return std::nullopt;
  std::vector<std::pair<GroupId, double>> sorted(rates_.begin(), rates_.end());
  std::ranges::stable_sort(sorted, {}, [](const auto& rate) { return -rate.second; });
  model::NodeTraffic traffic;
  for (const auto& [group, rate] : sorted) {
    traffic.total += static_cast<uint64_t>(rate);
    if (traffic.busiest.size() < model::NodeTraffic::kBusiestMax) traffic.busiest[group] = static_cast<uint64_t>(rate);
  }
  return traffic;
}

}  // namespace chronik::planner
