// SPDX-License-Identifier: Apache-2.0
// Finds the committed offsets that lie beyond the restored end of their partition. A consumer that resumed from one
// would skip the records that are produced after the restore, or be reset. Also finds those that a coordinator's
// snapshot has copied from a transaction which the restore aborts.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/groups/record.h"
#include "kernel/records/batch.h"

namespace chronik::restore {

using PartitionEnds = std::map<std::pair<std::string, int32_t>, Offset>;  // by topic and partition

class GroupOffsets {
 public:
  // `ends` outlives this. The markers at `undone` count as aborts.
  explicit GroupOffsets(const PartitionEnds& ends, std::set<Offset> undone = {})
      : ends_(ends), undone_(std::move(undone)) {}

  // Takes the batches of one partition of __consumer_offsets, in order.
  Status Replay(const records::BatchView& batch);
  // The records that take the offsets back, one batch each.
  std::vector<Bytes> Corrections(WallTime now) const;

 private:
  struct Commit {
    Offset position;  // in __consumer_offsets; the later commit wins, whenever its transaction ends
    groups::OffsetRecord record;
  };

  Status ReplayMarker(const records::BatchView& batch);
  void Take(Commit commit);

  const PartitionEnds& ends_;
  const std::set<Offset> undone_;
  std::map<groups::OffsetKey, Commit> committed_;
  std::map<groups::OffsetKey, groups::OffsetRecord> last_undone_;
  std::set<groups::OffsetKey> copied_;  // the log ends with a copy of the undone record
  std::map<ProducerId, std::vector<Commit>> in_transaction_;
};

}  // namespace chronik::restore
