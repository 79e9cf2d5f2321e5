// SPDX-License-Identifier: Apache-2.0
// Goal: the most specific quota applies, and a bucket holds its rate. Method: quotas are removed one by one.
#include "kernel/security/quota_rules.h"

#include <gtest/gtest.h>

#include <cmath>
#include <vector>

namespace chronik::security {
namespace {

using metadata::QuotaEntity;
using metadata::QuotaKind;
using metadata::QuotaName;

TEST(QuotaRules, TheOrderAndTheSharingAreKafkas) {
  const QuotaName user{QuotaName::Match::kExact, "alice"};
  const QuotaName client{QuotaName::Match::kExact, "app"};
  const QuotaName any{QuotaName::Match::kDefault};
  const std::vector<QuotaEntity> order = {{user, client}, {user, any}, {user},       {any, client},
                                          {any, any},     {any},       {{}, client}, {{}, any}};
  metadata::ClientState state;
  for (size_t i = 0; i < order.size(); ++i)
    state.quotas.Put(order[i], {{QuotaKind::kProducedBytes, 1.0 + static_cast<double>(i)}});
  for (size_t i = 0; i < order.size(); ++i) {
    const Quota quota = *QuotasOfClient(state, "User:alice", "app")[0];
    EXPECT_EQ(quota.limit.per_second, 1.0 + static_cast<double>(i));
    EXPECT_EQ(QuotasOfClient(state, "User:alice", "other")[0]->bucket == quota.bucket, order[i].client.absent()) << i;
    EXPECT_EQ(QuotasOfClient(state, "User:bob", "app")[0]->bucket == quota.bucket, order[i].user.absent()) << i;
    EXPECT_FALSE(QuotasOfClient(state, "User:alice", "app")[1].has_value());
    state.quotas.Erase(order[i]);
  }
  EXPECT_FALSE(QuotasOfClient(state, "User:alice", "app")[0].has_value());
}

TEST(QuotaRules, NamesAndRatesAreChecked) {
  const QuotaEntity address{.ip = {QuotaName::Match::kDefault}};
  EXPECT_TRUE(QuotaKindOf(address, "connection_creation_rate").ok());
  EXPECT_FALSE(QuotaKindOf(address, "producer_byte_rate").ok());
  EXPECT_FALSE(QuotaKindOf({}, "connection_creation_rate").ok());
  EXPECT_TRUE(CheckQuotaRate(QuotaKind::kRequestPercent, 0.5).ok());
  for (const double rate : {0.0, -1.0, 0.5, std::nan(""), HUGE_VAL})
    EXPECT_FALSE(CheckQuotaRate(QuotaKind::kFetchedBytes, rate).ok()) << rate;
}

TEST(TokenBucket, AClientThatWaitsAsToldGetsItsRate) {
  TokenBucket bucket;
  Instant now{std::chrono::hours(1)};
  const Instant began = now;
  for (int i = 0; i < 100; ++i) now += std::chrono::ceil<Duration>(bucket.Take(300, {1000}, now));
  EXPECT_EQ(std::chrono::round<std::chrono::milliseconds>(now - began).count(),
            29000);  // the first second is the burst
  EXPECT_FALSE(bucket.IsFull(now));
  EXPECT_TRUE(bucket.IsFull(now + std::chrono::seconds(2)));
  EXPECT_EQ(bucket.Take(2000, {1000}, now + std::chrono::hours(1)).count(), 1) << "idle time is not saved up";
}

TEST(TokenBucket, TheWholeWaitIsAnnouncedAndTheDebtEndsWithItsWindows) {
  const TokenBucket::Limit limit{.per_second = 1000, .window = std::chrono::seconds(11)};
  TokenBucket bucket;
  const Instant start{};
  EXPECT_EQ(bucket.Take(500'000, limit, start).count(), 499);
  EXPECT_EQ(bucket.Take(0, limit, start + std::chrono::seconds(21)).count(), 478);
  EXPECT_EQ(bucket.Take(1, limit, start + std::chrono::seconds(22)).count(), 0);
}

}  // namespace
}  // namespace chronik::security
