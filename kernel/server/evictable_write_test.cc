// SPDX-License-Identifier: Apache-2.0
// Goal: responses that their clients do not read are freed beyond a limit, and arrive whole when the clients read
// again. Method: as in connection_test.cc, with responses that are larger than a socket's buffers.
#include <gmock/gmock.h>

#include "kernel/server/test_server.h"

namespace chronik::server {
namespace {

constexpr size_t kResponseBytes = 16 << 20;
constexpr int kSmallBuffer = 64 << 10;

// No two positions that are less than 251 bytes apart hold the same byte.
std::string NumberedBytes() {
  std::string bytes(kResponseBytes, '\0');
  for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i % 251);
  return bytes;
}

ByteChain NumberedResponse() {
  ByteChain chain;
  chain.Append(Bytes::Copy(Framed(NumberedBytes())));
  return chain;
}

class NumberedSource final : public ResponseSource {
 public:
  NumberedSource(Shard& shard, bool can_rebuild) : shard_(shard), can_rebuild_(can_rebuild) {}
  size_t kept_bytes() const override { return 0; }
  void Release() override {}
  void Rebuild(UniqueFunction<void(ByteChain)> done) override {
    shard_.Post([this, done = std::move(done)]() mutable { done(can_rebuild_ ? NumberedResponse() : ByteChain()); });
  }

 private:
  Shard& shard_;
  const bool can_rebuild_;
};

class EvictableWriteTest : public ServerTest {
 protected:
  // The limit holds one response.
  void SetUp() override {
    Limits limits;
    limits.evictable_bytes_max = kResponseBytes + kResponseBytes / 2;
    Start(limits);
  }
  std::unique_ptr<Client> StalledClient(bool can_rebuild = true) {
    auto client = std::make_unique<Client>(port_, kSmallBuffer);
    const size_t i = requests_.count();
    EXPECT_TRUE(client->Ask("large-request"));
    EXPECT_TRUE(requests_.Came(i + 1));
    OnShard(i, [&] {
      requests_.Take(i).Reply(NumberedResponse(), std::make_unique<NumberedSource>(*shards_[0], can_rebuild));
    });
    return client;
  }
};

TEST_F(EvictableWriteTest, StalledClientsKeepOnlyTheLimitAndGetTheirResponsesLater) {
  std::vector<std::unique_ptr<Client>> clients(3);
  for (auto& client : clients) client = StalledClient();
  EXPECT_TRUE(Becomes("chronik_request_memory_bytes", kResponseBytes + 4));
  EXPECT_GE(Metric("chronik_fetch_responses_evicted_total"), 2);
  const std::string expected = NumberedBytes();
  for (const auto& client : clients) EXPECT_TRUE(client->Read() == expected);
  EXPECT_TRUE(Becomes("chronik_request_memory_bytes", 0));
  ASSERT_TRUE(clients[0]->Ask("another-request"));
  ASSERT_TRUE(requests_.Came(4));
  Answer(3, "served");
  EXPECT_EQ(clients[0]->Read(), "served");
}

TEST_F(EvictableWriteTest, AResponseThatCannotBeRebuiltEndsItsConnection) {
  const CapturedLog log;
  const auto evicted = StalledClient(false);
  const auto kept = StalledClient();
  EXPECT_TRUE(evicted->Closed());
  EXPECT_TRUE(kept->Read() == NumberedBytes());
  EXPECT_THAT(CapturedLog::lines(), testing::ElementsAre(testing::HasSubstr("did not read a Fetch response")));
}

TEST_F(EvictableWriteTest, ClientsThatGoAwayLeaveNothingBehind) {
  StalledClient()->Close();
  const auto evicted = StalledClient();
  const auto kept = StalledClient();
  evicted->Close();
  kept->Close();
  EXPECT_TRUE(Becomes("chronik_connections", 0));
  EXPECT_TRUE(Becomes("chronik_request_memory_bytes", 0));
}

class OversizedResponseTest : public ServerTest {};

TEST_F(OversizedResponseTest, ManyAtOnceAreEvictedInsteadOfClosed) {
  Start({.total_bytes_max = kResponseBytes / 4, .evictable_bytes_max = kResponseBytes / 8});
  std::vector<std::unique_ptr<Client>> clients(3);
  for (auto& client : clients) {
    client = std::make_unique<Client>(port_, kSmallBuffer);
    ASSERT_TRUE(client->Ask("large-request"));
  }
  ASSERT_TRUE(requests_.Came(clients.size()));
  for (size_t i = 0; i < clients.size(); ++i)
    OnShard(i,
            [&] { requests_.Take(i).Reply(NumberedResponse(), std::make_unique<NumberedSource>(*shards_[0], true)); });
  for (const auto& client : clients) EXPECT_TRUE(client->Read() == NumberedBytes());
}

}  // namespace
}  // namespace chronik::server
