// SPDX-License-Identifier: Apache-2.0
// A leader's part after its log may have become shorter: it finds the loss by the gap in the terms (raft/recover.h),
// stores it in the log, and lists it in its claim. Shard thread only.
#pragma once

#include "kernel/base/log_loss.h"
#include "kernel/partition/partition_context.h"

namespace chronik::partition {

// For a leader that has just become ready, before it takes a record.
void RecordLoss(PartitionContext& partition);
// The stored losses, and the one that this replica has found.
LogLosses LossesToAnnounce(const PartitionContext& partition);

}  // namespace chronik::partition
