// SPDX-License-Identifier: Apache-2.0
// Goal: a node ends with the same replicas whether it follows every command, installs snapshots or starts anew, and it
// deletes a log only when the metadata has ended that member. Method: seeded random command histories.
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <tuple>

#include "kernel/metadata/test_images.h"
#include "kernel/planner/local_replicas.h"

namespace chronik::planner {
namespace {

constexpr ReplicaId kThisNode(NodeId(1), 0);

// What a node that has applied some plans holds.
class Holdings {
 public:
  void Advance(const metadata::ImagePtr& image, const metadata::Effect* effect) {
    const ReplicaPlan plan = PlanLocalReplicas(*image_, *image, effect, kThisNode, TopicDefaults({}, 1 << 20));
    std::map<GroupId, ReplicaId> deleted;
    for (const GroupId group : plan.removed) {
      ASSERT_TRUE(replicas.contains(group));
      deleted[group] = std::get<0>(replicas.extract(group).mapped());
    }
    for (const model::LocalReplica& r : plan.assigned) {
      const GroupId group = r.ref.group;
      ASSERT_TRUE(!replicas.contains(group) || std::get<0>(replicas[group]) == r.self) << "kept another member's log";
      ASSERT_NE(deleted[group], r.self) << "deleted the log of a member that goes on";
      replicas[group] = {r.self, r.members, r.move, r.priority, r.settings};
    }
    image_ = image;
  }

  std::map<GroupId,
           std::tuple<ReplicaId, std::vector<ReplicaId>, std::optional<uint32_t>, uint32_t, metadata::TopicSettings>>
      replicas;

 private:
  metadata::ImagePtr image_ = metadata::MetadataImage::Empty();
};

metadata::Command RandomCommand(std::mt19937& random, const metadata::MetadataImage& image, uint8_t& topics) {
  std::vector<NodeId> replicas{NodeId(1), NodeId(2), NodeId(3), NodeId(4)};
  std::shuffle(replicas.begin(), replicas.end(), random);
  replicas.resize(1 + random() % 3);
  const std::string name = "t" + std::to_string(random() % 3);
  const metadata::TopicPtr topic = image.FindTopic(name);
  if (!topic) return metadata::CreateTopic{name, metadata::MakeTopicId(++topics), {{{}, {}, replicas}}, {}, ""};
  const PartitionId end(static_cast<int32_t>(topic->partitions.size()));
  const PartitionId index(static_cast<int32_t>(random() % topic->partitions.size()));
  switch (random() % 16) {
    case 0: return metadata::DeleteTopic{topic->id};
    case 1: return metadata::AddPartitions{topic->id, {{end, {}, replicas}}};
    case 2: return metadata::SetTopicConfigs{topic->id, {{"retention.ms", std::to_string(random() % 3)}}, {}};
    case 3: return metadata::RegisterBroker{NodeId(2 + random() % 3), random(), std::nullopt, "host", 9092, "", ""};
    default: break;
  }
  const metadata::Partition& partition = topic->partitions[index.value];
  if (random() % 2 == 0) return metadata::ReassignPartitions{topic->id, {{index, replicas}}};
  return metadata::FinishReassignment{topic->id, {index, partition.replicas}, partition.moves};
}

TEST(LocalReplicasTest, CommandsSnapshotsAndStartupAgree) {
  for (unsigned seed = 1; seed <= 50; ++seed) {
    std::mt19937 random(seed);
    uint8_t topics = 0;
    metadata::ImagePtr image = metadata::WithBrokers(4);
    Holdings by_command;
    Holdings by_snapshot;
    by_command.Advance(image, nullptr);
    for (int step = 0; step < 200; ++step) {
      const auto applied = metadata::Apply(*image, RandomCommand(random, *image, topics));
      if (!applied.ok()) continue;
      image = applied->image;
      by_command.Advance(image, &applied->effect);
      Holdings at_startup;
      at_startup.Advance(image, nullptr);
      ASSERT_TRUE(by_command.replicas == at_startup.replicas) << "seed " << seed << ", step " << step;
      if (random() % 20 != 0) continue;
      by_snapshot.Advance(image, nullptr);
      ASSERT_TRUE(by_snapshot.replicas == at_startup.replicas) << "seed " << seed << ", step " << step;
    }
  }
}

TEST(LocalReplicasTest, AStoredGroupIsObsoleteOnlyIfTheMetadataSaysSo) {
  metadata::ImagePtr image = metadata::WithBrokers(2);
  for (uint8_t i = 1; i <= 3; ++i) {
    const std::vector<NodeId> replicas{NodeId(i == 2 ? 2 : 1)};
    metadata::MustApply(
        &image, metadata::CreateTopic{"t" + std::to_string(i), metadata::MakeTopicId(i), {{{}, {}, replicas}}, {}, ""});
  }
  metadata::MustApply(&image, metadata::DeleteTopic{metadata::MakeTopicId(3)});
  const StrayGroups strays =
      FindStrayGroups(*image, {kMetaGroup, GroupId(2), GroupId(3), GroupId(4), GroupId(5)}, NodeId(1));
  EXPECT_EQ(strays.obsolete, (std::vector{GroupId(3), GroupId(4)}));
  EXPECT_EQ(strays.unknown, std::vector{GroupId(5)});
}

}  // namespace
}  // namespace chronik::planner
