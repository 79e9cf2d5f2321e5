// SPDX-License-Identifier: Apache-2.0
// Goal: the horizon never passes a record that the sink lacks, and what a restore needs behind it stays. Method: whole
// brokers on the virtual clock, with a sink that fails for one partition. The swarm restores from such sinks.
#include "kernel/archive/horizon.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "features/archive/service.h"
#include "kernel/archive/backup.h"
#include "kernel/broker/test_archive.h"

namespace chronik::broker {
namespace {

class HorizonTest : public ArchiveFixture {
 protected:
  static constexpr std::chrono::seconds kLong = 8 * kMaxDelay;

  HorizonTest() {
    add_services_ = [](BrokerNode& node) { node.AddService<undelete::Service>(); };
    adjust_archive_ = [](archive::Options& options) { options.check_interval = kMaxDelay; };
  }
  void Begin() {
    StartAll();
    Create();
    cluster_id_ = At(1).on(ShardId(0)).cluster.image()->cluster_id();
  }
  WallTime Now() { return network_thread_.WallNow(); }
  std::vector<WallTime> Horizons() const {
    std::vector<WallTime> all;
    for (const auto& [key, content] : bucket_) {
      if (const auto horizon = archive::ParseHorizonKey(cluster_id_, key)) all.push_back(*horizon);
    }
    return all;
  }
  bool HasPassed(WallTime time) const {
    return std::ranges::any_of(Horizons(), [time](WallTime horizon) { return horizon > time; });
  }
  void Fail(const std::string& prefix) {
    fate_ = [this, prefix](Call) {
      const bool fails = requests_.back().starts_with(prefix);
      return sink::TestSink::Fate{.fails = fails, .lost = fails};
    };
  }
  std::string Objects() const { return archive::PartitionPrefix(cluster_id_, ref_.group); }
  void ExpectHeldBackUntilMended(WallTime since) {
    threads_.Advance(kLong);
    EXPECT_FALSE(HasPassed(since));
    fate_ = nullptr;
    Until([&] { return HasPassed(since); }, 4 * kLong);
  }

  std::string cluster_id_;
};

TEST_F(HorizonTest, AdvancesWhileProducersNeverPause) {
  Begin();
  const WallTime begun = Now();
  while (Now() < begun + 3 * kMaxDelay) Write(1);
  EXPECT_TRUE(HasPassed(begun));
  Until([&] { return Horizons().size() == 1; });
}

TEST_F(HorizonTest, WaitsForAPartitionThatWasNeverUploaded) {
  Begin();
  Fail(Objects());
  Write(1);
  const WallTime written = Now();
  threads_.Advance(std::chrono::minutes(3));
  EXPECT_THAT(Horizons(), testing::SizeIs(1));
  ExpectHeldBackUntilMended(written);
}

TEST_F(HorizonTest, WaitsForAManifestThatIsNotPublished) {
  Begin();
  Write(1);
  AwaitArchived();
  Fail(Objects() + "manifest-");
  Write(1);
  ExpectHeldBackUntilMended(Now());
}

TEST_F(HorizonTest, WaitsForTheMetadata) {
  Begin();
  Fail(archive::MetadataPrefix(cluster_id_) + "image-");
  ASSERT_FALSE(SetConfig("retention.ms", "123456789"));
  ExpectHeldBackUntilMended(Now());
}

TEST_F(HorizonTest, HealthNamesThePartitionWithoutALeaderThatHoldsItBack) {
  Begin();
  const model::PartitionRef alone = CreateOn("alone", {NodeId(3)}, {});
  Until([&] { return Leader(1, "alone", 0) == 3; });
  ASSERT_FALSE(Produce(3, alone, "v").error);
  const WallTime written = Now();
  Stop(3);
  threads_.Advance(std::chrono::minutes(3));
  EXPECT_FALSE(HasPassed(written));
  EXPECT_THAT(Health(1), testing::HasSubstr("alone-0 is not archived"));
  Start(3);
  Until([&] { return HasPassed(written) && !Health(1).contains("alone-0 is not archived"); }, kLong);
}

// A full disk would have let compaction take transactions for as long as the nodes knew only the late horizon.
TEST_F(HorizonTest, UncompactedChunksStayUntilALateHorizonHasCaughtUp) {
  Begin();
  const auto stall = [this, stuck = ref_, objects = Objects()] {
    Fail(objects);
    ASSERT_FALSE(Produce(1, stuck, "v").error);
  };
  stall();
  ref_ = CreateOn("table", {NodeId(1)}, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "100"}});
  const auto archived_bytes = [&] {
    uint64_t bytes = 0;
    for (const archive::Chunk& chunk : ManifestAt(1).chunks) bytes += chunk.log_bytes;
    return bytes;
  };
  threads_.Advance(std::chrono::minutes(3));
  for (int i = 0; i < 100; ++i) Put("key", ValueAt(i));
  threads_.Advance(kLong);
  const uint64_t uncompacted = archived_bytes();
  ASSERT_GT(uncompacted, 3 * ReplicaAt(1).log_bytes());
  const WallTime mended = Now();
  fate_ = nullptr;
  Until([&] { return HasPassed(mended); }, 4 * kLong);
  stall();
  threads_.Advance(kLong);
  EXPECT_GE(archived_bytes(), uncompacted);
  fate_ = nullptr;
  Until([&] { return archived_bytes() < uncompacted / 2; }, 4 * kLong);
}

TEST_F(HorizonTest, PurgedRecordsStayWhileAnotherPartitionFails) {
  Begin();
  const model::PartitionRef purged = CreateOn("app-repartition", {NodeId(1)}, {});
  Until([&] { return Leader(1, "app-repartition", 0) == 1; });
  const auto has_backup = [&] {
    const std::string prefix = archive::BackupPrefix(cluster_id_, purged.group);
    return std::ranges::any_of(bucket_, [&prefix](const auto& object) { return object.first.starts_with(prefix); });
  };
  Fail(Objects());
  Write(1);
  ASSERT_FALSE(Produce(1, purged, "v").error);
  ASSERT_FALSE(DeleteRecords(1, purged, Offset(1)).error);
  Until(has_backup);
  threads_.Advance(kLong);
  EXPECT_TRUE(has_backup());
  fate_ = nullptr;
  Until([&] { return !has_backup(); }, 4 * kLong);
}

}  // namespace
}  // namespace chronik::broker
