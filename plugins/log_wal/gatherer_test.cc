// SPDX-License-Identifier: Apache-2.0
// Goal: a window of requests passes in one sync, and other producers hardly ever wait.
// Method: a lane and its producers on a clock of the test's own.
#include "plugins/log_wal/gatherer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <random>
#include <set>

namespace chronik_log_wal {
namespace {

constexpr uint64_t kSyncNs = 2'000'000;
constexpr int kRounds = 2000;

struct LaneModel {
  uint64_t commit_ns = kSyncNs;
  bool gathers = true;
  uint64_t reply_ns = 0;  // from an answer to the next request; 0: the producers do not wait for answers
  std::multiset<uint64_t> arrivals;

  size_t QueuedAt(uint64_t time) const {
    return static_cast<size_t>(std::distance(arrivals.begin(), arrivals.upper_bound(time)));
  }

  // The mean time from an arrival to its completion, in commits.
  double MeanWait() {
    Gatherer gatherer;
    uint64_t now = 0;
    uint64_t waited_ns = 0;
    uint64_t completed = 0;
    for (int round = 0; round < kRounds && !arrivals.empty(); ++round) {
      now = std::max(now, *arrivals.begin());
      if (const uint64_t wait = gathers ? gatherer.WaitNs(now, QueuedAt(now)) : 0) {
        const uint64_t deadline = now + wait;
        while (now < deadline && !gatherer.HasAll(QueuedAt(now))) now += 10'000;
        gatherer.OnWaited(QueuedAt(now));
      }
      const size_t batches = QueuedAt(now);
      now += commit_ns;
      for (size_t i = 0; i < batches; ++i) waited_ns += now - arrivals.extract(arrivals.begin()).value();
      completed += batches;
      gatherer.OnCommitted(now - commit_ns, now, batches, QueuedAt(now));
      for (size_t i = 1; reply_ns > 0 && i <= batches; ++i) arrivals.insert(now + (i * reply_ns));
    }
    return static_cast<double>(waited_ns) / static_cast<double>(completed * commit_ns);
  }
};

LaneModel WindowOf(uint64_t requests) {
  LaneModel lane;
  lane.reply_ns = kSyncNs / 50;
  for (uint64_t i = 0; i < requests; ++i) lane.arrivals.insert(i * lane.reply_ns);
  return lane;
}

LaneModel AtRandomTimes(double per_sync, uint32_t seed) {
  LaneModel lane;
  std::mt19937 random(seed);
  std::exponential_distribution<double> gap(per_sync / kSyncNs);
  for (uint64_t at = 0; at < kRounds * kSyncNs; at += static_cast<uint64_t>(gap(random))) lane.arrivals.insert(at);
  return lane;
}

double WithoutGathering(LaneModel lane) {
  lane.gathers = false;
  return lane.MeanWait();
}

TEST(GathererTest, AWindowOfRequestsWaitsForOneSync) {
  for (const uint64_t window : {2, 5, 10}) {
    EXPECT_LT(WindowOf(window).MeanWait(), 1.15) << window;
    EXPECT_GT(WithoutGathering(WindowOf(window)), 1.8) << window;
  }
}

TEST(GathererTest, ASynchronousProducerNeverWaits) { EXPECT_EQ(WindowOf(1).MeanWait(), 1.0); }

TEST(GathererTest, AFastDiskNeverWaits) {
  LaneModel lane = WindowOf(5);
  lane.commit_ns = Gatherer::kSlowCommitNs - 1;
  EXPECT_EQ(WithoutGathering(lane), lane.MeanWait());
}

TEST(GathererTest, ProducersAtTheirOwnPaceHardlyWait) {
  for (const double per_sync : {0.1, 0.5, 1.0, 2.0, 5.0, 20.0})
    EXPECT_LT(AtRandomTimes(per_sync, 1).MeanWait(), 1.03 * WithoutGathering(AtRandomTimes(per_sync, 1))) << per_sync;
}

}  // namespace
}  // namespace chronik_log_wal
