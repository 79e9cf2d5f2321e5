// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/recovery/plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

namespace chronik::ctl::recovery {
namespace {

using enum Copy::State;

// The first command of each step, behind its node.
std::vector<std::string> FirstCommands(const Survey& survey, const std::set<int32_t>& lost = {}) {
  std::vector<std::string> out;
  for (const Step& step : ChoosePlan(survey, lost).steps)
    out.push_back(std::to_string(step.node) + " " + step.commands[0]);
  return out;
}

TEST(RecoveryPlan, TheLongestUsableCopyWinsInAnyOrder) {
  std::vector<Copy> copies{{1, kUsable, 100}, {2, kUsable, 900, true}, {3, kUsable, 900}, {4, kRefused, 999}, {5}};
  do {
    EXPECT_EQ(BestCopy(copies)->node, 3);
  } while (std::ranges::next_permutation(copies, {}, &Copy::node).found);
  EXPECT_EQ(BestCopy({{1, kRefused}, {2, kUnknown}}), nullptr);
}

TEST(RecoveryPlan, ALaterTermWinsOverMoreRecords) {
  const std::vector<Copy> copies{{.node = 1, .state = kUsable, .end_offset = 120, .last_entry = {{4, 121}}},
                                 {.node = 2, .state = kUsable, .end_offset = 100, .last_entry = {{5, 102}}}};
  EXPECT_EQ(BestCopy(copies)->node, 2);
}

TEST(RecoveryPlan, NamesTheBetterCopyThatOnlyTheBrokerHasCompared) {
  const Survey survey{.node = 1, .partitions = {{"t", 0, {{.node = 1, .state = kUsable, .outranked_by = 2}, {2}}}}};
  EXPECT_EQ(FirstCommands(survey),
            std::vector<std::string>{"2 chronikctl partitions recover --topic=t --partition 0 --accept-loss"});
}

TEST(RecoveryPlan, NamesTheNodeOnWhichAWaitCanBeEnded) {
  Survey survey{.node = 1, .absent = {3}, .waiting = {{2, "after a crash"}}, .metadata = Copy{1, kRefused}};
  EXPECT_EQ(FirstCommands(survey, {3}),
            std::vector<std::string>{"2 chronikctl cluster recover-metadata --accept-loss"});
  survey.metadata.reset();
  survey.partitions = {{"t", 0, {{1, kRefused}, {2, kUnknown}}}};
  EXPECT_EQ(FirstCommands(survey, {3}), std::vector<std::string>{"2 chronikctl partitions recover --accept-loss"});
}

TEST(RecoveryPlan, NothingIsGivenUpWhileANodeMayReturn) {
  const Survey survey{.node = 1, .absent = {2, 3}, .metadata = Copy{1, kUsable}};
  EXPECT_EQ(FirstCommands(survey, {2}), std::vector<std::string>{"3 systemctl start --no-block chronik"});
  EXPECT_EQ(FirstCommands(survey, {2, 3}),
            std::vector<std::string>{"1 chronikctl cluster recover-metadata --accept-loss"});
}

TEST(RecoveryPlan, NamesTheLossAndTheCopiesThatWereNotCompared) {
  const Plan plan = ChoosePlan({.partitions = {{"t", 0, {{1, kUsable, 5}, {2, kUsable, 9, true}, {3}}}}}, {});
  ASSERT_EQ(plan.steps.size(), 1U);
  EXPECT_EQ(plan.steps[0].node, 2);
  EXPECT_EQ(plan.steps[0].loss, "records from offset 9 on, if the lost replicas had any");
  ASSERT_EQ(plan.notes.size(), 2U);
  EXPECT_NE(plan.notes[0].find("node 3 is not compared"), std::string::npos);
  EXPECT_NE(plan.notes[1].find("restart the consumers"), std::string::npos);
}

TEST(RecoveryPlan, ARecoveryIsCertainOnlyIfNoCopyMayHaveMore) {
  const auto is_certain = [](std::vector<Copy> copies) {
    return !ChoosePlan({.partitions = {{"t", 0, std::move(copies)}}}, {}).certain.empty();
  };
  EXPECT_TRUE(is_certain({{1, kUsable, 5}, {2, kUsable, 9}, {3, kEmpty}}));
  EXPECT_FALSE(is_certain({{1, kUsable, 5}, {2, kUnknown}}));
  EXPECT_FALSE(is_certain({{1, kUsable, 5}, {2, kRefused}}));
  EXPECT_FALSE(is_certain({{.node = 1, .state = kUsable, .end_offset = 5, .archive_unread = true}}));
  EXPECT_FALSE(is_certain({{1, kEmpty}}));
}

TEST(RecoveryPlan, OneCommandRecoversATopicWhoseBestCopiesAreOnOneNode) {
  const Survey survey{.node = 1,
                      .partitions = {{"a", 0, {{1, kUsable, 5}}},
                                     {"a", 1, {{1, kUsable, 7}, {2, kUsable, 6}}},
                                     {"b", 0, {{1, kUsable, 5}}},
                                     {"b", 1, {{1, kUsable, 5}, {2, kUsable, 6}}},
                                     {"c", 0}}};
  EXPECT_EQ(FirstCommands(survey),
            (std::vector<std::string>{"1 chronikctl partitions recover --topic=a --accept-loss",
                                      "1 chronikctl partitions recover --topic=b --partition 0 --accept-loss",
                                      "2 chronikctl partitions recover --topic=b --partition 1 --accept-loss",
                                      "1 chronikctl partitions move --topic=c --partition 0 --replicas 1"}));
}

TEST(RecoveryPlan, AStretchedClusterFailsOver) {
  const Survey survey{.node = 3, .absent = {1, 2}, .failover = Copy{3, kUsable}, .metadata = Copy{3, kUsable}};
  EXPECT_EQ(FirstCommands(survey, {1, 2}), std::vector<std::string>{"3 chronikctl datacenter failover --accept-loss"});
  EXPECT_TRUE(ChoosePlan(survey, {1, 2}).certain.empty());
}

TEST(RecoveryPlan, AStoreIsReplacedOnlyIfItsRecordsAreGone) {
  EXPECT_TRUE(FirstCommands({.stores = {{1, "a", "hung", true}}}).empty());
  EXPECT_EQ(FirstCommands({.stores = {{1, "a", "empty", false}, {2, "a", "empty", true}}}),
            (std::vector<std::string>{"1 chronikctl store replace a", "2 chronikctl store replace --accept-loss a"}));
}

TEST(RecoveryPlan, OnlyAnEmptyPartitionIsFilledAndOnlyOnce) {
  const Survey survey{.set_aside = {{1, "a", "t", 0, true}, {2, "a", "t", 0, true}, {3, "a", "u", 0, false}}};
  EXPECT_EQ(FirstCommands(survey), std::vector<std::string>{"1 systemctl stop chronik"});
}

TEST(RecoveryPlan, LeadsToANodeThatCannotBeAskedFromHere) {
  EXPECT_EQ(FirstCommands({.problems = {"store_offline"}, .unasked = {{3, "not allowed"}}}),
            std::vector<std::string>{"3 chronikctl recover"});
}

TEST(RecoveryPlan, ALostNodeIsDecommissionedLast) {
  EXPECT_EQ(FirstCommands({.node = 1, .absent = {3}}, {3}),
            std::vector<std::string>{"1 chronikctl cluster decommission 3"});
  EXPECT_TRUE(FirstCommands({}).empty());
}

}  // namespace
}  // namespace chronik::ctl::recovery
