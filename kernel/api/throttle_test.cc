// SPDX-License-Identifier: Apache-2.0
// Goal: a client over its quota is told to wait, is muted, and loses nothing. Method: requests on a virtual clock.
#include <gmock/gmock.h>

#include "kernel/api/test_api.h"

namespace chronik::api {
namespace {

class ThrottleTest : public ApiTest {
 protected:
  void SetUp() override {
    ApiTest::SetUp();
    CreateTopic("t");
    session_ = std::make_shared<security::Session>("PLAINTEXT", "10.0.0.1", false);
  }
  // For every entity of the type.
  void SetQuota(const std::string& type, const std::string& key, std::optional<double> rate) {
    protocol::AlterClientQuotasRequest request;
    request.entries.push_back({{{type, std::nullopt}}, {{key, rate.value_or(0), !rate}}});
    ASSERT_EQ(Reply(request, 1).entries.at(0).error_code, 0);
  }
  int32_t ThrottleOfProducing(size_t bytes, ShardId shard = ShardId(0)) {
    const auto response = Reply(ProduceTo("t", 0, Batch({std::string(bytes, 'x')})), kProduceVersion, shard);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
    return response.throttle_time_ms;
  }
};

TEST_F(ThrottleTest, ProducersOnAllShardsShareAQuotaUntilItIsRemoved) {
  SetQuota("user", "producer_byte_rate", 100000);
  EXPECT_EQ(ThrottleOfProducing(90000), 0);
  EXPECT_FALSE(session_->muted_until.has_value());
  EXPECT_NEAR(ThrottleOfProducing(210000, ShardId(1)), 2000, 10);
  EXPECT_NEAR(std::chrono::duration<double>(*session_->muted_until - services_->Now(ShardId(1))).count(), 2, 0.01);
  SetQuota("user", "producer_byte_rate", std::nullopt);
  EXPECT_EQ(ThrottleOfProducing(500000), 0);
}

TEST_F(ThrottleTest, AFetchReturnsAboutOneSecondOfItsQuota) {
  for (int i = 0; i < 10; ++i) ThrottleOfProducing(20000);
  SetQuota("client-id", "consumer_byte_rate", 50000);
  EXPECT_LE(OnlyPartition(Reply(FetchFrom("t", 0, 0), kFetchVersion)).records->size(), 50000U);
  const auto second = Reply(FetchFrom("t", 0, 2), kFetchVersion);
  EXPECT_FALSE(OnlyPartition(second).records->empty());
  EXPECT_NEAR(second.throttle_time_ms, 600, 20);
  session_ = std::make_shared<security::Session>("PLAINTEXT", "10.0.0.1", false);
  const auto reconnected = Reply(FetchFrom("t", 0, 4), kFetchVersion);
  EXPECT_TRUE(OnlyPartition(reconnected).records->empty());
  EXPECT_NEAR(reconnected.throttle_time_ms, 600, 20);
}

TEST_F(ThrottleTest, MutationsBeyondTheBurstAreRefusedUnlessTheClientIsOld) {
  SetQuota("user", "controller_mutation_rate", 1);
  const auto create = [this](const std::string& name, int16_t version) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back({name, 13, 1, {}, {}});
    request.timeout_ms = 1000;
    const auto response = Reply(request, version);
    return std::pair(response.topics.at(0).error_code, response.throttle_time_ms);
  };
  EXPECT_EQ(create("a", 7), std::pair(int16_t{0}, 0));
  EXPECT_EQ(create("b", 7), std::pair(Code(KafkaError::kThrottlingQuotaExceeded), 2000));
  EXPECT_EQ(broker_->image().FindTopic("b"), nullptr);
  EXPECT_EQ(create("b", 5), std::pair(int16_t{0}, 15000));
}

TEST_F(ThrottleTest, ATimeQuotaThrottlesEveryApi) {
  SetQuota("user", "request_percentage", 10);
  const security::Quota quota = *security::QuotasOfClient(broker_->image().clients(), security::kAnonymous, "")[2];
  services_->quotas().Charge(quota, 0.3, services_->Now(ShardId(0)));  // the virtual clock stands still in a handler
  EXPECT_NEAR(Reply(protocol::MetadataRequest(), 12).throttle_time_ms, 2000, 1);
}

TEST_F(ThrottleTest, NewConnectionsWaitAndThenAreRefused) {
  SetQuota("ip", "connection_creation_rate", 2);
  std::vector<int64_t> delays;
  for (int i = 0; i < 6; ++i) {
    const Result<Admission> admission = services_->Admit(ShardId(0), "10.0.0.1");
    delays.push_back(admission.ok() ? admission->delay / std::chrono::milliseconds(1) : -1);
  }
  EXPECT_THAT(delays, testing::ElementsAre(0, 0, 500, 1000, -1, -1));
  EXPECT_TRUE(services_->Admit(ShardId(0), "10.0.0.2").ok());
  broker_->threads.Advance(std::chrono::milliseconds(500));
  EXPECT_TRUE(services_->Admit(ShardId(0), "10.0.0.1").ok());
}

}  // namespace
}  // namespace chronik::api
