// SPDX-License-Identifier: Apache-2.0
// A batch with acks=0 whose broker turned out not to lead the partition. Its client will not send it again.
#pragma once

#include <optional>

#include "kernel/model/data_requests.h"

namespace chronik::model {

struct StrayBatch {
  PartitionRef partition;
  Bytes records;
  bool zstd_allowed = true;
  std::optional<Sender> sender = {};
  std::optional<LogPlace> appended = {};  // the next leader may have it there
};

}  // namespace chronik::model
