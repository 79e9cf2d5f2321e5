// SPDX-License-Identifier: Apache-2.0
// Judges a lane of the log store from its progress. Clients' writes are the evidence, and an idle lane gets a probe.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "kernel/base/clock.h"
#include "kernel/log/lane_progress.h"
#include "kernel/model/node_status.h"

namespace chronik::health {

class LaneWatch {
 public:
  static constexpr std::chrono::seconds kProbeAfter{5};
  static constexpr std::chrono::seconds kHungAfter{5};
  // A nearly full disk takes small writes between the batches that it refuses.
  static constexpr std::chrono::seconds kRefusalShownFor{3};

  // About every second.
  void Observe(const log::LaneProgress& progress, Instant now);
  bool wants_probe() const;
  bool hung() const { return now_ - std::min(write_since_, read_since_) >= kHungAfter; }
  std::optional<model::Finding> finding() const;

 private:
  bool refuses() const { return refused_at_ && now_ - *refused_at_ < kRefusalShownFor; }

  log::LaneProgress last_;
  Instant now_;
  Instant succeeded_at_;
  Instant write_since_;  // when the oldest write was first seen
  Instant read_since_;
  std::optional<Instant> refused_at_;
  bool looks_slow_ = false;  // a DiskWatch then needs a write every second
};

}  // namespace chronik::health
