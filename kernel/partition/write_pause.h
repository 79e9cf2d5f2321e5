// SPDX-License-Identifier: Apache-2.0
// Hides from producers that a leader closes and opens again (log_move.h). Their new batches wait in arrival order, the
// earlier ones are answered before the replica closes, and the reopened replica stands for election at once. A waiting
// batch keeps its request unanswered, which stops the client's connection from being read.
//
// Shard thread only. The object lives in ShardState::pauses, from Begin until End.
#pragma once

#include <optional>
#include <utility>

#include "kernel/base/ring.h"
#include "kernel/partition/shard_state.h"

namespace chronik::partition {

class WritePause {
 public:
  // The group's replica leads, and has no pause.
  static void Begin(ShardState& shard, GroupId group);
  static WritePause* Find(const ShardState& shard, GroupId group);

  WritePause(ShardState& shard, GroupId group);

  // `write` runs when the pause ends, whether or not the replica leads then.
  void Hold(Task write) { held_.push_back(std::move(write)); }
  // Whether the batches from before the pause are answered, or have had their time. The replica still leads.
  bool IsDrained();
  // Ends the pause once the replica has opened and a leader is known.
  void AwaitLeader();
  // Destroys this object.
  void End();

 private:
  ShardState& shard_;
  const GroupId group_;
  const Instant begun_;
  const Term led_;
  std::optional<LogIndex> last_appended_;  // of the batches from before the pause
  Ring<Task> held_;
  Timer deadline_;
  Timer poll_;
  bool ending_ = false;
};

}  // namespace chronik::partition
