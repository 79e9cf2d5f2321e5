// SPDX-License-Identifier: Apache-2.0
// Scenes in which the sink is not what the nodes expect, and the restore from it.

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <numeric>
#include "features/archive/restore/restore.h"
#include "kernel/archive/horizon.h"
#include "tests/simulation/brokers/identity.h"
#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/links.h"
#include "tests/simulation/swarm/operations.h"
#include "tests/simulation/swarm/queues.h"
#include "tests/simulation/swarm/scenes.h"

namespace chronik::sim::swarm {
namespace {

constexpr std::chrono::seconds kUploadLag{2};  // twice archive.max_delay

void RunWithSink(World& world, Traffic& traffic, const std::vector<size_t>& slots, Bucket* sink) {
  const auto reconfigure = [&](Bucket* bucket) {
    for (const size_t slot : slots) {
      world.sinks[slot] = bucket;
      Restart(world, slot);
    }
  };
  traffic.Start();
  reconfigure(sink);
  world.client.Sleep(500ms);
  for (const auto& [group, partition] : world.ledger.partitions) {
    broker::Command(world.cluster.node(slots.front())->broker(), &controller::LeadershipTransfers::Transfer,
                    partition.topic, partition.ref.partition, NodeId(slots.front() + 1), 1s, [](const auto&) {});
  }
  world.client.Sleep(kSweepTime);
  reconfigure(&world.bucket);
  traffic.Finish();
}

// As `chronikd --restore` does, on the node's control thread.
Status RestoreInto(World& world, log::LogStore& store, Executor& lane, model::Life& life) {
  sink::TestSink sink(
      world.other_bucket, [](Duration, Task task) { task(); },
      [](auto, const auto&) { return sink::TestSink::Fate{}; });
  restore::Catalog catalog(sink);
  CHRONIK_RETURN_IF_ERROR(catalog.Load());
  const auto image = catalog.ReadImage("");
  if (!image.ok()) return image.error();
  life = {.incarnation = life.incarnation,
          .generation = 0,
          .founders = {NodeId(1)},
          .established = true,
          .cluster_id = "restored",
          .cluster_version = (*image)->cluster_version()};
  return restore::Restore(catalog, **image,
                          {.store = store,
                           .lane = lane,
                           .node = NodeId(1),
                           .cluster_id = life.cluster_id,
                           .now = lane.WallNow(),
                           .on_restored = [](const auto&) {},
                           .on_progress = [](const auto&) { return Status(); },
                           .yield = [] { Scheduler::Sleep(1ms); },
                           .upload_lag = kUploadLag});
}

// The others go on for much longer than a sound cluster's uploads lag. It may be a coordinator's partition.
void FailUploadsOfOnePartition(World& world) {
  const metadata::ImagePtr image = world.cluster.NewestImage();
  std::vector<GroupId> groups;
  image->ForEachTopic([&groups](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) groups.push_back(partition.group);
  });
  world.failing_prefix = archive::PartitionPrefix(image->cluster_id(), groups[world.random().Below(groups.size())]);
  world.client.Sleep(5 * kUploadLag);
}

}  // namespace

void MissingSink(World& world, Traffic& traffic) {
  std::vector<size_t> slots(world.cluster.size());
  std::iota(slots.begin(), slots.end(), 0);
  if (world.random().OneIn(2)) slots = {world.client.AnySlot()};
  RunWithSink(world, traffic, slots, nullptr);
}

void OtherSink(World& world, Traffic& traffic) {
  world.other_bucket.clear();
  RunWithSink(world, traffic, {world.client.AnySlot()}, &world.other_bucket);
}

// The records that have left a disk are lost with the objects. All others have to be uploaded again.
void EmptiedSink(World& world, Traffic& traffic) {
  const bool all = world.random().OneIn(2);
  const bool idle = world.random().OneIn(2);
  // Records that are archived and still on a disk tempt a replica to drop their last copy, once local retention
  // returns.
  const bool kept =
      world.Has(Feature::kTiering) && world.random().OneIn(2) && KeepTieredRecordsOnDisk(world, kTieredTopic);
  if (kept) traffic.RunFor(1s);
  if (!idle) traffic.Start();
  world.client.Sleep(1s);
  std::erase_if(world.bucket, [&](const auto&) { return all || world.random().OneIn(4); });
  world.client.Sleep(200ms);  // for the truncations that have begun
  for (auto& [group, partition] : world.ledger.partitions) {
    for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
      if (const replica::Replica* const replica = world.client.ReplicaAt(slot, group))
        partition.deleted_before = std::max(partition.deleted_before, replica->first_offset());
    }
  }
  if (kept) EnableTiering(world, kTieredTopic);
  world.client.Sleep(2s);
  traffic.Finish();
  SkipLostChunks(world);
}

// The sink is copied at a random moment, while clients write.
void Restore(World& world, Traffic& traffic) {
  traffic.Start();
  world.client.Sleep(world.random().Between(0s, 3s));
  const bool has_horizon = world.cluster.NewestImage()->cluster_version() >= archive::kHorizonVersion;
  if (has_horizon && world.Has(Feature::kTransactions) && world.random().OneIn(2)) FailUploadsOfOnePartition(world);
  world.other_bucket = world.bucket;
  world.failing_prefix.clear();
  traffic.Finish();

  world.ledger.restored_transactions.clear();
  Client& restored = world.AddCluster(1, world.other_bucket);
  restored.cluster().BeforeStart([&](log::LogStore& store, Executor& lane, model::Life& life) {
    const Status status = RestoreInto(world, store, lane, life);
    if (!status.ok()) restored.cluster().Violate("the restore fails: " + status.error().message);
  });
  restored.cluster().Start();
  restored.AwaitSettled();
  const std::string cluster_id = world.cluster.NewestImage()->cluster_id();
  for (const model::PartitionRef& ref : world.Partitions()) {
    const Offset end = PublishedManifest(world.other_bucket, cluster_id, ref.group).end.offset;
    restored.Await("the restore lacks archived records of group " + std::to_string(ref.group.value),
                   [&] { return CheckReplica(world, restored, 0, ref, end) == end; });
  }
  if (world.Has(Feature::kGroups)) {
    const int64_t offset = CommittedOffset(restored, kConsumerGroup);
    if (offset < 0 || offset > AwaitHighWatermark(restored, world.Partitions().front()).value)
      throw Violated{"the restored group has offset " + std::to_string(offset)};
  }
  if (world.Has(Feature::kGroups)) AuditRestoredOffsets(world, restored);
  AuditRestoredQueues(world, restored);
  AuditRestoredLink(world, restored);
  restored.cluster().Stop();
}

}  // namespace chronik::sim::swarm
