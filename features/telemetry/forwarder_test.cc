// SPDX-License-Identifier: Apache-2.0
// Goal: the queue is bounded, and only the receiver's faults are a problem. Method: a worker on a virtual clock.
#include "features/telemetry/forwarder.h"

#include <gtest/gtest.h>

#include "kernel/base/test_executor.h"

namespace chronik::telemetry {
namespace {

struct TelemetryForwarder : testing::Test {
  void Add(size_t bytes) { forwarder.Add({}, Bytes::Copy(AsBytes(std::string(bytes, 'x')))); }
  bool HasProblemAfter(const Status& result) {
    outcome = result;
    Add(1);
    threads.Run();
    return forwarder.problem().has_value();
  }
  Status Deliver(ByteView otlp) {
    sizes.push_back(otlp.size());
    return outcome;
  }

  TestThreads threads;
  host::MetricsRegistry metrics;
  Status outcome;
  std::vector<size_t> sizes;
  Forwarder forwarder{threads.Add(), [this](const Labels&, ByteView otlp) { return Deliver(otlp); }, 100, metrics};
};

TEST_F(TelemetryForwarder, AFullQueueDropsAndAnEmptyOneTakesAnySize) {
  for (const size_t bytes : {60U, 41U, 40U}) Add(bytes);
  EXPECT_TRUE(forwarder.problem());
  threads.Run();
  EXPECT_FALSE(forwarder.problem());
  Add(500);
  threads.Run();
  EXPECT_EQ(sizes, (std::vector<size_t>{60, 40, 500}));
}

TEST_F(TelemetryForwarder, AProblemEndsWithADeliveryOrWithTime) {
  EXPECT_FALSE(HasProblemAfter(Error{ErrorCode::kInvalidRecord, "malformed"}));
  EXPECT_TRUE(HasProblemAfter(Error{ErrorCode::kPlugin, "down"}));
  EXPECT_FALSE(HasProblemAfter({}));
  EXPECT_TRUE(HasProblemAfter(Error{ErrorCode::kPlugin, "down"}));
  threads.Advance(std::chrono::minutes(10));
  EXPECT_FALSE(forwarder.problem());
}

}  // namespace
}  // namespace chronik::telemetry
