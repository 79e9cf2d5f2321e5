// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/catch_up_room.h"

#include <ranges>

#include "kernel/base/mutation.h"

namespace chronik::stores {

void CatchUpRoom::OnMeasured(model::DiskRoom room, uint32_t high_percent, Instant now) {
  const std::scoped_lock lock(mutex_);
  if (now < writing_until_) {
    room.used_bytes = std::max(room.used_bytes, room_.used_bytes);
  } else {
    taken_above_limit_ = 0;
  }
  room_ = room;
  limit_percent_ = (high_percent + 100) / 2;
  std::erase_if(paused_, [now](const auto& one) { return now - one.second >= kPauseLifetime; });
}

// A disk without any free space is left to its plugin, which may have room in its files, or else reports it as full.
bool CatchUpRoom::Admit(GroupId group, uint64_t bytes, uint64_t rest_bytes, Instant now) {
  const std::scoped_lock lock(mutex_);
  const bool above_limit =
      limit_percent_ < 100 && room_.IsAbove(limit_percent_, bytes) && !CHRONIK_MUTANT(catch_up_never_pauses);
  const uint64_t half = (room_.free_bytes() + taken_above_limit_) / 2;
  if (above_limit && room_.free_bytes() > 0 && taken_above_limit_ + bytes + rest_bytes > half) {
    paused_[group] = now;
    return false;
  }
  paused_.erase(group);
  if (above_limit) taken_above_limit_ += bytes;
  room_.used_bytes += bytes;
  writing_until_ = now + kWriteTime;
  return true;
}

std::vector<GroupId> CatchUpRoom::paused() const {
  const std::scoped_lock lock(mutex_);
  const auto groups = std::views::keys(paused_);
  return {groups.begin(), groups.end()};
}

bool CatchUpRoom::IsCrowdedBy(uint64_t log_bytes) const {
  const std::scoped_lock lock(mutex_);
  return room_.IsAbove(kAlmostFullPercent) && log_bytes > room_.free_bytes();
}

}  // namespace chronik::stores
