// SPDX-License-Identifier: Apache-2.0
// Goal: a stall is counted and logged with its length and its cause, and the log is not flooded.
// Method: a real shard, whose meter reads a clock that only the tasks advance.
#include "kernel/server/stall_meter.h"

#include <gmock/gmock.h>

#include <future>

#include "kernel/base/log.h"
#include "kernel/server/shard.h"

namespace chronik::server {
namespace {

class StallMeterTest : public testing::Test, public Clock {
 protected:
  StallMeterTest() {
    now_ = shard_.Now();  // the shard's timers are due by its own clock, which counts from the machine's start
    Lines().clear();
    SetLogLevel(LogLevel::kWarn);
    SetLogSink([](LogLevel, const char*, int, std::string_view text) { Lines().emplace_back(text); });
    shard_.Measure(std::make_unique<StallMeter>("7", *this, [this] { return now_.time_since_epoch() / 2; }, metrics_));
  }

  static std::vector<std::string>& Lines() {
    static std::vector<std::string> lines;
    return lines;
  }
  Instant Now() const override { return now_; }
  WallTime WallNow() const override { return {}; }

  // The tasks run in one turn, and inherit their names from the task that posts them.
  void RunTurn(const std::vector<std::pair<std::string_view, int>>& tasks) {
    std::promise<void> done;
    const std::future<void> ran = done.get_future();
    shard_.Post([&] {
      for (const auto& task : tasks) {
        NameActivity(task.first);
        shard_.Post([this, task] { now_ += std::chrono::milliseconds(task.second); });
      }
      shard_.Post([done = std::move(done)]() mutable { done.set_value(); });
    });
    ran.wait();
  }

  Instant now_;
  host::MetricsRegistry metrics_;
  Shard shard_{"test"};
};

TEST_F(StallMeterTest, APauseCountsOnceAndOnlyWhileATimerWasDue) {
  StallMeter meter("8", *this, [] { return Duration(0); }, metrics_);
  meter.BeginTurn();
  now_ += std::chrono::seconds(5);
  for (const int late_seconds : {0, 3, 2}) {
    meter.BeginTurn();
    meter.OnTimer(now_ - std::chrono::seconds(late_seconds));
  }
  shard_.Stop();
  EXPECT_THAT(Lines(), testing::ElementsAre("shard 8 stalled for 3000 ms (0 ms of CPU); not_running took 3000 ms"));
}

TEST_F(StallMeterTest, BlamesTheActivityThatTookMostOfATurn) {
  RunTurn({{"Metadata", 99}});
  RunTurn({{"Metadata", 60}, {"Fetch", 80}, {"Metadata", 60}});
  shard_.Stop();
  EXPECT_THAT(Lines(), testing::ElementsAre("shard 7 stalled for 200 ms (100 ms of CPU); Metadata took 120 ms"));
  const host::Labels labels{{"activity", "Metadata"}, {"shard", "7"}};
  EXPECT_EQ(metrics_.Counter("chronik_shard_stalls_total", "", labels).value(), 1);
  EXPECT_DOUBLE_EQ(metrics_.Counter("chronik_shard_stall_seconds_total", "", labels).value(), 0.2);
  EXPECT_DOUBLE_EQ(metrics_.Gauge("chronik_shard_longest_turn_cpu_seconds", "", labels).value(), 0.06);
}

TEST_F(StallMeterTest, LogsOnceInAnIntervalUnlessAStallIsMuchLonger) {
  for (const int ms : {100, 150, 150, 6000, 6000, 5000}) RunTurn({{"", ms}});
  shard_.Stop();
  EXPECT_THAT(Lines(), testing::ElementsAre(testing::EndsWith("task took 100 ms"),
                                            testing::EndsWith("6000 ms; stalls since the last such line: 2"),
                                            testing::EndsWith("5000 ms; stalls since the last such line: 1")));
}

TEST_F(StallMeterTest, ATimerInheritsNoName) {
  std::promise<void> fired;
  shard_.Post([&] {
    NameActivity("CreateTopics");
    shard_.Schedule(Duration(0), [&] {
      now_ += StallMeter::kStall;
      fired.set_value();
    });
  });
  fired.get_future().wait();
  shard_.Stop();
  EXPECT_THAT(Lines(), testing::ElementsAre(testing::EndsWith("timer took 100 ms")));
}

}  // namespace
}  // namespace chronik::server
