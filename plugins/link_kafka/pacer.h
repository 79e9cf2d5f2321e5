// SPDX-License-Identifier: Apache-2.0
// Sizes and spaces the fetches from a broker that has a quota. No I/O and no clock.
//
// Kafka sums a client's bytes over a window of 11 seconds, and sends an empty response in the place of one that would
// exceed the quota. Large fetches leave much of that window unused, and a burst is followed by a long silence. So after
// a throttle, small fetches aim somewhat above the rate that the source has lately admitted.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace chronik::link_kafka {

class Pacer {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The earliest time for the next fetch.
  Time due() const { return due_; }
  // Returns the limit for a fetch that is sent now.
  uint32_t Begin(uint32_t max_bytes, Time now);
  // `batch_bytes` is the size of the first batch.
  void OnRecords(size_t bytes, size_t batch_bytes, Time now);
  // Follows OnRecords if a response has both, as chronik's do.
  void OnThrottle(Time now);

 private:
  struct Sample {
    Time time;
    double bytes;
  };

  std::deque<Sample> admitted_;
  double rate_ = 0;   // bytes a second; 0: not paced
  double limit_ = 0;  // of the last fetch
  double batch_bytes_ = 1;
  bool throttled_ = false;  // the last fetch
  Time sent_;
  Time due_;
  Time probes_from_;  // from then on the rate is in doubt, and grows quickly
};

}  // namespace chronik::link_kafka
