// SPDX-License-Identifier: Apache-2.0
// What a replica drives: the state that follows from the committed entries of its group.
#pragma once

#include <optional>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/result.h"
#include "kernel/log/entry.h"
#include "kernel/raft/types.h"

namespace chronik::replica {

// A run of committed entries that followers can read without their leader.
struct ArchivedEntries {
  Bytes location;  // opaque to the replica
  raft::EntryId last;
  uint64_t entry_bytes = 0;  // on average
};

// All calls on the group's shard thread. A call may propose to the replica, but not destroy it.
class StateMachine {
 public:
  virtual ~StateMachine() = default;

  // The state as EncodeCheckpoint wrote it; called once, before the first Apply, and only if there is a checkpoint.
  virtual Status RestoreCheckpoint(ByteView checkpoint) = 0;
  // A versioned encoding of the state after the last Apply.
  virtual Bytes EncodeCheckpoint() const = 0;
  // Facts about this replica's own copy of the log. They are stored with each checkpoint, and never sent to a peer.
  virtual Bytes EncodeLocalState() const { return {}; }
  virtual void RestoreLocalState(ByteView /*state*/) {}
  // The next committed entry, in index order, each once.
  virtual void Apply(const log::Entry& entry) = 0;
  // The high watermark moved: entries below it were applied.
  virtual void OnHighWatermark(Offset high_watermark) = 0;
  // Entries that were proposed but not committed are gone, or may be: drop what was derived from them.
  virtual void OnPendingLost() = 0;
  // The disk is full: a group of one takes no appends for now, but what is committed can be read. Comes with
  // OnPendingLost.
  virtual void OnReadOnly() = 0;
  // The role or leader changed. Comes with OnPendingLost.
  virtual void OnSoftState(const raft::SoftState& state) = 0;
  // This replica leads and has applied everything that earlier leaders committed: it may serve clients.
  virtual void OnReady() = 0;
  // This replica takes no part any more, and why.
  virtual void OnFailed(const Error& /*why*/) {}
  // Corrupt entries were replaced with those of another replica, which may have compacted less. Also called
  // before the replacement, if a local state is stored: it has to be empty afterwards.
  virtual void OnRepaired() {}
  // After a Tick that the schedule of Options::ticks made.
  virtual void OnTicked() {}
  // Whether this idle leader can do without OnTicked for a long time.
  virtual bool MayQuiesce() const { return false; }
  // Whether the leader counts that follower as in sync. Throttles spare its recent entries.
  virtual bool IsInSync(ReplicaId /*follower*/) const { return true; }
  // A quiet leader may be about to wake. What it knows of its followers held until now. Must not step the replica.
  virtual void OnQuietUntilNow() {}

  // On a leader with a follower that is far behind: the run that holds entry `index`, if it is archived.
  virtual std::optional<ArchivedEntries> FindArchived(LogIndex /*index*/) { return std::nullopt; }
  // On the same leader, if the follower could not read that entry.
  virtual void OnArchiveUnreadable(LogIndex /*index*/) {}
  // On that follower: some entries of the run, beginning with `from`. `done` may run inside the call, and runs
  // before the replica is destroyed.
  virtual void ReadArchived(ByteView /*location*/, LogIndex /*from*/, Callback<Result<std::vector<log::Entry>>> done) {
    done(Error{ErrorCode::kNotFound, "this group has no archive"});
  }

  // A snapshot of that many bytes was pulled from a peer, and took so long to make durable and to restore: it took the
  // place of entries that are not applied any more.
  virtual void OnSnapshotInstalled(uint64_t /*bytes*/, Duration /*took*/) {}
  // For metrics only: a checkpoint of the own state is durable.
  virtual void OnSnapshotTaken() {}
  // For metrics only: a follower acknowledged entries so long after they were sent. A sample: one request at a time is
  // watched.
  virtual void OnRoundTrip(Duration /*took*/) {}
  // For metrics only: a follower rejected entries, or did not answer the watched request.
  virtual void OnAppendFailed(bool /*rejected*/) {}
  // The local disk has the log up to `index`. It must not call the replica.
  virtual void OnDurable(LogIndex /*index*/) {}
};

}  // namespace chronik::replica
