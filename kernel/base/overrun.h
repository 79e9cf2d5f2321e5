// SPDX-License-Identifier: Apache-2.0
// A fetch below a partition's log start: retention or DeleteRecords has overtaken a consumer. See groups/overruns.h.
#pragma once

#include <cstdint>

#include "kernel/base/ids.h"

namespace chronik {

struct Overrun {
  TopicId topic;
  int32_t partition = 0;
  Offset offset;  // of the fetch
  Offset log_start;
  uint64_t records = 0;  // that lay between the two
};

}  // namespace chronik
