// SPDX-License-Identifier: Apache-2.0
// Goal: a disk or a clock is named only when it differs from most others, and a verdict does not flap.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "kernel/health/disk_watch.h"
#include "kernel/health/peer_vitals.h"

namespace chronik::health {
namespace {

using namespace std::chrono_literals;

class DiskWatchTest : public testing::Test {
 protected:
  // Returns after how many of these seconds the verdict has changed, or 0.
  int Watch(int seconds, Duration own, const std::vector<Duration>& peers = {1ms, 1ms}) {
    const bool before = watch_.slow();
    for (int i = 1; i <= seconds; ++i) {
      watch_.Observe(own, peers, now_ += 1s);
      if (watch_.slow() != before) return i;
    }
    return 0;
  }

  DiskWatch watch_;
  Instant now_;
};

TEST_F(DiskWatchTest, OnlyADiskFarSlowerThanAMajorityIsSlow) {
  struct Case {
    std::string name;
    Duration own;
    std::vector<Duration> peers;
    bool slow;
  };
  const std::vector<Case> cases = {
      {"one of three", 200ms, {1ms, 2ms}, true},
      {"all three", 800ms, {800ms, 700ms}, false},
      {"two of three", 200ms, {1ms, 200ms}, false},
      {"two of five", 200ms, {1ms, 1ms, 1ms, 200ms}, true},
      {"slower, but fast enough", 22ms, {200us, 200us}, false},
      {"four times as slow", 80ms, {20ms, 20ms}, false},
      {"no peer", 1s, {}, false},
  };
  for (const Case& one : cases) {
    watch_ = {};
    EXPECT_EQ(Watch(60, one.own, one.peers), one.slow ? 6 : 0) << one.name;
  }
}

TEST_F(DiskWatchTest, ShortSpellsDoNotCount) {
  for (int spell = 0; spell < 20; ++spell) EXPECT_EQ(Watch(4, 1s) + Watch(1, 1ms), 0);
}

TEST_F(DiskWatchTest, EachRelapseDoublesTheTimeUntilItCountsAsFastAgain) {
  for (const int hold : {30, 60, 120, 240, 480, 960, 960}) {
    ASSERT_EQ(Watch(10, 200ms), 6);
    EXPECT_EQ(Watch(2000, 1ms), hold);
  }
  Watch(2000, 1ms);
  ASSERT_EQ(Watch(10, 200ms), 6);
  EXPECT_EQ(Watch(2000, 1ms), 30);
}

TEST(PeerVitalsTest, OneWrongClockMovesNeitherTheMedianNorTheBlame) {
  const WallTime right(1'700'000'000'000ms);
  for (const auto error : {8 * 24h, -8 * 24h}) {
    PeerVitals of_wrong;
    PeerVitals of_right;
    of_wrong.Note(NodeId(2), {right}, Instant());
    of_wrong.Note(NodeId(3), {right}, Instant());
    of_right.Note(NodeId(1), {right + error}, Instant());
    of_right.Note(NodeId(3), {right}, Instant());
    of_right.OnDisconnected(NodeId(3));
    const Instant later = Instant() + 1h;
    EXPECT_EQ(of_wrong.MedianClock(right + error + 1h, later), right + 1h);
    EXPECT_EQ(of_right.MedianClock(right + 1h, later), right + 1h);
    EXPECT_TRUE(of_wrong.MostClocksDiffer(right + error + 1h, later, 30s));
    EXPECT_FALSE(of_right.MostClocksDiffer(right + 1h, later, 30s));
  }
}

TEST(PeerVitalsTest, AQueueDoesNotRaiseTheLowestWriteTime) {
  PeerVitals peers;
  const auto note = [&peers](Duration time) { peers.Note(NodeId(2), {{}, 1, {{"default", time}}}, Instant()); };
  note(22ms);
  for (size_t i = 1; i < PeerVitals::kWriteTimesKept; ++i) note(300ms);
  EXPECT_EQ(peers.LowestWriteTime(NodeId(2)), 22ms);
  note(300ms);
  EXPECT_EQ(peers.LowestWriteTime(NodeId(2)), 300ms);
}

}  // namespace
}  // namespace chronik::health
