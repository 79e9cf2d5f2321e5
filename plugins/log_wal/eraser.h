// SPDX-License-Identifier: Apache-2.0
// Removes deleted payloads from the files that also hold live ones, within Options::erase_delay_ns: the segments of a
// log, and the journal. The work runs on the flusher's thread, and only a deletion or a start causes any.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "plugins/log_wal/erase_schedule.h"
#include "plugins/log_wal/group.h"
#include "plugins/log_wal/journal_file.h"
#include "plugins/log_wal/trash.h"

namespace chronik_log_wal {

class Store;

class Eraser {
 public:
  explicit Eraser(Store& store);

  // Before the flusher starts. Deadlines are not stored, so everything that an earlier run may have left is due at
  // once.
  void ResumeAfterStart();

  // Any thread, with no mutex of the store held.
  void NoteDeletion(Group& group, bool disk_is_full = false);
  void NoteDestruction() { has_destroyed_.store(true); }
  // Before a stop. A store that has given up its logs may never start again, so it erases its journal at once.
  void FinishIfVacated();
  void EraseAfter(uint64_t delay_ns, EraseSchedule::Task task);
  // Deletions are collected for half of the delay. The other half is for the work.
  uint64_t period_ns() const;
  Trash& trash() { return trash_; }

  // With the flusher's mutex held, which guards the schedule.
  uint64_t next_ns() const { return schedule_.next_ns(); }
  // Whether the flusher has to hurry with this retired file, so that it is gone in time.
  bool IsLate(const JournalFile& file) const;

  // The flusher. Does the tasks that are due, or at least one of them if other work presses.
  void EraseDue();

 private:
  std::optional<EraseSchedule::Task> TakeDue(uint64_t now_ns, bool may_yield);
  int Run(const EraseSchedule::Task& task);
  int EraseJournal();
  void OnRenewed();
  int EraseSegments(const GroupPtr& group);
  int ErasePrefix(const GroupPtr& group);
  int ErasePrefixInPlace(Group& group, const Segment& first, uint64_t first_index, bool may_write);
  int EraseLeftovers(const GroupPtr& group);
  int EraseBehindEnd(const Segment& segment);
  int CoverChanges(Group& group);
  int FatalIfFailed(int sync_error, const Segment& segment);

  Store& store_;
  const HostView& host_;
  Trash trash_;
  EraseSchedule schedule_;
  uint64_t journal_late_ns_ = 0;  // for the files of the epoch before this one; guarded like the schedule
  size_t renewals_ = 0;           // of journal files, which lanes have yet to make; likewise
  std::atomic<bool> has_destroyed_{false};
};

}  // namespace chronik_log_wal
