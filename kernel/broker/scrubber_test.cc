// SPDX-License-Identifier: Apache-2.0
// Goal: damage is repaired although no client reads it, at no more than the configured rate. Method: whole brokers over
// stores that damage entries to order, on one virtual clock.
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

class ScrubberTest : public ClusterTest {
 protected:
  static constexpr std::chrono::seconds kInterval{20};

  // Ten entries of 600 kB on each node, so that every read takes one.
  void Fill(uint64_t bytes_per_second) {
    adjust_ = [bytes_per_second](model::Settings& settings, BrokerNode::Environment& /*environment*/) {
      settings.scrub_bytes_per_second = bytes_per_second;
      settings.scrub_interval = kInterval;
    };
    StartAll();
    partition_ = CreateOn("t", {NodeId(1), NodeId(2), NodeId(3)});
    for (int i = 0; i < 10; ++i) ASSERT_FALSE(Produce(1, partition_, std::string(600'000, 'x')).error);
  }
  log::TestLogStore& DiskOf(uint64_t node) { return *nodes_.at(node)->disk; }
  bool IsIntact(uint64_t node) { return !Partitions(node, "t")->at(0).local.value_or(model::ReplicaReport{}).failed; }

  model::PartitionRef partition_;
};

TEST_F(ScrubberTest, RepairsEveryDamagedEntryOfAQuietFollowerAndLeader) {
  Fill(100 << 20);
  for (const uint64_t index : {3, 9}) DiskOf(2).Damage(partition_.group.value, index);
  DiskOf(1).Damage(partition_.group.value, 6);
  Until([this] { return DiskOf(2).rewrites() == 2 && DiskOf(1).rewrites() == 1; }, 2 * kInterval);
  Until([this] { return IsIntact(1) && IsIntact(2); });
  EXPECT_EQ(DiskOf(3).rewrites(), 0U);
}

TEST_F(ScrubberTest, RepairsAnEntryInABadSector) {
  Fill(100 << 20);
  DiskOf(2).ReportDamageAs(CHR_E_IO);
  DiskOf(2).Damage(partition_.group.value, 6);
  Until([this] { return DiskOf(2).rewrites() == 1; }, 2 * kInterval);
  Until([this] { return IsIntact(2); }, std::chrono::seconds(2));
}

TEST_F(ScrubberTest, AReplicaBeyondRepairIsCopiedAnewOnlyBesideAWholeMajority) {
  Fill(100 << 20);
  const auto departures = [this] {
    return At(1).on(ShardId(0)).cluster.image()->FindTopic("t")->partitions[0].DeparturesOf(NodeId(2));
  };
  DiskOf(2).FailRewritesWith(CHR_E_CORRUPT);
  DiskOf(2).Damage(partition_.group.value, 6);
  Until([this] { return !IsIntact(2); }, 2 * kInterval);
  Stop(3);
  threads_.Advance(std::chrono::seconds(90));
  EXPECT_EQ(departures(), 0U);
  Start(3);
  Until([&] { return departures() == 1; }, std::chrono::seconds(90));
  Until([this] {
    const replica::Replica* const replica = At(2).replica(partition_.group);
    return replica != nullptr && !replica->damaged() && replica->high_watermark() == Offset(10);
  });
}

TEST_F(ScrubberTest, KeepsItsRateAndItsInterval) {
  Fill(600'000);  // the other shard has nothing to read, and takes none of it
  const size_t before = DiskOf(3).reads();
  Until([&] { return DiskOf(3).reads() > before; }, kInterval);
  threads_.Advance(std::chrono::milliseconds(4500));
  EXPECT_EQ(DiskOf(3).reads(), before + 5);
  threads_.Advance(kInterval - std::chrono::seconds(5));
  EXPECT_EQ(DiskOf(3).reads(), before + 10);
  threads_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(DiskOf(3).reads(), before + 11);
}

TEST_F(ScrubberTest, ReadsNothingAtARateOfZero) {
  Fill(0);
  const size_t before = DiskOf(3).reads();
  threads_.Advance(2 * kInterval);
  EXPECT_EQ(DiskOf(3).reads(), before);
}

}  // namespace
}  // namespace chronik::broker
