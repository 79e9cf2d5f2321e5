// SPDX-License-Identifier: Apache-2.0
// Goal: all shards share one window for each peer, within the budget, and the window follows the path.
#include "kernel/replica/peer_windows.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <vector>

#include "kernel/base/test_executor.h"

namespace chronik::replica {
namespace {

using namespace std::chrono_literals;

class PeerWindowsTest : public testing::Test {
 protected:
  PeerWindows::Ticket Ask(int name, NodeId to = NodeId(2), bool urgent = false) {
    return windows_.Ask({to, urgent, 1 << 20, &threads_.Add(), [this, name](uint64_t) { granted_.push_back(name); }});
  }
  std::vector<int> Granted() {
    threads_.Advance(1ms);
    return std::exchange(granted_, {});
  }

  TestThreads threads_;
  PeerWindows windows_{128 << 10};
  std::vector<int> granted_;
};

TEST_F(PeerWindowsTest, UrgentMessagesGoFirstAndAFullWindowHoldsUpNoOtherPeer) {
  const PeerWindows::Ticket first = Ask(0);
  windows_.Charge(first, 1 << 20);
  Ask(1);
  windows_.Release(Ask(2));
  const PeerWindows::Ticket urgent = Ask(3, NodeId(2), true);
  EXPECT_EQ(Granted(), std::vector{0});
  windows_.Release(Ask(4, NodeId(3)));
  EXPECT_EQ(Granted(), std::vector{4});
  windows_.Charge(first, WindowController(1 << 20).bytes() - 1);
  EXPECT_EQ(Granted(), std::vector{3});
  windows_.Release(urgent);
  EXPECT_EQ(Granted(), std::vector{1});
}

TEST_F(PeerWindowsTest, PeersShareTheBudget) {
  for (uint64_t i = 0; i < 20; ++i) {
    const PeerWindows::Ticket opening = Ask(0, NodeId(2 + (i % 4)));
    const Executor& clock = threads_.Add();
    windows_.Acknowledged(opening, clock.Now(), clock);
  }
  Granted();
  for (int i = 0; i < 20; ++i) Ask(i, NodeId(2 + (static_cast<uint64_t>(i) % 4)));
  EXPECT_EQ(Granted().size(), 4U) << "of 32 KiB each";
}

struct PathUse {
  double share = 0;
  Duration longest_queue{0};
};

// Saturates a path for two minutes, and measures the second one. Its round trip changes after half a minute.
PathUse UsePath(uint64_t rate, Duration before, Duration after) {
  WindowController window(64 << 20);
  std::deque<WindowController::Ack> flying;
  Instant free_at;
  uint64_t inflight = 0;
  PathUse use;
  for (Instant now; now < Instant(120s); flying.pop_front()) {
    for (; inflight < window.bytes(); inflight += flying.back().bytes) {
      const Duration busy(window.message_bytes() * 1'000'000'000 / rate);
      free_at = std::max(free_at, now) + busy;
      flying.push_back({now, free_at + (now < Instant(30s) ? before : after), {}, window.message_bytes()});
      if (now > Instant(60s))
        use = {use.share + (busy / std::chrono::duration<double>(60)), std::max(use.longest_queue, free_at - now)};
    }
    WindowController::Ack& ack = flying.front();
    ack.received = now = std::max(now, ack.received);
    ack.wall_time = WallTime(std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()));
    ack.inflight_bytes = std::exchange(inflight, inflight - ack.bytes);
    window.OnAck(ack);
  }
  return use;
}

TEST(WindowControllerTest, FillsAnyPathWithAShortQueueAlsoAfterItsRoundTripHasChanged) {
  for (const uint64_t rate : {2'000'000U, 12'500'000U, 125'000'000U}) {
    for (const Duration before : {1ms, 140ms}) {
      for (const Duration after : {1ms, 40ms, 140ms}) {
        SCOPED_TRACE(testing::Message() << rate << " B/s, " << before / 1ms << " then " << after / 1ms << " ms");
        const PathUse use = UsePath(rate, before, after);
        EXPECT_GT(use.share, 0.9);
        EXPECT_LT(use.longest_queue / 1ms, 100);
      }
    }
  }
}

// A disk that takes all that waits in one round of two syncs. Returns its bytes per second.
double FeedDisk(Duration sync, bool knows_it) {
  WindowController window(32 << 20);
  if (knows_it) window.SetWriteTime(sync);
  std::deque<WindowController::Ack> flying;
  uint64_t inflight = 0;
  uint64_t written = 0;
  for (Instant now; now < Instant(30s); flying.pop_front()) {
    for (; inflight < window.bytes(); inflight += flying.back().bytes) {
      const Instant begins = flying.empty() ? now : std::max(now, flying.front().received);
      flying.push_back({now, begins + (flying.empty() ? 1 : 2) * sync, {}, window.message_bytes()});
    }
    WindowController::Ack& ack = flying.front();
    ack.received = now = std::max(now, ack.received);
    ack.wall_time = WallTime(std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()));
    ack.inflight_bytes = std::exchange(inflight, inflight - ack.bytes);
    written += ack.bytes;
    window.OnAck(ack);
  }
  return static_cast<double>(written) / 30;
}

TEST(WindowControllerTest, DoesNotTakeTheSyncsOfASlowDiskForAQueue) {
  for (const Duration sync : {22ms, 60ms}) EXPECT_GT(FeedDisk(sync, true), 10 * FeedDisk(sync, false)) << sync / 1ms;
}

}  // namespace
}  // namespace chronik::replica
