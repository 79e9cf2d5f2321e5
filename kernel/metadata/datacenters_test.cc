// SPDX-License-Identifier: Apache-2.0
// Goal: the stored rule of who votes keeps each mode's promise, and a failover leaves every partition to survivors.
// Method: examples, and every assignment of up to six replicas over three datacenters.
#include "kernel/metadata/datacenters.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <map>

#include "kernel/metadata/snapshot.h"
#include "kernel/metadata/test_images.h"

namespace chronik::metadata {
namespace {

std::vector<NodeId> NodeIds(const std::vector<uint64_t>& ids) { return {ids.begin(), ids.end()}; }

// Node n is in the datacenter that letter n of `shape` names.
ImagePtr StretchedImage(std::string_view shape, ReplicationMode mode) {
  ImagePtr image = WithBrokers(shape.size());
  MustApply(&image, SetClusterId{"c", NodeIds({1, 2, 3}), kNewestClusterVersion});
  for (size_t i = 0; i < shape.size(); ++i) MustApply(&image, SetBrokerDatacenter{NodeId(i + 1), {shape[i]}, mode});
  MustApply(&image, StretchCluster{"a", mode});
  return image;
}

TEST(Datacenters, InAsyncModeARemoteReplicaVotesOnlyToBreakATie) {
  const ImagePtr image = StretchedImage("aaabbc", ReplicationMode::kAsync);
  EXPECT_EQ(LearnersOf(*image, NodeIds({1, 2, 3, 4, 6})), NodeIds({4, 6}));
  EXPECT_EQ(LearnersOf(*image, NodeIds({1, 2, 6, 4})), NodeIds({4}));
  EXPECT_EQ(LearnersOf(*image, NodeIds({6, 1, 4})), NodeIds({1, 4}));
  EXPECT_EQ(LearnersOf(*WithBrokers(3), NodeIds({1, 2, 3})), NodeIds({}));
}

TEST(Datacenters, EveryAssignmentKeepsThePromiseOfItsMode) {
  for (const ReplicationMode mode : {ReplicationMode::kAsync, ReplicationMode::kSync}) {
    const ImagePtr image = StretchedImage("aaaabbbcc", mode);
    for (uint32_t subset = 1; subset < 1U << image->broker_count(); ++subset) {
      Partition partition;
      for (const Broker& broker : image->Brokers()) {
        if ((subset >> (broker.id.value - 1) & 1) != 0) partition.replicas.push_back(broker.id);
      }
      partition.learners = LearnersOf(*image, partition.replicas);
      const std::vector<NodeId> voters = partition.Voters();
      std::map<std::string_view, size_t> votes;
      for (const NodeId node : partition.replicas) votes[image->DatacenterOf(node)] += partition.Votes(node) ? 1 : 0;
      ASSERT_EQ(voters.front(), partition.replicas.front());
      if (mode == ReplicationMode::kAsync) {
        EXPECT_GT(2 * votes[image->DatacenterOf(voters.front())], voters.size()) << subset;
        continue;
      }
      for (const auto& [name, count] : votes) {
        EXPECT_TRUE(votes.size() < 2 || 2 * count <= voters.size()) << name << " has a majority in " << subset;
        EXPECT_TRUE(votes.size() < 3 || 2 * count < voters.size()) << name << " cannot be lost in " << subset;
      }
    }
  }
}

TEST(Datacenters, ANewPartitionThatWasPlannedForOtherDatacentersIsRefused) {
  const auto accepts = [](ReplicationMode mode, const std::vector<uint64_t>& replicas) {
    const CreateTopic command{"t", MakeTopicId(1), {{PartitionId(0), GroupId(0), NodeIds(replicas)}}, {}, ""};
    return Apply(*StretchedImage("aabbcc", mode), command).ok();
  };
  EXPECT_FALSE(accepts(ReplicationMode::kSync, {1, 3, 4}));
  EXPECT_TRUE(accepts(ReplicationMode::kSync, {1, 3, 5}));
  EXPECT_FALSE(accepts(ReplicationMode::kAsync, {1, 3, 5}));
}

TEST(Datacenters, ANewOrderThatChangesTheVotersIsAMove) {
  ImagePtr image = StretchedImage("aabbcc", ReplicationMode::kAsync);
  MustApply(&image, CreateTopic{"t", MakeTopicId(1), {{PartitionId(0), GroupId(0), NodeIds({1, 2, 3, 5})}}, {}, ""});
  const auto reorder = [&image](const std::vector<uint64_t>& replicas, uint32_t after) {
    MustApply(&image,
              MovePartitions{MakeTopicId(1), {{{PartitionId(0), NodeIds(replicas)}, after, MoveCause::kDatacenter}}});
    return image->FindTopic("t")->partitions.front();
  };
  EXPECT_EQ(image->FindTopic("t")->partitions.front().founders.size(), 3U);
  EXPECT_FALSE(reorder({2, 1, 3, 5}, 0).moving());
  const Partition moved = reorder({2, 1, 5, 3}, 1);
  EXPECT_EQ(moved.Voters(), NodeIds({2, 1, 5}));
  EXPECT_EQ(moved.PreviousVoters(), NodeIds({1, 2, 3}));
  EXPECT_EQ(**DecodeImage(EncodeImage(*image)), *image);
}

TEST(Datacenters, AFailoverLeavesTheVotesToSurvivorsAndRefusesTheOldDirectories) {
  ImagePtr image = StretchedImage("aabbcc", ReplicationMode::kAsync);
  MustApply(&image, CreateTopic{"t", MakeTopicId(1), {{PartitionId(0), GroupId(0), NodeIds({1, 2, 5, 3})}}, {}, ""});
  MustApply(&image, SetPrimaryDatacenter{"b", {image->ReplicaOf(NodeId(1)), image->ReplicaOf(NodeId(2))}});
  const Partition partition = image->FindTopic("t")->partitions.front();
  EXPECT_EQ(partition.replicas, NodeIds({3, 5, 1, 2}));
  EXPECT_EQ(partition.Voters(), NodeIds({3}));
  EXPECT_EQ(image->metadata_voters(), NodeIds({3}));
  EXPECT_EQ(HomeOf(*image, {{"home.datacenter", "a"}}), "b");
  EXPECT_EQ(**DecodeImage(EncodeImage(*image)), *image);

  EXPECT_THAT(Apply(*image, Founder(1)).error().message, testing::HasSubstr("cluster rejoin"));
  EXPECT_FALSE(Apply(*image, SetPrimaryDatacenter{"a", {}}).ok());
  MustApply(&image, RegisterBroker{NodeId(1), 99, std::nullopt, "h", 9092, "", ""});
  EXPECT_EQ(HomeOf(*image, {{"home.datacenter", "a"}}), "a");
  // A delayed repetition names the earlier generation.
  MustApply(&image, SetPrimaryDatacenter{"b", {ReplicaId(NodeId(1), 0)}});
  EXPECT_FALSE(image->IsGivenUp(NodeId(1)));
}

TEST(Datacenters, ABrokerKeepsItsDatacenterAndOlderClustersHaveNone) {
  const ImagePtr image = StretchedImage("aab", ReplicationMode::kAsync);
  EXPECT_THAT(Apply(*image, SetBrokerDatacenter{NodeId(3), "a"}).error().message,
              testing::HasSubstr("is in datacenter 'b'"));
  EXPECT_EQ(Apply(*WithBrokers(1), SetBrokerDatacenter{NodeId(1), "a"}).error().code, ErrorCode::kUnsupportedVersion);
}

}  // namespace
}  // namespace chronik::metadata
