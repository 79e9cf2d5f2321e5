// SPDX-License-Identifier: Apache-2.0
// Goal: a follower that returns behind a slow link, or with a slow disk, is sent each byte once, keeps that bottleneck
// busy, and hardly delays other records. Method: whole brokers on the simulator's clock, where time is exact.
#include <gtest/gtest.h>

#include <algorithm>
#include <ostream>
#include <string>

#include "kernel/base/log.h"
#include "kernel/records/builder.h"
#include "tests/simulation/brokers/entry_counter.h"
#include "tests/simulation/swarm/client.h"

namespace chronik::sim::swarm {
namespace {

struct Path {
  const char* name;
  int32_t partitions;
  Duration round_trip;
  uint64_t link_rate;
  uint64_t disk_rate;
  friend std::ostream& operator<<(std::ostream& out, const Path& path) { return out << path.name; }
};

constexpr uint64_t kPathRate = 4'000'000;
constexpr uint64_t kMissedBytes = 24'000'000;
constexpr size_t kValueBytes = 20'000;
constexpr size_t kFarSlot = 2;

class CatchUpTest : public testing::TestWithParam<Path> {
 protected:
  void SetUp() override {
    SetLogSink([](LogLevel, const char*, int, std::string_view) {});
    cluster_.ExpectDisturbances();
    cluster_.AdjustSettings([this](model::Settings& settings) {
      settings.election_ticks = 50;
      settings.max_inflight_messages = 256;
      settings.max_append_bytes = 1 << 20;
      Adjust(settings);
    });
    cluster_.Start();
    client_.AwaitSettled();
    client_.Call<bool>(0, [](auto&& broker, auto answer) {
      broker.topics.CreateTopics({{"t", GetParam().partitions, 3, {}, {}}}, false, 3s,
                                 [answer](const auto&) mutable { answer(true); });
    });
    client_.AwaitSettled();
    topic_ = cluster_.NewestImage()->FindTopic("t");
  }
  void TearDown() override {
    cluster_.Stop();
    SetLogSink(nullptr);
  }

  virtual void Adjust(model::Settings& /*settings*/) {}

  void Housekeep() {
    cluster_.Housekeep();
    scheduler_.After(100ms, [this] { Housekeep(); });
  }

  void Produce(size_t partition) {
    const model::PartitionRef ref{topic_->id, PartitionId(static_cast<int32_t>(partition)),
                                  topic_->partitions[partition].group};
    const auto produce = [ref, now = cluster_.node(0)->process().WallNow()](auto&& broker, auto answer) {
      records::BatchBuilder builder;
      builder.Add(now, std::nullopt, AsBytes(std::string(kValueBytes, 'v')));
      model::ProduceRequest request;
      request.items.push_back({ref, builder.Build()});
      request.timeout = 3s;
      broker.data.Produce(std::move(request), [answer](const auto& outcomes) mutable { answer(!outcomes[0].error); });
    };
    client_.Await("a record is refused",
                  [&] { return client_.Call<bool>(client_.LeaderOf(ref.group), produce).value_or(false); });
  }

  Scheduler scheduler_{1};
  brokers::Cluster cluster_{scheduler_, 3, false};
  Client client_{cluster_};
  metadata::TopicPtr topic_;
};

TEST_P(CatchUpTest, SendsEachByteOnceAndFillsThePathWithoutALongQueue) {
  const Path& path = GetParam();
  brokers::LinkNetwork& network = cluster_.network();
  Housekeep();
  for (size_t slot = 0; slot < kFarSlot; ++slot) {
    network.Cut(slot, kFarSlot, true);
    network.Cut(kFarSlot, slot, true);
    network.SetDistance(slot, kFarSlot, path.round_trip);
  }
  client_.Sleep(3s);
  for (size_t i = 0; i < kMissedBytes / kValueBytes; ++i) Produce(i % topic_->partitions.size());

  Bandwidth& link = network.downlink(kFarSlot);
  link.SetRate(path.link_rate);
  cluster_.disk(kFarSlot).bandwidth().SetRate(path.disk_rate);
  const brokers::EntryCounter entries(network, NodeId(kFarSlot + 1));
  network.Heal();
  // The window takes about ten round trips to open.
  client_.Await("catch-up does not begin", [&] { return entries.distinct_bytes() > kMissedBytes / 10; });
  const auto left = static_cast<double>(kMissedBytes - entries.distinct_bytes());
  const Instant began = client_.Now();
  Duration longest_queue(0);
  while (entries.distinct_bytes() < kMissedBytes && client_.Now() - began < 60s) {
    client_.Sleep(10ms);
    longest_queue = std::max(longest_queue, link.Take(0, client_.Now()));
  }
  EXPECT_GT(left / std::chrono::duration<double>(client_.Now() - began).count(), 0.8 * kPathRate);
  EXPECT_LT(longest_queue / 1ms, 100);
  client_.AwaitSettled();
  EXPECT_LT(entries.total_bytes(), kMissedBytes * 11 / 10);
}

// A disk writes each byte up to three times: zeros for the journal, the journal, and the segment.
INSTANTIATE_TEST_SUITE_P(Paths, CatchUpTest,
                         testing::Values(Path{"Near", 12, 1ms, kPathRate, 0}, Path{"Far", 12, 140ms, kPathRate, 0},
                                         Path{"OnePartitionFar", 1, 140ms, kPathRate, 0},
                                         Path{"SlowDisk", 12, 1ms, 0, 3 * kPathRate}),
                         testing::PrintToStringParamName());

class ThrottledCatchUpTest : public CatchUpTest {
 protected:
  void Adjust(model::Settings& settings) override {
    settings.tail_cache_bytes_per_shard = 16 << 20;
    settings.recovery_bytes_per_second = 100'000;
  }
};

TEST_P(ThrottledCatchUpTest, AlsoOfEntriesInTheCache) {
  Housekeep();
  for (size_t slot = 0; slot < kFarSlot; ++slot) {
    cluster_.network().Cut(slot, kFarSlot, true);
    cluster_.network().Cut(kFarSlot, slot, true);
  }
  client_.Sleep(5s);
  for (size_t i = 0; i < 200; ++i) Produce(0);
  const brokers::EntryCounter entries(cluster_.network(), NodeId(kFarSlot + 1));
  cluster_.network().Heal();
  client_.Await("catch-up does not begin", [&] { return entries.distinct_bytes() > 0; });
  client_.Sleep(5s);
  EXPECT_LT(entries.total_bytes(), 1'000'000U);
}

INSTANTIATE_TEST_SUITE_P(Paths, ThrottledCatchUpTest, testing::Values(Path{"Near", 1, 1ms, 0, 0}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace chronik::sim::swarm
