// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/archive_monitor.h"

#include <gtest/gtest.h>

namespace chronik::sink {
namespace {

TEST(ArchiveMonitorTest, AFailureOfTheLeaseIsNotHiddenByTheLagThatItCauses) {
  host::MetricsRegistry registry;
  ArchiveMonitor monitor(registry);
  monitor.Report(ArchiveMonitor::kLeaseSource, {.error = "an old copy"});
  monitor.Report(0, {.lag_seconds = 70, .error = "records have waited"});
  EXPECT_EQ(monitor.condition(), (model::ArchiveCondition{.lag_seconds = 70, .error = "an old copy"}));
  monitor.Report(ArchiveMonitor::kLeaseSource, {});
  EXPECT_EQ(monitor.condition().error, "records have waited");
}

}  // namespace
}  // namespace chronik::sink
