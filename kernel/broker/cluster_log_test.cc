// SPDX-License-Identifier: Apache-2.0
// Goal: the log tells elections, changes of the ISR and lost quorums at the right severity, in few lines. Method: as in
// cluster_test.cc, with the lines of all nodes in one list.
#include <gmock/gmock.h>

#include "kernel/base/log.h"
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

class ClusterLogTest : public ClusterTest {
 protected:
  ClusterLogTest() {
    SetLogSink([](LogLevel level, const char*, int, std::string_view text) { lines.emplace_back(level, text); });
    StartAll();
    EXPECT_FALSE(CreateTopic(1, "t", 60));
    Wait(3);
  }
  ~ClusterLogTest() override { SetLogSink(nullptr); }

  // Forgets the earlier lines, and lets time pass after `act`.
  template <class Act = void (*)()>
  void Wait(int seconds, Act act = [] {}) {
    lines.clear();
    act();
    threads_.Advance(std::chrono::seconds(seconds));
  }

  static size_t Count(LogLevel level, const std::string& part = "") {
    return static_cast<size_t>(std::ranges::count_if(
        lines, [&](const auto& line) { return line.first == level && line.second.find(part) != std::string::npos; }));
  }

  static inline std::vector<std::pair<LogLevel, std::string>> lines;
};

TEST_F(ClusterLogTest, AHealthyClusterIsSilent) {
  Wait(60);
  EXPECT_THAT(lines, testing::IsEmpty());
}

TEST_F(ClusterLogTest, ALostNodeIsAWarningAndItsPartitionsAreSummarised) {
  Wait(10, [this] { Stop(3); });
  EXPECT_EQ(Count(LogLevel::kWarn, "node 3 is no longer connected"), 2u);
  EXPECT_GE(Count(LogLevel::kInfo, "was elected leader of"), 1u);
  EXPECT_GE(Count(LogLevel::kWarn, "replicas left the ISR of"), 1u);
  EXPECT_GE(Count(LogLevel::kWarn, " more"), 1u);
  EXPECT_EQ(Count(LogLevel::kError), 0u);
  EXPECT_LT(lines.size(), 15u);
  Wait(10, [this] { Start(3); });
  EXPECT_GE(Count(LogLevel::kInfo, "replicas joined the ISR of"), 2u);
}

TEST_F(ClusterLogTest, ALostQuorumIsOneErrorAndItsReturnIsTold) {
  Wait(60, [this] {
    Stop(2);
    Stop(3);
  });
  EXPECT_EQ(Count(LogLevel::kError, "quorum lost"), 1u);
  EXPECT_EQ(Count(LogLevel::kError, "not connected: 2, 3"), 1u);
  EXPECT_GE(Count(LogLevel::kError, "no leader, so no reads or writes"), 1u);
  EXPECT_LT(lines.size(), 15u);
  Wait(10, [this] { Start(2); });
  EXPECT_EQ(Count(LogLevel::kInfo, "quorum regained"), 1u);
  EXPECT_GE(Count(LogLevel::kInfo, "there is a leader again"), 1u);
}

}  // namespace
}  // namespace chronik::broker
