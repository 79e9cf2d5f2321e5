// SPDX-License-Identifier: Apache-2.0
// Decides which entries of a compaction pass become gaps (log/gap.h). Pure.
//
// Markers go in two steps. A pass empties the batches of aborted transactions, and clears the transactional flag of all
// decided ones. Once a checkpoint records that, the replica is *settled* up to the end of the pass: no batch there
// needs a marker, and no restart applies one again. Below the point where all members are settled, a later pass merges
// empty batches and markers into gaps. So no replica can get an undecided batch from one member and miss its marker at
// another. Links are not members; for them a marker stays delete.retention.ms after the first step, as a tombstone
// does.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/log/entry.h"
#include "kernel/partition/entries/progress_table.h"
#include "kernel/records/producer_state.h"

namespace chronik::partition {

// Counts the entries without records that a pass had to keep.
struct Leftovers {
  uint64_t empty_batches = 0;  // and replaced updates of share groups
  uint64_t markers = 0;
  uint64_t remembered = 0;  // of either kind, until their producers are forgotten
  friend bool operator==(const Leftovers&, const Leftovers&) = default;
};

// A gap's body is the highest id of a producer whose last batches it may have replaced.
ProducerId ForgottenIn(const log::Entry& gap);

class GapPlanner {
 public:
  struct Limits {
    LogIndex batches_before;
    LogIndex markers_before;
    Offset log_end;  // the last batch stays, because some clients cannot end with an empty response
  };

  GapPlanner(Limits limits, const records::ProducerStateTable& producers, const share::ProgressTable& shares)
      : limits_(limits), producers_(producers), shares_(shares) {}

  // Takes every entry of the pass in order, as compaction has left it. Returns whether it becomes part of a gap. The
  // gap before it, if that is complete and new, is appended to `out`.
  bool Add(const log::Entry& entry, std::vector<log::Entry>& out);
  void EndGap(std::vector<log::Entry>& out);

  const Leftovers& leftovers() const { return leftovers_; }
  // No replica has records of the aborted transactions that end before this offset.
  Offset decided_before() const { return decided_before_; }

 private:
  bool CanRemove(const log::Entry& entry);

  const Limits limits_;
  const records::ProducerStateTable& producers_;
  const share::ProgressTable& shares_;
  std::optional<raft::EntryMeta> gap_;
  bool is_new_ = false;  // gap_ is more than one stored gap
  ProducerId forgotten_ = records::kNoProducerId;
  Leftovers leftovers_;
  Offset decided_before_{0};
};

}  // namespace chronik::partition
