// SPDX-License-Identifier: Apache-2.0
// The rules of archive.keep_deleted for the records before a log start. They look only at the replicated log start, so
// they hold whoever has moved it: retention, DeleteRecords or a link.
#pragma once

#include "kernel/archive/options.h"
#include "kernel/partition/partition_archive.h"

namespace chronik::partition {

// The archive no longer keeps the records of this partition that were deleted by then. The node must archive.
WallTime DeletedRecordsExpiredUntil(const PartitionContext& partition, const PartitionArchive& archive);

// Whether the archive keeps the deleted records of this partition.
bool KeepsDeletedRecords(const PartitionContext& partition, const PartitionArchive& archive);

// Whether deleted records have to stay on this disk until they are uploaded. They do not wait for an archive that
// fails, nor on a full disk: a deletion has to free space, and to erase in time.
bool AwaitsBackup(const PartitionContext& partition, const PartitionArchive& archive);

}  // namespace chronik::partition
