// SPDX-License-Identifier: Apache-2.0
// The values that the members of a share group exchange with a partition. Ranges of offsets exclude their end.
#pragma once

#include <cstdint>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::share {

// Identifies a member on one broker, for the life of its share session. Never 0.
using Holder = uint64_t;
// Stands for a member that holds no lock.
inline constexpr Holder kNewcomer = UINT64_MAX;

// The values are Kafka's, except the last.
enum class Verdict : int8_t {
  kGap = 0,  // compaction has removed the record
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kRenew = 4,
  kUnsent = 100,  // the broker did not send the record after all, so the delivery does not count
};

struct Acknowledgement {
  Offset first;
  Offset end;
  Verdict verdict = Verdict::kAccept;
};

struct Acquired {
  Offset first;
  Offset end;
  uint8_t deliveries = 0;
  friend bool operator==(const Acquired&, const Acquired&) = default;
};

// Records that no member can get now.
struct Held {
  enum class Why : uint8_t { kLocked, kResting, kDelayed, kDead };

  Acquired range;
  Why why = Why::kLocked;
  Duration remaining{};  // a dead record waits for its letter instead
  Holder holder = 0;
};

// The first unfinished record of a key, in a queue in key order.
struct Blocker {
  Offset offset;
  int64_t waiting = 0;  // later records of its key that the leader has read
  int64_t window = 0;
  friend bool operator==(const Blocker&, const Blocker&) = default;
};

// A member's locks on one partition.
struct Holding {
  Holder holder = 0;
  bool last = false;  // it is a last delivery
  friend auto operator<=>(const Holding&, const Holding&) = default;
};

}  // namespace chronik::share
