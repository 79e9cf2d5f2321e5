// SPDX-License-Identifier: Apache-2.0
// The durable progress of one share group on one partition. Locks are not part of it.
//
//   progress := start redelivered given_up run* (0 snapshot backlog*)?     varints; the last part needs version 6
//   run      := length (deliveries * 4 + state)
//   backlog  := key:u64 first length records
#pragma once

#include <string>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/base/wire.h"

namespace chronik::share {

enum class State : uint8_t {
  kAvailable = 0,
  kDone = 1,       // accepted, given up, deleted, not a record, or part of a backlog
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

// The records that wait behind an earlier one of their key, in a queue in key order. Every record of the key from
// `first` to `end` is unfinished, although the runs say that it is done.
struct Backlog {
  uint64_t key = 0;  // a hash
  Offset first;
  Offset end;
  int64_t records = 0;  // too high if some have been deleted
  friend bool operator==(const Backlog&, const Backlog&) = default;
};

struct Progress {
  Offset start;                // all offsets below are done
  std::vector<Run> runs = {};  // adjacent, from `start` on. Later offsets have never been delivered
  uint64_t redelivered = 0;
  uint64_t given_up = 0;
  std::vector<Backlog> backlogs = {};  // ascending by key
  uint64_t snapshot = 0;               // not 0: the number by which changes name the update that they build on

  // The offsets from `log_start` to `end` that are not done.
  uint64_t Lag(Offset log_start, Offset end) const;
  friend bool operator==(const Progress&, const Progress&) = default;
};

std::string EncodeProgress(const Progress& progress);
Result<Progress> DecodeProgress(ByteView bytes);

void PutRun(WireWriter& out, const Run& run);
Run TakeRun(WireReader& in, Offset first);
void PutBacklog(WireWriter& out, const Backlog& backlog);
Backlog TakeBacklog(WireReader& in);

}  // namespace chronik::share
