// SPDX-License-Identifier: Apache-2.0
// Keeps the records of each key in order, for share.ordering=key: a record becomes available in the Delivery when the
// earlier ones of its key are done, and that is committed. Pure.
//
// The gate reads the keys of the log in order. Its window holds the first unfinished record of each key, and no record
// beyond the window is delivered. Later records of a key join its backlog, which takes no room there, so no key holds
// up another. The keys of the window are not stored: a new leader reads them again.
//
// A record stays in the window, blocked, if it cannot join a backlog: before cluster version 6, and among offsets that
// were delivered without key order, where later records of its key may be done.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "features/queues/pure/backlogs.h"
#include "features/queues/pure/delivery.h"

namespace chronik::share {

class KeyGate {
 public:
  // Without `ordered`, the gate only hands out the backlogs that are left from a time with key order.
  KeyGate(const Progress& stored, bool ordered);

  // A smaller window takes effect as records finish.
  void SetWindow(int64_t records) { window_ = records; }
  void AllowBacklogs() { has_backlogs_ = true; }
  int64_t room() const;

  // The offset from which keys should be read, if any. The window and the backlogs take turns.
  std::optional<Offset> NextRead(const Delivery& delivery, Offset end) const;
  // `records` ascend, and are all the deliverable ones from `from`, which NextRead has named, to `end`.
  void Learn(Delivery& delivery, Offset from, std::span<const KeyedRecord> records, Offset end);
  // The delivery knows of it already.
  void OnLogStart(Delivery& delivery, Offset log_start);

  // Returns the progress to store. Once that is committed, OnCommitted frees the keys of the records that it finishes.
  Progress BeginCommit(const Delivery& delivery);
  void OnCommitted(Delivery& delivery);
  bool TakeChanged() { return backlogs_.TakeChanged(); }

  // Both end the delivery where the window ends.
  Offset Limit(Offset end) const { return std::min(end, known_end_); }
  void Clip(std::vector<Batch>& batches) const;

  // Whether the window is full, and no record before `end` is delivered until a pause ends.
  bool IsStalledByPauses(const Delivery& delivery, Offset end) const;
  // The records for which the most others wait, in that order.
  std::vector<Blocker> ListBlockers(size_t most) const;
  size_t bytes() const;

 private:
  struct Entry : KeyedRecord {
    bool blocked = false;
    bool finishing = false;  // done in the commit in flight
  };

  std::optional<Offset> NextWindowRead(const Delivery& delivery, Offset end) const;
  bool JoinsBacklog(const KeyedRecord& record) const;
  bool Enter(const KeyedRecord& record);
  bool IsDue(Key key) const;
  void ResumeBacklogs(Delivery& delivery);

  bool ordered_;
  Offset inherited_end_;  // no earlier queue has touched the offsets from here on
  bool has_backlogs_ = false;
  bool started_ = false;  // by the first commit; until then an entry of an earlier queue could undo a finished record
  int64_t window_ = 0;
  Offset known_end_{0};
  Offset log_start_{0};

  std::vector<Entry> entries_;     // the window; those of one key ascend
  std::map<Key, int64_t> counts_;  // of entries_
  int64_t blocked_ = 0;            // likewise
  Backlogs backlogs_;
  std::vector<Offset> scans_;  // the first offsets of backlogs that are due; each keeps a place in the window
  size_t reads_ = 0;
};

// The part of an offer for one of the waiting fetches. A member that took all of it would hold every key, and leave the
// other members idle.
constexpr int64_t EqualShare(int64_t records, int64_t waiters) { return (records + waiters - 1) / waiters; }

}  // namespace chronik::share
