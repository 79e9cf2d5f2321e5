// SPDX-License-Identifier: Apache-2.0
// Scenes on the line between a torn write and a damaged one: after the first a majority goes on, and after the second
// it must not vote the commit away.

#include <algorithm>
#include <string>
#include <vector>

#include "plugins/log_wal/format.h"
#include "tests/simulation/swarm/scenes.h"
#include "tests/simulation/swarm/scratch_topic.h"

namespace chronik::sim::swarm {
namespace {

using brokers::Cluster;
using chronik_log_wal::FaultyDisk;
using chronik_log_wal::kSectorBytes;

// The first group that has no leader although it can do without one voter, or nothing.
std::string FindLeaderless(World& world) {
  const metadata::ImagePtr image = world.cluster.NewestImage();
  if (!image) return "the metadata";
  std::string found;
  const auto check = [&](GroupId group, const std::string& name) {
    for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
      const replica::Replica* const replica = world.client.ReplicaAt(slot, group);
      if (replica != nullptr && replica->is_ready()) return;
    }
    if (found.empty()) found = name;
  };
  check(kMetaGroup, "the metadata");
  image->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      if (partition.Voters().size() >= 3) check(partition.group, "a partition of " + topic->name);
    }
  });
  return found;
}

// Ends some nodes while they sync a large commit. All but `away` return.
void StrikeInAWrite(World& world, const ScratchTopic& topic, Cluster::Loss loss, size_t away) {
  topic.Send(world.client.LeaderOf(topic.ref().group), "key", std::string(world.random().Between(10, 9000), 'v'),
             model::Acks::kAll);
  world.client.Sleep(world.random().Between(1ms, 10ms));
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    if (slot == away) {
      world.cluster.Kill(slot, loss, Cluster::kUntilStarted);
    } else if (!world.random().OneIn(3)) {
      world.cluster.Kill(slot, loss, world.random().Between(1ms, 500ms));
    }
  }
}

enum class Damage : uint8_t { kOneBit, kSomeBytes, kBlankSector };

// Only a receipt tells damage from a torn write where a sector is blank, or may hold a file's earlier use.
bool PassesForTorn(const FaultyDisk& disk, const std::string& value, Damage damage) {
  if (damage != Damage::kSomeBytes) return damage == Damage::kBlankSector;
  return std::ranges::any_of(disk.Files("/journal/j-"), [&](const std::string& path) {
    const std::string content = disk.Content(path);
    const size_t at = content.find(value);
    if (at == std::string::npos) return false;
    chronik_log_wal::FileHeader header;
    chronik_log_wal::DecodeFileHeader(AsBytes(content).data(), &header, &header.version);
    const size_t sector = at - (at % kSectorBytes);
    const bool is_beside_header = content.compare(sector, 4, "CHRF") == 0 && at + value.size() <= sector + kSectorBytes;
    return header.is_recycled && !is_beside_header;
  });
}

void DamageInJournals(FaultyDisk& disk, const std::string& value, Damage damage) {
  for (const std::string& path : disk.Files("/journal/j-")) {
    size_t at = disk.Content(path).find(value);
    if (at == std::string::npos) continue;
    if (damage == Damage::kBlankSector) {
      disk.Blank(path, at + kSectorBytes - (at % kSectorBytes), kSectorBytes);
      continue;
    }
    while (at % 64 != 32) ++at;
    for (size_t bit = 0; bit < (damage == Damage::kOneBit ? 1 : 20); ++bit) disk.FlipBit(path, at + bit);
  }
}

}  // namespace

// With durability=replicated a power cut can take acknowledged records, and their replicas then wait for the node.
void NodeStaysAway(World& world, Traffic& traffic) {
  const bool cuts_power = !world.Has(Feature::kReplicated) && !world.random().OneIn(3);
  const Cluster::Loss loss = cuts_power ? Cluster::Loss::kPower : Cluster::Loss::kProcess;
  const ScratchTopic topic(world, {{"durability", cuts_power ? "synced" : "replicated"}});
  const size_t away = world.client.AnySlot();
  const Duration usual_sync = world.cluster.disk(0).settings().sync;
  const auto set_sync = [&](Duration sync) {
    for (size_t slot = 0; slot < world.cluster.size(); ++slot) world.cluster.disk(slot).settings().sync = sync;
  };
  set_sync(10ms);
  traffic.Start();
  if (world.random().OneIn(2)) world.cluster.Kill(away, loss, Cluster::kUntilStarted);
  for (uint64_t strikes = world.random().Between(1, 4); strikes > 0; --strikes) {
    world.client.Sleep(world.random().Between(1ms, 3s));
    StrikeInAWrite(world, topic, loss, away);
  }
  set_sync(usual_sync);
  std::string what;
  world.client.Await(what, [&] {
    const std::string leaderless = FindLeaderless(world);
    what = leaderless + " has no leader, although only broker " + std::to_string(away + 1) + " is away";
    return leaderless.empty();
  });
  world.cluster.StartLater(away, 1ms);
  traffic.Finish();
}

// Two replicas have acknowledged a record. One comes back with damage in it, and meets the third, which lacks it.
void DamagedCommit(World& world, Traffic& /*traffic*/) {
  const ScratchTopic topic(world, {});
  const size_t leader = topic.Leader();
  std::vector<NodeId> followers = topic.Holders();
  std::erase(followers, NodeId(leader + 1));
  if (followers.size() != 2) return;
  const size_t damaged = followers[0].value - 1;
  const size_t lagging = followers[1].value - 1;
  const bool is_large = world.random().OneIn(2);
  const std::string value = "<" + std::string(is_large ? 1500 : 100, 'v') + ">";
  Damage damage = world.random().OneIn(4) ? Damage::kOneBit : Damage::kSomeBytes;
  if (is_large && world.random().OneIn(2)) damage = Damage::kBlankSector;
  world.cluster.Kill(lagging, Cluster::Loss::kProcess, Cluster::kUntilStarted);
  const bool acked = topic.Write(leader, "key", value);
  const bool loses_power = world.random().OneIn(2);  // and perhaps the journal's receipt
  world.cluster.Kill(leader, Cluster::Loss::kProcess, Cluster::kUntilStarted);
  FaultyDisk& disk = world.cluster.disk(damaged).inner();
  if (loses_power && PassesForTorn(disk, value, damage)) world.client.Sleep(200ms);  // for the sync of the receipt
  world.cluster.Kill(damaged, loses_power ? Cluster::Loss::kPower : Cluster::Loss::kProcess, Cluster::kUntilStarted);
  if (acked) DamageInJournals(disk, value, damage);
  for (const size_t slot : {damaged, lagging}) world.cluster.StartLater(slot, 1ms);
  world.client.Sleep(4s);
  world.cluster.StartLater(leader, 1ms);
  world.client.AwaitSettled();
  if (acked && topic.Count(value) != 1) throw Violated{"an acknowledged record is voted away beside an intact copy"};
}

}  // namespace chronik::sim::swarm
