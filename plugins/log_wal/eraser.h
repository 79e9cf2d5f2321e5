// SPDX-License-Identifier: Apache-2.0
// Removes deleted payloads from the files that also hold live ones: the first segment of a log, and the journal. The
// work runs on the flusher's thread.
#pragma once

#include <cstdint>

#include "plugins/log_wal/erase_schedule.h"
#include "plugins/log_wal/group.h"
#include "plugins/log_wal/trash.h"

namespace chronik_log_wal {

class Store;

class Eraser {
 public:
  explicit Eraser(Store& store);

  // Any thread, with no mutex of the store held.
  void SetPolicy(Group& group, const chr_log_policy& policy);
  void NoteDeletion(Group& group, bool disk_is_full = false);
  void EraseAfter(uint64_t delay_ns, EraseSchedule::Task task);
  Trash& trash() { return trash_; }

  // With the flusher's mutex held, which guards the schedule.
  uint64_t next_ns() const { return schedule_.next_ns(); }
  // Does one task, if any is due.
  void EraseNext();

 private:
  int EraseJournal();
  int ErasePrefix(const GroupPtr& group);
  int FreeInPlace(Group& group, const Segment& first, uint64_t first_index);

  Store& store_;
  const HostView& host_;
  Trash trash_;
  EraseSchedule schedule_;
};

}  // namespace chronik_log_wal
