// SPDX-License-Identifier: Apache-2.0
// The offsets of a partition that hold no record for an application: transaction markers, and the records of an aborted
// transaction that stand directly before its marker. It outlasts their deletion, so that deleted records can be
// counted.
//
// Its size is bounded. Older stretches are merged, and a count that begins or ends inside such a stretch is an estimate
// from its density.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/base/wire.h"
#include "kernel/records/batch.h"

namespace chronik::records {

class HiddenOffsets {
 public:
  static constexpr size_t kStretchesMax = 32;

  // Takes each committed batch, in order.
  void Apply(const BatchView& batch, Offset base_offset);

  bool empty() const { return stretches_.empty(); }
  // False for a marker inside a stretch.
  bool IsKnownMarker(Offset offset) const;
  // The records in [from, end). An estimate is rounded down, so a single marker never counts.
  uint64_t RecordsIn(Offset from, Offset end) const;

  // Varints: the count, and for each stretch its distance from the last, its offsets and its records.
  void Encode(WireWriter& out) const;
  static HiddenOffsets Decode(WireReader& in);

 private:
  // Its last offset is a marker.
  struct Stretch {
    Offset begin;
    Offset end;
    int64_t records = 0;
  };

  void Hide(Offset begin, Offset end);
  void MergeTwo();

  std::vector<Stretch> stretches_;  // ascending
  // The log ends with this producer's transactional batches, from tail_begin_ on.
  ProducerId tail_producer_ = kNoProducerId;
  Offset tail_begin_;
};

}  // namespace chronik::records
