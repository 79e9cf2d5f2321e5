// SPDX-License-Identifier: Apache-2.0
// The delivery of one partition's records to one share group, as its leader decides it. Pure.
//
//   available --Acquire--> locked --accept--------------------------------> done
//       ^                    |  `--reject, or its last delivery--> dead --Bury--^
//       `--resting <---------' release, timeout
//
// The driver reads the log where Next says, and passes the batches to Acquire. It commits progress() before it answers
// an acknowledgement. Locks are never stored: the next leader delivers those records again.
//
// A record's last delivery is the only lock of its holder. A record that kills its consumers therefore cannot use up
// the deliveries of its neighbours.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "features/queues/pure/types.h"
#include "kernel/base/clock.h"
#include "kernel/partition/entries/progress.h"

namespace chronik::share {

struct Rules {
  Duration lock_duration = std::chrono::seconds(30);
  int64_t deliveries_max = 5;
  int64_t locks_max = 2000;   // records that have been delivered and are not done
  bool dead_letters = false;  // otherwise a dead record is done at once
  Duration backoff{};         // the pause after the first delivery; it doubles with each further one
  Duration backoff_max{};
};

struct Offer {
  Offset from;
  int64_t records = 0;  // at most so many are available
  bool alone = false;   // it is a last delivery
};

struct Range {
  Offset first;
  Offset end;
};

struct Batch {
  Offset first;
  Offset end;
  bool deliverable = true;  // false for markers, empty batches and hidden aborted ones
};

struct Demand {
  Holder holder = 0;
  Offer offer = {};                // the part that is wanted
  bool exact = false;              // otherwise the last batch is finished, even beyond offer.records (KIP-1206)
  int64_t range_size = INT64_MAX;  // an acquired range ends with the batch in which it reaches this
};

class Delivery {
 public:
  explicit Delivery(const Progress& progress);

  void SetRules(const Rules& rules) { rules_ = rules; }
  // Pauses are not stored, so a new leader starts them again from the delivery counts.
  void RestartPauses(Instant now);
  // Call it when the rules may have changed. No pause then ends later than one that begins now.
  void ShortenPauses(Instant now);

  // The first records that the holder can get from `floor` to `end`.
  std::optional<Offer> Next(Holder holder, Offset floor, Offset end) const;
  // `batches` are what the log has from offer.from on. `send(i)` is asked before a record of batch i is locked.
  std::vector<Acquired> Acquire(const Demand& demand, std::span<const Batch> batches, Instant now,
                                const std::function<bool(size_t)>& send);
  // All or nothing. The ranges ascend and do not overlap. As in Kafka, offsets below the start are ignored.
  Status Acknowledge(Holder holder, std::span<const Acknowledgement> acknowledgements, Instant now);
  void ReleaseAll(Holder holder, Instant now);
  // Ends the locks and pauses that are due.
  void Expire(Instant now);
  // The dead letters of these records are committed.
  void Bury(Offset first, Offset end);
  void OnLogStart(Offset log_start);

  // These seven serve KeyGate. A blocked record is not offered.
  void SetBlocked(std::span<const Offset> offsets, bool blocked);
  // Records that have never been delivered count as done while a backlog has them. Neither step needs a commit.
  void SetAside(std::span<const Offset> offsets);
  void BringBack(std::span<const Offset> offsets);
  // The log has no deliverable records in these ranges.
  void SkipGaps(std::span<const Range> gaps);
  // The same within the window, where each unfinished offset had a record until compaction took it.
  void GiveUpGaps(std::span<const Range> gaps);
  // The first offset from `from` on that is neither done nor deleted.
  Offset FirstUnfinished(Offset from) const;
  // Whether some records rest, and none before the frontier is locked or available.
  bool WaitsForPauses() const;

  Progress progress() const;
  // Whether records have become done, dead or available since the last call.
  bool TakeChanged() { return std::exchange(changed_, false); }
  std::optional<Instant> next_expiry() const;
  // Whether resting records have used up the locks, so that none before `end` is delivered until a pause ends.
  bool IsStalledByPauses(Offset end) const;
  uint64_t locks() const;
  // When the holder last got or renewed one of its locks, if it has any.
  std::optional<Instant> LastLockedAt(Holder holder) const;
  std::vector<Held> ListHeld(Instant now) const;  // ascending
  std::vector<Holding> holdings() const;          // ascending, each once
  size_t bytes() const { return spans_.capacity() * sizeof(Span); }

 private:
  struct Span : Run {
    bool blocked = false;               // by an earlier record of the same key
    Holder holder = 0;                  // not 0: available records are locked
    std::optional<Instant> until = {};  // the end of the lock or, without a holder, of the pause

    bool is_free() const { return state == State::kAvailable && !until && !blocked; }
  };

  Offset frontier() const { return spans_.empty() ? start_ : spans_.back().end; }
  bool NextIsLast(const Span& span) const { return span.deliveries + 1 >= rules_.deliveries_max; }
  int64_t Room() const;
  size_t SplitAt(Offset offset);
  std::span<Span> Cut(Offset first, Offset end);
  void Skip(Offset first, Offset end);
  Status CheckHeld(Holder holder, const Acknowledgement& range) const;
  void Unlock(Span& span, Verdict verdict, Instant now);
  void Pause(Span& span, Instant now) const;
  void Finish(Span& span);
  void Tidy();

  Rules rules_;
  Offset start_;
  Offset log_start_;
  std::vector<Span> spans_;  // adjacent, from start_ on
  uint64_t redelivered_;
  uint64_t given_up_;
  bool changed_ = false;
};

}  // namespace chronik::share
