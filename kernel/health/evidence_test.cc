// SPDX-License-Identifier: Apache-2.0
// Goal: silence, refusals and expiry are named, and nothing else is.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/health/certificates.h"
#include "kernel/health/lane_watch.h"
#include "kernel/health/transaction_watch.h"

namespace chronik::health {
namespace {

std::string KindOf(const std::optional<model::Finding>& finding) { return finding ? finding->kind : ""; }

TEST(TransactionWatchTest, OnlyATransactionThatOutlivesTheTimeoutAndTheGraceHangs) {
  struct Step {
    int minute;
    int64_t last_stable;
    int64_t high_watermark;
    bool hangs;
  };
  const std::map<std::string, std::vector<Step>> cases = {
      {"none is open", {{0, 0, 0, false}, {99, 5, 5, false}, {199, 5, 5, false}}},
      {"one stays open", {{0, 3, 5, false}, {16, 3, 9, false}, {17, 3, 9, true}, {18, 10, 10, false}}},
      {"each ends in time", {{0, 0, 1, false}, {15, 1, 3, false}, {30, 3, 5, false}, {45, 5, 7, false}}},
      {"one begins after a pause", {{0, 0, 1, false}, {99, 2, 3, false}, {116, 2, 3, true}}},
      {"two hang", {{0, 0, 2, false}, {17, 0, 2, true}, {18, 1, 3, true}, {19, 4, 4, false}}},
      {"the log is replaced", {{0, 8, 9, false}, {17, 1, 2, false}, {34, 1, 2, true}}},
  };
  for (const auto& [name, steps] : cases) {
    TransactionWatch watch;
    for (const Step& step : steps) {
      EXPECT_EQ(watch.Observe(Offset(step.last_stable), Offset(step.high_watermark),
                              Instant() + std::chrono::minutes(step.minute), std::chrono::minutes(15)),
                step.hangs)
          << name << ", minute " << step.minute;
    }
  }
}

class LaneWatchTest : public testing::Test {
 protected:
  std::string After(int seconds, const log::LaneProgress& progress) {
    for (int i = 0; i < seconds; ++i) watch_.Observe(progress, now_ += std::chrono::seconds(1));
    return KindOf(watch_.finding());
  }

  LaneWatch watch_;
  Instant now_;
};

TEST_F(LaneWatchTest, AnIdleLaneIsProbedAndHasToAnswer) {
  After(5, {.newest_done = 1});
  EXPECT_FALSE(watch_.wants_probe());
  After(1, {.newest_done = 1});
  EXPECT_TRUE(watch_.wants_probe());
  EXPECT_EQ(After(5, {.newest_done = 1, .oldest_write = 2}), "");
  EXPECT_EQ(After(1, {.newest_done = 1, .oldest_write = 2}), "hung_disk");
  EXPECT_EQ(After(1, {.newest_done = 2}), "");
}

TEST_F(LaneWatchTest, ABusyLaneIsHungOnlyIfOneOperationStays) {
  for (uint64_t i = 1; i < 20; ++i) {
    EXPECT_EQ(After(1, {.newest_done = i, .oldest_write = i + 1, .oldest_read = std::min<uint64_t>(i, 10)}),
              i < 15 ? "" : "hung_disk");
  }
}

TEST_F(LaneWatchTest, ASmallWriteDoesNotHideARefusal) {
  const log::LaneProgress progress{.newest_done = 2, .refusals = 1, .refusal = {ErrorCode::kNoSpace, ""}};
  EXPECT_EQ(After(3, progress), "full_disk");
  EXPECT_EQ(After(1, progress), "");
}

TEST(Certificates, EveryLinkOfAChainCounts) {
  const std::vector<Certificate> chain{{"node", "middle", 10, 1000}, {"middle", "root", 0, 100}};
  for (const auto& [now, kind] : std::map<int64_t, std::string>{
           {9, "certificate_expired"}, {80, ""}, {81, "certificate_expiring"}, {101, "certificate_expired"}})
    EXPECT_EQ(KindOf(JudgeChain("f", chain, now)), kind) << now;
}

TEST(Certificates, AnExpiredAuthorityIsAFaultIfItIsNeeded) {
  const Certificate old{"old", "old", 0, 100};
  const Certificate other{"other", "other", 0, 1000};
  const std::vector<Certificate> own{{"node", "old", 0, 1000}};
  EXPECT_EQ(KindOf(JudgeAuthorities("f", {old}, {}, 200)), "certificate_expired");
  EXPECT_EQ(KindOf(JudgeAuthorities("f", {old, other}, {}, 200)), "certificate_expiring");
  EXPECT_EQ(KindOf(JudgeAuthorities("f", {old, other}, own, 200)), "certificate_expired");
  EXPECT_EQ(KindOf(JudgeAuthorities("f", {old, {"old", "old", 90, 1000}}, own, 200)), "");
}

}  // namespace

}  // namespace chronik::health
