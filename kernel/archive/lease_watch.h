// SPDX-License-Identifier: Apache-2.0
// Decides whether this node's cluster holds the lease on its archive, or is a backup or a copy of the one that does.
//
// The metadata's leader renews the lease periodically: it commits a higher epoch, and then puts a marker with that
// epoch into the sink. Each node lists the markers as often. One that its metadata has not reached was written by
// another branch of the history, and the node then leaves the sink alone. Such a cluster does not renew, so it stays
// behind.
//
// A copy that is younger than the last renewal looks like a restart. So a node that starts neither deletes nor renews
// until the original, if it runs, must have renewed again. After a forced recovery or a failover it waits likewise, and
// then passes the markers of the abandoned branch, unless that branch has shown that it still runs.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::archive {

// The metadata's term and the lease's epoch, in a marker or on this node.
struct LeaseMark {
  Term term;
  uint64_t epoch = 0;
};

class LeaseWatch {
 public:
  // A data directory that this process has created is no copy, so it does not wait after the start.
  LeaseWatch(Duration interval, bool new_directory) : interval_(interval), waited_(new_directory) {}

  // Between two listings, and between two renewals.
  Duration interval() const { return interval_; }
  // The marker of the highest epoch that any listing had. A listing can miss a marker that is being replaced.
  const LeaseMark& newest() const { return newest_; }

  // `found` is zero if there is no marker. `own_term` and `begun` are from before the listing.
  void OnListed(LeaseMark found, Term own_term, Instant begun);
  void OnListFailed() { watching_since_.reset(); }

  // Whether a sink is suspect if it has no marker, or only older ones than the node has seen: a bare mount
  // point, or an old copy. `own` is from before the listing. A sink that this process has accepted has only lost its
  // objects, and is filled again.
  bool NeedsMarker(LeaseMark own) const { return own.epoch > 0 && !listed_in_; }

  // Another branch holds the lease, and only an operator can change that. A lagging follower may think so too.
  bool IsLost(LeaseMark own) const;
  bool MayUpload(LeaseMark own) const;
  bool MayDelete(LeaseMark own) const { return MayUpload(own) && MayRenew(own); }
  bool MayRenew(LeaseMark own) const;
  // The metadata's leader has let `found` grow old, for example because it has no sink. The other nodes renew then.
  bool IsOverdue(LeaseMark found, WallTime now) const;
  // `found` is a recent marker of another branch. One far in the future says nothing, and must not block a take-over.
  bool IsRenewedByOther(LeaseMark found, LeaseMark own, WallTime now) const;

 private:
  const Duration interval_;
  LeaseMark newest_;
  std::optional<Term> listed_in_;  // the own term at the latest listing
  std::optional<Instant> watching_since_;
  bool waited_;
  bool abandoned_branch_runs_ = false;
};

}  // namespace chronik::archive
