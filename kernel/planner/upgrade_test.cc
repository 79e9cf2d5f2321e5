// SPDX-License-Identifier: Apache-2.0
// Goal: the cluster version rises only if every broker supports it, and a refusal names each that does not.
#include "kernel/planner/upgrade.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kernel/metadata/test_images.h"

namespace chronik::planner {
namespace {

TEST(PlanUpgrade, NamesEveryBrokerThatBlocksIt) {
  const auto plan = PlanUpgrade(*metadata::WithBrokers(3), 2, {{NodeId(1), 2}, {NodeId(3), 1}});
  EXPECT_THAT(plan.error().message, testing::HasSubstr("node 2 is down; node 3 supports only version 1"));
}

TEST(PlanUpgrade, GoesUpOnlyAndNotBeyondThisRelease) {
  metadata::ImagePtr image = metadata::WithBrokers(1);
  EXPECT_EQ(PlanUpgrade(*image, 99, {{NodeId(1), 99}}).error().code, ErrorCode::kInvalidArgument);
  metadata::MustApply(&image, *PlanUpgrade(*image, 2, {{NodeId(1), 3}}));
  EXPECT_EQ(image->cluster_version(), 2);
  EXPECT_TRUE(PlanUpgrade(*image, 2, {}).ok()) << "a repeated request";
  EXPECT_EQ(PlanUpgrade(*image, 1, {{NodeId(1), 2}}).error().code, ErrorCode::kInvalidArgument);
}

TEST(PlanUpgrade, ABrokerThatJoinsBeforeTheCommitSpoilsIt) {
  metadata::ImagePtr image = metadata::WithBrokers(1);
  const metadata::SetClusterVersion command = *PlanUpgrade(*image, 2, {{NodeId(1), 2}});
  metadata::MustApply(&image, metadata::Founder(2));
  EXPECT_THAT(metadata::Apply(*image, command).error().message, testing::HasSubstr("node 2 has joined"));
}

}  // namespace
}  // namespace chronik::planner
