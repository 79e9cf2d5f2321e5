// SPDX-License-Identifier: Apache-2.0
// Goal: an aborted transaction is dropped only if the read lacks its marker, however the batches are cut into parts.
#include "kernel/records/unmarked.h"

#include <gtest/gtest.h>

#include "kernel/records/assign.h"
#include "kernel/records/compaction.h"

namespace chronik::records {
namespace {

TEST(DropUnmarkedTest, FindsAMarkerWithinAPart) {
  ByteChain separate;
  for (const int64_t offset : {0, 1, 3}) {
    Bytes batch = BuildEmptyBatch(1);
    AssignOffsets({batch.unsafe_mutable_data(), batch.size()}, Offset(offset), 0);
    separate.Append(batch);
  }
  ByteChain joined;
  joined.Append(separate.Flatten());
  for (const ByteChain& batches : {separate, joined}) {
    std::vector<AbortedTransaction> aborted;
    for (const int64_t marker : {1, 2, 3, 4}) aborted.emplace_back().last_offset = Offset(marker);
    DropUnmarked(batches, Offset(4), aborted);
    std::vector<Offset> kept;
    for (const AbortedTransaction& transaction : aborted) kept.push_back(transaction.last_offset);
    EXPECT_EQ(kept, (std::vector{Offset(1), Offset(3), Offset(4)}));
  }
}

}  // namespace
}  // namespace chronik::records
