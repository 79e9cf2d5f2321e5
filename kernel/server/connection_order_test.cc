// SPDX-License-Identifier: Apache-2.0
// Goal: the requests of one connection take effect in the order sent, and fetches on one connection do not end each
// other's wait. Method: as in connection_test.cc.
#include <atomic>

#include "kernel/server/test_server.h"

namespace chronik::server {
namespace {

using ConnectionOrderTest = ServerTest;

TEST_F(ConnectionOrderTest, ARequestWaitsForEarlierOnesUnlessTheyShareAPipeline) {
  Start();
  const Client client(port_);
  ASSERT_TRUE(client.Send(Framed("pipelined-0") + Framed("pipelined-1") + Framed("alone-number-2") +
                          Framed("alone-number-3") + Framed("pipelined-4")));
  ASSERT_TRUE(requests_.Came(2));
  Answer(1, "1");
  AwaitShards();
  EXPECT_EQ(requests_.count(), 2u);
  Answer(0, "0");
  EXPECT_EQ(client.Read(), "0");
  EXPECT_EQ(client.Read(), "1");
  for (size_t i = 2; i < 5; ++i) {
    ASSERT_TRUE(requests_.Came(i + 1));
    AwaitShards();
    EXPECT_EQ(requests_.count(), i + 1);
    Answer(i, std::to_string(i));
    EXPECT_EQ(client.Read(), std::to_string(i));
  }
}

TEST_F(ConnectionOrderTest, AWaitingFetchIsEndedByAnotherKindOfRequestButNotByAFetch) {
  std::atomic<int> ended{0};
  requests_.on_followed = [&] { ++ended; };
  Start();
  const Client client(port_);
  ASSERT_TRUE(client.Send(Framed("large-one") + Framed("large-two") + Framed("alone-three")));
  ASSERT_TRUE(requests_.Came(1));
  AwaitShards();
  EXPECT_EQ(ended, 0);
  Answer(0, "0");
  EXPECT_EQ(client.Read(), "0");
  ASSERT_TRUE(requests_.Came(2));
  AwaitShards();
  EXPECT_EQ(ended, 1);
  Answer(1, "1");
  ASSERT_TRUE(requests_.Came(3));
  Answer(2, "2");
}

TEST_F(ConnectionOrderTest, RequestsThatFillTheMemoryDoNotHoldFetchesBack) {
  Limits limits;
  limits.total_bytes_max = 1000;
  Start(limits);
  const Client producer(port_);
  ASSERT_TRUE(producer.Ask(std::string(2000, 'p')));
  ASSERT_TRUE(requests_.Came(1));
  const Client first(port_);
  const Client second(port_);
  ASSERT_TRUE(first.Ask("large-one"));
  ASSERT_TRUE(second.Ask("large-two"));
  ASSERT_TRUE(requests_.Came(3));
  for (size_t i = 0; i < 3; ++i) Answer(i, "done");
}

TEST_F(ConnectionOrderTest, AHeavyRequestWaitsForAnotherAndALighterOnePasses) {
  Start({.request_weight_max = 2000 << 10});
  const Client first(port_);
  const Client second(port_);
  const Client lighter(port_);
  ASSERT_TRUE(first.Ask(std::string(2000, '#')));
  ASSERT_TRUE(requests_.Came(1));
  ASSERT_TRUE(second.Ask(std::string(2000, '#')));
  ASSERT_TRUE(Becomes("chronik_received_bytes_total", 2 * 2004));
  ASSERT_TRUE(lighter.Ask(std::string(600, '#')));
  ASSERT_TRUE(requests_.Came(2));
  EXPECT_EQ(requests_.payload(1).size(), 600U);
  Answer(0, "0");
  Answer(1, "1");
  EXPECT_TRUE(requests_.Came(3));
}

TEST_F(ConnectionOrderTest, AHeavyFetchDoesNotWaitForDataForLong) {
  std::promise<void> ended;
  requests_.on_followed = [&] { ended.set_value(); };
  Start({.request_weight_max = 2000 << 10, .partial_timeout = std::chrono::milliseconds(50)});
  const auto client = ConnectWithRequest("large" + std::string(2000, '#'));
  EXPECT_EQ(ended.get_future().wait_for(kPatience), std::future_status::ready);
}

}  // namespace
}  // namespace chronik::server
