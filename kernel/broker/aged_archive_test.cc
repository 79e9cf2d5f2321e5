// SPDX-License-Identifier: Apache-2.0
// Goal: an archive costs the same at any age, in any kind of bucket. (B26)
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <map>
#include <set>

#include "kernel/broker/test_archive.h"

namespace chronik::broker {
namespace {

class AgedArchiveTest : public ArchiveFixture {
 protected:
  AgedArchiveTest() {
    adjust_archive_ = [](archive::Options& options) {
      options.chunk_bytes = 1 << 20;
      options.max_delay = std::chrono::milliseconds(100);
      options.lease_page_markers = 5;
      options.full_sweep_interval = std::chrono::seconds(30);
    };
  }
  void Trickle(int chunks) {
    for (int i = 0; i < chunks; ++i) {
      Write(1);
      threads_.Advance(std::chrono::milliseconds(300));
    }
    threads_.Advance(3 * kDeleteDelay);
  }
  size_t Markers() const {
    return std::ranges::count_if(bucket_,
                                 [](const auto& object) { return object.first.find("/lease-") != std::string::npos; });
  }
};

TEST_F(AgedArchiveTest, SmallChunksOfTheTierAreMerged) {
  StartAll();
  Create(Tiered());
  Trickle(100);
  EXPECT_LT(ManifestAt(1).chunks.size(), 20U);
  EXPECT_EQ(ObjectsOfThePartition(), ManifestAt(1).chunks.size() + 1);
  ExpectWhole(1);
}

TEST_F(AgedArchiveTest, AChunkThatAMergeFindsDamagedIsReplaced) {
  StartAll();
  Create();
  Trickle(5);
  const std::string key = KeyOf(ManifestAt(1).chunks[3]);
  FlipBit(key, 20);
  Trickle(17);
  EXPECT_FALSE(bucket_.contains(key));
  EXPECT_EQ(ObjectsOfThePartition(), ManifestAt(1).chunks.size() + 1);
}

TEST_F(AgedArchiveTest, ADamagedChunkOfTheTierHoldsUpNoLaterMerges) {
  StartAll();
  Create(Tiered());
  Trickle(5);
  FlipBit(KeyOf(ManifestAt(1).chunks[3]), 20);
  Trickle(100);
  EXPECT_LT(ManifestAt(1).chunks.size(), 24U);
  EXPECT_GT(ManifestAt(1).chunks.at(4).next_offset, Offset(5)) << "the merge that failed goes on behind the damage";
  EXPECT_THAT(Health(1), testing::HasSubstr("the chunk from offset 3 up to 4 is damaged"));
  ExpectWhole(1, 4);
}

TEST_F(AgedArchiveTest, DamageInTheTierIsReportedUntilItIsPutBackOrDeleted) {
  StartAll();
  Create(Tiered());
  Trickle(5);
  for (const int64_t offset : {1, 3}) {
    const std::string key = KeyOf(ManifestAt(1).chunks.at(offset));
    FlipBit(key, 20);
    ASSERT_TRUE(Fetch(1, ref_, Offset(offset)).error);
    for (int i = 0; i < 20; ++i) {
      threads_.Advance(std::chrono::seconds(3));
      ASSERT_THAT(Health(1), testing::HasSubstr("up to " + std::to_string(offset + 1) + " is damaged"));
    }
    if (offset == 1) FlipBit(key, 20);
    if (offset == 3) ASSERT_FALSE(DeleteRecords(1, ref_, Offset(4)).error);
    threads_.Advance(std::chrono::seconds(30));
    EXPECT_THAT(Health(1), testing::Not(testing::HasSubstr("archive"))) << offset;
  }
}

TEST_F(AgedArchiveTest, AnAbsentMemberHoldsOnlyTheChunksThatItKnows) {
  StartAll();
  Create(Tiered());
  Trickle(10);
  const archive::Manifest known = ManifestAt(3);
  Stop(3);
  Trickle(100);
  for (const archive::Chunk& chunk : known.chunks) EXPECT_TRUE(bucket_.contains(KeyOf(chunk)));
  EXPECT_LE(ObjectsOfThePartition(), ManifestAt(1).chunks.size() + known.chunks.size() + 1);
}

TEST_F(AgedArchiveTest, ALaggingSurvivorTakesItsChunksOutOfTheMergedOne) {
  StartAll();
  Create(Tiered());
  Trickle(10);
  std::vector<std::string> known;
  for (const archive::Chunk& chunk : ManifestAt(3).chunks) known.push_back(KeyOf(chunk));
  Stop(3);
  Trickle(20);
  const std::string merged = KeyOf(ManifestAt(1).chunks[1]);
  for (size_t i = 1; i < known.size(); ++i) bucket_.erase(known[i]);
  Stop(1);
  Stop(2);
  Start(3);
  threads_.Advance(std::chrono::seconds(5));
  Command(At(3), &controller::ForcedRecovery::RecoverMetadata, true,
          [](const auto& leader) { EXPECT_TRUE(leader.ok()); });
  Until([&] { return Started(3); });
  threads_.Advance(std::chrono::seconds(5));
  Command(At(3), &controller::ForcedRecovery::RecoverPartition, "t", PartitionId(0), true,
          [](const auto& leader) { EXPECT_TRUE(leader.ok()); });
  threads_.Advance(std::chrono::seconds(2));
  end_ = 10;
  ExpectWhole(3);
  threads_.Advance(std::chrono::seconds(90));
  EXPECT_EQ(bucket_.erase(merged), 1U) << "it has the only copy of later records";
  EXPECT_EQ(Health(3).find("archive_failing"), std::string::npos);
  ExpectWhole(3);
}

TEST_F(AgedArchiveTest, ASinkThatLacksTheEndOfTheTierTakesNoRecord) {
  StartAll();
  Create(Tiered());
  Trickle(5);
  const Offset local = ReplicaAt(2).first_offset();
  auto newest = bucket_.extract(KeyOf(ManifestAt(2).From(local - 1).front()));
  Stop(2);
  Start(2);
  Trickle(3);
  EXPECT_EQ(ReplicaAt(2).first_offset(), local);
  bucket_.insert(std::move(newest));
  Until([&] { return ReplicaAt(2).first_offset() > local; });
}

TEST_F(AgedArchiveTest, TheLeaseIsRenewedInALockedBucketAndCleanedUpAfterwards) {
  fate_ = [](Call call) { return sink::TestSink::Fate{.fails = call == Call::kRemove, .lost = call == Call::kRemove}; };
  StartAll();
  threads_.Advance(std::chrono::seconds(300));
  EXPECT_GT(Markers(), 28U);
  fate_ = nullptr;
  Until([&] { return Markers() <= 7; }, std::chrono::seconds(100));
}

TEST_F(AgedArchiveTest, ATakeOverWaitsUntilTheOwnerHasStoppedRenewing) {
  StartAll();
  threads_.Advance(std::chrono::seconds(15));
  const auto now = static_cast<uint64_t>(network_thread_.WallNow().time_since_epoch().count());
  bucket_[archive::LeaseKey(At(1).on(ShardId(0)).cluster.image()->cluster_id(), Term(1), now + 2, 1)] = Bytes();
  std::vector<bool> outcomes;
  for (int attempt = 0; attempt < 2; ++attempt) {
    Command(At(1), &controller::Controller::TakeOverArchive,
            [&](const Status& status) { outcomes.push_back(status.ok()); });
    threads_.Advance(std::chrono::seconds(20));
  }
  EXPECT_EQ(outcomes, (std::vector{false, true}));
}

TEST_F(AgedArchiveTest, TheNextChunkOfABacklogIsSentWhileOneIsReadBack) {
  adjust_archive_ = nullptr;
  StartAll();
  Create(Tiered());
  SinkIsDown();
  Write(100);
  std::set<std::string> begun;
  std::vector<size_t> begun_at_read;
  fate_ = [&](Call call) {
    const bool of_chunk = requests_.back().find("/chunk-") != std::string::npos;
    if (of_chunk && call == Call::kWrite) begun.insert(requests_.back());
    if (of_chunk && call == Call::kGet) begun_at_read.push_back(begun.size());
    return sink::TestSink::Fate{.delay = std::chrono::milliseconds(30)};
  };
  AwaitArchived();
  fate_ = nullptr;
  EXPECT_EQ(begun_at_read.front(), 2U);
  EXPECT_EQ(begun.size(), ManifestAt(1).chunks.size());
  ExpectWhole(1);
}

// 200 ms stand for the default max_delay of 15 minutes. `.ci/run age` runs a year.
class QuietPartitionTest : public ArchiveFixture {
 protected:
  static constexpr std::chrono::milliseconds kUpload{200};
  static constexpr int kUploadsAWeek = 7 * 96;

  struct Week {
    std::map<Call, int> calls;
    double uploaded_bytes = 0;
    int billed() { return calls[Call::kCommit] + calls[Call::kList]; }
  };

  void Begin(Configs configs) {
    adjust_archive_ = [](archive::Options& options) {
      options = {.enabled = true,
                 .max_delay = kUpload - Duration(1000),
                 .delete_delay = kUpload / 3,
                 .check_interval = 4 * kUpload};
    };
    fate_ = [this](Call call) {
      if (requests_.back().find("/partitions/") != std::string::npos) ++week_.calls[call];
      requests_.clear();
      return sink::TestSink::Fate{};
    };
    StartAll();
    configs.insert(configs.end(), {{"message.timestamp.type", "LogAppendTime"}, {"segment.ms", WeekMs()}});
    Create(configs);
  }
  static std::string WeekMs() { return std::to_string(kUploadsAWeek * kUpload.count()); }
  Week PassWeek() {
    week_ = {{}, -Counter(1, "uploaded_bytes")};
    for (int i = 0; i < kUploadsAWeek; ++i) {
      const Instant next = network_thread_.Now() + kUpload;
      Write(1);
      threads_.Advance(next - network_thread_.Now());
    }
    week_.uploaded_bytes += Counter(1, "uploaded_bytes");
    std::cout << "week " << end_ / kUploadsAWeek << ": " << ManifestAt(1).chunks.size() << " chunks, " << week_.billed()
              << " writes and listings, " << week_.calls[Call::kGet] << " reads, " << week_.uploaded_bytes
              << " bytes\n";
    return week_;
  }

  Week week_;
};

TEST_F(QuietPartitionTest, TheLastWeekCostsAsMuchAsTheSecond) {
  const size_t weeks = std::getenv("CHRONIK_TEST_LONG") != nullptr ? 52 : 3;
  Configs configs = Tiered();
  configs.emplace_back("retention.ms", "-1");
  Begin(configs);
  PassWeek();
  Week young = PassWeek();
  for (size_t week = 3; week <= weeks; ++week) PassWeek();
  EXPECT_LT(week_.billed(), 1.1 * young.billed());
  EXPECT_LT(week_.uploaded_bytes, 1.5 * young.uploaded_bytes);
  EXPECT_LT(ObjectsOfThePartition(), weeks + 50);
  ExpectWhole(1);
}

TEST_F(QuietPartitionTest, RetentionCostsFewRequests) {
  Begin({{"retention.ms", WeekMs()}, {"retention.exact", "true"}});
  Week before = PassWeek();
  EXPECT_LT(PassWeek().billed(), 1.1 * before.billed());
  EXPECT_GT(ManifestAt(1).start, Offset(kUploadsAWeek / 2));
}

}  // namespace

}  // namespace chronik::broker
