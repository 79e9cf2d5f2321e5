// SPDX-License-Identifier: Apache-2.0
// Puts the frames that come on the stripes of a lane back into the order of their numbers, in bounded memory. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "plugins/transport_tcp/wire.h"

namespace chronik_transport_tcp {

enum class Admission : uint8_t { kAdmitted, kWait, kRepeated };

template <class Body>
class ReorderWindow {
 public:
  explicit ReorderWindow(uint64_t bytes_max) : bytes_max_(bytes_max) {}

  // Reserves memory for a frame whose header has come. The next frame in order is always admitted. Numbers grow on
  // each stripe, so that frame is behind no other, and a full window cannot block the lane.
  Admission Admit(uint64_t number, size_t body_bytes) {
    if (number < next_ || slots_.contains(number)) return Admission::kRepeated;
    const uint64_t cost = body_bytes + kFrameCostBytes;
    if (number != next_ && bytes_ + cost > bytes_max_) return Admission::kWait;
    slots_.emplace(number, Slot{cost, std::nullopt});
    bytes_ += cost;
    return Admission::kAdmitted;
  }
  // The frame must have been admitted.
  void Put(uint64_t number, Body body) { slots_.at(number).body = std::move(body); }

  // The next frame in order, or null if it has not come. It stays where it is until Pop or Clear.
  const Body* Front() const {
    const auto first = slots_.find(next_);
    return first != slots_.end() && first->second.body ? &*first->second.body : nullptr;
  }
  void Pop() { bytes_ -= slots_.extract(next_++).mapped().cost_bytes; }
  void Clear() {
    slots_.clear();
    bytes_ = 0;
  }

  // Whether frames are admitted that must wait for another.
  bool has_early_frames() const { return !slots_.empty() && slots_.rbegin()->first != next_; }

 private:
  struct Slot {
    uint64_t cost_bytes;
    std::optional<Body> body;
  };

  const uint64_t bytes_max_;
  std::map<uint64_t, Slot> slots_;
  uint64_t bytes_ = 0;
  uint64_t next_ = 1;
};

}  // namespace chronik_transport_tcp
