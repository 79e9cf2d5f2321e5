// SPDX-License-Identifier: Apache-2.0
// Goal: a route is found through any relay, keeps its path, and ends with its relay, its target or its silence.
#include "kernel/cluster/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

namespace chronik::cluster {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr NodeId kFarNode(9);

TEST(RoutesTest, TheSearchTriesEveryRelayInTurn) {
  Routes routes;
  const std::vector relays{NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)};
  std::set<NodeId> tried;
  for (int tick = 0; tick < 3; ++tick) {
    const std::vector<Routes::Probe> probes = routes.Probes({kFarNode}, relays);
    EXPECT_EQ(probes.size(), Routes::kSearchWidth);
    for (const Routes::Probe& probe : probes) tried.insert(probe.via);
  }
  EXPECT_EQ(tried.size(), relays.size());
  EXPECT_THAT(routes.Probes({kFarNode}, {}), IsEmpty());
}

TEST(RoutesTest, TheFirstRelayStaysForAsLongAsItCarriesGreetings) {
  Routes routes;
  EXPECT_EQ(routes.OnGreeting(kFarNode, NodeId(2), 7), Routes::Change::kFound);
  EXPECT_THAT(routes.Probes({kFarNode}, {NodeId(1), NodeId(2)}), ElementsAre(Routes::Probe{kFarNode, NodeId(2)}));
  for (int tick = 0; tick < Routes::kSilentTicksMax; ++tick) {
    EXPECT_THAT(routes.Age(), IsEmpty());
    EXPECT_EQ(routes.OnGreeting(kFarNode, NodeId(1), 7), Routes::Change::kNone);
    EXPECT_EQ(routes.Via(kFarNode), NodeId(2));
  }
  EXPECT_THAT(routes.Age(), ElementsAre(kFarNode));
}

TEST(RoutesTest, ARestartAndALostRelayAreReported) {
  Routes routes;
  routes.OnGreeting(kFarNode, NodeId(2), 7);
  EXPECT_EQ(routes.OnGreeting(kFarNode, NodeId(1), 8), Routes::Change::kRestarted);
  EXPECT_THAT(routes.OnRelayLost(NodeId(2)), IsEmpty());
  EXPECT_THAT(routes.OnRelayLost(NodeId(1)), ElementsAre(kFarNode));
  EXPECT_TRUE(routes.empty());
}

}  // namespace
}  // namespace chronik::cluster
