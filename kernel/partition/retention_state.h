// SPDX-License-Identifier: Apache-2.0
// What retention remembers of a partition's past. It depends on the configs that a replica knew at the time, so unlike
// PartitionState it is no function of the log. A new replica inherits it with the leader's checkpoint. Pure.
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/partition/segments.h"
#include "kernel/records/hidden_offsets.h"

namespace chronik::partition {

struct RetentionState {
  Segments segments;
  // Local retention has released the segments before it to the tier, so remote.log.delete.on.disable may delete them.
  // Other records can be in the archive alone too, such as all of them after a forced recovery.
  Offset tier_end{0};
  // The end of the last gap that came from another replica, which had forgotten producers by then. Those that are
  // known here by earlier batches alone may have had later ones in it.
  Offset forgotten_before{0};
  records::HiddenOffsets hidden = {};
};

// A partition's checkpoint is that of its PartitionState. Unless `retention` is empty, version:u8 = 5, tier_end:varint,
// an unused u8, forgotten_before:varint and the segments come before it.
Bytes PrependRetentionState(const RetentionState& retention, Bytes checkpoint);
// From cluster version 6 on, version:u8 = 8 and the hidden offsets come before all that, if there are any.
Bytes PrependHiddenOffsets(const records::HiddenOffsets& hidden, Bytes checkpoint);
// Leaves the PartitionState in `checkpoint`. kCorrupt.
Result<RetentionState> TakeRetentionState(ByteView& checkpoint);

}  // namespace chronik::partition
