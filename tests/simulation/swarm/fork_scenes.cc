// SPDX-License-Identifier: Apache-2.0
// Scenes in which a cluster's history forks: a copy of it runs, or an operator goes on with older replicas. Records
// that only the abandoned branch has are then not served, but they must stay in the sink.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/reader.h"
#include "tests/simulation/swarm/scenes.h"
#include "tests/simulation/swarm/scratch_topic.h"

namespace chronik::sim::swarm {
namespace {

using Disks = std::vector<std::shared_ptr<chronik_log_wal::FaultyDisk>>;

constexpr int kMissedRecords = 3;
constexpr const char* kMissedValue = "only the archive has this";

void PowerOff(World& world, size_t slot) {
  world.cluster.Kill(slot, brokers::Cluster::Loss::kPower, brokers::Cluster::kUntilStarted);
}

Disks CopyDisks(World& world, bool stopped) {
  Disks disks;
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    if (stopped) world.cluster.Kill(slot, brokers::Cluster::Loss::kProcess, 50ms);
    disks.push_back(world.cluster.disk(slot).inner().Copy());
  }
  world.client.AwaitSettled();
  return disks;
}

void StartOn(brokers::Cluster& cluster, const Disks& disks) {
  for (size_t slot = 0; slot < disks.size(); ++slot) {
    cluster.Restore(slot, disks[slot]);
    cluster.StartLater(slot, 10ms);
  }
}

// Lets the nodes that run write a branch, and ends them. The ledger goes back to the fork, except that retention in the
// branch stays in effect. Returns the keys of the branch's chunks.
std::vector<std::string> AbandonBranch(World& world, Traffic& traffic) {
  const std::string cluster_id = world.cluster.life(0).cluster_id;
  Ledger at_fork = world.ledger;
  traffic.Start();
  world.client.Sleep(world.random().Between(1s, 4s));
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) PowerOff(world, slot);
  traffic.Abandon();
  world.client.Sleep(100ms);
  std::vector<std::string> chunks;
  for (auto& [group, partition] : at_fork.partitions) {
    const archive::Manifest manifest = PublishedManifest(world.bucket, cluster_id, group);
    partition.deleted_before = std::max(partition.deleted_before, manifest.start);
    const auto& log = world.ledger.partitions.at(group).log;
    const auto& shared = partition.records;
    const auto first_new = std::ranges::find_if(log, [&](const auto& at) { return !shared.contains(at.second); });
    if (first_new == log.end()) continue;
    for (const archive::Chunk& chunk : manifest.From(first_new->first))
      chunks.push_back(archive::ChunkKey(cluster_id, group, chunk));
  }
  world.ledger = std::move(at_fork);
  world.cluster.ForgetImages();
  return chunks;
}

void ExpectSetAside(World& world, Traffic& traffic, const std::vector<std::string>& chunks) {
  SkipLostChunks(world);
  traffic.RunFor(1s);
  world.client.Sleep(kSweepTime);
  for (const std::string& key : chunks) {
    if (!world.bucket.contains(key)) throw Violated{"the only copy of acknowledged records was deleted: " + key};
  }
}

void AwaitRenewal(World& world) {
  if (!world.Has(Feature::kArchive)) return;
  const auto renewals = [&] { return world.cluster.NewestImage()->archive_lease().renewals; };
  world.client.Await("the lease is not renewed", [&, before = renewals()] { return renewals() > before + 1; });
}

void TakeOver(World& world) {
  if (!world.Has(Feature::kArchive)) return;
  FinishUpgrade(world);
  world.client.Await("the take-over fails", [&] {
    const auto take_over = [](broker::BrokerNode& node, auto answer) {
      broker::Command(node, &controller::Controller::TakeOverArchive, answer);
    };
    return world.client.Administer<void>(world.client.AnySlot(), take_over).ok();
  });
}

// Someone who rehearses on the copy deletes topics and records.
void DeleteOn(Client& copy, const std::vector<model::PartitionRef>& partitions) {
  for (const model::PartitionRef& ref : partitions) {
    if (copy.random().OneIn(3)) DeleteTopic(copy, ref.topic);
    copy.Call<std::vector<model::DeleteRecordsOutcome>>(
        copy.LeaderOf(ref.group),
        [ref](broker::Broker& broker, auto answer) { broker.data.DeleteRecords({{ref, model::kAllRecords}}, answer); });
  }
}

void ReplaceAllBut(World& world, const std::function<bool(size_t)>& survives) {
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    if (survives(slot)) continue;
    world.cluster.Renew(slot);
    world.cluster.StartLater(slot, 10ms);
  }
}

// Gives node 1 a replica of every partition. Returns them by topic name and number.
std::vector<std::pair<std::string, PartitionId>> GatherOnFirstNode(World& world) {
  std::vector<std::pair<std::string, PartitionId>> names;
  std::vector<model::PartitionMove> moves;
  world.cluster.NewestImage()->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      names.emplace_back(topic->name, PartitionId(i));
      moves.push_back({topic->id, PartitionId(i), std::vector{NodeId(1), NodeId(2), NodeId(3)}});
    }
  });
  world.client.Await("the partitions are not reassigned", [&] {
    const Status paused = world.client.Administer<void>(0, [](broker::BrokerNode& node, auto answer) {
      broker::Command(node, &balancer::Balancer::SetPaused, true, 1s, answer);
    });
    const auto errors = world.client.Call<model::Errors>(
        0, [moves](broker::Broker& broker, auto answer) { broker.topics.ReassignPartitions(moves, 2s, answer); });
    return paused.ok() && errors && std::ranges::none_of(*errors, [](const auto& error) { return error.has_value(); });
  });
  world.client.AwaitSettled();
  return names;
}

// Returns how many records the archive has then. A write that has timed out may be among them.
size_t WriteToArchive(World& world, const ScratchTopic& topic) {
  for (int i = 0; i < kMissedRecords; ++i)
    world.client.Await("a record is refused", [&] { return topic.Write(topic.Leader(), "key", kMissedValue); });
  const std::string cluster_id = world.cluster.life(0).cluster_id;
  Offset end;
  world.client.Await("the records are not archived", [&] {
    end = PublishedManifest(world.bucket, cluster_id, topic.ref().group).end.offset;
    return end == AwaitEnd(world.client, topic.ref());
  });
  return static_cast<size_t>(end.value);
}

}  // namespace

// Without a lease, a copy is recognized only by what the original has archived since. A young one is started before the
// original has renewed the lease, and may upload for a moment. The original then has to take its archive back.
void SecondCopy(World& world, Traffic& traffic) {
  const bool young = world.Has(Feature::kArchive) && world.random().OneIn(3);
  AwaitRenewal(world);
  const Disks disks = CopyDisks(world, !young && world.random().OneIn(2));
  if (!young) {
    if (!world.Has(Feature::kArchive) || world.random().OneIn(2)) traffic.RunFor(1s);
    AwaitArchived(world);
    AwaitRenewal(world);
  }
  Client& copy = world.AddCluster(disks.size(), world.bucket);
  StartOn(copy.cluster(), disks);
  copy.AwaitSettled();
  if (world.Has(Feature::kArchive)) DeleteOn(copy, world.Partitions());
  world.client.Sleep(kSweepTime);
  copy.cluster().Stop();
  if (young || !world.Has(Feature::kArchive)) TakeOver(world);
}

// As the manual says: the operator keeps the backup, and takes the archive over.
void BackToBackup(World& world, Traffic& traffic) {
  const Disks disks = CopyDisks(world, world.random().OneIn(2));
  AwaitRenewal(world);
  const std::vector<std::string> chunks = AbandonBranch(world, traffic);
  StartOn(world.cluster, disks);
  world.client.AwaitSettled();
  if (world.random().OneIn(2)) ExpectSetAside(world, traffic, chunks);
  TakeOver(world);
  ExpectSetAside(world, traffic, chunks);
}

// The ledger's partitions go on from the survivor. One that the survivor has missed goes on from the archive.
void ForcedRecovery(World& world, Traffic& traffic) {
  const ScratchTopic missed(world, {});
  const Reader reader(world, missed.name(), Offset(kMissedRecords + 100));
  const auto partitions = GatherOnFirstNode(world);
  PowerOff(world, 0);
  const size_t archived = world.Has(Feature::kArchive) ? WriteToArchive(world, missed) : 0;
  const std::vector<std::string> chunks = AbandonBranch(world, traffic);
  world.cluster.StartLater(0, 10ms);
  const auto recover = [&](const auto& ask) {
    world.client.Await("the forced recovery fails",
                       [&] { return world.client.Administer<model::LeaderInfo>(0, ask).ok(); });
  };
  recover([](broker::BrokerNode& node, auto answer) {
    broker::Command(node, &controller::ForcedRecovery::RecoverMetadata, true, answer);
  });
  for (const auto& name : partitions)
    recover([&](broker::BrokerNode& node, auto answer) {
      const auto command = name.first == missed.name() ? &controller::ForcedRecovery::RecoverLongestCopy
                                                       : &controller::ForcedRecovery::RecoverPartition;
      broker::Command(node, command, name.first, name.second, true, answer);
    });
  ReplaceAllBut(world, [](size_t slot) { return slot == 0; });
  if (missed.Count(kMissedValue) != archived) throw Violated{"the recovery lacks records that the archive has"};
  reader.ExpectToGoOn(AwaitEnd(world.client, missed.ref()));
  ExpectSetAside(world, traffic, chunks);
}

void Failover(World& world, Traffic& traffic) {
  const std::string lost = world.cluster.NewestImage()->primary_datacenter();
  const auto survives = [&](size_t slot) { return world.datacenters->Of(slot) != lost; };
  const ScratchTopic read(world, {});
  const Reader reader(world, read.name(), Offset(100));
  std::vector<size_t> survivors;
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    if (survives(slot)) PowerOff(world, survivors.emplace_back(slot));
  }
  const std::vector<std::string> chunks = AbandonBranch(world, traffic);
  for (const size_t slot : survivors) world.cluster.StartLater(slot, 10ms);
  world.client.Sleep(3s);  // until they are connected
  world.client.Await("the failover fails", [&] {
    const auto fail_over = [](broker::BrokerNode& node, auto answer) {
      broker::Command(node, &datacenters::Datacenters::FailOver, true, 2500ms, answer);
    };
    const auto outcome = world.client.Administer<model::FailoverReport>(survivors.front(), fail_over);
    // A node that had only just joined does not know its datacenter yet.
    if (!outcome.ok() && outcome.error().message.ends_with("in no datacenter")) survivors.front() = survivors.back();
    return outcome.ok();
  });
  ReplaceAllBut(world, survives);
  reader.ExpectToGoOn(AwaitEnd(world.client, read.ref()));
  ExpectSetAside(world, traffic, chunks);
}

}  // namespace chronik::sim::swarm
