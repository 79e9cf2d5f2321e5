// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/append_times.h"

#include <algorithm>
#include <iterator>

namespace chronik::partition {

void AppendTimes::Sample(LogIndex last, Instant now, const std::vector<LogIndex>& matches) {
  if (!samples_.empty() && samples_.back().last == last) {
    samples_.back().time = now;
  } else {
    samples_.push_back({last, now});
  }
  const auto slowest = std::ranges::min_element(matches);
  while (samples_.size() > 1 && (slowest == matches.end() || samples_[1].last <= *slowest))
    samples_.erase(samples_.begin());
  if (samples_.size() <= kSamplesMax) return;
  // The sample whose loss leaves the shortest gap goes, unless a follower stands at it.
  size_t victim = 0;
  const auto gap = [this](size_t i) { return samples_[i + 1].time - samples_[i - 1].time; };
  for (size_t i = 1; i + 1 < samples_.size(); ++i) {
    const auto stands_here = [&](LogIndex match) { return samples_[i].last <= match && match < samples_[i + 1].last; };
    if (std::ranges::none_of(matches, stands_here) && (victim == 0 || gap(i) < gap(victim))) victim = i;
  }
  samples_.erase(samples_.begin() + static_cast<std::ptrdiff_t>(victim));
}

std::optional<Instant> AppendTimes::CompleteUntil(LogIndex match) const {
  const auto after = std::ranges::upper_bound(samples_, match, {}, &Point::last);
  return after == samples_.begin() ? std::nullopt : std::optional(std::prev(after)->time);
}

}  // namespace chronik::partition
