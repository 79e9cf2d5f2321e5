// SPDX-License-Identifier: Apache-2.0
// Goal: the balancer's commands change the metadata as requested, or say why not. Method: the routes without sockets,
// on three brokers.
#include "features/balancer/node/balance_routes.h"

#include <gtest/gtest.h>

#include "kernel/admin/test_routes.h"

namespace chronik::admin {
namespace {

class BalanceRoutesTest : public RoutesTest {
 protected:
  BalanceRoutesTest() {
    add_services_ = [](broker::BrokerNode& node) {
      node.AddService<balancer::Balancer>(planner::BalanceOptions{node.settings().balancer});
    };
  }
  Routes RoutesOf(broker::BrokerNode& node) override { return BalanceRoutes(*node.FindService<balancer::Balancer>()); }
};

TEST_F(BalanceRoutesTest, TheBalancerIsPausedAndResumed) {
  StartAll();
  EXPECT_EQ(Post("/v1/balance/pause"), 200U) << last_.body;
  EXPECT_TRUE(Image()->balancer_paused());
  EXPECT_EQ(Post("/v1/balance/resume"), 200U) << last_.body;
  EXPECT_FALSE(Image()->balancer_paused());
}

TEST_F(BalanceRoutesTest, TheAuditLogHasARefusal) {
  StartAll();
  EXPECT_EQ(Post("/v1/balance/unpin?topic=t"), 404U);
  const security::AuditEvent& e = events_.front();
  EXPECT_EQ(e.request + "|" + e.detail + "|" + e.result, "POST /v1/balance/unpin|topic=t|unknown_topic");
}

TEST_F(BalanceRoutesTest, UnpinNeedsAnExistingTopicOrNone) {
  StartAll();
  CreateOn("t", {NodeId(1)});
  EXPECT_EQ(Post("/v1/balance/unpin?topic="), 400U) << "it must not mean all topics";
  EXPECT_EQ(Post("/v1/balance/unpin?topic=u"), 404U);
  EXPECT_EQ(Post("/v1/balance/unpin?topic=t"), 200U) << last_.body;
  EXPECT_EQ(Post("/v1/balance/unpin"), 200U) << last_.body;
}

TEST_F(BalanceRoutesTest, ATopicGetsTheRequestedReplicas) {
  StartAll();
  CreateOn("t", {NodeId(1)});
  for (const char* body : {"[]", "x", R"({"replication_factor": 0})", R"({"replicas": 3})"})
    EXPECT_EQ(Post("/v1/topics/t/add-replicas", body), 400U) << body;
  threads_.Advance(std::chrono::seconds(5));  // until node 1 has heard that the others work
  EXPECT_EQ(Post("/v1/topics/t/add-replicas", R"({"replication_factor": 2})"), 200U) << last_.body;
  EXPECT_EQ(Image()->FindTopic("t")->partitions[0].replicas.size(), 2U);
}

}  // namespace
}  // namespace chronik::admin
