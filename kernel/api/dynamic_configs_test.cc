// SPDX-License-Identifier: Apache-2.0
// Goal: the configs of brokers, groups and the logger take effect while the broker runs.
#include "kernel/api/config_values.h"
#include "kernel/api/test_api.h"
#include "kernel/metadata/replication_throttle.h"

namespace chronik::api {
namespace {

class DynamicConfigsTest : public ApiTest {
 protected:
  // Without a value it deletes.
  int16_t Change(int8_t type, const std::string& resource, const std::string& name,
                 const std::optional<std::string>& value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, resource, {{name, static_cast<int8_t>(value ? 0 : 1), value}}});
    return Reply(request, 1).responses.at(0).error_code;
  }
  std::pair<std::string, ConfigSource> Shown(int8_t type, const std::string& resource, const std::string& name) {
    protocol::DescribeConfigsRequest request;
    request.resources.push_back({type, resource, std::vector<std::string>{name}});
    const auto config = Reply(request, 4).results.at(0).configs.at(0);
    return {config.value.value_or(""), static_cast<ConfigSource>(config.config_source)};
  }
  bool Takes(const std::string& topic, size_t bytes) {
    return Produce(topic, 0, Batch({std::string(bytes, 'x')})).error_code == 0;
  }
  protocol::ConsumerGroupHeartbeatResponse Beat(const std::string& group, int32_t epoch) {
    protocol::ConsumerGroupHeartbeatRequest request;
    request.group_id = group;
    request.member_id = "member";
    request.member_epoch = epoch;
    request.rebalance_timeout_ms = 1000;
    request.subscribed_topic_names = {{"t"}};
    request.topic_partitions.emplace();
    return Reply(request, 1);
  }
};

TEST_F(DynamicConfigsTest, ABrokersDefaultReachesRunningPartitionsThatSetNone) {
  CreateTopic("t");
  CreateTopic("own", 1, {{"max.message.bytes", "100000"}});
  ASSERT_EQ(Change(kBrokerResource, "", "message.max.bytes", "2000"), 0);
  EXPECT_FALSE(Takes("t", 3000));
  EXPECT_TRUE(Takes("own", 3000));
  EXPECT_EQ(Shown(kTopicResource, "t", "max.message.bytes"),
            std::pair(std::string("2000"), ConfigSource::kDynamicDefault));
  ASSERT_EQ(Change(kBrokerResource, "1", "message.max.bytes", "4000"), 0);
  RestartBroker();
  EXPECT_TRUE(Takes("t", 3000));
  EXPECT_FALSE(Takes("t", 5000));
  for (const char* broker : {"", "1"}) ASSERT_EQ(Change(kBrokerResource, broker, "message.max.bytes", std::nullopt), 0);
  EXPECT_TRUE(Takes("t", 5000));
  EXPECT_EQ(Change(kBrokerResource, "", "message.max.bytes", "2000000000"), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Change(kBrokerResource, "", "log.cleanup.policy", "compact"), Code(KafkaError::kInvalidRequest));
}

TEST_F(DynamicConfigsTest, AGroupHasItsOwnHeartbeatIntervalAndSessionTimeout) {
  CreateTopic("t");
  ASSERT_EQ(Reply(protocol::FindCoordinatorRequest{"quick", 0, {}}, 1).error_code, 0);
  EXPECT_EQ(Change(kGroupResource, "quick", "consumer.session.timeout.ms", "3000"), Code(KafkaError::kInvalidConfig));
  ASSERT_EQ(Change(kGroupResource, "quick", "consumer.heartbeat.interval.ms", "500"), 0);
  ASSERT_EQ(Change(kGroupResource, "quick", "consumer.session.timeout.ms", "3000"), 0);
  EXPECT_EQ(Shown(kGroupResource, "quick", "consumer.session.timeout.ms"),
            std::pair(std::string("3000"), ConfigSource::kGroup));
  const auto quick = Beat("quick", 0);
  const auto usual = Beat("usual", 0);
  EXPECT_EQ(quick.heartbeat_interval_ms, 500);
  EXPECT_EQ(usual.heartbeat_interval_ms, 5000);
  broker_->threads.Advance(std::chrono::seconds(4));
  EXPECT_EQ(Beat("quick", quick.member_epoch).error_code, Code(KafkaError::kUnknownMemberId));
  EXPECT_EQ(Beat("usual", usual.member_epoch).error_code, 0);
}

TEST_F(DynamicConfigsTest, TheConfigsOfStreamsGroupsAreCheckedAndStored) {
  const int16_t invalid = Code(KafkaError::kInvalidConfig);
  ASSERT_EQ(Change(kGroupResource, "g", "streams.num.standby.replicas", "1"), 0);
  EXPECT_EQ(Shown(kGroupResource, "g", "streams.num.standby.replicas").first, "1");
  EXPECT_EQ(Change(kGroupResource, "g", "streams.num.standby.replicas", "-1"), invalid);
  EXPECT_EQ(Change(kGroupResource, "g", "streams.session.timeout.ms", "5000"), invalid);
  EXPECT_EQ(Change(kGroupResource, "g", "streams.assignor.name", "mine"), invalid);
  EXPECT_EQ(Change(kGroupResource, "g", "streams.rack.aware.assignment.tags", "zone, rack"), 0);
  EXPECT_EQ(Change(kGroupResource, "g", "streams.rack.aware.assignment.tags", "zone,zone"), invalid);
}

TEST_F(DynamicConfigsTest, AThrottleOfZeroIsTheLowestRate) {
  const auto rate = [this] {
    return metadata::ThrottledRate(broker_->image(), NodeId(1), metadata::kLeaderThrottledRate);
  };
  EXPECT_EQ(rate(), 0U) << "no limit";
  ASSERT_EQ(Change(kBrokerResource, "1", metadata::kLeaderThrottledRate, "0"), 0);
  EXPECT_EQ(rate(), 1U);
}

TEST_F(DynamicConfigsTest, TheLogLevelChanges) {
  ASSERT_EQ(Change(kLoggerResource, "1", "root", "WARN"), 0);
  EXPECT_TRUE(LogEnabled(LogLevel::kWarn));
  EXPECT_NE(Change(kLoggerResource, "1", "root", "LOUD"), 0);
  EXPECT_NE(Change(kLoggerResource, "2", "root", "INFO"), 0);
  EXPECT_EQ(Shown(kLoggerResource, "1", "root").first, "WARN");
}

TEST_F(DynamicConfigsTest, ALoggerOfKafkaControlsItsPartOfTheLog) {
  static std::vector<std::string> lines;
  const auto logged = [] {
    lines.clear();
    SetLogSink([](LogLevel, const char*, int, std::string_view text) { lines.emplace_back(text); });
    CHRONIK_LOG(kDebug) << "a line of kernel/api";
    SetLogSink(nullptr);
    return !lines.empty();
  };
  ASSERT_EQ(Change(kLoggerResource, "1", "kafka.controller", "DEBUG"), 0);
  EXPECT_FALSE(logged());
  ASSERT_EQ(Change(kLoggerResource, "1", "kafka.server", "TRACE"), 0);
  EXPECT_TRUE(logged());
  EXPECT_EQ(Shown(kLoggerResource, "1", "kafka.server.KafkaApis").first, "TRACE");
  for (const char* logger : {"kafka.controller", "kafka.server"})
    ASSERT_EQ(Change(kLoggerResource, "1", logger, std::nullopt), 0);
  EXPECT_FALSE(logged());
  EXPECT_EQ(Change(kLoggerResource, "1", "kafka.nothing", "INFO"), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Change(kLoggerResource, "1", "root", std::nullopt), Code(KafkaError::kInvalidRequest));
}

}  // namespace
}  // namespace chronik::api
