// SPDX-License-Identifier: Apache-2.0
// Goal: a compacted topic keeps the newest record of each key at its offset, and follows its configs. Method: keyed
// batches in a whole broker on a virtual clock, read back as a client reads them, from memory and from the store.
#include <map>

#include "kernel/api/test_api.h"
#include "kernel/partition/transactions.h"
#include "kernel/records/record.h"

namespace chronik::api {
namespace {

using Configs = std::vector<std::pair<std::string, std::optional<std::string>>>;
using Keyed = std::pair<std::string, std::optional<std::string>>;

constexpr std::chrono::seconds kBackoff{10};

// Every transaction is right.
struct Trusting final : partition::TransactionCoordinators {
  void AskTransaction(ShardId here, model::TransactionQuestion, Callback<Status> done) override {
    broker->shards[here.value]->Post([done = std::move(done)]() mutable { done({}); });
  }
  broker::TestBroker* broker = nullptr;
};

class CompactionTest : public ApiTest {
 protected:
  void SetUp() override {
    ApiTest::SetUp();
    Start({});
  }
  void Start(model::Settings settings) {
    broker_->Stop();
    settings.cleaner_backoff = kBackoff;
    StartBroker(settings);
  }
  // What is older than a second is compacted.
  void CreateCompacted(Configs more = {}) {
    more.emplace_back("cleanup.policy", "compact");
    more.emplace_back("segment.ms", "1000");
    CreateTopic("t", 1, std::move(more));
  }
  int64_t Now() { return broker_->shards[0]->WallNow().time_since_epoch().count(); }
  auto Write(const std::vector<Keyed>& records, records::BatchOptions options = {}) {
    records::BatchBuilder builder(options);
    for (const auto& [key, value] : records) {
      builder.Add(WallTime(std::chrono::milliseconds(Now())), AsBytes(key),
                  value ? std::optional(AsBytes(*value)) : std::nullopt);
    }
    return Produce("t", 0, builder.Build());
  }
  // Long enough for a pass and its rests.
  void Pass() { broker_->threads.Advance(kBackoff * 2); }

  // By offset. Some clients fail if they get nothing but batches without records, so none is sent.
  std::map<int64_t, Keyed> ReadAll() {
    std::map<int64_t, Keyed> found;
    for (int64_t next = 0;;) {
      const auto partition = OnlyPartition(Reply(FetchFrom("t", 0, next), kFetchVersion));
      if (next < partition.log_start_offset) {
        next = partition.log_start_offset;
        continue;
      }
      EXPECT_EQ(partition.error_code, 0);
      if (!partition.records || partition.records->size() == 0) {
        EXPECT_EQ(next, partition.high_watermark) << "a reader gets to the end";
        return found;
      }
      const Bytes bytes = partition.records->Flatten();
      for (ByteView rest = bytes; !rest.empty();) {
        const auto batch = records::BatchView::Parse(rest);
        EXPECT_TRUE(batch.ok() && batch->crc_matches());
        EXPECT_GT(batch->record_count(), 0);
        Collect(*batch, found);
        next = batch->next_offset().value;
        rest = rest.subspan(batch->size());
      }
    }
  }
  static void Collect(const records::BatchView& batch, std::map<int64_t, Keyed>& found) {
    auto it = records::RecordIterator::Open(batch, 1 << 20);
    while (*it->Next()) {
      const auto& record = it->record();
      found[it->offset().value] = {std::string(AsText(*record.key)),
                                   record.value ? std::optional(std::string(AsText(*record.value))) : std::nullopt};
    }
  }

  Trusting coordinator_;
};

TEST_F(CompactionTest, TheNewestRecordOfEachKeyStaysAtItsOffset) {
  CreateCompacted();
  Write({{"a", "1"}, {"b", "1"}});
  Write({{"a", "2"}});
  Write({{"c", "1"}, {"a", "3"}, {"b", "2"}, {"b", "3"}});
  const std::map<int64_t, Keyed> newest{{3, {"c", "1"}}, {4, {"a", "3"}}, {6, {"b", "3"}}};
  Pass();
  EXPECT_EQ(ReadAll(), newest) << "from memory";
  RestartBroker();
  EXPECT_EQ(ReadAll(), newest) << "from the store";
  Write({{"c", "2"}});
  Pass();
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{4, {"a", "3"}}, {6, {"b", "3"}}, {7, {"c", "2"}}}));
}

TEST_F(CompactionTest, NothingIsDoneWithoutNeed) {
  CreateCompacted({{"min.cleanable.dirty.ratio", "0.5"}});
  std::vector<Keyed> many;
  for (int i = 0; i < 100; ++i) many.emplace_back("key" + std::to_string(i), std::string(100, 'x'));
  Write(many);
  Pass();
  const size_t before = broker_->disk.rewrites();
  Write({{"key1", "new"}});
  Pass();
  EXPECT_EQ(broker_->disk.rewrites(), before) << "a small part of it is new";
  EXPECT_EQ(ReadAll().size(), 101u);
  Write(many);
  Pass();
  EXPECT_GT(broker_->disk.rewrites(), before);
  EXPECT_EQ(ReadAll().size(), 100u);
}

TEST_F(CompactionTest, TheEndOfALogStaysAsItIsUntilItIsOldOrLarge) {
  CreateTopic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "3600000"}, {"segment.bytes", "1048576"}});
  Write({{"a", "1"}});
  Write({{"a", "2"}});
  Pass();
  EXPECT_EQ(ReadAll().size(), 2u);
  broker_->threads.Advance(std::chrono::hours(1));
  EXPECT_EQ(ReadAll().size(), 1u) << "old";
  Write({{"a", std::string(600'000, 'x')}});
  Write({{"a", std::string(600'000, 'y')}});
  Pass();
  EXPECT_EQ(ReadAll().begin()->first, 2) << "large";
}

TEST_F(CompactionTest, APassSparesTheOpenSegment) {
  CreateTopic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "3600000"}});
  for (const int64_t hours_ago : {5, 5, 3, 3, 0, 0, 0}) {
    const WallTime time = WallTime(std::chrono::milliseconds(Now())) - std::chrono::hours(hours_ago);
    Produce("t", 0, records::BatchBuilder().Add(time, AsBytes("a"), AsBytes(std::to_string(hours_ago))).Build());
  }
  Pass();
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{3, {"a", "3"}}, {4, {"a", "0"}}, {5, {"a", "0"}}, {6, {"a", "0"}}}));
  broker_->threads.Advance(std::chrono::hours(1));
  Pass();
  EXPECT_EQ(ReadAll().size(), 1U);
}

TEST_F(CompactionTest, ABackfillWaitsFromItsAppend) {
  CreateTopic("t", 1, {{"cleanup.policy", "compact"}, {"segment.ms", "3600000"}});
  const auto backfill = [this](int64_t hours_ago) {
    const WallTime time = WallTime(std::chrono::milliseconds(Now())) - std::chrono::hours(hours_ago);
    for (int i = 0; i < 2; ++i) Produce("t", 0, records::BatchBuilder().Add(time, AsBytes("a"), AsBytes("1")).Build());
    Pass();
  };
  backfill(100);
  EXPECT_EQ(ReadAll().size(), 2U);
  backfill(50);
  EXPECT_EQ(ReadAll().size(), 3U) << "only the closed segment";
  broker_->threads.Advance(std::chrono::hours(1));
  Pass();
  EXPECT_EQ(ReadAll().size(), 1U);
}

TEST_F(CompactionTest, BatchesThatLostAllRecordsDoNotMakeThePartThatIsNewLookSmall) {
  CreateCompacted({{"min.cleanable.dirty.ratio", "0.5"}});
  for (int i = 0; i < 200; ++i) Write({{"a", "1"}});
  Pass();
  ASSERT_EQ(ReadAll().size(), 1u);
  for (int i = 0; i < 20; ++i) Write({{"a", "2"}});
  Pass();
  EXPECT_EQ(ReadAll().size(), 1u);
}

// Of what is behind it nothing can be compacted, however much it is.
TEST_F(CompactionTest, AnOpenTransactionDoesNotHoldUpOtherPartitions) {
  coordinators_ = &coordinator_;
  Start({});
  coordinator_.broker = broker_.get();
  CreateTopic("open", 2, {{"cleanup.policy", "compact"}, {"segment.bytes", "1048576"}});  // one on each shard
  records::BatchOptions options;
  options.transactional = true;
  options.producer_id = ProducerId(7);
  options.producer_epoch = 0;
  options.base_sequence = 0;
  const std::string large(1'000'000, 'x');
  for (const int32_t partition : {0, 1}) {
    records::BatchBuilder builder(options);
    auto request = ProduceTo("open", partition, builder.Add(WallTime{}, AsBytes("a"), AsBytes("1")).Build());
    request.transactional_id = "txn";
    ASSERT_EQ(Reply(request, kProduceVersion).responses[0].partition_responses[0].error_code, 0);
    for (int i = 0; i < 3; ++i)
      Produce("open", partition, records::BatchBuilder().Add(WallTime{}, AsBytes("a"), AsBytes(large)).Build());
  }
  CreateCompacted();
  Write({{"a", "1"}});
  Write({{"a", "2"}});
  Pass();
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(CompactionTest, ATombstoneStaysForDeleteRetention) {
  CreateCompacted({{"delete.retention.ms", "600000"}});
  Write({{"a", "1"}, {"b", "1"}});
  Write({{"a", std::nullopt}});
  Pass();
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"b", "1"}}, {2, {"a", std::nullopt}}}));
  broker_->threads.Advance(std::chrono::minutes(8));
  EXPECT_EQ(ReadAll().size(), 2u);
  EXPECT_EQ(Write({{"c", "1"}}).base_offset, 3);
  broker_->threads.Advance(std::chrono::minutes(3));
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"b", "1"}}, {3, {"c", "1"}}}));
}

TEST_F(CompactionTest, ATombstoneGoesThoughWhatFollowsMustWait) {
  CreateCompacted(
      {{"delete.retention.ms", "600000"}, {"min.compaction.lag.ms", "60000"}, {"min.cleanable.dirty.ratio", "0.01"}});
  Write({{"a", "1"}, {"b", "1"}});
  Write({{"a", std::nullopt}});
  broker_->threads.Advance(std::chrono::seconds(90));
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"b", "1"}}, {2, {"a", std::nullopt}}}));
  records::BatchBuilder builder;
  builder.Add(WallTime(std::chrono::milliseconds(Now()) + std::chrono::minutes(50)), AsBytes("young"), AsBytes("1"));
  Produce("t", 0, builder.Build());
  broker_->threads.Advance(std::chrono::minutes(12));
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"b", "1"}}, {3, {"young", "1"}}}));
}

TEST_F(CompactionTest, ATrickleOfTombstonesCausesNoPasses) {
  CreateCompacted({{"delete.retention.ms", "30000"}});
  std::vector<Keyed> table{{"gone", std::nullopt}};
  for (int i = 0; i < 1000; ++i) table.emplace_back("key" + std::to_string(i), std::string(100, 'x'));
  Write(table);
  Pass();
  const size_t before = broker_->disk.rewrites();
  for (int i = 0; i < 50; ++i) {
    Write({{"key" + std::to_string(i), std::nullopt}});
    Pass();
  }
  EXPECT_EQ(broker_->disk.rewrites() - before, 1U) << "for the tombstone that the first pass saw";
  EXPECT_FALSE(ReadAll().contains(0));
}

TEST_F(CompactionTest, TombstonesGoWithThePassesThatWritesCause) {
  CreateCompacted({{"delete.retention.ms", "150000"}, {"min.cleanable.dirty.ratio", "0.01"}});
  const size_t before = broker_->disk.rewrites();
  for (int i = 0; i < 20; ++i) {
    Write({{"key" + std::to_string(i), std::nullopt}, {"kept", "1"}});
    broker_->threads.Advance(std::chrono::seconds(100));
  }
  EXPECT_EQ(broker_->disk.rewrites() - before, 20U);
  EXPECT_EQ(ReadAll().size(), 3U) << "the value, and the last two tombstones";
  broker_->threads.Advance(std::chrono::minutes(5));
  EXPECT_EQ(ReadAll().size(), 1U);
}

// Some clients fail if they are sent nothing but batches without records.
TEST_F(CompactionTest, TheLastBatchKeepsARecordUntilSomethingFollows) {
  CreateCompacted({{"delete.retention.ms", "0"}, {"min.cleanable.dirty.ratio", "0.01"}});
  Write({{"a", "1"}});
  Write({{"a", std::nullopt}});
  Pass();
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"a", std::nullopt}}}));
  Write({{"b", "1"}});
  Pass();
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{2, {"b", "1"}}}));
}

TEST_F(CompactionTest, RecordsYoungerThanTheMinimumLagStay) {
  CreateCompacted({{"min.compaction.lag.ms", "60000"}});
  Write({{"a", "1"}});
  Write({{"a", "2"}});
  broker_->threads.Advance(std::chrono::seconds(50));
  EXPECT_EQ(ReadAll().size(), 2u);
  Write({{"a", "3"}});
  broker_->threads.Advance(std::chrono::seconds(35));
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"a", "2"}}, {2, {"a", "3"}}}));
}

TEST_F(CompactionTest, ARecordStampedInTheFutureHoldsNothingUp) {
  CreateCompacted();
  records::BatchBuilder builder{records::BatchOptions{}};
  builder.Add(WallTime(std::chrono::milliseconds(Now()) + std::chrono::minutes(50)), AsBytes("first"), AsBytes("1"));
  Produce("t", 0, builder.Build());
  Write({{"a", "1"}});
  Write({{"a", "2"}});
  Pass();
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{0, {"first", "1"}}, {2, {"a", "2"}}}));
}

TEST_F(CompactionTest, TheMaximumLagCallsForAPassThatNothingElseWould) {
  CreateTopic("t", 1, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "60000"}});
  Write({{"a", "1"}});
  Write({{"a", "2"}});
  broker_->threads.Advance(std::chrono::seconds(50));
  EXPECT_EQ(ReadAll().size(), 2u);
  broker_->threads.Advance(std::chrono::seconds(35));
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(CompactionTest, TheMaximumLagDoesNotBeginAnewWithEveryStart) {
  CreateTopic("t", 1, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "60000"}});
  Write({{"a", "1"}});
  Write({{"a", "2"}});
  for (int start = 0; start < 3; ++start) {
    EXPECT_EQ(ReadAll().size(), 2u);
    RestartBroker();
    broker_->threads.Advance(std::chrono::seconds(28));
  }
  EXPECT_EQ(ReadAll().size(), 1u);
}

TEST_F(CompactionTest, MoreKeysThanFitIntoMemoryTakeSeveralPasses) {
  model::Settings settings;
  settings.cleaner_memory_bytes = 2 * 64 * 24;  // 48 keys a shard
  Start(settings);
  CreateCompacted({{"min.cleanable.dirty.ratio", "0.01"}});
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 200; ++i) Write({{std::to_string(i), std::to_string(round)}});
  }
  broker_->threads.Advance(std::chrono::minutes(10));
  const auto left = ReadAll();
  EXPECT_EQ(left.size(), 200u);
  for (const auto& [offset, record] : left) EXPECT_EQ(record.second, "2");
}

TEST_F(CompactionTest, ARecordWithoutAKeyIsRefused) {
  CreateCompacted();
  const auto refused = Produce("t", 0, Batch({"no key"}));
  EXPECT_EQ(refused.error_code, Code(KafkaError::kInvalidRecord));
  ASSERT_EQ(refused.record_errors.size(), 1u);
  EXPECT_EQ(refused.record_errors[0].batch_index, 0);
}

TEST_F(CompactionTest, RetentionDeletesFromACompactedTopicOnlyIfItsPolicySaysSo) {
  for (const char* const policy : {"compact", "compact,delete"}) {
    model::Settings settings;
    settings.retention_check_interval = std::chrono::minutes(1);
    Start(settings);
    CreateTopic("t", 1, {{"cleanup.policy", policy}, {"retention.ms", "60000"}});
    Write({{"a", "1"}});
    broker_->threads.Advance(std::chrono::minutes(3));
    EXPECT_EQ(ReadAll().size(), policy == std::string("compact") ? 1u : 0u) << policy;
  }
}

TEST_F(CompactionTest, OnlyAnExpiredRecordMovesTheLogStart) {
  for (const char* const exact : {"false", "true"}) {
    model::Settings settings;
    settings.retention_check_interval = std::chrono::minutes(1);
    Start(settings);
    CreateTopic("t", 1,
                {{"cleanup.policy", "compact,delete"},
                 {"segment.ms", "1000"},
                 {"min.cleanable.dirty.ratio", "0.01"},
                 {"retention.ms", "600000"},
                 {"retention.exact", exact}});
    const auto start = [this] { return OnlyPartition(Reply(FetchFrom("t", 0, 0), kFetchVersion)).log_start_offset; };
    const auto update = [this](int times) {
      for (int i = 0; i < times; ++i) {
        Write({{"busy", "1"}});
        broker_->threads.Advance(std::chrono::minutes(1));
      }
    };
    update(3);
    Write({{"once", "1"}});
    update(8);
    EXPECT_EQ(ReadAll().size(), 2U);
    EXPECT_EQ(start(), 0) << exact;
    update(5);
    EXPECT_EQ(start(), 4) << exact;
  }
}

TEST_F(CompactionTest, RecordsWithoutATimestampAreAsOldAsTheirEntry) {
  model::Settings settings;
  settings.retention_check_interval = std::chrono::minutes(1);
  Start(settings);
  CreateTopic("t", 1, {{"cleanup.policy", "compact,delete"}, {"segment.ms", "1000"}, {"retention.ms", "600000"}});
  records::BatchBuilder builder{records::BatchOptions{}};
  for (const char* const key : {"a", "b"}) builder.Add(records::kNoTimestamp, AsBytes(key), AsBytes("1"));
  Produce("t", 0, builder.Build());
  Write({{"a", "2"}});
  broker_->threads.Advance(std::chrono::minutes(5));
  EXPECT_EQ(ReadAll(), (std::map<int64_t, Keyed>{{1, {"b", "1"}}, {2, {"a", "2"}}}));
  broker_->threads.Advance(std::chrono::minutes(10));
  EXPECT_TRUE(ReadAll().empty());
}

TEST_F(CompactionTest, ATopicThatEndsOrABrokerThatStopsInTheMiddleOfAPass) {
  for (int reads = 0; reads < 4; ++reads) {
    CreateCompacted();
    for (int i = 0; i < 20; ++i) Write({{"a", std::string(50'000, 'x')}});
    RestartBroker();  // so that the store is read
    broker_->disk.HoldReads();
    broker_->threads.Advance(kBackoff);
    if (reads % 2 == 0) {
      protocol::DeleteTopicsRequest request;
      request.topic_names = {"t"};
      request.timeout_ms = 1000;
      const auto deleted = Begin(request, 5);
      broker_->threads.Run();
      broker_->disk.LetReadsGo();
      broker_->threads.Run();
      EXPECT_EQ(deleted.Get().responses.at(0).error_code, 0);
    } else {
      bool stopped = false;
      broker_->broker->Stop([&stopped] { stopped = true; });
      broker_->threads.Run();
      broker_->disk.LetReadsGo();
      broker_->threads.Run();
      ASSERT_TRUE(stopped);
      broker_->broker.reset();
      Start({});
    }
  }
}

}  // namespace
}  // namespace chronik::api
