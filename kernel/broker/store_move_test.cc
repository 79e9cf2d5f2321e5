// SPDX-License-Identifier: Apache-2.0
// Goal: a node does not pass a replica back and forth between its stores. Method: one whole broker on the virtual
// clock, with two stores. Whichever holds the replica looks nearly full, as stores that share a quota can.
#include "kernel/broker/test_cluster.h"

namespace chronik::broker {
namespace {

class StoreMoveTest : public ClusterTest {
 protected:
  StoreMoveTest() : second_disk_(threads_.Add()) {
    in_cluster_ = false;
    adjust_ = [this](model::Settings& settings, BrokerNode::Environment& environment) {
      settings.min_insync_replicas = 1;
      settings.balancer.mode = model::BalancerOptions::Mode::kFull;
      settings.disk_space = [this] { return SpaceOf(*nodes_.at(1)->disk); };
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
    return {1000 << 20, disk.Holds(ref_.group.value) ? 100 << 20 : 900 << 20};
  }
  // Waits until the replica has left the store that holds it.
  Instant AwaitMove() {
    const log::TestLogStore& from = second_disk_.Holds(ref_.group.value) ? second_disk_ : *nodes_.at(1)->disk;
    Until([&] { return !from.Holds(ref_.group.value); }, std::chrono::minutes(2));
    return network_thread_.Now();
  }

  log::TestLogStore second_disk_;
  std::optional<log::LogStore> second_log_;
  model::PartitionRef ref_;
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

}  // namespace
}  // namespace chronik::broker
