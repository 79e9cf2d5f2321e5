// SPDX-License-Identifier: Apache-2.0
// The values that the coordinator of a share group (KIP-932) exchanges with its partitions.
#pragma once

#include <optional>

#include "kernel/base/ids.h"
#include "kernel/base/result.h"

namespace chronik::share {

// A coordinator's order to one partition of its group. It is repeated until the partition has carried it out.
struct Order {
  enum class Kind : uint8_t {
    kStart = 0,  // begin at `start`; if that is negative, at `timestamp`
    kKeep = 1,   // report the progress; a partition that has lost it begins at `start`
    kDelete = 2,
    kJoin = 3,  // as kStart, but a partition that knows the group keeps its progress
  };
  Kind kind = Kind::kStart;
  uint64_t epoch = 0;  // the higher one wins
  Offset start{-1};
  int64_t timestamp = -1;     // as in ListOffsets; it follows from share.auto.offset.reset
  int32_t leader_epoch = -1;  // of the leader that reported `start`

  bool starts() const { return kind == Kind::kStart || kind == Kind::kJoin; }
};

// A partition's response to an order.
struct Report {
  std::optional<Error> error = {};
  Offset start{-1};
  int32_t leader_epoch = 0;
  uint64_t lag = 0;
  uint64_t locks = 0;
  uint64_t redelivered = 0;
  uint64_t given_up = 0;
  bool exhausted = false;  // all of the lag is locked, rests or is delayed; sent from cluster version 4 on
  NodeId leader = {};      // not sent: the node that asked fills it in
};

}  // namespace chronik::share
