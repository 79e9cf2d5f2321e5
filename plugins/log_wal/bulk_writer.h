// SPDX-License-Identifier: Apache-2.0
// Writes the large appends of one round to their segments, so that the round's frame only refers to them. All their
// syncs run at once. If every append continues a sequence of references, they also overlap with the frame's sync, and a
// start checks the payloads (early_references.h). Otherwise they end before the frame is written. Early references
// that defer their sync leave it to the journal's next one.
//
// A group that cannot be written this way now, for example on a full disk, goes through the journal.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

#include "plugins/log_wal/lane.h"
#include "plugins/log_wal/segment_appender.h"
#include "plugins/log_wal/sync_threads.h"

namespace chronik_log_wal {

class Store;

// For the lane's thread.
class BulkWriter {
 public:
  // Selects the appends. The round outlives this object.
  BulkWriter(Store& store, JournalWriter& journal, std::vector<Lane::Operation>& round);

  bool empty() const { return runs_.empty(); }
  // Sets `segment` and `location` of the operations that go by reference. A failed write or sync is fatal.
  void Write();
  // Afterwards the payloads are durable, or the store has failed. Call it before anything that waits for the flusher.
  void AwaitSyncs();
  // After the round was applied, or has failed.
  void Finish();

 private:
  // The appends with which one group begins the round.
  struct Run {
    GroupPtr group;
    std::vector<Lane::Operation*> operations;
    uint64_t bytes = 0;
    bool ended = false;                   // by an operation that does more than add entries
    std::unique_lock<Mutex> append_lock;  // until Finish
    std::unique_lock<Mutex> flush_lock;   // until its syncs have ended
    SegmentPtr segment;                   // as it was before
    std::optional<SegmentAppender> appender;
    std::vector<SyncThreads::Ticket> syncs;
  };

  static void Offer(Run& run, Lane::Operation& operation);
  static bool ExtendsLog(const Run& run);
  static bool DefersSync(const Run& run);
  bool Lock(Run& run);
  bool BypassesCache(const Run& run) const;
  int WriteRun(Run& run);
  static bool NeedsOnlyLogSync(const Run& run);
  static bool OverwritesLeftovers(const Run& run);
  void StartSyncs(Run& run);
  static void MarkEarly(Run& run);
  void GiveUp(Run& run, int error);

  Store& store_;
  JournalWriter& journal_;
  std::vector<Run> runs_;
};

}  // namespace chronik_log_wal
