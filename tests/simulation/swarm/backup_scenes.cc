// SPDX-License-Identifier: Apache-2.0
// Scenes in which one topic comes back from the archive.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "features/archive/group_offset.h"
#include "kernel/metadata/topic_config.h"
#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/reader.h"
#include "tests/simulation/swarm/scenes.h"

namespace chronik::sim::swarm {
namespace {

constexpr Duration kStallMax = 7s;  // longer than a freeze waits for its deletion

void Crash(World& world, size_t slot, Duration within) {
  world.scheduler.After(world.random().Between(0ms, within), [&world, slot] {
    if (world.cluster.serving(slot) != nullptr) world.cluster.Kill(slot, brokers::Cluster::Loss::kPower, 100ms);
  });
}

void CrashSoon(World& world, Duration within) { Crash(world, world.client.AnySlot(), within); }

// Holds up all that `ordering` sends, the deletion's command included, while leaders and other nodes crash.
void StallCommit(World& world, const metadata::Topic& topic, size_t ordering) {
  const Duration stall = world.random().Between(1s, kStallMax);
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    if (slot != ordering) world.cluster.network().Clog(ordering, slot, world.client.Now() + stall);
  }
  for (const metadata::Partition& partition : topic.partitions) {
    if (world.random().OneIn(2)) Crash(world, world.client.LeaderOf(partition.group), stall / 4);
  }
  if (world.random().OneIn(3)) Crash(world, ordering, stall);
  if (world.random().OneIn(3)) Crash(world, world.client.LeaderOf(kMetaGroup), stall);
}

// The groups' offsets are noted when the partitions are archived, just before the deletion is proposed.
void StallOnceArchived(World& world, TopicId id, size_t ordering, Instant until) {
  world.scheduler.After(world.random().Between(100us, 2ms), [&world, id, ordering, until] {
    const metadata::ImagePtr image = world.cluster.NewestImage();
    const metadata::TopicPtr topic = image ? image->FindTopic(id) : nullptr;
    if (!topic || world.client.Now() > until) return;
    if (undelete::GroupOffsetsIn(topic->configs).empty()) return StallOnceArchived(world, id, ordering, until);
    StallCommit(world, *topic, ordering);
  });
}

// Sends one deletion among faults, without a retry. Afterwards the topic must be deleted, or accept records again.
void DeleteAmidFaults(World& world, const metadata::Topic& topic) {
  const size_t ordering = world.client.AnySlot();
  const Instant last_stall = world.client.Now() + 1s;
  StallOnceArchived(world, topic.id, ordering, last_stall);
  const std::chrono::seconds timeout = world.random().OneIn(2) ? 2s : 30s;
  world.client.Call<model::Errors>(ordering, [id = topic.id, timeout](broker::Broker& broker, auto answer) {
    broker.topics.DeleteTopics({{id}}, timeout, answer);
  });
  world.client.Poll(2 * kStallMax, [&] { return world.client.Now() > last_stall + kStallMax; });
  for (const metadata::Partition& partition : topic.partitions) {
    world.client.Await("an abandoned deletion leaves the topic frozen",
                       [&, end = world.ledger.AckedEnd(partition.group)] {
                         const metadata::ImagePtr image = world.cluster.NewestImage();
                         return image && (!image->FindTopic(topic.id) || world.ledger.AckedEnd(partition.group) > end);
                       });
  }
}

metadata::KeptTopicPtr DeleteAndKeep(World& world, const metadata::Topic& topic) {
  if (!world.random().OneIn(4)) DeleteAmidFaults(world, topic);
  if (world.random().OneIn(2)) CrashSoon(world, 100ms);
  metadata::KeptTopicPtr kept;
  world.client.Await("the deleted topic is not kept", [&] {
    DeleteTopic(world.client, topic.id);
    const metadata::ImagePtr image = world.cluster.NewestImage();
    if (const auto* const found = image ? image->kept_topics().Find(topic.id) : nullptr) kept = *found;
    return kept != nullptr;
  });
  for (const metadata::KeptPartition& partition : kept->partitions) {
    if (!partition.archived.complete) throw Violated{"the deletion has not waited for the last records"};
  }
  return kept;
}

// The sink is slow, so that the crashes meet the restore at any step.
metadata::TopicPtr RestoreAmidCrashes(World& world, const undelete::RestoreRequest& request) {
  world.weather = brokers::DrawWeather(world.random());
  world.scheduler.After(2s, [&world] { world.weather = brokers::Weather::kFine; });
  for (uint64_t crashes = world.random().Below(4); crashes > 0; --crashes) CrashSoon(world, 2s);
  const Instant calm = world.client.Now() + 2s;
  metadata::TopicPtr topic;
  world.client.Await("the topic is not restored", [&] {
    const metadata::ImagePtr image = world.cluster.NewestImage();
    topic = image ? image->FindTopic(request.as) : nullptr;
    if (topic) return !metadata::SettingsOf(topic->configs).restoring && world.client.Now() > calm;
    std::ignore = world.client.Administer<metadata::KeptTopicPtr>(
        world.client.AnySlot(), [&](broker::BrokerNode& node, auto answer) {
          broker::Command(node, &undelete::Service::Restore, request, answer);
        });
    return false;
  });
  return topic;
}

void Purge(World& world, const metadata::KeptTopic& kept) {
  const std::string prefix = archive::PartitionPrefix(world.cluster.life(0).cluster_id, kept.partitions.front().group);
  world.client.Await("a purged topic stays in the sink", [&] {
    std::ignore = world.client.Administer<metadata::KeptTopicPtr>(
        world.client.AnySlot(), [&](broker::BrokerNode& node, auto answer) {
          broker::Command(node, &undelete::Service::Purge, {kept.name}, answer);
        });
    return world.client.Poll(
        kSweepTime, [&] { return world.bucket.lower_bound(prefix) == world.bucket.lower_bound(prefix + "~"); });
  });
}

}  // namespace

void Undelete(World& world, Traffic& traffic) {
  const metadata::TopicPtr topic = CreateExtraTopic(world, 2, -1);
  traffic.Start();
  world.client.Sleep(world.random().Between(500ms, 3s));
  const model::PartitionRef first = world.ledger.partitions.at(topic->partitions.front().group).ref;
  const Offset half(world.ledger.AckedEnd(first.group).value / 2);
  if (world.Has(Feature::kDeleteRecords)) DeleteRecords(world, first, half);
  const Reader reader(world, topic->name, half);
  // The clients go on during the deletion, so the ledger expects every record that they were acknowledged up to it.
  const metadata::KeptTopicPtr kept = DeleteAndKeep(world, *topic);
  std::vector<Ledger::Partition> known;
  for (const metadata::Partition& partition : topic->partitions)
    known.push_back(std::move(world.ledger.partitions.extract(partition.group).mapped()));
  traffic.Finish();
  world.client.Sleep(kSweepTime);

  const std::string name = topic->name + (world.random().OneIn(2) ? "" : "-restored");
  const metadata::TopicPtr restored = RestoreAmidCrashes(world, {{topic->name}, name});
  for (size_t i = 0; i < known.size(); ++i) {
    known[i].ref = {restored->id, known[i].ref.partition, restored->partitions[i].group};
    known[i].topic = name;
    known[i].settled.clear();
    world.ledger.partitions.emplace(restored->partitions[i].group, std::move(known[i]));
  }
  if (name == topic->name) reader.ExpectToGoOn(kept->partitions.front().archived.end);
  Purge(world, *kept);
  traffic.RunFor(500ms);
  Audit(world);
  ForgetTopic(world, restored->id);
}

void LostPartition(World& world, Traffic& traffic) {
  const metadata::TopicPtr topic = CreateExtraTopic(world, 1, 1);
  // A move that began just before the loss would need the procedure for several replicas.
  const model::PartitionMove pin{topic->id, PartitionId(0), topic->partitions.front().replicas};
  world.client.Await("the partition is not pinned", [&] {
    const auto errors = world.client.Call<model::Errors>(
        0, [pin](broker::Broker& broker, auto answer) { broker.topics.ReassignPartitions({pin}, 1s, answer); });
    return errors && !errors->front();
  });
  traffic.RunFor(world.random().Between(500ms, 3s));
  const model::PartitionRef ref = world.ledger.partitions.at(topic->partitions.front().group).ref;
  const Reader reader(world, topic->name, world.ledger.AckedEnd(ref.group) + 100);
  Audit(world);
  AwaitArchived(world);
  world.client.AwaitSettled();
  const metadata::Partition lost = world.cluster.NewestImage()->FindTopic(topic->id)->partitions.front();
  const size_t slot = lost.replicas.front().value - 1;
  world.cluster.Kill(slot, brokers::Cluster::Loss::kPower, brokers::Cluster::kUntilStarted);
  world.cluster.Renew(slot);
  world.cluster.StartLater(slot, 10ms);
  world.client.Await("the partition is not recovered", [&] {
    const auto recovered = world.client.Administer<model::LeaderInfo>(slot, [&](broker::BrokerNode& node, auto answer) {
      broker::Command(node, &controller::ForcedRecovery::RecoverPartition, topic->name, PartitionId(0), true, answer);
    });
    const replica::Replica* const replica = world.client.ReplicaAt(slot, lost.group);
    return recovered.ok() || (replica != nullptr && replica->is_ready());
  });
  reader.ExpectToGoOn(AwaitEnd(world.client, ref));
  if (world.random().OneIn(2)) Restart(world, slot);
  world.ledger.partitions.at(lost.group).settled.clear();
  traffic.RunFor(500ms);
  AwaitArchived(world);
  Audit(world);
  ForgetTopic(world, topic->id);
}

}  // namespace chronik::sim::swarm
