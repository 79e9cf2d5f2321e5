// SPDX-License-Identifier: Apache-2.0
// Goal: the way of bytes through a connection holds up neither side, and changes none of them. Method: as in
// connection_test.cc.
#include "kernel/server/test_server.h"

namespace chronik::server {
namespace {

using ConnectionPaceTest = ServerTest;

// Such a client sends a small request only when the one before is acknowledged, which Linux delays by 40 ms once a
// connection has seen requests and answers in turn. The acknowledgement must be there once the shard has taken the
// request; Linux defers the delivery of a few packets on loopback, not of most.
TEST_F(ConnectionPaceTest, AClientWithNaglesAlgorithmGetsItsNextRequestInWhileOneIsUnanswered) {
  constexpr size_t kRounds = 60;
  Start();
  const Client client(port_);
  size_t delayed = 0;
  for (size_t first = 0; first < 2 * kRounds; first += 2) {
    ASSERT_TRUE(client.Ask("request-a"));
    ASSERT_TRUE(requests_.Came(first + 1));
    AwaitShards();
    if (!client.Acknowledged()) ++delayed;
    ASSERT_TRUE(client.Ask("request-b"));
    ASSERT_TRUE(requests_.Came(first + 2));
    for (const size_t i : {first, first + 1}) {
      Answer(i, "answer");
      ASSERT_EQ(client.Read(), "answer");
    }
  }
  EXPECT_LT(delayed, kRounds / 2);
}

TEST_F(ConnectionPaceTest, AnAnswerOfMorePartsAndBytesThanTheSocketTakesArrivesAsItIs) {
  Start();
  const Client client(port_, 64 << 10);
  ASSERT_TRUE(client.Ask("request-0"));
  ASSERT_TRUE(requests_.Came(1));
  std::string payload;
  while (payload.size() < 10'000'000) payload += std::to_string(payload.size());
  const Bytes whole = Bytes::Copy(Framed(payload));
  ByteChain parts;
  for (size_t size = 1; parts.size() < whole.size(); size += 97)
    parts.Append(whole.Slice(parts.size(), std::min(size, whole.size() - parts.size())));
  OnShard(0, [&] { requests_.Take(0).Reply(std::move(parts)); });
  EXPECT_TRUE(client.Read() == payload);
}

}  // namespace
}  // namespace chronik::server
