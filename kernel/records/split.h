// SPDX-License-Identifier: Apache-2.0
// Takes the result of a read apart. One of its parts may hold many batches.
#pragma once

#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"

namespace chronik::records {

// A slice for each batch. Fails as BatchView::Parse does, if a part does not consist of whole batches.
Result<std::vector<Bytes>> SplitBatches(const ByteChain& chain);

}  // namespace chronik::records
