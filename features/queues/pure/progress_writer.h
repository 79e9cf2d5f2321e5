// SPDX-License-Identifier: Apache-2.0
// Turns each progress of one queue into an entry for the log: the change since the last, or now and then the whole.
// So the log grows with the work that is done, however many records are unfinished. Pure.
#pragma once

#include <optional>

#include "kernel/partition/entries/progress_table.h"

namespace chronik::share {

inline constexpr metadata::ClusterVersion kBacklogVersion = 6;  // backlogs and changes in the stored progress

class ProgressWriter {
 public:
  explicit ProgressWriter(LogIndex id) : id_(id) {}

  void AllowChanges() { has_changes_ = true; }
  // No value: the progress is that of the last entry, which must be committed. The first entry is always a whole one.
  // `applied`, the index that the log has reached, numbers a snapshot.
  std::optional<Bytes> Write(Progress progress, LogIndex applied);
  size_t bytes() const;

 private:
  LogIndex id_;
  bool has_changes_ = false;
  std::optional<Progress> last_;
  size_t change_bytes_ = 0;  // since the last whole entry
};

}  // namespace chronik::share
