// SPDX-License-Identifier: Apache-2.0
// Goal: a client pushes at its interval, and the table stays bounded.
#include "features/telemetry/pure/instances.h"

#include <gtest/gtest.h>

namespace chronik::telemetry {
namespace {

using protocol::KafkaError;

struct TelemetryInstances : testing::Test {
  KafkaError Push(const char* client, int second, bool terminating = false) {
    return instances.Admit({client, request.id(), terminating}, request, Instant(std::chrono::seconds(second)));
  }

  Request request{{"*"}, std::chrono::seconds(10)};
  Instances instances{2};
};

TEST_F(TelemetryInstances, AnEarlyPushDoesNotDelayTheNext) {
  EXPECT_EQ(Push("a", 0), KafkaError::kNone);
  EXPECT_EQ(Push("a", 4), KafkaError::kThrottlingQuotaExceeded);
  EXPECT_EQ(Push("a", 5), KafkaError::kNone);
}

TEST_F(TelemetryInstances, ANewSubscriptionAndTheLastPushNeedNotWait) {
  Push("a", 0);
  request.metrics = {"other"};
  EXPECT_EQ(Push("a", 0), KafkaError::kNone);
  EXPECT_EQ(Push("a", 0, true), KafkaError::kNone);
  EXPECT_EQ(Push("a", 10), KafkaError::kInvalidRequest);
}

TEST_F(TelemetryInstances, TheClientThatWasSilentLongestIsForgotten) {
  Push("a", 0);
  Push("b", 4);
  Push("a", 5);
  Push("c", 5);
  EXPECT_EQ(Push("a", 6), KafkaError::kThrottlingQuotaExceeded);
  EXPECT_EQ(Push("b", 6), KafkaError::kNone);
  Push("d", 7200);
  EXPECT_EQ(instances.size(), 1U);
}

}  // namespace
}  // namespace chronik::telemetry
