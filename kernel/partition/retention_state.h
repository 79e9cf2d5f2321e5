// SPDX-License-Identifier: Apache-2.0
// What retention remembers of a partition's past. It depends on the configs that a replica knew at the time, so unlike
// PartitionState it is no function of the log. A new replica inherits it with the leader's checkpoint. Pure.
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/partition/segments.h"

namespace chronik::partition {

// Both fields stay empty before cluster version 5.
struct RetentionState {
  Segments segments;
  // Local retention has left the records before it to the tier. A forced recovery from the archive leaves all records
  // there, and those are not for remote.log.delete.on.disable to delete.
  Offset tier_end{0};
};

// A partition's checkpoint is that of its PartitionState. Unless `retention` is empty, version:u8 = 5, tier_end:varint
// and the segments come before it.
Bytes PrependRetentionState(const RetentionState& retention, Bytes checkpoint);
// Leaves the PartitionState in `checkpoint`. kCorrupt.
Result<RetentionState> TakeRetentionState(ByteView& checkpoint);

}  // namespace chronik::partition
