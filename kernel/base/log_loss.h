// SPDX-License-Identifier: Apache-2.0
// A point at which a partition's log may have become shorter, as after a power cut or a forced recovery. New records
// reuse the offsets from there on. See "Lost records" in kernel/README.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik {

struct LogLoss {
  int32_t epoch = 0;  // of the first leader after the loss; it identifies the loss
  Offset end;         // of the records that were left
  friend bool operator==(const LogLoss&, const LogLoss&) = default;
};

// The latest losses of one partition, oldest first. Epochs need not ascend: a partition may have begun again empty.
using LogLosses = std::vector<LogLoss>;
inline constexpr size_t kLogLossesMax = 16;

}  // namespace chronik
