// SPDX-License-Identifier: Apache-2.0
// When the log of a coordinator's partition is to be written anew. It gets a record batch for every change, most of
// which only the next one of its key was interested in, and a new coordinator reads all of it. So once it is much
// longer than what it says, the coordinator writes all that it knows once more, in portions, and what was before the
// first one is deleted on every replica. A deletion makes a snapshot due as well, so that the deleted state goes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "kernel/base/ids.h"

namespace chronik::coordinator {

// Shard thread only. Sequences are those of the coordinator's appends.
class LogRenewal {
 public:
  // The coordinator has read the log.
  void Start(uint64_t log_bytes) { bytes_ = log_bytes; }
  void Appended(uint64_t bytes) { bytes_ += bytes; }
  // The log holds state that was deleted, until a renewal that begins from now on has replaced it.
  void NoteDeletion() { has_deleted_ = true; }
  bool has_deleted() const { return has_deleted_; }
  bool is_in_progress() const { return begin_.has_value(); }
  // The next portion does not wait for the log to grow.
  void Hurry() { due_ = 0; }
  // A portion is to be written: the one before is committed, and the log has grown since.
  bool IsDue(uint64_t committed) const { return !complete_ && committed >= last_ && bytes_ >= due_; }
  // It is written now, at the end of the log. True: it is the first.
  bool BeginPortion(Offset log_end) {
    const bool is_first = !begin_;
    if (is_first) {
      begin_ = log_end;
      bytes_ = 0;
      has_deleted_ = false;
    }
    due_ = bytes_ + kBytesBetween;
    return is_first;
  }
  // `last`: of its appends. `complete`: nothing before the first portion is needed any more.
  void EndPortion(uint64_t last, bool complete) {
    last_ = last;
    complete_ = complete;
  }
  // Transactions that were open at the beginning need their records until they end.
  // Returns the offset before which the log is not needed any more, once for each renewal.
  std::optional<Offset> OnCommitted(uint64_t sequence, Offset last_stable) {
    if (!complete_ || sequence < last_ || last_stable < *begin_) return std::nullopt;
    complete_ = false;
    due_ = std::max(kBytesMin, bytes_ * kTimesLonger);
    return std::exchange(begin_, std::nullopt);
  }

 private:
  static constexpr uint64_t kBytesMin = 16 << 20;
  static constexpr uint64_t kBytesBetween = 256 << 10;
  static constexpr uint64_t kTimesLonger = 4;

  uint64_t bytes_ = 0;  // in the log, about; while it is renewed, from its beginning on
  uint64_t due_ = kBytesMin;
  std::optional<Offset> begin_;  // of the renewal under way
  uint64_t last_ = 0;            // append of the last portion
  bool complete_ = false;
  bool has_deleted_ = false;
};

}  // namespace chronik::coordinator
