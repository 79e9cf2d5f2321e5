// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/unmarked.h"

#include <algorithm>

#include "kernel/records/batch.h"
#include "kernel/records/split.h"

namespace chronik::records {

void DropUnmarked(const ByteChain& batches, Offset end, std::vector<AbortedTransaction>& aborted) {
  if (aborted.empty()) return;
  const auto view = [](const Bytes& batch) { return *BatchView::Parse(batch); };
  const std::vector<Bytes> parts = *SplitBatches(batches);
  std::erase_if(aborted, [&](const AbortedTransaction& transaction) {
    const Offset marker = transaction.last_offset;
    const auto at = std::ranges::partition_point(parts, [&](const Bytes& b) { return view(b).last_offset() < marker; });
    return marker < end && (at == parts.end() || view(*at).base_offset() > marker);
  });
}

}  // namespace chronik::records
