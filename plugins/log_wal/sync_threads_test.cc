// SPDX-License-Identifier: Apache-2.0
// Goal: syncs overlap, each reports its own error, and none needs a thread. Method: syncs that wait for each other.
#include "plugins/log_wal/sync_threads.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <latch>
#include <vector>

namespace chronik_log_wal {
namespace {

TEST(SyncThreadsTest, SyncsRunAtOnceAndKeepTheirErrors) {
  constexpr int kSyncs = 8;
  std::latch all_running(kSyncs);
  SyncThreads threads(kSyncs);
  std::vector<SyncThreads::Ticket> tickets(kSyncs);
  for (int i = 0; i < kSyncs; ++i) {
    tickets[i] = threads.Start([&all_running, i] {
      all_running.arrive_and_wait();
      return i;
    });
  }
  for (int i = 0; i < kSyncs; ++i) EXPECT_EQ(threads.Await(tickets[i]), i);
}

TEST(SyncThreadsTest, AWaiterDoesNotQueueBehindBusyThreads) {
  std::latch released(1);
  SyncThreads threads(1);
  const auto slow = threads.Start([&released] {
    released.wait();
    return 0;
  });
  EXPECT_EQ(threads.Await(threads.Start([] { return EIO; })), EIO);
  released.count_down();
  EXPECT_EQ(threads.Await(slow), 0);
}

TEST(SyncThreadsTest, WithoutThreadsASyncRunsAtItsStart) {
  SyncThreads threads(0);
  int syncs = 0;
  const auto ticket = threads.Start([&syncs] { return ++syncs; });
  EXPECT_EQ(syncs, 1);
  EXPECT_EQ(threads.Await(ticket), 1);
}

}  // namespace
}  // namespace chronik_log_wal
