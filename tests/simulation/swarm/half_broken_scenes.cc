// SPDX-License-Identifier: Apache-2.0
// Scenes with a node that is between working and dead.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/scenes.h"
#include "tests/simulation/swarm/scratch_topic.h"

namespace chronik::sim::swarm {
namespace {

void CutLink(World& world, size_t a, size_t b) {
  world.cluster.network().Cut(a, b, true);
  world.cluster.network().Cut(b, a, true);
}

void CutAllLinks(World& world, size_t slot) {
  for (size_t other = 0; other < world.cluster.size(); ++other) {
    if (other != slot) CutLink(world, slot, other);
  }
}

size_t AnyOtherSlot(World& world, size_t slot) {
  return (slot + 1 + world.random().Below(world.cluster.size() - 1)) % world.cluster.size();
}

// A retention is raised while the leader may not hear of it, and then takes records that the old one would delete.
void RaiseRetention(World& world, const ScratchTopic& topic, size_t leader) {
  topic.Configure("retention.ms", "-1", leader);
  const bool written = topic.Write(leader, "key", "kept");
  world.client.Sleep(4s);
  world.cluster.network().Heal();
  if (written && topic.Count("kept") != 1) throw Violated{"a record is deleted by a retention that was replaced"};
}

const ScratchTopic::Configs& ShortRetention() {
  static const ScratchTopic::Configs configs{{"retention.ms", "1000"}, {"segment.ms", "1000"}};
  return configs;
}

// No relay helps here, and the only replica goes on leading.
void IsolateOnlyReplica(World& world) {
  const ScratchTopic topic(world, ShortRetention(), 1);
  const size_t leader = topic.Leader();
  CutAllLinks(world, leader);
  RaiseRetention(world, topic, leader);
}

bool LeadsWithFastMajority(World& world, size_t slot) {
  const metadata::ImagePtr image = world.cluster.NewestImage();
  return std::ranges::any_of(world.Partitions(), [&](const model::PartitionRef& ref) {
    const replica::Replica* const replica = world.client.ReplicaAt(slot, ref.group);
    return replica != nullptr && replica->is_ready() &&
           image->FindTopic(ref.topic)->partitions[ref.partition.value].Voters().size() > 2;
  });
}

}  // namespace

void BrokenLink(World& world, Traffic& traffic) {
  if (!world.datacenters && world.random().OneIn(2)) return IsolateOnlyReplica(world);
  const ScratchTopic topic(world, ShortRetention());
  const size_t controller = world.client.LeaderOf(kMetaGroup);
  const size_t leader = topic.Leader();
  const size_t cut_off = leader != controller ? leader : AnyOtherSlot(world, controller);
  traffic.Start();
  CutLink(world, controller, cut_off);
  world.client.Sleep(world.random().Between(0s, 3s));
  if (world.random().OneIn(3)) Restart(world, cut_off);
  topic.Configure("segment.ms", "1001", cut_off);
  const auto has_it = [&, version = world.cluster.NewestImage()->version()] {
    brokers::Node* const node = world.cluster.serving(cut_off);
    return node == nullptr || node->broker().on(ShardId(0)).cluster.image()->version() >= version;
  };
  if (!world.client.Poll(10s, has_it)) throw Violated{"a node with one broken link misses a change of the metadata"};
  RaiseRetention(world, topic, topic.Leader());
  traffic.Finish();
}

void ClockAhead(World& world, Traffic& /*traffic*/) {
  const ScratchTopic topic(world, {{"retention.ms", "600000"}, {"segment.ms", "1000"}});
  const size_t leader = topic.Leader();
  if (!topic.Write(leader, "key", "young")) return;
  brokers::Node* const node = world.cluster.node(leader);
  const auto boot = node->boot();
  node->process().JumpWall(1h);
  world.client.Sleep(3s);
  if (brokers::Node* const same = world.cluster.node(leader); same != nullptr && same->boot() == boot)
    same->process().JumpWall(-1h);
  if (topic.Count("young") != 1) throw Violated{"a record is deleted by a clock that is ahead"};
}

// Only synced writes wait for a slow disk, and so only they can expose it.
void SlowDisk(World& world, Traffic& traffic) {
  const auto set_durability = [&](const char* durability) {
    if (!world.Has(Feature::kReplicated)) return;
    for (const auto& [group, partition] : std::map(world.ledger.partitions))
      world.client.Await("durability is refused", [&] { return SetDurability(world, partition.topic, durability); });
  };
  set_durability("synced");
  const size_t slot = world.client.LeaderOf(world.AnyPartition().group);
  Duration& sync = world.cluster.disk(slot).settings().sync;
  const Duration usual = std::exchange(sync, world.random().Between(200ms, 400ms));
  traffic.StartProbers();
  if (!world.client.Poll(30s, [&] { return !LeadsWithFastMajority(world, slot); }))
    throw Violated{"broker " + std::to_string(slot + 1) + " keeps its leaderships on a slow disk"};
  sync = usual;
  traffic.Finish();
  set_durability("replicated");
}

// Nothing crashes, so whatever the client takes for delivered has to be there.
void ShortStall(World& world, Traffic& /*traffic*/) {
  constexpr auto kStall = 2500ms;
  const ScratchTopic topic(world, {});
  const size_t leader = topic.Leader();
  const Instant end = world.client.Now() + kStall;
  const bool pauses = world.random().OneIn(2);
  if (!pauses) CutAllLinks(world, leader);
  std::vector<std::pair<model::Acks, ScratchTopic::Outcome>> sent;
  for (int i = 0; i < 6; ++i) {
    if (pauses && i == 3) world.cluster.node(leader)->process().Pause(kStall);
    const model::Acks acks = i % 2 == 0 ? model::Acks::kNone : model::Acks::kLeader;
    sent.emplace_back(acks, topic.Send(leader, "key", "record " + std::to_string(i), acks));
  }
  world.client.Poll(kStall, [&] { return world.client.Now() >= end; });
  world.cluster.network().Heal();
  for (size_t i = 0; i < sent.size(); ++i) {
    const auto& [acks, outcome] = sent[i];
    world.client.Await("a write is not answered after a stall", [&] { return outcome->has_value(); });
    const bool delivered = acks == model::Acks::kNone || !(*outcome)->error;
    const std::string record = "record " + std::to_string(i);
    // With distant followers, these writes are answered before they are committed and can be read.
    if (delivered) world.client.Poll(3s, [&] { return topic.Count(record) > 0; });
    const size_t copies = topic.Count(record);
    if (copies > 1 || (delivered && copies == 0)) {
      throw Violated{"after a stall, a record with acks=" + std::to_string(static_cast<int>(acks)) + " is there " +
                     std::to_string(copies) + " times"};
    }
  }
}

// The entry has to be repaired long before its replica would be copied anew.
void BadSector(World& world, Traffic& traffic) {
  const model::PartitionRef ref = world.Partitions().front();
  const size_t slot = world.client.LeaderOf(ref.group);
  chronik_log_wal::FaultyDisk& disk = world.cluster.disk(slot).inner();
  std::vector<std::string> files;
  for (int round = 0; round < 10 && files.empty(); ++round) {
    traffic.RunFor(1s);
    files = disk.Files("/groups/" + std::to_string(ref.group.value) + "-");
    std::erase_if(files,
                  [&](const std::string& path) { return !path.ends_with(".log") || disk.Content(path).empty(); });
  }
  if (files.empty()) return;
  const std::string& path = files[world.random().Below(files.size())];
  disk.FailBlock(path, world.random().Below(disk.Content(path).size()));
  // This empties its caches. After a kill the start itself would meet the sector, and the replica be copied anew.
  world.cluster.Shutdown(slot, 50ms);
  const auto is_readable = [&] {
    const replica::Replica* const replica = world.client.ReplicaAt(slot, ref.group);
    return replica == nullptr || (!replica->damaged() && CheckReplica(world, world.client, slot, ref).has_value());
  };
  world.client.Sleep(2s);
  if (!world.client.Poll(20s, is_readable)) throw Violated{"a bad sector is not repaired"};
}

// A consumer may read the value from the replica that returns, and has delete.retention.ms to get to the tombstone.
void ReturnWithDeletedValue(World& world, Traffic& /*traffic*/) {
  if (world.Has(Feature::kBalancer) || world.datacenters) return;  // the replica is replaced, or needed for a majority
  const ScratchTopic topic(world, {{"cleanup.policy", "compact"},
                                   {"delete.retention.ms", "3000"},
                                   {"max.compaction.lag.ms", "300"},
                                   {"segment.ms", "1000"}});
  const size_t leader = topic.Leader();
  const size_t away = topic.Holders().back().value - 1;
  if (away == leader || !topic.Write(leader, "victim", "value")) return;
  world.client.Sleep(100ms);
  world.cluster.Kill(away, brokers::Cluster::Loss::kProcess, 5s);
  const Instant back = world.client.Now() + 5s;
  const bool deleted = topic.Write(leader, "victim", std::nullopt) && topic.Write(leader, "last", "value");
  world.client.Poll(8s, [&] { return world.client.Now() >= back + 2500ms; });
  if (deleted && topic.Count("victim") == 0 && world.client.Now() < back + 3s)
    throw Violated{"a tombstone is gone although a replica has just served its value"};
}

}  // namespace chronik::sim::swarm
