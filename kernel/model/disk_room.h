// SPDX-License-Identifier: Apache-2.0
// The rule for how far a copy of a replica may fill a disk. The choice of a node (kernel/planner) and the choice of a
// store on it (kernel/stores) both use it, so a node takes what the planner sends.
#pragma once

#include <algorithm>
#include <cstdint>

namespace chronik::model {

enum class Urgency : uint8_t {
  kOptional,  // for balance; it stays below the high mark by a margin, so that no move causes the next
  kWanted,    // for a storage class; up to the high mark
  kRequired,  // for a missing replica or an operator's order; a part of the room above the high mark stays for
              // producers
  kBegun,     // a copy that was required, and is in progress
};

struct DiskRoom {
  static constexpr uint32_t kMarginPercent = 5;
  static constexpr uint32_t kFullPercent = 97;
  static constexpr uint64_t kNegligibleShare = 10'000;  // of the free space
  static constexpr uint64_t kSpareBytes = uint64_t{1} << 30;

  uint64_t disk_bytes = 0;  // 0: not known
  uint64_t used_bytes = 0;

  uint64_t free_bytes() const { return disk_bytes - std::min(disk_bytes, used_bytes); }
  bool IsAbove(uint32_t percent, uint64_t more = 0) const {
    return disk_bytes != 0 && static_cast<double>(used_bytes + more) * 100 > static_cast<double>(disk_bytes) * percent;
  }
  // Producers keep half of the room above the high mark, or a quarter on a disk that has space to spare even then.
  uint32_t RequiredLimit(uint64_t bytes, uint32_t high_percent) const {
    const uint32_t halfway = (high_percent + 100) / 2;
    return free_bytes() >= bytes + kSpareBytes ? (halfway + 100) / 2 : halfway;
  }
  bool Takes(uint64_t bytes, Urgency urgency, uint32_t high_percent) const {
    if (urgency == Urgency::kOptional) return !IsAbove(high_percent - kMarginPercent, bytes);
    const uint32_t limit = urgency == Urgency::kWanted     ? high_percent
                           : urgency == Urgency::kRequired ? RequiredLimit(bytes, high_percent)
                                                           : kFullPercent;
    return bytes <= free_bytes() / kNegligibleShare || !IsAbove(std::min(limit, kFullPercent), bytes);
  }
  friend bool operator==(const DiskRoom&, const DiskRoom&) = default;
};

}  // namespace chronik::model
