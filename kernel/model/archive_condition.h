// SPDX-License-Identifier: Apache-2.0
// How a node's uploads to the archive and its reads from there are doing.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

namespace chronik::model {

struct ArchiveCondition {
  uint64_t lag_seconds = 0;  // the age of the oldest committed record that is not archived
  uint64_t pending_bytes = 0;
  std::string error;  // one of the present failures; empty: there is none
  friend bool operator==(const ArchiveCondition&, const ArchiveCondition&) = default;

  void Merge(const ArchiveCondition& other) {
    lag_seconds = std::max(lag_seconds, other.lag_seconds);
    pending_bytes += other.pending_bytes;
    if (error.empty()) error = other.error;
  }
};

}  // namespace chronik::model
