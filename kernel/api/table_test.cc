// SPDX-License-Identifier: Apache-2.0
// Goal: the table promises nothing that is not kept: every version of every API is answered with a frame that this
// version's decoder reads to its last byte, whatever a well-formed request asks. Method: a sensible request of each
// kind, then random ones by fixed seeds; and the edges of the table itself.
#include "kernel/api/table.h"

#include <cstdlib>
#include <set>
#include <type_traits>

#include "kernel/api/test_requests.h"
#include "kernel/protocol/generated/random_messages.h"

namespace chronik::api {
namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;

constexpr int16_t kProduceServedFrom = 3;

// Nobody is a member of the group, or has the transactional id: those who say they are or have hear that.
KafkaError ExpectedOf(int16_t key, int16_t version) {
  switch (key) {
    case protocol::JoinGroupRequest::kApiKey: return version >= 4 ? KafkaError::kMemberIdRequired : KafkaError::kNone;
    case protocol::LeaveGroupRequest::kApiKey: return version < 3 ? KafkaError::kUnknownMemberId : KafkaError::kNone;
    case protocol::SyncGroupRequest::kApiKey:
    case protocol::HeartbeatRequest::kApiKey: return KafkaError::kUnknownMemberId;
    case protocol::AddOffsetsToTxnRequest::kApiKey:
    case protocol::EndTxnRequest::kApiKey: return KafkaError::kInvalidProducerIdMapping;
    case protocol::SaslHandshakeRequest::kApiKey:
    case protocol::SaslAuthenticateRequest::kApiKey: return KafkaError::kIllegalSaslState;
    case protocol::DescribeAclsRequest::kApiKey: return KafkaError::kSecurityDisabled;
    case protocol::UnregisterBrokerRequest::kApiKey: return KafkaError::kBrokerIdNotRegistered;
    case protocol::CreateDelegationTokenRequest::kApiKey:
    case protocol::RenewDelegationTokenRequest::kApiKey:
    case protocol::ExpireDelegationTokenRequest::kApiKey:
    case protocol::DescribeDelegationTokenRequest::kApiKey: return KafkaError::kDelegationTokenRequestNotAllowed;
    default: return KafkaError::kNone;
  }
}

class TableTest : public ApiTest {
 protected:
  void SetUp() override {
    SetLogLevel(LogLevel::kError);
    model::Settings settings;
    settings.groups.initial_rebalance_delay = Duration(0);
    StartBroker(settings);
    topic_ = CreateTopic("t", 2);
    protocol::FindCoordinatorRequest find;
    find.key = "group";
    ASSERT_EQ(Reply(find, 0).error_code, 0);
    find.key_type = 1;
    ASSERT_EQ(Reply(find, 1).error_code, 0);
  }
  metadata::TopicPtr topic_;
};

TEST_F(TableTest, EveryAdvertisedVersionAnswersASensibleRequest) {
  std::set<int16_t> seen;
  protocol::ForEachRequest([&]<class Request>(std::type_identity<Request>) {
    const ApiEntry* api = rows().Find(Request::kApiKey);
    ASSERT_NE(api, nullptr) << Request::kName << " has a codec and no row";
    seen.insert(api->key);
    for (int16_t v = std::max(api->min_version, Request::kLowestVersion); v <= api->max_version; ++v) {
      SCOPED_TRACE(std::string(api->name) + " version " + std::to_string(v));
      Request request;
      if constexpr (requires(Sensible s) { s.Fill(request); }) {
        Sensible(*topic_, v).Fill(request);
      } else {
        ADD_FAILURE() << "nothing sensible to ask";
      }
      auto asked = Begin(request, v);
      broker_->threads.Advance(std::chrono::milliseconds(1));  // a group begins without delay, by a timer
      const auto response = asked.Get();
      if constexpr (requires { response.error_code; }) {
        EXPECT_EQ(response.error_code, Code(ExpectedOf(Request::kApiKey, v)));
      }
    }
  });
  EXPECT_EQ(seen.size(), rows().apis.size()) << "a row without a codec";
}

// Ten minutes of timers cost far more than a request. They follow a request that waits and every tenth other one; with
// CHRONIK_TEST_LONG, every request.
TEST_F(TableTest, EveryWellFormedRequestIsAnswered) {
  const bool at_length = std::getenv("CHRONIK_TEST_LONG") != nullptr;
  protocol::ForEachRequest([&]<class Request>(std::type_identity<Request>) {
    const ApiEntry* api = rows().Find(Request::kApiKey);
    for (int16_t v = std::max(api->min_version, Request::kLowestVersion); v <= api->max_version; ++v) {
      for (uint64_t seed = 0; seed < 40; ++seed) {
        SCOPED_TRACE(std::string(api->name) + " version " + std::to_string(v) + " seed " + std::to_string(seed));
        Request request;
        protocol::RandomValues random(seed);
        protocol::FillRandom(request, v, random);
        auto asked = Begin(request, v, ShardId(static_cast<uint32_t>(seed % 2)));
        broker_->threads.Advance(std::chrono::milliseconds(1));
        if (at_length || !asked.answered() || seed % 10 == 9)
          broker_->threads.Advance(std::chrono::minutes(10));  // a Fetch may wait for five
        ASSERT_TRUE(asked.answered());
        if constexpr (Request::kApiKey == protocol::ProduceRequest::kApiKey) {
          if (request.acks == 0) continue;  // silence, or the connection closes
        }
        (void)asked.Get();
      }
    }
  });
}

// librdkafka compresses only if Produce 0 is advertised, and never sends it. Apache Kafka 4 does the same: the versions
// are in ApiVersions, and a request that uses one ends the connection (KAFKA-18659).
TEST_F(TableTest, ProduceIsAdvertisedFromZeroAndClosesTheConnectionBelowThree) {
  ASSERT_EQ(rows().Find(0)->min_version, 0);
  for (int16_t v = 0; v < kProduceServedFrom; ++v) {
    protocol::FrameWriter frame;
    const protocol::RequestHeader header{0, v, 1, "old"};
    header.Encode(frame.writer());
    frame.writer().WriteInt<int16_t>(1);     // acks
    frame.writer().WriteInt<int32_t>(1000);  // timeout
    frame.writer().WriteInt<int32_t>(0);     // topics
    const auto asked = BeginFrame<protocol::ProduceResponse>(header, std::move(frame).Finish().Flatten(), ShardId(0));
    broker_->threads.Run();
    ASSERT_TRUE(asked.is(Answer::Kind::kClose)) << v;
    EXPECT_THAT(asked.why_closed(), testing::HasSubstr("version 3"));
  }
}

TEST_F(TableTest, FetchesAloneMayAnswerFarMoreThanTheyAreAsked) {
  for (const ApiEntry& api : rows().apis) {
    protocol::FrameWriter frame;
    const protocol::RequestHeader header{api.key, api.max_version, 1, "client"};
    header.Encode(frame.writer());
    const Bytes bytes = std::move(frame).Finish().Flatten();
    EXPECT_EQ(AnswerMayBeLarge(rows(), bytes.Slice(4, bytes.size() - 4)),
              api.name == "Fetch" || api.name == "ShareFetch")
        << api.name;
    EXPECT_EQ(PipelineOf(bytes.Slice(4, bytes.size() - 4)).has_value(),
              api.name == "Produce" || api.name == "OffsetCommit")
        << api.name;
  }
  EXPECT_FALSE(AnswerMayBeLarge(rows(), ByteView()));
}

TEST_F(TableTest, ApiVersionsRepeatsTheTable) {
  ApiVersionsRequest request;
  request.client_software_name = "librdkafka";
  request.client_software_version = "2.0.2";
  EXPECT_EQ(Reply(request, 4).api_keys.size(), rows().apis.size()) << "without SASL";
  session_ = std::make_shared<security::Session>("SASL_SSL", "::1", true);
  const auto response = Reply(request, 4);
  EXPECT_EQ(response.error_code, 0);
  ASSERT_EQ(response.api_keys.size(), rows().apis.size());
  for (size_t i = 0; i < rows().apis.size(); ++i) {
    EXPECT_EQ(response.api_keys[i].api_key, rows().apis[i].key);
    EXPECT_EQ(response.api_keys[i].min_version, rows().apis[i].min_version);
    EXPECT_EQ(response.api_keys[i].max_version, rows().apis[i].max_version);
  }
}

TEST_F(TableTest, UpdateFeaturesKnowsTheClusterVersionAndNeverLowersIt) {
  const auto update = [this](const std::string& feature, int16_t level) {
    protocol::UpdateFeaturesRequest request;
    request.feature_updates.push_back({.feature = feature, .max_version_level = level});
    return Reply(request, 1).error_code;
  };
  EXPECT_EQ(update("cluster.version", metadata::kNewestClusterVersion), 0);
  EXPECT_EQ(update("transaction.version", 2), 0);
  for (const auto& [feature, level] : std::vector<std::pair<std::string, int16_t>>{
           {"cluster.version", 1}, {"cluster.version", 99}, {"transaction.version", 1}, {"metadata.version", 20}})
    EXPECT_EQ(update(feature, level), Code(KafkaError::kInvalidUpdateVersion)) << feature << level;
}

TEST_F(TableTest, ApiVersionsOffersTransactionsV2) {
  ApiVersionsRequest request;
  request.client_software_name = "apache-kafka-java";
  request.client_software_version = "4.4.0";
  for (const int16_t v : {int16_t{3}, int16_t{4}}) {
    const auto response = Reply(request, v);
    ASSERT_EQ(response.finalized_features.size(), 6u);
    EXPECT_EQ(response.finalized_features[4].name, "share.version");
    EXPECT_EQ(response.finalized_features[5].name, "streams.version");
    EXPECT_EQ(response.finalized_features[1].name, "transaction.version");
    EXPECT_EQ(response.finalized_features[1].max_version_level, 2);
    EXPECT_GE(response.finalized_features_epoch, 0) << "else clients ignore it";
    // A client of version 3 refuses an answer with a lower one (KAFKA-17011).
    for (const auto& feature : response.supported_features) EXPECT_GE(feature.min_version, 1);
  }
}

TEST_F(TableTest, ANewerApiVersionsIsToldInVersionZeroWhatIsSpoken) {
  for (const int16_t v : {int16_t{6}, int16_t{32767}, int16_t{-1}}) {
    const protocol::RequestHeader header{ApiVersionsRequest::kApiKey, v, 9, "future"};
    protocol::FrameWriter frame;
    header.Encode(frame.writer());
    frame.writer().WriteInt<int64_t>(-1);  // a body that nobody here can read
    const auto asked = BeginFrame<ApiVersionsResponse>(header, std::move(frame).Finish().Flatten(), ShardId(0));
    broker_->threads.Run();
    const ApiVersionsResponse response = asked.Get(int16_t{0});
    EXPECT_EQ(response.error_code, Code(KafkaError::kUnsupportedVersion));
    ASSERT_EQ(response.api_keys.size(), 1u);
    EXPECT_EQ(response.api_keys[0].api_key, ApiVersionsRequest::kApiKey);
    EXPECT_EQ(response.api_keys[0].max_version, rows().Find(ApiVersionsRequest::kApiKey)->max_version);
  }
}

TEST_F(TableTest, AClientThatMisspellsItsNameIsTold) {
  const auto code = [&](const std::string& name, const std::string& version, int16_t v) {
    ApiVersionsRequest request;
    request.client_software_name = name;
    request.client_software_version = version;
    return Reply(request, v).error_code;
  };
  const int16_t refused = Code(KafkaError::kInvalidRequest);
  EXPECT_EQ(code("apache-kafka.java", "4.0.0", 3), 0);
  EXPECT_EQ(code("a", "1", 3), 0);
  EXPECT_EQ(code("", "1", 3), refused);
  EXPECT_EQ(code("-kafka", "1", 3), refused);
  EXPECT_EQ(code("kafka.", "1", 3), refused);
  EXPECT_EQ(code("ka fka", "1", 4), refused);
  EXPECT_EQ(code("kafka", "1\n2", 4), refused);
  EXPECT_EQ(code("kafka", "", 4), refused);
  EXPECT_EQ(code("", "", 2), 0) << "below version 3 there are no names";
}

TEST_F(TableTest, UnknownKeysAndVersionsCloseTheConnection) {
  struct Case {
    int16_t key;
    int16_t version;
  };
  for (const Case& c : {Case{8, 0}, Case{-1, 0}, Case{1000, 0}, Case{1, 3}, Case{1, 18}, Case{3, -1}, Case{0, 14}}) {
    const protocol::RequestHeader header{c.key, c.version, 1, "x"};
    protocol::FrameWriter frame;
    header.Encode(frame.writer());
    const auto asked = BeginFrame<ApiVersionsResponse>(header, std::move(frame).Finish().Flatten(), ShardId(0));
    broker_->threads.Run();
    EXPECT_TRUE(asked.is(Answer::Kind::kClose)) << c.key << " version " << c.version;
  }
}

TEST_F(TableTest, AClientThatWantsToAuthenticateIsToldThatItCannot) {
  const auto response = Reply(protocol::SaslHandshakeRequest{"PLAIN"}, 1);
  EXPECT_EQ(response.error_code, Code(KafkaError::kIllegalSaslState));
  EXPECT_TRUE(response.mechanisms.empty());
}

TEST_F(TableTest, AMalformedBodyClosesTheConnection) {
  const protocol::RequestHeader header{3, 4, 1, "x"};
  protocol::FrameWriter frame;
  header.Encode(frame.writer());
  frame.writer().WriteInt<int32_t>(1 << 30);  // so many topics, and no byte of them
  const auto asked = BeginFrame<protocol::MetadataResponse>(header, std::move(frame).Finish().Flatten(), ShardId(0));
  broker_->threads.Run();
  EXPECT_TRUE(asked.is(Answer::Kind::kClose));
}

}  // namespace
}  // namespace chronik::api
