// SPDX-License-Identifier: Apache-2.0
// Scenes with a fault that lasts.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "features/archive/service.h"
#include "tests/simulation/brokers/entry_counter.h"
#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/scenes.h"

namespace chronik::sim::swarm {
namespace {

// Returns whether there was such a segment.
bool FlipBitInSegment(World& world, size_t slot, const std::string& directory) {
  chronik_log_wal::FaultyDisk& disk = world.cluster.disk(slot).inner();
  std::vector<std::string> files = disk.Files(directory);
  std::erase_if(files, [&](const std::string& path) { return !path.ends_with(".log") || disk.Content(path).empty(); });
  if (files.empty()) return false;
  const std::string& path = files[world.random().Below(files.size())];
  disk.FlipBit(path, world.random().Below(disk.Content(path).size()));
  return true;
}

uint64_t BytesInJournals(chronik_log_wal::FaultyDisk& disk) {
  uint64_t bytes = 0;
  for (const std::string& path : disk.Files("/data")) bytes += path.contains("/journal/") ? disk.BytesUsed(path) : 0;
  return bytes;
}

// No other replica has the records, so the topic is deleted. All other topics must not notice.
void CorruptOnlyCopy(World& world, Traffic& traffic) {
  const model::PartitionRef ref = world.Partitions()[1];
  while (!FlipBitInSegment(world, 0, "/groups/" + std::to_string(ref.group.value) + "-")) traffic.RunFor(1s);
  ForgetTopic(world, ref.topic);
  Restart(world, 0);
  if (!world.Has(Feature::kUndelete)) return;
  // The archive cannot keep the corrupt records, so only an operator who accepts that can delete them.
  world.client.Await("a topic is not deleted, although the loss is accepted", [&] {
    const metadata::ImagePtr image = world.cluster.NewestImage();
    const metadata::TopicPtr topic = image ? image->FindTopic(ref.topic) : nullptr;
    if (!topic) return image != nullptr;
    std::ignore = world.client.Administer<void>(0, [&](broker::BrokerNode& node, auto answer) {
      broker::Command(node, &undelete::Service::DeleteAcceptingLoss, topic->name, std::string(), answer);
    });
    return false;
  });
}

// Many tiered partitions, each of which may fill the response, stand before one with local records.
void CheckFetchBesideOutage(World& world) {
  const model::PartitionRef live = world.Partitions().front();
  const size_t slot = world.client.LeaderOf(live.group);
  const replica::Replica* const replica = world.client.ReplicaAt(slot, live.group);
  if (replica == nullptr) return;
  model::FetchRequest request;
  request.max_wait = 0ms;
  request.max_bytes = 1 << 20;
  for (int round = 0; round < 8; ++round) {
    for (const auto& [group, partition] : world.ledger.partitions) {
      const archive::Manifest* const manifest = world.cluster.node(slot)->broker().manifest(group);
      if (partition.topic == kTieredTopic && manifest != nullptr)
        request.items.push_back({partition.ref, manifest->start});
    }
  }
  request.items.push_back({live, replica->first_offset()});
  const Instant begun = world.client.Now();
  if (!world.client.Fetch(slot, request) || world.client.Now() - begun > 1s)
    throw Violated{"a Fetch waits for the sink more than once"};
}

}  // namespace

void LongAbsence(World& world, Traffic& traffic) {
  const size_t slot = world.client.AnySlot();
  traffic.Start();
  traffic.Repeat(1s, [&world] { Operate(world); });
  world.client.Sleep(500ms);
  const Duration absence = world.random().Between(3s, 6s);
  world.random().OneIn(2) ? world.cluster.Kill(slot, brokers::Cluster::Loss::kPower, absence)
                          : world.cluster.node(slot)->process().Pause(absence);
  world.client.Sleep(absence);
  traffic.Finish();
}

// Messages take many heartbeats, but none is lost.
void SlowReturn(World& world, Traffic& traffic) {
  brokers::Cluster& cluster = world.cluster;
  const size_t slot = world.client.AnySlot();
  traffic.Start();
  cluster.Kill(slot, brokers::Cluster::Loss::kProcess, 1500ms);
  world.client.Sleep(1400ms);
  const brokers::EntryCounter entries(cluster.network(), NodeId(slot + 1));
  cluster.network().downlink(slot).SetRate(world.random().Between(30'000, 300'000));
  cluster.disk(slot).bandwidth().SetRate(world.random().Between(2'000'000, 20'000'000));
  world.client.Sleep(3s);
  cluster.network().downlink(slot).SetRate(0);
  cluster.disk(slot).bandwidth().SetRate(0);
  traffic.Finish();
  if (entries.repeated_bytes() > entries.distinct_bytes() / 10) {
    throw Violated{"catch-up has sent " + std::to_string(entries.repeated_bytes()) + " of " +
                   std::to_string(entries.distinct_bytes()) + " bytes again"};
  }
}

void CorruptDisk(World& world, Traffic& traffic) {
  if (world.Has(Feature::kOneNode)) return CorruptOnlyCopy(world, traffic);
  const size_t slot = world.client.AnySlot();
  traffic.Start();
  for (int flips = 0; flips < 6; ++flips) {
    FlipBitInSegment(world, slot, "/groups/");
    if (world.random().OneIn(4)) Restart(world, slot);
    world.client.Sleep(300ms);
  }
  traffic.Finish();
}

// The disks differ in size, and stay so small until the tiered topic takes records again.
void SinkOutage(World& world, Traffic& traffic) {
  brokers::Cluster& cluster = world.cluster;
  world.client.Await("tiering is refused", [&] { return EnableTiering(world, kTieredTopic); });
  AwaitArchived(world);
  world.weather = brokers::Weather::kDown;
  CheckFetchBesideOutage(world);
  std::vector<uint64_t> journal_bytes;
  for (size_t slot = 0; slot < cluster.size(); ++slot) {
    SimDisk& disk = cluster.disk(slot);
    disk.settings().limit_bytes = disk.BytesUsed() + world.random().Between(600'000, 1'200'000);
    journal_bytes.push_back(BytesInJournals(disk.inner()));
  }
  traffic.Start(kTieredTopic);
  const Instant end = world.client.Now() + 30s;  // retention may keep the disks from filling
  for (uint64_t acked = 0; std::exchange(acked, world.acked) < world.acked && world.client.Now() < end;)
    world.client.Sleep(3s);
  world.weather = brokers::Weather::kFine;
  // A store gives up its journal only when it lacks room itself, and one journal can outgrow all of this disk's room.
  for (size_t slot = 0; slot < cluster.size() && world.Has(Feature::kStores); ++slot) {
    SimDisk& disk = cluster.disk(slot);
    disk.settings().limit_bytes += std::max(BytesInJournals(disk.inner()), journal_bytes[slot]) - journal_bytes[slot];
  }
  traffic.Finish();
  for (size_t slot = 0; slot < cluster.size(); ++slot) cluster.disk(slot).settings().limit_bytes = 0;
  // Later scenes would spend their time on reading all this again.
  for (const auto& [group, partition] : world.ledger.partitions) {
    if (partition.topic != kTieredTopic) continue;
    const Offset acked = world.ledger.AckedEnd(group);
    world.client.Await("the tiered topic cannot be read", [&] {
      return CheckReplica(world, world.client, world.client.LeaderOf(group), partition.ref) >= acked;
    });
    DeleteRecords(world, partition.ref, acked - 20);
  }
}

}  // namespace chronik::sim::swarm
