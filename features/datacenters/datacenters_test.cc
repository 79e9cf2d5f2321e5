// SPDX-License-Identifier: Apache-2.0
// Goal: the metadata has a broker's datacenter when the broker reports that it has started, unless the metadata takes
// no writes, and no broker without the feature serves a stretched cluster. Method: whole brokers on a virtual clock.
#include "features/datacenters/datacenters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>

#include "kernel/broker/test_cluster.h"

namespace chronik::datacenters {
namespace {

class RegistrationTest : public broker::ClusterTest {
 protected:
  RegistrationTest() {
    add_services_ = [](broker::BrokerNode& node) { node.AddService<Datacenters>(); };
  }
  // Applies to the nodes that start afterwards.
  void PlaceInTheEast() {
    adjust_ = [](model::Settings& settings, auto&) { settings.datacenters.local = "east"; };
  }
};

TEST_F(RegistrationTest, AStandaloneBrokerWaitsForItsDatacenter) {
  PlaceInTheEast();
  in_cluster_ = false;
  Start(1);
  Until([this] { return Started(1); });
  EXPECT_EQ(nodes_.at(1)->image_at_start->FindBroker(NodeId(1))->datacenter, "east");
}

TEST_F(RegistrationTest, AMemberOfAClusterWaitsForItsDatacenter) {
  PlaceInTheEast();
  StartAll();
  EXPECT_EQ(nodes_.at(1)->image_at_start->FindBroker(NodeId(1))->datacenter, "east");
}

TEST_F(RegistrationTest, ABrokerStartsThoughTheMetadataLosesItsMajorityMeanwhile) {
  StartAll();
  Stop(3);
  Until([this] { return !CreateTopic(1, "t", 1, {}, 1); });
  PlaceInTheEast();
  Start(3);
  Until([this] { return At(3).on(ShardId(0)).cluster.image()->FindTopic("t") != nullptr; });  // it has joined
  CutOff(3);
  EXPECT_FALSE(Started(3));
  Until([this] { return Started(3); });
  EXPECT_EQ(nodes_.at(3)->image_at_start->FindBroker(NodeId(3))->datacenter, "");
}

TEST_F(RegistrationTest, OnlyABrokerThatIsInItsDatacenterAlreadyStartsWithoutANamedMode) {
  StartAll();
  Stop(2);
  PlaceInTheEast();
  Start(2);
  Until([this] { return Started(2); });
  adjust_ = [](model::Settings& settings, auto&) {
    settings.datacenters.local = "east";
    settings.datacenters.mode_is_named = false;
  };
  Stop(2);
  Start(2);
  Until([this] { return Started(2); });
  Stop(3);
  Start(3);
  std::optional<Error>& fatal = nodes_.at(3)->fatal;
  Until([&fatal] { return fatal.has_value(); });
  EXPECT_THAT(std::exchange(fatal, std::nullopt)->message, testing::HasSubstr("must name its mode"));
  EXPECT_EQ(At(1).on(ShardId(0)).cluster.image()->FindBroker(NodeId(3))->datacenter, "");
}

TEST_F(RegistrationTest, ABrokerWithoutTheFeatureRefusesAStretchedCluster) {
  adjust_ = [](model::Settings& settings, auto&) {
    settings.datacenters.local = settings.node_id == NodeId(3) ? "west" : "east";
  };
  StartAll();
  Until([this] { return At(3).on(ShardId(0)).cluster.image()->stretched(); });
  Stop(3);
  adjust_ = nullptr;
  add_services_ = nullptr;
  Start(3);
  std::optional<Error>& fatal = nodes_.at(3)->fatal;
  Until([&fatal] { return fatal.has_value(); });
  EXPECT_THAT(std::exchange(fatal, std::nullopt)->message, testing::HasSubstr("without the feature 'datacenters'"));
}

}  // namespace
}  // namespace chronik::datacenters
