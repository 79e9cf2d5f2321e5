// SPDX-License-Identifier: Apache-2.0
// Goal: the writer, the reader, retention and the replica set of a partition work together without a broker.
// Method: three replicas on stores in memory and one virtual clock, with a network that can cut nodes off.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "kernel/base/test_executor.h"
#include "kernel/log/test_log_store.h"
#include "kernel/partition/partition.h"
#include "kernel/records/builder.h"

namespace chronik::partition {
namespace {

class PartitionTest : public testing::Test, public replica::Peers {
 protected:
  struct Node {
    explicit Node(TestThreads::Thread& shard) : disk(shard), store({&shard}) {}
    log::TestLogStore disk;
    log::LogStore store;
    RaftMetrics metrics{nullptr, NodeId(1)};
    std::unique_ptr<Partition> partition;
  };

  void SetUp() override {
    assignment_.ref.group = GroupId(7);
    assignment_.members = {ReplicaId(1), ReplicaId(2), ReplicaId(3)};
    for (const ReplicaId id : assignment_.members) Open(id);
    first().replica().Campaign();
    Tick(20);
    ASSERT_TRUE(first().replica().is_ready());
  }
  void TearDown() override {
    for (auto& [id, node] : nodes_) node.partition->Close([] {});
    threads_.Run();
    for (auto& [id, node] : nodes_) node.store.CloseGroup(node.partition->replica().handle());
  }

  void Open(ReplicaId id) {
    Node& node = nodes_.try_emplace(id, shard_).first->second;
    ASSERT_TRUE(node.store.Attach(log::TestLogStore::table(), &node.disk).ok());
    node.disk.Start(node.store.sink());
    replica::Options options;
    options.group = assignment_.ref.group;
    options.raft.self = id;
    options.voters = assignment_.members;
    options.peers = this;
    options.recovery = &throttle_;
    options.ticks = &ticks_;
    node.partition = std::make_unique<Partition>(shard_, node.store, cache_, events_, node.metrics, refused_,
                                                 producers_, assignment_.ref, "t", assignment_.settings, options,
                                                 replica::InSyncReplicas::Limits{std::chrono::seconds(30), 1000},
                                                 *node.store.OpenGroup(options.group, ShardId(0), true), nullptr);
    node.partition->replicas().SetMembers(assignment_);
    ASSERT_TRUE(node.partition->replica().Start().ok());
  }
  void Send(GroupId, replica::PeerMessage message) override {
    if (cut_off_.contains(message.to)) return;
    shard_.Post([this, message = std::move(message)] { nodes_.at(message.to).partition->Receive(message); });
  }
  void Tick(int count) {
    for (int i = 0; i < count; ++i) {
      ticks_.Advance();
      threads_.Run();
    }
  }

  Partition& first() { return *nodes_.at(ReplicaId(1)).partition; }
  // One record of one producer. Its offset arrives in acknowledged_.
  void Produce(int32_t sequence, int64_t timestamp = 1) {
    records::BatchBuilder builder({.producer_id = ProducerId(1), .producer_epoch = 0, .base_sequence = sequence});
    builder.Add(WallTime(std::chrono::milliseconds(timestamp)), std::nullopt, AsBytes("v"));
    first().writer().Produce(builder.Build(), model::Acks::kAll, true, {},
                             [this](const model::ProduceOutcome& outcome) {
                               EXPECT_FALSE(outcome.error);
                               acknowledged_.push_back(outcome.base_offset.value);
                             });
    threads_.Run();
  }
  int64_t OffsetAt(int64_t timestamp) {
    int64_t found = INT64_MIN;
    first().reader().ListOffset({assignment_.ref, timestamp},
                                [&](const model::ListOffsetOutcome& outcome) { found = outcome.offset.value; });
    threads_.Run();
    return found;
  }

  TestThreads threads_;
  TestThreads::Thread& shard_ = threads_.Add();
  replica::RecoveryLimits limits_{0};
  replica::RecoveryThrottle throttle_{shard_, limits_};
  replica::TickSchedule ticks_{[] {}};
  log::TailCache cache_{1 << 20};
  PartitionEvents events_;
  RefusedBatches refused_;
  records::ProducerPool producers_;
  model::LocalReplica assignment_;
  std::map<ReplicaId, Node> nodes_;
  std::set<ReplicaId> cut_off_;
  std::vector<int64_t> acknowledged_;
};

TEST_F(PartitionTest, ABatchAndItsRetryWaitForMinInSyncReplicas) {
  assignment_.settings.min_insync_replicas = 3;
  first().SetSettings(assignment_.settings);
  cut_off_ = {ReplicaId(3)};
  Produce(0);
  Produce(0);
  EXPECT_EQ(first().replica().high_watermark(), Offset(1));
  EXPECT_TRUE(acknowledged_.empty());
  cut_off_.clear();
  Tick(100);
  EXPECT_EQ(acknowledged_, (std::vector<int64_t>{0, 0}));
}

TEST_F(PartitionTest, DeletedRecordsLeaveEveryLogAndAreNotFoundByTime) {
  for (const int64_t timestamp : {90, 10, 30, 20}) Produce(static_cast<int32_t>(acknowledged_.size()), timestamp);
  EXPECT_EQ(OffsetAt(15), 0);
  EXPECT_EQ(OffsetAt(model::kMaxTimestamp), 0);
  first().retention().DeleteRecords(Offset(1), [](const model::DeleteRecordsOutcome&) {});
  Tick(20);
  EXPECT_EQ(OffsetAt(15), 2);
  EXPECT_EQ(OffsetAt(model::kMaxTimestamp), 2);
  EXPECT_EQ(OffsetAt(31), -1);
  for (const auto& [id, node] : nodes_) EXPECT_EQ(node.partition->replica().first_offset(), Offset(1));
}

TEST_F(PartitionTest, AnEntryThatCannotBeAppliedFailsOnlyItsReplica) {
  replica::Proposal proposal;
  proposal.kind = raft::EntryKind::kLogStart;
  proposal.body = Bytes::Copy(AsBytes("malformed"));
  ASSERT_TRUE(first().replica().Propose(std::move(proposal), replica::WaitFor::kCommitted, [](const Status&) {}).ok());
  Tick(20);
  EXPECT_TRUE(first().replica().failed());
}

TEST_F(PartitionTest, AFormerLeaderServesOnlyFollowerReads) {
  Produce(0);
  first().replicas().TransferLeadership(NodeId(2), std::chrono::seconds(1), "a test");
  Tick(20);
  model::FetchOutcome refused;
  ASSERT_TRUE(first().reader().Fetch({assignment_.ref, Offset(0)}, {1000}, refused));
  ASSERT_TRUE(refused.error);
  EXPECT_EQ(refused.error->message, "this broker follows 2");
  first().reader().ServeFollowerReads();
  model::FetchOutcome served;
  ASSERT_TRUE(first().reader().Fetch({assignment_.ref, Offset(0)}, {1000}, served));
  EXPECT_FALSE(served.records.empty());
}

}  // namespace

}  // namespace chronik::partition
