// SPDX-License-Identifier: Apache-2.0
// Watches a disk while something else is measured: a thread overwrites one block and calls fdatasync every 10 ms, and
// notes each write that takes long.
#pragma once

#include <chrono>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include <json/json.h>

namespace chronik::bench {

class StallProbe {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Starts the thread. A write of at least `threshold_ms` is a stall.
  StallProbe(const std::string& directory, double threshold_ms);
  ~StallProbe();
  StallProbe(const StallProbe&) = delete;
  StallProbe& operator=(const StallProbe&) = delete;

  // Stops the thread. Returns the percentiles of all writes, and the stalls with their times relative to `origin`.
  Json::Value Finish(TimePoint origin);

  // After Finish: whether the disk was stalled at some time between the two.
  bool Overlaps(TimePoint begin, TimePoint end) const;

 private:
  struct Stall {
    TimePoint begin;
    TimePoint end;
  };

  void WriteBlock() const;
  void Run(const std::stop_token& stop);

  const double threshold_ms_;
  int file_ = -1;
  std::vector<char> block_;
  std::vector<double> writes_ms_;
  std::vector<Stall> stalls_;  // in order of time
  std::jthread thread_;
};

}  // namespace chronik::bench
