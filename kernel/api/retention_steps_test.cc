// SPDX-License-Identifier: Apache-2.0
// Goal: the log start moves in the steps of Kafka's segments, at little cost, and no deletion puts a reader of a
// coordinator's log out of range. Method: a whole broker on a virtual clock, beside a model of Kafka's log.
#include <algorithm>
#include <deque>
#include <memory>
#include <random>
#include <utility>

#include "kernel/api/test_api.h"

namespace chronik::api {
namespace {

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kMiB = 1 << 20;

struct StepLimits {
  const char* name;
  int64_t retention_ms;
  int64_t retention_bytes;
  int64_t segment_ms;
  int64_t segment_bytes;
  int64_t least_value_bytes;
  int64_t most_value_bytes;
  bool disturbed = false;  // by DeleteRecords, and by changes of segment.ms and segment.bytes
};

// Rolls and deletes segments as Kafka documents it. Each batch has one record.
class KafkaLog {
 public:
  explicit KafkaLog(StepLimits limits) : limits_(limits) {}

  void Append(int64_t bytes, int64_t timestamp) {
    const bool rolls = segments_.empty() || segments_.back().bytes + bytes > limits_.segment_bytes ||
                       timestamp - segments_.back().first_timestamp > limits_.segment_ms;
    if (rolls) segments_.push_back({end_, 0, timestamp, timestamp});
    segments_.back().bytes += bytes;
    segments_.back().max_timestamp = std::max(segments_.back().max_timestamp, timestamp);
    bytes_ += bytes;
    ++end_;
  }
  void Retain(int64_t now) {
    for (; !segments_.empty(); segments_.pop_front()) {
      const Segment& first = segments_.front();
      const bool old = limits_.retention_ms >= 0 && now - first.max_timestamp > limits_.retention_ms;
      const bool too_much = limits_.retention_bytes >= 0 && bytes_ - first.bytes >= limits_.retention_bytes;
      if (!old && !too_much) return;
      bytes_ -= first.bytes;
    }
  }
  // The open segment stays, with its size and its timestamps.
  void DeleteRecords(int64_t before) {
    deleted_before_ = before;
    for (; segments_.size() > 1 && segments_[1].begin <= before; segments_.pop_front()) bytes_ -= segments_[0].bytes;
  }
  void SetSegmentLimits(int64_t ms, int64_t bytes) {
    limits_.segment_ms = ms;
    limits_.segment_bytes = bytes;
  }
  int64_t start() const { return std::max(deleted_before_, segments_.empty() ? end_ : segments_.front().begin); }
  int64_t end() const { return end_; }

 private:
  struct Segment {
    int64_t begin, bytes, first_timestamp, max_timestamp;
  };

  StepLimits limits_;
  std::deque<Segment> segments_;
  int64_t bytes_ = 0;
  int64_t end_ = 0;
  int64_t deleted_before_ = 0;
};

class RetentionStepsTest : public ApiTest {
 protected:
  void Start(const StepLimits& limits) {
    broker_->Stop();
    settings_.retention_check_interval = std::chrono::minutes(1);
    StartBroker(settings_);
    CreateTopic("t", 1,
                {{"retention.ms", std::to_string(limits.retention_ms)},
                 {"retention.bytes", std::to_string(limits.retention_bytes)},
                 {"segment.ms", std::to_string(limits.segment_ms)},
                 {"segment.bytes", std::to_string(limits.segment_bytes)}});
  }
  int64_t Now() { return broker_->shards[0]->WallNow().time_since_epoch().count(); }
  // Returns the size of the batch.
  int64_t Write(int64_t value_bytes, int64_t timestamp) {
    const Bytes batch = Batch({std::string(static_cast<size_t>(value_bytes), 'x')}, {}, timestamp);
    EXPECT_EQ(Produce("t", 0, Bytes::Copy(batch.view())).error_code, 0);
    return static_cast<int64_t>(batch.size());
  }
  void DeleteRecords(int64_t before) {
    protocol::DeleteRecordsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.push_back({0, before});
    request.timeout_ms = 1000;
    EXPECT_EQ(Reply(request, 2).topics.at(0).partitions.at(0).error_code, 0);
  }
  void SetSegmentLimits(int64_t ms, int64_t bytes) {
    constexpr int8_t kOfATopic = 2;
    constexpr int8_t kSetValue = 0;
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {kOfATopic,
         "t",
         {{"segment.ms", kSetValue, std::to_string(ms)}, {"segment.bytes", kSetValue, std::to_string(bytes)}}});
    EXPECT_EQ(Reply(request, 1).responses.at(0).error_code, 0);
  }
  void Check() { broker_->threads.Advance(std::chrono::minutes(1)); }
  int64_t LogStart() { return OnlyPartition(Reply(FetchFrom("t", 0, -1), kFetchVersion)).log_start_offset; }

  model::Settings settings_;
};

class KafkaStepsTest : public RetentionStepsTest, public testing::WithParamInterface<StepLimits> {};

// The timestamps lie between two checks, so that the moment of a check does not matter.
TEST_P(KafkaStepsTest, TheLogStartsWhereKafkasDoes) {
  const StepLimits& limits = GetParam();
  Start(limits);
  KafkaLog kafka(limits);
  std::mt19937 random(7);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same run each time
  const auto between = [&](int64_t least, int64_t most) {
    return least + static_cast<int64_t>(random() % static_cast<uint64_t>(most - least + 1));
  };
  for (int minute = 0; minute < 60; ++minute) {
    if (minute % 17 == 16) RestartBroker();
    const bool pauses = minute >= 35 && minute < 50;
    for (int64_t batches = pauses ? 0 : between(0, 12); batches > 0; --batches) {
      const int64_t timestamp = Now() - between(20'000, 40'000) - (between(0, 1) * kMinuteMs);
      kafka.Append(Write(between(limits.least_value_bytes, limits.most_value_bytes), timestamp), timestamp);
    }
    if (limits.disturbed && minute % 7 == 3) {
      const int64_t before = minute == 24 ? kafka.end() : between(kafka.start(), (kafka.start() + kafka.end()) / 2);
      DeleteRecords(before);
      kafka.DeleteRecords(before);
    }
    if (limits.disturbed && minute % 5 == 2) {
      const int64_t ms = between(1, 8) * kMinuteMs;
      const int64_t bytes = between(1, 3) * kMiB;
      SetSegmentLimits(ms, bytes);
      kafka.SetSegmentLimits(ms, bytes);
    }
    Check();
    kafka.Retain(Now());
    ASSERT_EQ(LogStart(), kafka.start()) << "minute " << minute;
  }
  EXPECT_GT(kafka.start(), 100);
}

INSTANTIATE_TEST_SUITE_P(
    Limits, KafkaStepsTest,
    testing::Values(StepLimits{"AgeInOneSegment", 10 * kMinuteMs, -1, INT64_MAX, 1024 * kMiB, 1, 100},
                    StepLimits{"AgeInStepsOfTime", 10 * kMinuteMs, -1, 4 * kMinuteMs, 1024 * kMiB, 1, 100},
                    StepLimits{"AgeInTinySteps", 10 * kMinuteMs, -1, 1, 1024 * kMiB, 1, 100},
                    StepLimits{"AgeInStepsOfBytes", 10 * kMinuteMs, -1, INT64_MAX, kMiB, 1, 200'000},
                    StepLimits{"SizeInStepsOfBytes", -1, 2 * kMiB, INT64_MAX, kMiB, 1, 200'000},
                    StepLimits{"SizeInStepsOfTime", -1, 500'000, 4 * kMinuteMs, 1024 * kMiB, 1, 20'000},
                    StepLimits{"Both", 10 * kMinuteMs, 3 * kMiB, 3 * kMinuteMs, kMiB, 1, 120'000},
                    StepLimits{"AgeInLargeSteps", 10 * kMinuteMs, -1, INT64_MAX, 8 * kMiB, 1, 400'000},
                    StepLimits{"SizeInLargeSteps", -1, 3 * kMiB, INT64_MAX, 8 * kMiB, 1, 400'000},
                    StepLimits{"DisturbedAge", 10 * kMinuteMs, -1, 4 * kMinuteMs, kMiB, 1, 120'000, true},
                    StepLimits{"DisturbedSize", -1, 2 * kMiB, 4 * kMinuteMs, kMiB, 1, 120'000, true},
                    StepLimits{"DisturbedBoth", 10 * kMinuteMs, 3 * kMiB, 4 * kMinuteMs, kMiB, 1, 120'000, true}),
    [](const auto& test) { return test.param.name; });

TEST_F(RetentionStepsTest, ALargeSegmentIsDeletedWithoutReadingIt) {
  Start({"", 10 * kMinuteMs, -1, INT64_MAX, 40 * kMiB, 0, 0});
  for (int i = 0; i < 200; ++i) Write(300'000, Now() - ((i < 150 ? 20 : 0) * kMinuteMs));
  const size_t before = broker_->disk.reads();
  Check();
  EXPECT_EQ(LogStart(), 139);
  EXPECT_LT(broker_->disk.reads() - before, 5U);
  const size_t at_rest = broker_->disk.reads();
  Check();
  EXPECT_LE(broker_->disk.reads() - at_rest, 3U);
}

// A topic forgets its segments when it is no longer compacted. The logs of cluster version 4 have none either.
class UnrecordedStepsTest : public RetentionStepsTest, public testing::WithParamInterface<StepLimits> {
 protected:
  void SetPolicy(const std::string& policy) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({/*topic*/ 2, "t", {{"cleanup.policy", /*set*/ 0, policy}}});
    ASSERT_EQ(Reply(request, 1).responses.at(0).error_code, 0);
  }
  void WriteWithKey(int64_t key) {
    records::BatchBuilder builder({});
    builder.Add(WallTime(std::chrono::milliseconds(Now() - 30'000)), AsBytes(std::to_string(key)),
                AsBytes(std::string(static_cast<size_t>(GetParam().most_value_bytes), 'x')));
    EXPECT_EQ(Produce("t", 0, builder.Build()).error_code, 0);
  }
};

// A segment has five batches, and retention keeps ten. The segments are forgotten halfway.
TEST_P(UnrecordedStepsTest, TheStepsAreAboutASegment) {
  Start(GetParam());
  SetPolicy("compact,delete");
  int64_t start = 0;
  int steps = 0;
  for (int64_t end = 1; end <= 60; ++end) {
    if (end == 33) SetPolicy("delete");
    WriteWithKey(end);
    Check();
    const int64_t before = std::exchange(start, LogStart());
    steps += start != before ? 1 : 0;
    ASSERT_GE(end - start, std::min<int64_t>(end, 9)) << "after " << end << " batches";
    ASSERT_LE(end - start, 16) << "after " << end << " batches";
  }
  EXPECT_LE(steps, 11);
  EXPECT_EQ((start - 32) % 5, 0) << "the recorded segments have taken over";
}

INSTANTIATE_TEST_SUITE_P(
    Limits, UnrecordedStepsTest,
    testing::Values(StepLimits{"AgeInStepsOfTime", 10 * kMinuteMs, -1, (4 * kMinuteMs) + 30'000, 1024 * kMiB, 10, 10},
                    StepLimits{"AgeInStepsOfBytes", 10 * kMinuteMs, -1, INT64_MAX, kMiB, 200'000, 200'000},
                    StepLimits{"SizeInStepsOfBytes", -1, 2'000'000, INT64_MAX, kMiB, 200'000, 200'000}),
    [](const auto& test) { return test.param.name; });

TEST_F(RetentionStepsTest, TheBoundOnTheSizeHoldsWhenBatchesGrow) {
  Start({"", -1, kMiB, INT64_MAX, 8 * kMiB, 0, 0});
  const GroupId group = broker_->image().FindTopic("t")->partitions[0].group;
  for (int i = 0; i < 600; ++i) {
    Write(i < 500 ? 10'000 : 500'000, Now());
    if (i < 500) continue;
    Check();
    const auto bytes = static_cast<int64_t>(broker_->broker->replica(group)->log_bytes());
    ASSERT_TRUE(kMiB <= bytes && bytes <= 9 * kMiB) << bytes << " after batch " << i;
  }
}

TEST_F(RetentionStepsTest, AFullDiskGetsBackWhatHasExpired) {
  Start({"", 10 * kMinuteMs, -1, INT64_MAX, 1024 * kMiB, 0, 0});
  Write(10, Now() - (20 * kMinuteMs));
  Write(10, Now());
  Check();
  EXPECT_EQ(LogStart(), 0);
  broker_->disk.FailClientsWith(CHR_E_NO_SPACE);
  Ask(ProduceTo("t", 0, Batch({"refused"}, {}, Now())), kProduceVersion);
  Check();
  EXPECT_EQ(LogStart(), 1);
}

TEST_F(RetentionStepsTest, ADiskThatTheLogsHaveAlmostFilledGetsBackWhatHasExpired) {
  const auto free_bytes = std::make_shared<int64_t>(400'000);
  settings_.disk_space = [free_bytes] { return model::DiskSpace{10'000'000, *free_bytes}; };
  Start({"", 10 * kMinuteMs, -1, INT64_MAX, 1024 * kMiB, 0, 0});
  Write(10, Now() - (20 * kMinuteMs));
  Write(10, Now());
  Check();
  EXPECT_EQ(LogStart(), 0) << "other files have filled the disk";
  *free_bytes = 600'000;
  Check();
  Write(900'000, Now());
  Check();
  EXPECT_EQ(LogStart(), 0) << "6 % are free";
  *free_bytes = 400'000;
  Check();
  EXPECT_EQ(LogStart(), 1);
}

TEST_F(RetentionStepsTest, ACorruptBatchDoesNotStopRetention) {
  Start({"", -1, 5000, INT64_MAX, kMiB, 0, 0});
  for (int i = 0; i < 20; ++i) Write(100'000, Now());
  broker_->disk.Damage(broker_->image().FindTopic("t")->partitions[0].group.value, 8);
  Check();
  Check();
  EXPECT_GE(LogStart(), 10);
}

TEST_F(RetentionStepsTest, AReaderOfACoordinatorsLogKeepsItsPlace) {
  CreateTopic("many", 125);
  protocol::FindCoordinatorRequest find;
  find.key = "g";
  Reply(find, 3);
  const auto partition = broker_->broker->on(ShardId(0)).groups.CoordinatorOf("g")->partition.value;
  const auto fetch = [&] { return OnlyPartition(Reply(FetchFrom("__consumer_offsets", partition, 1), kFetchVersion)); };
  for (int64_t offset = 0; offset < 40; ++offset) {  // 20 MB
    protocol::OffsetCommitRequest commit;
    commit.group_id = "g";
    auto& topic = commit.topics.emplace_back();
    topic.name = "many";
    for (int32_t p = 0; p < 125; ++p) {
      topic.partitions.push_back(
          {.partition_index = p, .committed_offset = offset, .committed_metadata = std::string(4000, 'm')});
    }
    ASSERT_EQ(Reply(commit, 8).topics.at(0).partitions.at(0).error_code, 0);
  }
  EXPECT_EQ(fetch().log_start_offset, 0) << "a reader that is a little behind misses no record";
  Check();
  for (const bool cached : {true, false}) {
    if (!cached) RestartBroker();
    const auto behind = fetch();
    ASSERT_EQ(behind.error_code, 0);
    EXPECT_GT(behind.log_start_offset, 1);
    EXPECT_EQ(records::BatchView::Parse(behind.records->Flatten())->base_offset().value, behind.log_start_offset);
  }
}

}  // namespace
}  // namespace chronik::api
