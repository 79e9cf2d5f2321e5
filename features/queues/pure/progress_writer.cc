// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/progress_writer.h"

#include <utility>

namespace chronik::share {
namespace {

// A change would hardly be shorter.
constexpr size_t kSmallProgressBytes = 20;
// Compaction cannot remove the changes since the last whole entry, so they take at most this multiple of its size.
constexpr size_t kChangesPerProgress = 8;

}  // namespace

std::optional<Bytes> ProgressWriter::Write(Progress progress, LogIndex applied) {
  const size_t size = EncodeProgress(progress).size();
  progress.snapshot = last_ ? last_->snapshot : 0;
  if (progress == last_) return std::nullopt;

  if (progress.snapshot != 0) {
    Bytes change = ProgressTable::ChangeEntry(id_, *last_, progress);
    change_bytes_ += change.size();
    if (change.size() < size && change_bytes_ <= kChangesPerProgress * size) {
      last_ = std::move(progress);
      return change;
    }
  }
  change_bytes_ = 0;
  progress.snapshot = has_changes_ && size > kSmallProgressBytes ? applied.value : 0;
  last_ = std::move(progress);
  return ProgressTable::UpdateEntry(id_, *last_);
}

size_t ProgressWriter::bytes() const {
  return last_ ? last_->runs.capacity() * sizeof(Run) + last_->backlogs.capacity() * sizeof(Backlog) : 0;
}

}  // namespace chronik::share
