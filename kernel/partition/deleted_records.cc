// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/deleted_records.h"

#include <algorithm>

#include "kernel/archive/purged_topic.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"
#include "kernel/partition/shard_archive.h"

namespace chronik::partition {
namespace {

// A coordinator deletes only records that it has written again. But a restore needs the decisions about transactions,
// and the offsets from before them, for as long as one of their partitions may not be uploaded. It also takes
// Kafka Streams back to offsets whose records the application has purged since.
bool RestoreNeedsDeletedRecords(const PartitionContext& partition) {
  return metadata::IsInternalTopic(partition.topic) || archive::IsPurgedByItsReader(partition.topic);
}

Duration DeletedRecordsLifetime(const PartitionContext& partition, const archive::Options& options) {
  if (archive::IsPurgedByItsReader(partition.topic))
    return std::max<Duration>(2 * options.max_delay, options.keep_deleted);
  return metadata::IsInternalTopic(partition.topic) ? 2 * options.max_delay : options.keep_deleted;
}

}  // namespace

WallTime DeletedRecordsExpiredUntil(const PartitionContext& partition, const PartitionArchive& archive) {
  const Duration lifetime = DeletedRecordsLifetime(partition, archive.shard()->options());
  const WallTime aged = partition.AgreedNow() - std::chrono::ceil<WallTime::duration>(lifetime);
  return RestoreNeedsDeletedRecords(partition) ? std::min(aged, archive.horizon()) : aged;
}

bool KeepsDeletedRecords(const PartitionContext& partition, const PartitionArchive& archive) {
  return archive.enabled() && DeletedRecordsLifetime(partition, archive.shard()->options()) > Duration(0);
}

bool AwaitsBackup(const PartitionContext& partition, const PartitionArchive& archive) {
  const replica::Replica& replica = partition.replica;
  if (!KeepsDeletedRecords(partition, archive) ||
      partition.state.log_start() <= std::max(archive.manifest().end.offset, replica.first_offset()))
    return false;
  const bool archive_works = !archive.stalled() && archive.shard()->client().monitor().condition().error.empty();
  return archive_works && !replica.disk_full() && !replica.has_full_follower();
}

}  // namespace chronik::partition
