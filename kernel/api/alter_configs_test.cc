// SPDX-License-Identifier: Apache-2.0
// Goal: a topic's configs change while it is used, as clients ask, and what cannot be is refused with Kafka's code.
// Method: AlterConfigs and IncrementalAlterConfigs requests, then DescribeConfigs and Produce, against one node.
#include "kernel/api/test_api.h"
#include "kernel/records/record.h"

namespace chronik::api {
namespace {

using protocol::AlterConfigsRequest;
using protocol::IncrementalAlterConfigsRequest;

constexpr int8_t kTopic = 2;
constexpr int8_t kSet = 0;
constexpr int8_t kDelete = 1;
constexpr int8_t kAppend = 2;
constexpr int8_t kSubtract = 3;

class AlterConfigsTest : public ApiTest {
 protected:
  using Change = IncrementalAlterConfigsRequest::AlterableConfig;

  void SetUp() override {
    ApiTest::SetUp();
    CreateTopic("t", 2);
  }
  int16_t Alter(std::vector<Change> changes, bool validate_only = false, const std::string& topic = "t") {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({kTopic, topic, std::move(changes)});
    request.validate_only = validate_only;
    const auto answer = Reply(request, 1, ShardId(1)).responses.at(0);
    EXPECT_EQ(answer.error_message.has_value(), answer.error_code != 0);
    EXPECT_EQ(answer.resource_name, topic);
    return answer.error_code;
  }
  int16_t Replace(std::vector<AlterConfigsRequest::AlterableConfig> configs) {
    AlterConfigsRequest request;
    request.resources.push_back({kTopic, "t", std::move(configs)});
    return Reply(request, 2).responses.at(0).error_code;
  }
  metadata::ConfigMap Configs() { return broker_->image().FindTopic("t")->configs; }
  protocol::DescribeConfigsResponse::DescribeConfigsResourceResult Described(const std::string& name) {
    protocol::DescribeConfigsRequest request;
    request.resources.push_back({kTopic, "t", std::vector<std::string>{name}});
    request.include_synonyms = request.include_documentation = true;
    return Reply(request, 4).results.at(0).configs.at(0);
  }
};

TEST_F(AlterConfigsTest, SetAndDeleteChangeOneConfigAndLeaveTheOthers) {
  EXPECT_EQ(Alter({{"retention.ms", kSet, "5000"}, {"max.message.bytes", kSet, "2000"}}), 0);
  EXPECT_EQ(Configs(), (metadata::ConfigMap{{"retention.ms", "5000"}, {"max.message.bytes", "2000"}}));
  const auto set = Described("retention.ms");
  EXPECT_EQ(set.value, "5000");
  EXPECT_EQ(set.config_source, 1) << "DYNAMIC_TOPIC_CONFIG";
  ASSERT_EQ(set.synonyms.size(), 2u);
  EXPECT_EQ(set.synonyms[0].name, "retention.ms");
  EXPECT_EQ(set.synonyms[1].name, "log.retention.ms");
  EXPECT_EQ(Alter({{"retention.ms", kDelete, std::nullopt}, {"no.such.config", kDelete, std::nullopt}}), 0);
  EXPECT_EQ(Configs(), (metadata::ConfigMap{{"max.message.bytes", "2000"}}));
  EXPECT_EQ(Described("retention.ms").config_source, 5) << "DEFAULT_CONFIG";
}

TEST_F(AlterConfigsTest, ItemsOfAListComeAndGo) {
  EXPECT_EQ(Alter({{"cleanup.policy", kAppend, "delete"}}), 0);
  EXPECT_EQ(Configs(), (metadata::ConfigMap{{"cleanup.policy", "delete"}})) << "it had it by default";
  EXPECT_EQ(Alter({{"cleanup.policy", kSubtract, "compact"}}), 0);
  EXPECT_EQ(Configs(), (metadata::ConfigMap{{"cleanup.policy", "delete"}}));
  EXPECT_EQ(Alter({{"cleanup.policy", kAppend, "shred"}}), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Alter({{"retention.ms", kAppend, "1"}}), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Alter({{"no.such.config", kSubtract, "1"}}), Code(KafkaError::kInvalidConfig));
}

TEST_F(AlterConfigsTest, AlterConfigsReplacesAll) {
  EXPECT_EQ(Alter({{"retention.ms", kSet, "5000"}}), 0);
  EXPECT_EQ(Replace({{"max.message.bytes", "2000"}}), 0);
  EXPECT_EQ(Configs(), (metadata::ConfigMap{{"max.message.bytes", "2000"}}));
  EXPECT_EQ(Replace({{"max.message.bytes", std::nullopt}}), Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(Replace({}), 0);
  EXPECT_EQ(Configs(), metadata::ConfigMap{});
}

TEST_F(AlterConfigsTest, ValidateOnlyChangesNothing) {
  EXPECT_EQ(Alter({{"retention.ms", kSet, "5000"}}, true), 0);
  EXPECT_EQ(Alter({{"retention.ms", kSet, "soon"}}, true), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Configs(), metadata::ConfigMap{});
}

TEST_F(AlterConfigsTest, WhatCannotBeIsRefusedAndChangesNothing) {
  EXPECT_EQ(Alter({{"retention.ms", kSet, "5000"}}, false, "missing"), Code(KafkaError::kUnknownTopicOrPartition));
  EXPECT_EQ(Alter({{"retention.ms", kSet, "5000"}}, false, ""), Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(Alter({{"no.such.config", kSet, "1"}}), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Alter({{"remote.storage.enable", kSet, "true"}}), Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Alter({{"retention.ms", kSet, std::nullopt}}), Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(Alter({{"retention.ms", 4, "1"}}), Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(Alter({{"retention.ms", kSet, "1"}, {"retention.ms", kDelete, std::nullopt}}),
            Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(Alter({{"max.message.bytes", kSet, "9"}, {"min.insync.replicas", kSet, "0"}}),
            Code(KafkaError::kInvalidConfig));
  EXPECT_EQ(Configs(), metadata::ConfigMap{});
}

TEST_F(AlterConfigsTest, OtherResourcesAndDoublesAreRefusedEachByItself) {
  IncrementalAlterConfigsRequest request;
  request.resources.push_back({kTopic, "t", {{"retention.ms", kSet, "1"}}});
  request.resources.push_back({4, "1", {{"log.dirs", kSet, "/tmp"}}});
  request.resources.push_back({99, "x", {}});
  const auto mixed = Reply(request, 1);
  EXPECT_EQ(mixed.responses.at(0).error_code, 0);
  EXPECT_EQ(mixed.responses.at(1).error_code, Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(mixed.responses.at(2).error_code, Code(KafkaError::kInvalidRequest));
  request.resources = {request.resources[0], request.resources[0]};
  for (const auto& answer : Reply(request, 1).responses) {
    EXPECT_EQ(answer.error_code, Code(KafkaError::kInvalidRequest));
  }
}

TEST_F(AlterConfigsTest, WhatABrokerNeverHadCanBeTakenAway) {
  IncrementalAlterConfigsRequest request;
  request.resources.push_back({4, "1", {{"leader.replication.throttled.rate", kDelete, std::nullopt}}});
  EXPECT_EQ(Reply(request, 1).responses.at(0).error_code, 0);
  request.resources[0].configs.push_back({"num.partitions", kSet, "1000"});
  EXPECT_EQ(Reply(request, 1).responses.at(0).error_code, Code(KafkaError::kInvalidRequest));
}

TEST_F(AlterConfigsTest, ThrottlesOfABrokerOverrideThoseOfAllAndOutliveARestart) {
  const std::string name = "leader.replication.throttled.rate";
  const auto alter = [&](const std::string& broker, int8_t how, const std::optional<std::string>& value) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({4, broker, {{name, how, value}}});
    return Reply(request, 1).responses.at(0).error_code;
  };
  const auto described = [&] {
    protocol::DescribeConfigsRequest request;
    request.resources.push_back({4, "1", std::vector{name}});
    const auto configs = Reply(request, 4).results.at(0).configs;
    return configs.empty() ? "unset"
                           : configs[0].value.value_or("") + " from " + std::to_string(configs[0].config_source);
  };
  EXPECT_EQ(alter("1", kSet, "-1"), Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(alter("7", kSet, "1"), Code(KafkaError::kInvalidRequest));
  EXPECT_EQ(described(), "unset");
  EXPECT_EQ(alter("", kSet, "100"), 0);
  EXPECT_EQ(alter("1", kSet, "200"), 0);
  RestartBroker();
  EXPECT_EQ(described(), "200 from 2");
  EXPECT_EQ(alter("1", kDelete, std::nullopt), 0);
  EXPECT_EQ(described(), "100 from 3");
}

TEST_F(AlterConfigsTest, ARunningPartitionTakesThemAtOnceAndARestartedOneHasThem) {
  EXPECT_EQ(Produce("t", 0, Batch({std::string(500, 'x')})).error_code, 0);
  ASSERT_EQ(Alter({{"max.message.bytes", kSet, "300"}, {"message.timestamp.type", kSet, "LogAppendTime"}}), 0);
  EXPECT_EQ(Produce("t", 0, Batch({std::string(500, 'x')})).error_code, Code(KafkaError::kMessageTooLarge));
  EXPECT_GE(Produce("t", 1, Batch({"x"})).log_append_time_ms, 0);
  RestartBroker();
  EXPECT_EQ(Produce("t", 0, Batch({std::string(500, 'x')})).error_code, Code(KafkaError::kMessageTooLarge));
  ASSERT_EQ(Alter({{"max.message.bytes", kDelete, std::nullopt}}), 0);
  EXPECT_EQ(Produce("t", 0, Batch({std::string(500, 'x')})).error_code, 0);
}

// The records, their offsets, times and sequences are as sent; only their packing is the topic's.
TEST_F(AlterConfigsTest, BatchesAreStoredInTheCodecOfTheTopic) {
  const std::vector<std::string> values{std::string(3000, 'a'), "b", std::string(3000, 'c')};
  int64_t offset = 0;
  int32_t sequence = 0;
  for (const auto& [type, codec] :
       std::vector<std::pair<std::string, records::Codec>>{{"zstd", records::Codec::kZstd},
                                                           {"gzip", records::Codec::kGzip},
                                                           {"lz4", records::Codec::kLz4},
                                                           {"snappy", records::Codec::kSnappy},
                                                           {"uncompressed", records::Codec::kNone}}) {
    SCOPED_TRACE(type);
    ASSERT_EQ(Alter({{"compression.type", kSet, type}}), 0);
    for (const records::Codec sent : {records::Codec::kNone, records::Codec::kGzip, records::Codec::kZstd}) {
      records::BatchOptions options;
      options.codec = sent;
      options.producer_id = ProducerId(5);
      options.producer_epoch = 0;
      options.base_sequence = sequence;
      const auto answer = Produce("t", 0, Batch(values, options, 1'700'000'000'000));
      ASSERT_EQ(answer.error_code, 0);
      EXPECT_EQ(answer.base_offset, offset);
      const Bytes fetched = OnlyPartition(Reply(FetchFrom("t", 0, offset), kFetchVersion)).records->Flatten();
      const auto batch = records::BatchView::Parse(fetched);
      ASSERT_TRUE(batch.ok() && batch->crc_matches());
      EXPECT_EQ(batch->codec(), codec);
      EXPECT_EQ(batch->base_offset(), Offset(offset));
      EXPECT_EQ(batch->base_sequence(), sequence);
      auto records = records::RecordIterator::Open(*batch, 1 << 20);
      ASSERT_TRUE(records.ok());
      for (size_t i = 0; i < values.size(); ++i) {
        ASSERT_TRUE(*records->Next());
        EXPECT_EQ(AsText(*records->record().value), values[i]);
        EXPECT_EQ(records->timestamp().time_since_epoch().count(), 1'700'000'000'000 + static_cast<int64_t>(i));
      }
      offset += 3;
      sequence += 3;
    }
  }
}

TEST_F(AlterConfigsTest, ABatchThatGrowsBeyondAllBoundsIsRefused) {
  ASSERT_EQ(Alter({{"compression.type", kSet, "uncompressed"}}), 0);
  records::BatchOptions options;
  options.codec = records::Codec::kGzip;
  EXPECT_EQ(Produce("t", 0, Batch({std::string(2 << 20, 'x')}, options)).error_code, Code(KafkaError::kMessageTooLarge))
      << "more than max.message.bytes once it is stored";
  EXPECT_EQ(Produce("t", 0, Batch({std::string(65 << 20, 'x')}, options)).error_code, Code(KafkaError::kInvalidRecord))
      << "more than the broker decompresses";
  EXPECT_EQ(Produce("t", 0, Batch({"x"}, options)).error_code, 0);
}

TEST_F(AlterConfigsTest, TheDocumentationSaysWhatHasNoEffect) {
  ASSERT_EQ(Alter({{"index.interval.bytes", kSet, "52428800"}}), 0);
  EXPECT_EQ(Described("index.interval.bytes").value, "52428800");
  EXPECT_THAT(Described("index.interval.bytes").documentation.value_or(""), testing::HasSubstr("no effect"));
}

}  // namespace
}  // namespace chronik::api
