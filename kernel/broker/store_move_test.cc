// SPDX-License-Identifier: Apache-2.0
// Goal: a node does not pass a replica back and forth between its stores, and a move takes no guard from a replica.
// Method: whole brokers on the virtual clock, of which the first has two stores. Whichever holds the replica looks
// nearly full, as stores that share a quota can.
#include <array>

#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

class StoreMoveTest : public ClusterTest {
 protected:
  StoreMoveTest() : second_disk_(threads_.Add()) {
    in_cluster_ = false;
    adjust_ = [this](model::Settings& settings, BrokerNode::Environment& environment) {
      if (settings.node_id != NodeId(1)) return;
      settings.strict_restart = true;
      settings.min_insync_replicas = 1;
      settings.balancer.mode = model::BalancerOptions::Mode::kFull;
      settings.disk_space = [this] { return SpaceOf(*nodes_.at(1)->disk); };
      for (log::TestLogStore* disk : {nodes_.at(1)->disk.get(), &second_disk_}) disk->CloseAll();
      second_log_.emplace(environment.shards);
      ASSERT_TRUE(second_log_->Attach(log::TestLogStore::table(), &second_disk_).ok());
      second_disk_.Start(second_log_->sink());
      environment.other_stores.push_back({.name = "second",
                                          .storage_class = "default",
                                          .plugin = "test",
                                          .directory = "/second",
                                          .log = &*second_log_,
                                          .control = &threads_.Add(),
                                          .space = [this] { return SpaceOf(second_disk_); },
                                          .start = [](const stores::Label&) { return Status(); },
                                          .failure = [] { return std::string(); }});
    };
  }
  ~StoreMoveTest() override { Stop(1); }

  model::DiskSpace SpaceOf(const log::TestLogStore& disk) const {
    return {1000 << 20, crowded_ && disk.Holds(ref_.group.value) ? 100 << 20 : 900 << 20};
  }
  // Waits until the replica has left the store that holds it.
  Instant AwaitMove() {
    crowded_ = true;
    const log::TestLogStore& from = second_disk_.Holds(ref_.group.value) ? second_disk_ : *nodes_.at(1)->disk;
    Until([&] { return !from.Holds(ref_.group.value); }, std::chrono::minutes(2));
    crowded_ = false;
    return network_thread_.Now();
  }

  log::TestLogStore second_disk_;
  std::optional<log::LogStore> second_log_;
  model::PartitionRef ref_;
  bool crowded_ = false;
};

TEST_F(StoreMoveTest, AReplicaThatHasMovedStaysForAMinute) {
  Start(1);
  Until([&] { return Started(1); });
  ref_ = CreateOn("t", {NodeId(1)});
  ASSERT_FALSE(Produce(1, ref_, "record").error);
  const Instant first = AwaitMove();
  EXPECT_GT(AwaitMove() - first, std::chrono::seconds(55));
  EXPECT_FALSE(Fetch(1, ref_, Offset(0)).records.empty());
}

// Node 1 cannot know that it has not acknowledged the second record, which only node 3 has.
TEST_F(StoreMoveTest, AReplicaThatMovesBelowItsFloorSupportsNoShorterLog) {
  in_cluster_ = true;
  StartAll();
  ref_ = CreateOn("t", {NodeId(3), NodeId(1), NodeId(2)});
  Until([&] { return Leader(3, "t", 0) == 3; });
  ASSERT_FALSE(Produce(3, ref_, "first").error);
  if (!second_disk_.Holds(ref_.group.value)) AwaitMove();
  threads_.Advance(std::chrono::seconds(1));
  Stop(1);
  Stop(2);
  ProduceUnheard(3, ref_, "second");
  threads_.Advance(std::chrono::milliseconds(100));

  // Node 3 reports its log, but the others have no room for the record.
  const std::array full_disks{&second_disk_, nodes_.at(2)->disk.get()};
  for (log::TestLogStore* disk : full_disks) disk->FailClientsWith(CHR_E_NO_SPACE);
  Start(1);
  Start(2);
  Until([&] { return Started(1) && Started(2); });
  threads_.Advance(std::chrono::milliseconds(500));
  Stop(3);
  for (log::TestLogStore* disk : full_disks) disk->FailClientsWith(CHR_OK);
  AwaitMove();
  threads_.Advance(std::chrono::seconds(20));
  EXPECT_EQ(Leader(1, "t", 0), 0U);

  Start(3);
  Until([&] { return Leader(1, "t", 0) != 0; });
  EXPECT_EQ(Produce(Leader(1, "t", 0), ref_, "third").base_offset, Offset(2));
}

}  // namespace
}  // namespace chronik::broker
