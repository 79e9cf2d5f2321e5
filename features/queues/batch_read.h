// SPDX-License-Identifier: Apache-2.0
// Reads committed batches for a queue, from the cache, the log store or the archive, within the shard's read quota.
#pragma once

#include <vector>

#include "features/queues/queue_context.h"

namespace chronik::queues {

// One element for each batch; none if the archive is slow. `done` runs once, possibly inside the call.
void ReadBatches(const QueueContext& queue, Offset from, uint64_t max_bytes, Callback<Result<std::vector<Bytes>>> done);

}  // namespace chronik::queues
