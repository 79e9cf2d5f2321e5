// SPDX-License-Identifier: Apache-2.0
// A group and its queued operations. The store's mutex guards a group; the committing thread, which alone changes
// `completed` and `failed` of an open group, reads these two without it.
#pragma once

#include <optional>
#include <string>

#include <chronik/sdk/log_op.h>

#include "format.h"

namespace chronik_log_rocksdb {

struct Group {
  uint64_t id = 0;
  std::optional<uint32_t> lane;  // empty while it is closed
  sdk::LogEnds submitted;
  Log completed;
  size_t in_flight = 0;  // without rewrites
  bool failed = false;   // operations are cancelled until none is in flight (LS-18)
};

struct Operation {
  sdk::QueuedOp op;
  Group* group = nullptr;  // null for a barrier
  uint32_t lane = 0;
  uint64_t bytes = 0;
  sdk::Done done = {};  // of a rewrite or a destruction
  bool deletes_entries = false;
  chr_log_cqe result = {};
  std::string failure = {};
};

}  // namespace chronik_log_rocksdb
