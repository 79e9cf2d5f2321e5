// SPDX-License-Identifier: Apache-2.0
// Goal: events and clients stay within their bounds, and a flood hides neither a rare event nor a busy client.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "features/diagnostics/pure/client_table.h"
#include "features/diagnostics/pure/event_log.h"

namespace chronik::diagnostics {
namespace {

using std::chrono::seconds;
constexpr Instant kStart{seconds(1000)};

TEST(Rate, FollowsTheLoadAndFallsToZero) {
  Rate rate(kStart);
  for (int i = 0; i < 100; ++i) rate.Add(7, kStart + seconds(i));
  EXPECT_DOUBLE_EQ(rate.PerSecond(kStart + seconds(100)), 7);
  EXPECT_EQ(rate.PerSecond(kStart + seconds(100) + 2 * Rate::kWindow), 0);
  EXPECT_EQ(rate.total(), 700U);
}

TEST(EventLog, AFloodPushesOutOnlyItsOwnKindAndWritesFewLines) {
  EventLog log(10);
  log.Add({{"group", "left"}, "g", "rare"}, {}, kStart);
  int lines = 0;
  for (int i = 0; i < 1000; ++i)
    lines += log.Add({{"client", "refused"}, std::to_string(i), std::string(5000, 'x')}, {}, kStart) ? 1 : 0;
  EXPECT_EQ(lines, EventLog::kLinesPerWindow);
  const auto all = log.List({});
  ASSERT_EQ(all.size(), 11U);
  EXPECT_EQ(all.front().event.subject, "999");
  EXPECT_EQ(all.front().event.text.size(), EventLog::kTextBytesMax);
  EXPECT_EQ(all.back().event.text, "rare");
  EXPECT_EQ(log.List({"client", "995"}).size(), 1U);
}

TEST(EventLog, ARepetitionIsCountedAndLoggedOnceInAWindow) {
  EventLog log(10);
  const Event event{{"group", "left"}, "g", "again"};
  EXPECT_TRUE(log.Add(event, {}, kStart));
  EXPECT_FALSE(log.Add(event, {}, kStart + seconds(1)));
  EXPECT_TRUE(log.Add(event, {}, kStart + EventLog::kLineWindow));
  ASSERT_EQ(log.List({}).size(), 1U);
  EXPECT_EQ(log.List({}).front().count, 3U);
}

TEST(ClientTable, KeepsABusyClientAmongManyThatComeAndGo) {
  ClientTable table(20);
  const auto connect = [] { return std::make_shared<security::Session>("plain", "10.0.0.1", false); };
  const auto renaming = connect();
  for (int i = 0; i < 5000; ++i) {
    table.Note({connect(), "10.0.0.1:1", "busy"}, kStart);
    table.Note({connect(), "10.0.0.1:2", "once-" + std::to_string(i)}, kStart);
    table.Note({renaming, "10.0.0.1:3", "renamed-" + std::to_string(i)}, kStart);
    ASSERT_LT(table.size(), 60U);
  }
  EXPECT_EQ(table.Clients(kStart).front().totals[kRequests], 5000U);
  ASSERT_EQ(table.Connections(kStart).size(), 1U);
  renaming->closed.End();
  EXPECT_TRUE(table.Connections(kStart).empty());
  EXPECT_TRUE(table.Clients(kStart + 2 * ClientTable::kRemembered).empty());
}

}  // namespace

}  // namespace chronik::diagnostics
