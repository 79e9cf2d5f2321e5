// SPDX-License-Identifier: Apache-2.0
// Goal: in any order of events, a log is used by one action at a time, is deleted only after a removal, and is never
// started for a later member; the replica ends in the state that was last asked for. Method: seeded random histories.
#include <gtest/gtest.h>

#include <optional>
#include <random>

#include "kernel/partition/replica_lifecycle.h"

namespace chronik::partition {
namespace {

using Action = ReplicaLifecycle::Action;
using Input = ReplicaLifecycle::Input;

// A driver whose actions finish when the test says so.
struct Driver {
  void Step(Input input) {
    if (input == Input::kAssign || input == Input::kRemove) assigned = input == Input::kAssign;
    if (input == Input::kRemove) obsolete_log = true;
    const Action action = lifecycle.Step(input);
    if (action == Action::kNone) return;
    ASSERT_FALSE(pending) << "two actions at once";
    ASSERT_EQ(log_open, action != Action::kOpenLog && action != Action::kDeleteLog);
    ASSERT_TRUE(action != Action::kDeleteLog || obsolete_log) << "deleted without a removal";
    ASSERT_TRUE((action != Action::kStart && action != Action::kUpdate) || (assigned && !obsolete_log));
    if (action == Action::kDeleteLog) obsolete_log = false;
    if (action != Action::kUpdate) pending = action;
    if (action == Action::kStart) Finish();
  }

  void Finish() {
    const Action action = *std::exchange(pending, std::nullopt);
    if ((action == Action::kOpenLog || action == Action::kStart) && faulty && random() % 4 == 0)
      return Step(Input::kFailed);
    if (action == Action::kStart) return;
    log_open = action == Action::kOpenLog;
    Step(log_open ? Input::kOpened : action == Action::kClose ? Input::kClosed : Input::kDeleted);
  }

  void Drain() {
    while (pending) Finish();
  }

  std::mt19937 random;
  ReplicaLifecycle lifecycle;
  std::optional<Action> pending;
  bool assigned = false;
  bool obsolete_log = false;
  bool log_open = false;
  bool faulty = true;
};

TEST(ReplicaLifecycleTest, EveryHistoryIsSafeAndConverges) {
  for (unsigned seed = 1; seed <= 5000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Driver driver;
    driver.random.seed(seed);
    for (int step = 0; step < 20; ++step) {
      constexpr Input kInputs[] = {Input::kAssign, Input::kAssign, Input::kRemove, Input::kRetry};
      driver.pending&& driver.random() % 2 == 0 ? driver.Finish() : driver.Step(kInputs[driver.random() % 4]);
    }
    const bool shutdown = seed % 2 == 0;
    if (shutdown) driver.Step(Input::kShutdown);
    driver.Drain();
    driver.faulty = false;
    driver.Step(Input::kRetry);
    driver.Drain();
    EXPECT_FALSE(driver.obsolete_log);
    EXPECT_EQ(driver.log_open, driver.assigned && !shutdown);
    EXPECT_EQ(driver.lifecycle.finished(), !driver.log_open);
  }
}

}  // namespace
}  // namespace chronik::partition
