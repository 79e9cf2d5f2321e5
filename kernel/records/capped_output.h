// SPDX-License-Identifier: Apache-2.0
// Where a codec puts what it unpacks. Every compressed batch that is produced comes through here, so the memory is not
// zeroed, and is as a rule large enough from the start: what is not written of it is not touched.
#pragma once

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

#include "kernel/base/bytes.h"

namespace chronik::records {

// Grows up to one byte beyond the cap, so that a stream which ends exactly there is told from one that goes on.
class CappedOutput {
 public:
  CappedOutput(size_t compressed_bytes, size_t max_bytes)
      : max_bytes_(std::min(max_bytes, std::numeric_limits<size_t>::max() - 1)) {
    Grow(std::max(kUsualBytes, compressed_bytes * 4));
  }

  // For the next bytes. Never empty unless over().
  MutableByteView Room() {
    if (used_ == block_.size()) Grow(block_.size() * 2);
    return {block_.unsafe_mutable_data() + used_, block_.size() - used_};
  }
  void Use(size_t bytes) { used_ += bytes; }
  bool over() const { return used_ > max_bytes_; }
  Bytes Take() && { return block_.Slice(0, used_); }

 private:
  static constexpr size_t kUsualBytes = 1 << 20;  // clients fill a batch no further, unless they are told to

  void Grow(size_t bytes) {
    uint8_t* fresh = nullptr;
    Bytes bigger = Bytes::Allocate(std::min(bytes, max_bytes_ + 1), &fresh);
    if (used_ > 0) std::memcpy(fresh, block_.data(), used_);
    block_ = std::move(bigger);
  }

  const size_t max_bytes_;
  Bytes block_;
  size_t used_ = 0;
};

}  // namespace chronik::records
