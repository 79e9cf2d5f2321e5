// SPDX-License-Identifier: Apache-2.0
// Writes the large appends of one round to their segments and syncs them, so that the round's frame only refers to
// them. The frame is written afterwards: a reference that survives a crash always finds its payloads.
//
// A group that cannot be written this way now, for example on a full disk, goes through the journal.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

#include "plugins/log_wal/lane.h"
#include "plugins/log_wal/segment_appender.h"

namespace chronik_log_wal {

class Store;

// For the lane's thread.
class BulkWriter {
 public:
  // Selects the appends. The round outlives this object.
  BulkWriter(Store& store, std::vector<Lane::Operation>& round);

  bool empty() const { return runs_.empty(); }
  // Sets `segment` and `position` of the operations whose payloads are durable. A failed write or sync is fatal.
  void Write();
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
    std::unique_lock<Mutex> flush_lock;   // until the end of Write, as the frame may have to wait for the flusher
    SegmentPtr segment;                   // as it was before
    std::optional<SegmentAppender> appender;
  };

  static void Offer(Run& run, Lane::Operation& operation);
  static bool ExtendsLog(const Run& run);
  bool Lock(Run& run);
  bool BypassesCache(const Run& run) const;
  int WriteRun(Run& run);
  int SyncRun(Run& run);
  void GiveUp(Run& run, int error);

  Store& store_;
  std::vector<Run> runs_;
};

}  // namespace chronik_log_wal
