// SPDX-License-Identifier: Apache-2.0
// The aborted transactions of a read whose markers compaction may have removed.
#pragma once

#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/records/transaction_index.h"

namespace chronik::records {

// Removes the transactions that end before `end` and have no marker in `batches`.
// A client that misses the marker of an aborted transaction skips the producer's later ones, too. A marker goes only
// after the records, but a state from a snapshot may still have its transaction.
void DropUnmarked(const ByteChain& batches, Offset end, std::vector<AbortedTransaction>& aborted);

}  // namespace chronik::records
