// SPDX-License-Identifier: Apache-2.0
// The pieces of one large frame that the transport's queue has not taken yet, and the frames that were sent behind it.
// Those must not overtake it: a follower would reject them, and the leader would send the large entry again.
#pragma once

#include <cstddef>
#include <deque>
#include <iterator>
#include <utility>
#include <vector>

#include "kernel/base/bytes.h"

namespace chronik::cluster {

class LaneBacklog {
 public:
  explicit LaneBacklog(std::vector<ByteChain> pieces)
      : frames_(std::make_move_iterator(pieces.begin()), std::make_move_iterator(pieces.end())) {}

  // Returns false, like a full queue of the transport, once kBehindBytesMax were added. The backlog therefore ends even
  // under constant load.
  bool AddBehind(const ByteChain& frame) {
    if (behind_bytes_ + frame.size() > kBehindBytesMax) return false;
    behind_bytes_ += frame.size();
    frames_.push_back(frame);
    return true;
  }

  bool empty() const { return frames_.empty(); }
  const ByteChain& front() const { return frames_.front(); }
  void pop_front() { frames_.pop_front(); }

 private:
  static constexpr size_t kBehindBytesMax = 16 << 20;

  std::deque<ByteChain> frames_;
  size_t behind_bytes_ = 0;
};

}  // namespace chronik::cluster
