// SPDX-License-Identifier: Apache-2.0
// Goal: tables that get the same claims agree, however the leaders' messages interleave. Method: seeded random
// histories.
#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <random>

#include "kernel/membership/leader_table.h"

namespace chronik::membership {
namespace {

constexpr GroupId kGroup(2);

model::LeaderClaim ClaimAt(int32_t epoch) {
  model::LeaderClaim claim;
  claim.epoch = epoch;
  return claim;
}

// The epochs that each of three nodes claims, in order. No epoch: it withdraws.
using Messages = std::map<NodeId, std::deque<std::optional<int32_t>>>;

model::LeaderInfo Deliver(Messages messages, std::mt19937& random) {
  LeaderTable table;
  while (!messages.empty()) {
    const auto from = std::next(messages.begin(), static_cast<ptrdiff_t>(random() % messages.size()));
    const std::optional<int32_t> epoch = from->second.front();
    epoch ? table.Set(from->first, kGroup, ClaimAt(*epoch)) : table.Withdraw(from->first, kGroup);
    from->second.pop_front();
    if (from->second.empty()) messages.erase(from);
  }
  return table.leader(kGroup);
}

TEST(LeaderTableTest, TheHighestStandingClaimWinsInAnyOrderOfArrival) {
  std::mt19937 random(1);
  for (int run = 0; run < 2000; ++run) {
    Messages messages;
    for (int32_t epoch = 1; epoch <= 6; ++epoch)
      messages[NodeId(1 + random() % 3)].push_back(random() % 3 == 0 ? std::nullopt : std::optional(epoch));
    model::LeaderInfo expected;
    for (const auto& [node, epochs] : messages) {
      if (epochs.back() > expected.epoch) expected = {node, *epochs.back()};
    }
    const model::LeaderInfo first = Deliver(messages, random);
    const model::LeaderInfo second = Deliver(messages, random);
    ASSERT_EQ(first.leader, expected.leader) << run;
    ASSERT_EQ(std::pair(first.leader, first.epoch), std::pair(second.leader, second.epoch)) << run;
  }
}

TEST(LeaderTableTest, TheHighestEpochOutlivesItsClaim) {
  LeaderTable table;
  table.Set(NodeId(2), kGroup, ClaimAt(2));
  table.WithdrawAll(NodeId(2));
  EXPECT_EQ(table.leader(kGroup).leader, NodeId(0));
  EXPECT_EQ(table.leader(kGroup).epoch, 2);
}

}  // namespace
}  // namespace chronik::membership
