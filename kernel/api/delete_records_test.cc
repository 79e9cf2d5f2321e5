// SPDX-License-Identifier: Apache-2.0
// Goal: what DeleteRecords and retention took away is gone for every kind of reader, and stays so; the rest is there.
// Method: a log of known offsets and times in a whole broker, on a virtual clock.
#include "kernel/api/test_api.h"

namespace chronik::api {
namespace {

constexpr int64_t kStart = 1'700'000'000'000;

class DeleteRecordsTest : public ApiTest {
 protected:
  // Batches at offsets [0, 3), [3, 4), [4, 6), at kStart + {10, 11, 12}, {50}, {60, 61}.
  void SetUp() override {
    ApiTest::SetUp();
    CreateTopic("t", 2);
    Produce("t", 0, Batch({"a", "b", "c"}, {}, kStart + 10));
    Produce("t", 0, Batch({"d"}, {}, kStart + 50));
    Produce("t", 0, Batch({"e", "f"}, {}, kStart + 60));
  }
  protocol::DeleteRecordsResponse::DeleteRecordsPartitionResult Delete(int64_t before, int32_t partition = 0,
                                                                       const std::string& name = "t") {
    protocol::DeleteRecordsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.partitions.push_back({partition, before});
    request.timeout_ms = 1000;
    return Reply(request, 2).topics.at(0).partitions.at(0);
  }
  int64_t Find(int64_t timestamp) {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.push_back({0, -1, timestamp});
    return Reply(request, 10).topics.at(0).partitions.at(0).offset;
  }
  auto Fetch(int64_t offset) { return OnlyPartition(Reply(FetchFrom("t", 0, offset), kFetchVersion)); }
  // {epoch, end offset}
  std::pair<int32_t, int64_t> EndOf(int32_t epoch) {
    protocol::OffsetForLeaderEpochRequest request;
    auto& topic = request.topics.emplace_back();
    topic.topic = "t";
    topic.partitions.push_back({0, -1, epoch});
    const auto end = Reply(request, 4).topics.at(0).partitions.at(0);
    return {end.leader_epoch, end.end_offset};
  }
};

TEST_F(DeleteRecordsTest, RecordsBeforeTheOffsetAreGoneAndTheRestIsThere) {
  const auto deleted = Delete(3);
  EXPECT_EQ(deleted.error_code, 0);
  EXPECT_EQ(deleted.low_watermark, 3);
  EXPECT_EQ(Fetch(2).error_code, Code(KafkaError::kOffsetOutOfRange));
  const auto kept = Fetch(3);
  EXPECT_EQ(kept.error_code, 0);
  EXPECT_EQ(kept.log_start_offset, 3);
  EXPECT_EQ(kept.high_watermark, 6);
  EXPECT_EQ(Find(-2), 3);
  EXPECT_EQ(Find(-1), 6);
}

TEST_F(DeleteRecordsTest, AnOffsetWithinABatchHidesItsFirstRecords) {
  EXPECT_EQ(Delete(5).low_watermark, 5);
  EXPECT_EQ(Find(-2), 5);
  EXPECT_EQ(Fetch(4).error_code, Code(KafkaError::kOffsetOutOfRange));
  EXPECT_GT(Fetch(5).records->size(), 0u) << "the whole batch; the client skips what it did not ask for";
  EXPECT_EQ(Find(kStart), 5) << "older ones are not found by their time either";
  EXPECT_EQ(Find(kStart + 61), 5);
  EXPECT_EQ(Find(kStart + 62), -1);
}

TEST_F(DeleteRecordsTest, TheLargestTimestampIsThatOfWhatIsLeft) {
  records::BatchBuilder builder{records::BatchOptions{}};
  for (const int64_t at : {100, 20}) builder.Add(WallTime(std::chrono::milliseconds(kStart + at)), {}, AsBytes("g"));
  Produce("t", 0, builder.Build());
  Produce("t", 0, Batch({"h"}, {}, kStart + 30));
  EXPECT_EQ(Find(-3), 6);
  EXPECT_EQ(Delete(7).low_watermark, 7);
  EXPECT_EQ(Find(-3), 8);
  EXPECT_EQ(Find(kStart + 25), 8);
}

TEST_F(DeleteRecordsTest, AllOfItMayGoAndTheNextRecordFollows) {
  EXPECT_EQ(Delete(-1).low_watermark, 6);
  EXPECT_EQ(Find(-2), 6);
  EXPECT_EQ(Find(0), -1);
  EXPECT_EQ(Fetch(6).error_code, 0);
  EXPECT_EQ(Produce("t", 0, Batch({"g"})).base_offset, 6);
  EXPECT_GT(Fetch(6).records->size(), 0u);
}

// Else Java consumers take it for a log that was truncated.
TEST_F(DeleteRecordsTest, EpochsStillEndSomewhereWhenAllOfItIsGone) {
  using End = std::pair<int32_t, int64_t>;
  RestartBroker();
  EXPECT_EQ(EndOf(2), End(2, 6));
  Delete(-1);
  EXPECT_EQ(EndOf(2), End(2, 6));
  EXPECT_EQ(EndOf(1), End(1, 6));
  EXPECT_EQ(EndOf(3), End(-1, -1)) << "not known here";
  auto request = FetchFrom("t", 0, 6);
  request.topics[0].partitions[0].last_fetched_epoch = 2;
  EXPECT_EQ(OnlyPartition(Reply(request, kFetchVersion)).diverging_epoch.epoch, -1);
}

TEST_F(DeleteRecordsTest, WhatIsDeletedIsDeletedAfterARestartToo) {
  Delete(4);
  RestartBroker();
  EXPECT_EQ(Find(-2), 4);
  EXPECT_EQ(Fetch(3).error_code, Code(KafkaError::kOffsetOutOfRange));
  EXPECT_EQ(Fetch(4).error_code, 0);
  Produce("t", 0, Batch({"g"}));
  RestartBroker();
  EXPECT_EQ(Find(-2), 4) << "from the checkpoint of the last stop";
  EXPECT_EQ(Find(-1), 7);
}

TEST_F(DeleteRecordsTest, WhatMakesNoSenseIsRefusedAndDeletesNothing) {
  EXPECT_EQ(Delete(7).error_code, Code(KafkaError::kOffsetOutOfRange));
  EXPECT_EQ(Delete(7).low_watermark, -1);
  EXPECT_EQ(Delete(-2).error_code, Code(KafkaError::kOffsetOutOfRange));
  EXPECT_EQ(Delete(0, 9).error_code, Code(KafkaError::kUnknownTopicOrPartition));
  EXPECT_EQ(Delete(0, 0, "missing").error_code, Code(KafkaError::kUnknownTopicOrPartition));
  Delete(3);
  EXPECT_EQ(Delete(1).error_code, 0) << "that is so already";
  EXPECT_EQ(Delete(1).low_watermark, 3);
  EXPECT_EQ(Find(-2), 3);
}

TEST_F(DeleteRecordsTest, ATopicThatIsOnlyCompactedKeepsTheNewestRecordOfEachKey) {
  CreateTopic("compact", 1, {{"cleanup.policy", "compact"}});
  CreateTopic("both", 1, {{"cleanup.policy", "compact,delete"}});
  EXPECT_EQ(Delete(0, 0, "compact").error_code, Code(KafkaError::kPolicyViolation));
  EXPECT_EQ(Delete(0, 0, "both").error_code, 0);
}

// With retention.exact; retention_steps_test.cc has the default.
class RetentionTest : public DeleteRecordsTest {
 protected:
  // Checked every minute; the virtual clock begins at kNow.
  void Start(int64_t retention_ms, int64_t retention_bytes) {
    broker_->Stop();
    model::Settings settings;
    settings.retention_ms = retention_ms;
    settings.retention_bytes = retention_bytes;
    settings.retention_check_interval = std::chrono::minutes(1);
    StartBroker(settings);
    CreateTopic("t", 1, {{"retention.exact", "true"}});
  }
  int64_t Now() { return broker_->shards[0]->WallNow().time_since_epoch().count(); }
};

TEST_F(RetentionTest, RecordsGoWhenTheyAreOldEnough) {
  Start(60 * 60 * 1000, -1);
  const int64_t now = Now();
  Produce("t", 0, Batch({"old", "old"}, {}, now - 59 * 60 * 1000));
  Produce("t", 0, Batch({"new"}, {}, now));
  broker_->threads.Advance(std::chrono::seconds(50));
  EXPECT_EQ(Find(-2), 0);
  broker_->threads.Advance(std::chrono::minutes(2));
  EXPECT_EQ(Find(-2), 2);
  EXPECT_EQ(Find(-1), 3);
  broker_->threads.Advance(std::chrono::hours(2));
  EXPECT_EQ(Find(-2), 3) << "none is young enough";
  EXPECT_EQ(Produce("t", 0, Batch({"x"}, {}, Now())).base_offset, 3);
}

TEST_F(RetentionTest, WhatIsWrittenWhileItLooksIsKept) {
  Start(1000, -1);
  Produce("t", 0, Batch({"old", "old"}, {}, Now() - 1'000'000));
  broker_->disk.HoldReads();
  broker_->threads.Advance(std::chrono::minutes(1));
  EXPECT_EQ(Produce("t", 0, Batch({"new"}, {}, Now())).base_offset, 2);
  broker_->disk.LetReadsGo();
  broker_->threads.Run();
  EXPECT_EQ(Find(-2), 2);
  EXPECT_EQ(Find(-1), 3);
}

TEST_F(RetentionTest, NothingGoesAnyMoreOnceTheSizeIsUnlimited) {
  const Bytes one = Batch({std::string(1000, 'x')}, {}, kStart);
  Start(-1, static_cast<int64_t>(5 * one.size()));
  for (int i = 0; i < 20; ++i) Produce("t", 0, Bytes::Copy(one.view()));
  Delete(1);  // so that the log begins with records
  broker_->disk.HoldReads();
  broker_->threads.Advance(std::chrono::minutes(1));  // it has begun to look
  protocol::IncrementalAlterConfigsRequest unlimited;
  unlimited.resources.push_back({2, "t", {{"retention.bytes", 0, "-1"}}});
  EXPECT_EQ(Reply(unlimited, 1).responses.at(0).error_code, 0);
  broker_->disk.LetReadsGo();
  broker_->threads.Advance(std::chrono::minutes(3));
  EXPECT_EQ(Find(-2), 1);
}

TEST_F(RetentionTest, TheOldestGoWhenThereIsTooMuchAndAtLeastSoMuchStays) {
  const Bytes one = Batch({std::string(1000, 'x')}, {}, kStart);
  Start(-1, static_cast<int64_t>(5 * one.size()));
  for (int i = 0; i < 20; ++i) Produce("t", 0, Bytes::Copy(one.view()));
  broker_->threads.Advance(std::chrono::minutes(2));
  EXPECT_EQ(Find(-2), 15);
  EXPECT_EQ(Find(-1), 20);
}

TEST_F(RetentionTest, DeletedBatchesAreNotRead) {
  const Bytes one = Batch({std::string(300'000, 'x')}, {}, kStart);
  Start(-1, static_cast<int64_t>(10 * one.size()));
  int64_t end = 0;
  for (const int batches : {101, 1, 2, 3, 50}) {
    for (int i = 0; i < batches; ++i, ++end) Produce("t", 0, Bytes::Copy(one.view()));
    const size_t before = broker_->disk.reads();
    broker_->threads.Advance(std::chrono::minutes(1));
    EXPECT_LE(broker_->disk.reads() - before, 5U);
    EXPECT_EQ(Find(-2), end - 10);
  }
}

TEST_F(RetentionTest, AYoungLogIsReadOnce) {
  Start(3'600'000, -1);
  Produce("t", 0, Batch({"x"}, {}, Now()));
  const size_t before = broker_->disk.reads();
  broker_->threads.Advance(std::chrono::minutes(8));
  EXPECT_EQ(broker_->disk.reads() - before, 1U);
}

TEST_F(RetentionTest, SmallBatchesAreNotLookedAtOneByOne) {
  const Bytes one = Batch({"x"}, {}, kStart);
  Start(-1, static_cast<int64_t>(5 * one.size()));
  for (int i = 0; i < 200; ++i) Produce("t", 0, Bytes::Copy(one.view()));
  const size_t before = broker_->disk.reads();
  broker_->threads.Advance(std::chrono::minutes(2));
  EXPECT_EQ(Find(-2), 195);
  EXPECT_LT(broker_->disk.reads() - before, 20u);
}

TEST_F(RetentionTest, WhatIsDamagedGoesWithTheRestThatIsTooMuch) {
  const Bytes one = Batch({std::string(1000, 'x')}, {}, kStart);
  Start(-1, static_cast<int64_t>(5 * one.size()));
  for (int i = 0; i < 20; ++i) Produce("t", 0, Bytes::Copy(one.view()));
  broker_->disk.Damage(broker_->image().FindTopic("t")->partitions[0].group.value, 8);
  broker_->threads.Advance(std::chrono::minutes(3));
  EXPECT_EQ(Find(-2), 15);
  EXPECT_EQ(Find(-1), 20);
}

TEST_F(RetentionTest, ATopicSaysMoreThanItsBroker) {
  Start(-1, -1);
  CreateTopic("short", 1, {{"retention.ms", "1000"}});
  Produce("t", 0, Batch({"kept"}, {}, Now() - 1'000'000));
  Produce("short", 0, Batch({"gone"}, {}, Now() - 1'000'000));
  broker_->threads.Advance(std::chrono::minutes(2));
  EXPECT_EQ(Fetch(0).error_code, 0);
  EXPECT_EQ(OnlyPartition(Reply(FetchFrom("short", 0, 0), kFetchVersion)).error_code,
            Code(KafkaError::kOffsetOutOfRange));
}

}  // namespace
}  // namespace chronik::api
