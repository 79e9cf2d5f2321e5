// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/world.h"

#include <bit>
#include <memory>

#include "features/policies/policy_service.h"
#include "features/validators/validator_service.h"
#include "tests/simulation/brokers/archive.h"

namespace chronik::sim::swarm {
namespace {

std::string Enlarged(std::string shape, size_t nodes) {
  for (size_t i = 0; shape.size() > 1 && shape.size() < nodes; ++i) shape += shape[i];
  return shape;
}

}  // namespace

World::World(uint64_t seed, std::optional<Features> given, size_t nodes)
    : scheduler(seed),
      features(given.value_or(DrawFeatures(random()))),
      shape(Enlarged(DrawShape(), nodes)),
      sinks(shape.size(), Has(Feature::kArchive) ? &bucket : nullptr),
      cluster(scheduler, shape.size(), true),
      upgrade(cluster, Has(Feature::kVersions) ? metadata::kOldestClusterVersion : metadata::kNewestClusterVersion),
      ledger({.wrong_clocks = Has(Feature::kClocks),
              .archive_paused = Has(Feature::kMissingSink),
              .scarce_space = Has(Feature::kFullDisk) || Has(Feature::kSinkOutage) || Has(Feature::kStoreFaults) ||
                              Has(Feature::kTightStores) || Has(Feature::kLastingFault),
              .late_segments = Has(Feature::kLostPartition)}) {
  if (Has(Feature::kDatacenters)) {
    using Mode = metadata::ReplicationMode;
    datacenters.emplace(cluster, shape, Has(Feature::kFailover) || random().OneIn(2) ? Mode::kAsync : Mode::kSync,
                        false);
  }
  Configure(cluster, [this](size_t slot) { return sinks[slot]; });
  Housekeep();
  if (!Has(Feature::kStores)) return;
  DrawVolumes();
  RepairStores();
}

void World::DrawVolumes() {
  for (size_t slot = 0; slot < cluster.size(); ++slot) {
    cluster.disk(slot).volumes()[brokers::kDataDirectory].bytes = random().Between(200, 600) << 20;
    for (const char* const name : {"a", "b"})
      cluster.disk(slot).volumes()[brokers::DirectoryOfStore(name)].bytes = random().Between(200, 600) << 20;
  }
}

// A partition survives the loss of a disk only with three voters.
std::string World::DrawShape() {
  if (Has(Feature::kOneNode)) return "a";
  if (!Has(Feature::kDatacenters)) return Has(Feature::kDecommission) || random().OneIn(3) ? "aaaa" : "aaa";
  const bool loses_disks = Has(Feature::kReplaceDisk) || Has(Feature::kCorruptDisk) || Has(Feature::kBadSector) ||
                           Has(Feature::kOldCopy) || Has(Feature::kStoreFaults) || Has(Feature::kTightStores);
  return loses_disks || Has(Feature::kDecommission) ? "aabbcc" : "aabb";
}

void World::Configure(brokers::Cluster& machines, const std::function<Bucket*(size_t slot)>& sink_of) {
  machines.AddServices([this](broker::BrokerNode& node) {
    if (!Has(Feature::kRules)) return;
    node.AddService<validators::ValidatorService>(
        std::map<std::string, validators::Validator*>{{"steady", &rules}, {"moody", &rules}});
    node.AddService<policies::PolicyService>(&rules);
  });
  machines.SetStandalone(machines.size() == 1);
  machines.ExpectDisturbances();
  machines.SetTrafficFloor(2000);
  machines.UseSource([this](Executor& home) { return source.Open(home); });
  if (Has(Feature::kStores)) machines.SetOtherStores({{"a", "fast"}, {"b", "fast"}});
  // The reserve for full disks is a share of a journal file, and has to hold more than a few frames.
  if (Has(Feature::kSinkOutage)) machines.SetStoreOptions({{"journal_file_size", 2 << 20}, {"segment_size", 16 << 10}});
  machines.AdjustSettings([this, sink_of](model::Settings& settings) {
    if (sink_of(settings.node_id.value - 1) != nullptr) brokers::Archive::Adjust(settings);
    Adjust(settings);
  });
  machines.UseSink([this, sink_of](size_t slot) -> std::unique_ptr<sink::TestSink> {
    if (sink_of(slot) == nullptr) return nullptr;
    return std::make_unique<sink::TestSink>(
        *sink_of(slot), [this](Duration delay, Task task) { scheduler.After(delay, std::move(task)); },
        [this](sink::TestSink::Call call, const std::string& key) {
          const bool fails = !failing_prefix.empty() && key.starts_with(failing_prefix);
          return DrawFate(fails ? brokers::Weather::kDown : weather, call, random());
        });
  });
}

void World::Adjust(model::Settings& settings) const {
  using Mode = model::BalancerOptions::Mode;
  settings.highest_cluster_version = upgrade.HighestAt(settings.node_id.value - 1);
  settings.raise_two_replicas = std::popcount(features) % 3 == 0;
  settings.default_replication_factor = !settings.clustered() ? 1 : settings.raise_two_replicas ? 2 : 3;
  settings.offsets_topic_partitions = settings.transactions_topic_partitions = 1;
  settings.retention_check_interval = 700ms;
  settings.cleaner_backoff = 300ms;
  settings.archive.delete_delay = 2s;
  settings.archive.lease_interval = 500ms;
  if (Has(Feature::kUndelete) && settings.archive.enabled) settings.archive.keep_deleted = 1h;
  // Chunks are then small for their limit, and so are merged.
  if (std::popcount(features) % 2 == 0) settings.archive.chunk_bytes = 256 << 10;
  // A chunk costs three frames of the journal, and has to free more than that.
  if (Has(Feature::kSinkOutage)) settings.archive.chunk_bytes = 4 << 20;
  settings.balancer = {.mode = Has(Feature::kBalancer) ? Mode::kFull : Mode::kLeaders,
                       .delay = 500ms,
                       .dead_node_timeout = 2s,
                       .max_moves = 2,
                       .traffic_window = 4s};
  if (Has(Feature::kBalancer)) settings.rack = std::to_string(settings.node_id.value / 2);
  if (datacenters && settings.clustered()) datacenters->Adjust(settings);
}

// Nothing but a scene takes a store's data, so any other verdict on its label is a false alarm.
void World::RepairStores() {
  scheduler.After(500ms, [this] { RepairStores(); });
  // Producers alone never fill a volume.
  for (size_t slot = 0; slot < cluster.size(); ++slot) {
    for (const auto& [directory, volume] : cluster.disk(slot).volumes()) {
      if (volume.refusals > 0)
        cluster.Violate("copies have filled " + directory + " of broker " + std::to_string(slot + 1));
    }
  }
  for (size_t slot = 0; slot < cluster.size() && repairs_stores; ++slot) {
    brokers::Node* const node = cluster.serving(slot);
    if (node == nullptr) continue;
    node->broker().admin().DescribeStores([this, slot, boot = node->boot()](const model::StoreReports& stores) {
      scheduler.After(1ms, [=, this] {
        for (const model::StoreReport& store : stores) {
          if (!repairs_stores || cluster.node(slot) == nullptr || cluster.node(slot)->boot() != boot) return;
          if (store.state == model::StoreState::kFailed) cluster.Kill(slot, brokers::Cluster::Loss::kProcess, 50ms);
          if (store.state > model::StoreState::kFailed)
            cluster.Violate("a sound store is " + std::string(NameOf(store.state)));
        }
      });
    });
  }
}

void World::Housekeep() {
  cluster.Housekeep();
  for (brokers::Cluster& other : other_clusters_) other.Housekeep();
  scheduler.After(100ms, [this] { Housekeep(); });
}

std::vector<model::PartitionRef> World::Partitions() const {
  std::vector<model::PartitionRef> refs;
  for (const auto& [group, partition] : ledger.partitions) refs.push_back(partition.ref);
  return refs;
}

model::PartitionRef World::AnyPartition() { return Partitions()[random().Below(ledger.partitions.size())]; }

Client& World::AddCluster(size_t nodes, Bucket& sink) {
  Configure(other_clusters_.emplace_back(scheduler, nodes, true), [&sink](size_t) { return &sink; });
  return other_clients_.emplace_back(other_clusters_.back());
}

void World::Stop() {
  cluster.Stop();
  for (brokers::Cluster& other : other_clusters_) other.Stop();
}

}  // namespace chronik::sim::swarm
