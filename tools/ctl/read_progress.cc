// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/read_progress.h"

#include <algorithm>
#include <format>

#include "kernel/base/joined.h"

namespace chronik::ctl {

ReadProgress::ReadProgress(const std::map<int32_t, ReadRange>& ranges, Clock::time_point now) {
  for (const auto& [partition, range] : ranges) {
    if (range.start < range.end)
      open_[partition] = {range.start, range.end, range.held ? std::optional(now) : std::nullopt};
  }
}

void ReadProgress::Limit(int32_t partition, int64_t high_watermark) {
  int64_t& end = open_.at(partition).end;
  end = std::min(end, high_watermark);
}

bool ReadProgress::Take(int32_t partition, int64_t offset) {
  Partition& state = open_.at(partition);
  const bool wanted = offset < state.end;
  state.next = offset + 1;
  state.stalled.reset();
  if (state.next >= state.end) open_.erase(partition);
  return wanted;
}

void ReadProgress::Stall(int32_t partition, int64_t offset, Clock::time_point now) {
  Partition& state = open_.at(partition);
  state.next = offset;
  state.stalled = now;
  if (state.next >= state.end) open_.erase(partition);
}

bool ReadProgress::AllStalledSince(Clock::time_point time) const {
  return std::ranges::all_of(
      open_, [time](const auto& entry) { return entry.second.stalled.value_or(Clock::time_point::max()) <= time; });
}

std::string ReadProgress::UnfinishedText() const { return Joined(std::views::keys(open_)); }

std::string ReadProgress::StalledText() const {
  std::string text;
  for (const auto& [partition, state] : open_) {
    text += (text.empty() ? "" : ", ") + std::to_string(partition);
    text += state.next + 1 == state.end ? " (offset " : std::format(" (offsets {} to ", state.next);
    text += std::format("{})", state.end - 1);
  }
  return text;
}

}  // namespace chronik::ctl
