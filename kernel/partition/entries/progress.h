// SPDX-License-Identifier: Apache-2.0
// The durable progress of one share group on one partition. Locks are not part of it.
//
//   progress := start redelivered given_up run*     all varints
//   run      := length (deliveries * 4 + state)
#pragma once

#include <string>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"

namespace chronik::share {

enum class State : uint8_t {
  kAvailable = 0,
  kDone = 1,       // accepted, given up, deleted, or not a record
  kRejected = 2,   // waits for its dead letter
  kExhausted = 3,  // likewise, after its last delivery
};

struct Run {
  Offset first;
  Offset end;
  State state = State::kAvailable;
  uint8_t deliveries = 0;

  int64_t size() const { return end - first; }
  bool is_dead() const { return state == State::kRejected || state == State::kExhausted; }
  friend bool operator==(const Run&, const Run&) = default;
};

struct Progress {
  Offset start;                // all offsets below are done
  std::vector<Run> runs = {};  // adjacent, from `start` on. Later offsets have never been delivered
  uint64_t redelivered = 0;
  uint64_t given_up = 0;

  // The offsets from `log_start` to `end` that are not done.
  uint64_t Lag(Offset log_start, Offset end) const;
  friend bool operator==(const Progress&, const Progress&) = default;
};

std::string EncodeProgress(const Progress& progress);
Result<Progress> DecodeProgress(ByteView bytes);

}  // namespace chronik::share
