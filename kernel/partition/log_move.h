// SPDX-License-Identifier: Apache-2.0
// Moves the log of one replica to another store of its node, through the log store interface alone.
//
//   1. It copies the committed entries while the replica serves. Compaction rests, so that no copied value loses its
//      tombstone.
//   2. The replica closes. A leader first pauses its producers (write_pause.h), and leads again after step 4.
//   3. It copies the rest, the checkpoint and the hard state, and has the catalog name the copy.
//   4. The replica opens again, from whichever log the catalog names. A sweep deletes the other one.
//
// Shard thread only.
#pragma once

#include <atomic>
#include <memory>

#include "kernel/partition/shard_state.h"
#include "kernel/stores/store_set.h"

namespace chronik::partition {

// Shared between the controller and the shard.
struct MoveOrder {
  MoveOrder(GroupId moved, stores::Store& target) : group(moved), to(target) {}

  const GroupId group;
  stores::Store& to;
  std::atomic<bool> cancelled{false};
  std::atomic<uint64_t> bytes_per_second{0};  // 0: no limit
  std::atomic<uint64_t> copied_bytes{0};
  std::atomic<int64_t> copied_offset{0};
};

class LogMove {
 public:
  // `reopen` closes the replica, after which the owner calls Finish or Cancel. The object may be destroyed after
  // `done`.
  LogMove(ShardState& shard, stores::StoreSet& stores, stores::Store& from, std::shared_ptr<MoveOrder> order,
          Task reopen, Callback<Status> done);

  GroupId group() const { return order_->group; }
  bool awaits_close() const { return awaits_close_; }
  // `resume` runs when the replica may open again.
  void Finish(uint32_t generation, Task resume);
  void Cancel();

 private:
  using Step = void (LogMove::*)();

  Callback<Status> Then(Step next);
  void Later(Step next);
  void OpenCopy();
  void CopyCommitted();
  void Drain();
  void CloseReplica();
  void BeginAt(raft::EntryId previous, Offset offset, Step next);
  void Write(std::vector<log::Entry> entries, Step next);
  void CopyRest();
  void CopyCheckpoint();
  void CutPrefix();
  void CopyHardState();
  void CloseCopy();
  void Switch();
  void Resume();
  void End(const Status& status);

  ShardState& shard_;
  stores::StoreSet& stores_;
  stores::Store& from_;
  const std::shared_ptr<MoveOrder> order_;
  Task reopen_;
  Task resume_;
  Callback<Status> done_;
  Timer timer_{shard_.executor};
  log::GroupHandle copy_ = nullptr;
  log::OpenedGroup source_;  // in step 3
  uint32_t generation_ = 0;
  LogIndex first_{1};  // of the copy
  raft::EntryId last_;
  Instant read_at_;
  uint64_t read_bytes_ = 0;
  bool caught_up_ = false;
  bool awaits_close_ = false;
  int hand_overs_ = 0;
};

}  // namespace chronik::partition
