// SPDX-License-Identifier: Apache-2.0
// Goal: a link uses most of a quota. Method: a model of Kafka's quota, with an endless backlog, in simulated time.
#include "plugins/link_kafka/pacer.h"

#include <gtest/gtest.h>
#include <algorithm>

namespace chronik::link_kafka {
namespace {

constexpr uint32_t kHostLimit = 32 << 20;

// Times are in seconds. The window is 11 samples of one second, and counts as at least ten of them.
struct QuotaModel {
  Pacer::Time time() const { return Pacer::Time(std::chrono::microseconds(static_cast<int64_t>(now * 1e6))); }

  // Returns the throttle time. A throttled response does not count.
  double Charge(double bytes) {
    while (!samples.empty() && now - samples.front().first >= 11) samples.pop_front();
    if (samples.empty() || now - samples.back().first >= 1) samples.emplace_back(now, 0);
    double sum = bytes;
    for (const auto& sample : samples) sum += sample.second;
    const double throttle = sum / quota - std::max(now - samples.front().first, 10.0);
    if (throttle <= 0) samples.back().second += bytes;
    return throttle;
  }

  // Returns the bytes a second that arrive in whole batches.
  double Run(double seconds) {
    size_t useful = 0;
    for (const double end = now + seconds; now < end;) {
      now = std::max(now, std::chrono::duration<double>(pacer.due().time_since_epoch()).count());
      const size_t bytes =
          std::max(batch, std::min<size_t>(pacer.Begin(kHostLimit, time()), static_cast<size_t>(10 * quota)));
      const double throttle = Charge(static_cast<double>(bytes) + 100);
      now += round_trip;
      if (throttle > 0) {
        pacer.OnThrottle(time());
        now += throttle;
      } else {
        pacer.OnRecords(bytes, batch, time());
        useful += bytes - bytes % batch;
      }
    }
    return static_cast<double>(useful) / seconds;
  }

  double quota;
  size_t batch;
  double round_trip;
  double now = 1000;
  Pacer pacer = {};
  std::deque<std::pair<double, double>> samples = {};
};

TEST(Pacer, UsesMostOfAQuota) {
  for (const double quota : {1e5, 1e6, 5e6, 3e7}) {
    for (const size_t batch : {200U, 16'000U, 500'000U}) {
      for (const double round_trip : {0.001, 0.04, 0.6}) {
        if (static_cast<double>(batch) > quota) continue;
        QuotaModel model{quota, batch, round_trip};
        model.Run(15);
        EXPECT_GT(model.Run(110) / quota, 0.85) << quota << " " << batch << " " << round_trip;
      }
    }
  }
}

TEST(Pacer, FollowsAQuotaThatChanges) {
  QuotaModel model{1e7, 16'000, 0.04};
  for (const double quota : {1e7, 1e6, 2e7}) {
    model.quota = quota;
    model.Run(150);
    EXPECT_GT(model.Run(110) / quota, 0.85) << quota;
  }
  model.quota = 1e12;
  model.Run(20);
  EXPECT_GT(model.Run(10), 0.95 * kHostLimit / model.round_trip);
}

}  // namespace
}  // namespace chronik::link_kafka
