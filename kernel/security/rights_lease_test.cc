// SPDX-License-Identifier: Apache-2.0
// Goal: a lease ends its maximum age after the beginning of the latest successful check, and is renewed in good time.
#include "kernel/security/rights_lease.h"

#include <gtest/gtest.h>

namespace chronik::security {
namespace {

using namespace std::chrono_literals;

constexpr Instant kLeaseStart = Instant() + 100s;

TEST(RightsLease, DoesNotHoldBeforeItsFirstConfirmation) {
  const RightsLease lease(15s, kLeaseStart);
  EXPECT_FALSE(lease.Holds(kLeaseStart));
  EXPECT_FALSE(lease.IsOverdue(kLeaseStart + 1s));
  EXPECT_TRUE(lease.IsOverdue(kLeaseStart + 5s));
  EXPECT_EQ(lease.UntilNextCheck(kLeaseStart), 250ms);
}

TEST(RightsLease, CountsFromTheBeginningOfTheLatestCheck) {
  RightsLease lease(15s, kLeaseStart);
  lease.OnConfirmed(kLeaseStart + 2s);
  lease.OnConfirmed(kLeaseStart + 1s);
  EXPECT_TRUE(lease.Holds(kLeaseStart + 16999ms));
  EXPECT_FALSE(lease.IsOverdue(kLeaseStart + 16999ms));
  EXPECT_FALSE(lease.Holds(kLeaseStart + 17s));
  EXPECT_TRUE(lease.IsOverdue(kLeaseStart + 17s));
}

TEST(RightsLease, AnAnswerFromBeforeAPauseGivesNoTimeAfterIt) {
  RightsLease lease(15s, kLeaseStart);
  const Instant resumed = kLeaseStart + 60s;
  lease.OnConfirmed(kLeaseStart);
  EXPECT_FALSE(lease.Holds(resumed));
  EXPECT_EQ(lease.UntilNextCheck(resumed), 250ms);
  lease.OnConfirmed(resumed);
  EXPECT_TRUE(lease.Holds(resumed));
}

TEST(RightsLease, OutlastsAnElectionAtAnyMomentAndChecksRarelyOtherwise) {
  constexpr auto kElection = 11s;
  for (Instant failure = kLeaseStart + 1ms; failure < kLeaseStart + 7s; failure += 100ms) {
    RightsLease lease(15s, kLeaseStart);
    int successes = 0;
    for (Instant now = kLeaseStart; now < kLeaseStart + 60s; now += lease.UntilNextCheck(now)) {
      ASSERT_TRUE(now == kLeaseStart || lease.Holds(now));
      if (now >= failure && now < failure + kElection) continue;
      lease.OnConfirmed(now);
      ++successes;
    }
    EXPECT_LE(successes, 20);
  }
}

}  // namespace
}  // namespace chronik::security
