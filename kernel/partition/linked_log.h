// SPDX-License-Identifier: Apache-2.0
// A link's access to a partition that this node leads, and the rules that keep clients out meanwhile.
//
// The seal in the log decides who writes, since a leader's metadata may be old: the link before it, and clients after
// it. Shard thread only. Callbacks may run inside the calls.
#pragma once

#include <vector>

#include "kernel/partition/entries/copied_log.h"
#include "kernel/partition/partition_context.h"

namespace chronik::partition {

// Fails unless the replica leads and has no uncommitted records.
Result<link::LocalLog> DescribeLinked(const PartitionContext& partition);

// Changes nothing in a batch but its leader epoch. After an error, a prefix of the entries may still be committed.
void AppendLinked(PartitionContext& partition, std::vector<link::Entry> entries, Callback<Status> done);

// Aborts the open transactions and seals the log, if the topic's phase calls for that.
void SealIfDue(PartitionContext& partition, Callback<Status> done, bool stores_cut);
// Likewise, in any phase. DescribeLinked must just have succeeded.
void Seal(PartitionContext& partition, Callback<Status> done, bool stores_cut = false);
// Only for a topic that is promoted already, so that no seal without a cut comes before the link's own.
void ReplaceLostSeal(PartitionContext& partition);

// Whether its log has the freeze of a deletion that may still be committed; see metadata/deletion_attempt.h.
bool IsFrozenByLog(const PartitionContext& partition);
// A partition that is being deleted still takes the batches of its open transactions, so that those can end.
Status CheckOpenToClients(const PartitionContext& partition, ByteView batch);
// Whether it is certain that no client has written to the log.
bool HasOnlyCopies(const PartitionContext& partition);

}  // namespace chronik::partition
