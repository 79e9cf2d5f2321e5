// SPDX-License-Identifier: Apache-2.0
// Pauses the followers of one store whose catch-up would fill its disk.
//
// Reservations (controller::ReplicaIntake) do not suffice: producers may take the room, and a replica that has only
// been away reserves none. Below the limit for needed copies every catch-up runs. Above it, those that run at the same
// time leave half of the free space to producers.
//
// Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/model/disk_room.h"

namespace chronik::stores {

class CatchUpRoom {
 public:
  // A leader keeps sending to a paused follower, so one that has not asked for this long is gone.
  static constexpr std::chrono::seconds kPauseLifetime{10};
  // What was admitted may take so long to reach the disk, and to show in a measurement.
  static constexpr std::chrono::milliseconds kWriteTime{500};
  static constexpr uint32_t kAlmostFullPercent = 95;

  void OnMeasured(model::DiskRoom room, uint32_t high_percent, Instant now);
  // Whether the follower may store `bytes`, after which it would lack about `rest_bytes`.
  bool Admit(GroupId group, uint64_t bytes, uint64_t rest_bytes, Instant now);
  std::vector<GroupId> paused() const;
  // Whether the disk is almost full, and logs of that size take more of it than is free. Retention then stops waiting
  // for whole segments.
  bool IsCrowdedBy(uint64_t log_bytes) const;

 private:
  mutable std::mutex mutex_;
  model::DiskRoom room_;  // with the bytes that were admitted since the measurement
  Instant writing_until_;
  uint64_t taken_above_limit_ = 0;  // by the catch-ups that are running
  uint32_t limit_percent_ = 100;
  std::map<GroupId, Instant> paused_;  // the latest refusal
};

}  // namespace chronik::stores
