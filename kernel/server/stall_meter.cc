// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/stall_meter.h"

#include <algorithm>
#include <ctime>
#include <format>

#include "kernel/base/log.h"

namespace chronik::server {
namespace {

// Reading the CPU time is a system call, so turns share a reading. A turn's figure is too high by at most this.
constexpr std::chrono::milliseconds kCpuSampleAge{2};
constexpr std::chrono::milliseconds kNotableTurn{10};
constexpr std::chrono::milliseconds kNotablePause{500};

double InSeconds(Duration time) { return std::chrono::duration<double>(time).count(); }
int64_t InMilliseconds(Duration time) { return time / std::chrono::milliseconds(1); }

}  // namespace

Duration ThreadCpuTime() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

void StallMeter::BeginTurn() {
  turn_began_ = clock_.Now();
  if (turn_began_ - task_began_ >= kNotablePause) pause_ = {task_began_, turn_began_};
  task_began_ = turn_began_;
  shares_.clear();
  if (turn_began_ - sampled_at_ < kCpuSampleAge) return;
  sampled_at_ = turn_began_;
  sampled_cpu_ = cpu_time_();
}

void StallMeter::EndTask(const Activity& activity) {
  auto share = std::ranges::find(shares_, activity.name, &Share::activity);
  if (share == shares_.end()) share = shares_.insert(share, {activity.name});
  const Instant now = clock_.Now();
  share->time += now - std::exchange(task_began_, now);
  if (activity.slices == 0) return;
  host::Metric*& slices = slices_[activity.name];
  if (slices == nullptr) {
    slices = &metrics_.Counter("chronik_shard_slices_total", "Times that long work has given way to other work",
                               LabelsOf(activity.name));
  }
  slices->Add(activity.slices);
}

void StallMeter::EndTurn() {
  const Duration took = task_began_ - turn_began_;
  if (took < kNotableTurn) return;
  const Duration cpu = std::min(took, cpu_time_() - sampled_cpu_);
  const Share& largest = *std::ranges::max_element(shares_, {}, &Share::time);
  if (took >= kStall) ReportStall(took, cpu, largest);
  if (cpu < kNotableTurn) return;
  host::Metric& longest =
      metrics_.Gauge("chronik_shard_longest_turn_cpu_seconds", "Most CPU time that the activity has taken at once",
                     LabelsOf(largest.activity));
  longest.Set(std::max(longest.value(), InSeconds(cpu) * InSeconds(largest.time) / InSeconds(took)));
}

void StallMeter::OnTimer(Instant due) {
  const Duration late = pause_.second - std::max(pause_.first, due);
  if (late < kNotablePause) return;
  pause_ = {};
  ReportStall(late, Duration(0), {"not_running", late});
}

host::Labels StallMeter::LabelsOf(std::string_view activity) const {
  return {{"activity", std::string(activity)}, {"shard", shard_}};
}

void StallMeter::ReportStall(Duration took, Duration cpu, const Share& largest) {
  const host::Labels labels = LabelsOf(largest.activity);
  metrics_.Counter("chronik_shard_stalls_total", "Times that a shard was held for 100 ms or more", labels).Increment();
  metrics_.Counter("chronik_shard_stall_seconds_total", "Duration of a shard's stalls", labels).Add(InSeconds(took));
  // A short stall must not hide the long one that follows it.
  if (task_began_ < quiet_until_ && took < 2 * logged_) {
    ++unlogged_;
    return;
  }
  CHRONIK_LOG(kWarn) << "shard " << shard_ << " stalled for " << InMilliseconds(took) << " ms (" << InMilliseconds(cpu)
                     << " ms of CPU); " << largest.activity << " took " << InMilliseconds(largest.time) << " ms"
                     << (unlogged_ == 0 ? "" : std::format("; stalls since the last such line: {}", unlogged_));
  quiet_until_ = task_began_ + kLogInterval;
  logged_ = took;
  unlogged_ = 0;
}

}  // namespace chronik::server
