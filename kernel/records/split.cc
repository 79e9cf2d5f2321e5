// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/split.h"

#include "kernel/records/batch.h"

namespace chronik::records {

Result<std::vector<Bytes>> SplitBatches(const ByteChain& chain) {
  std::vector<Bytes> batches;
  for (const Bytes& part : chain.parts()) {
    for (size_t at = 0; at < part.size(); at += batches.back().size()) {
      const auto batch = BatchView::Parse(part.view().subspan(at));
      if (!batch.ok()) return batch.error();
      batches.push_back(part.Slice(at, batch->size()));
    }
  }
  return batches;
}

}  // namespace chronik::records
