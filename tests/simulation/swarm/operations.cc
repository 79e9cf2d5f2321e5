// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/operations.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "tests/simulation/swarm/audit.h"
#include "tests/simulation/swarm/traffic.h"

namespace chronik::sim::swarm {
namespace {

using Configs = std::map<std::string, std::string>;

bool Succeeded(const std::optional<model::Errors>& errors) { return errors && !errors->front(); }

// Adds the topic's new partitions to the ledger.
void Adopt(World& world, const std::string& name) {
  const metadata::ImagePtr image = world.cluster.NewestImage();
  const metadata::TopicPtr topic = image ? image->FindTopic(name) : nullptr;
  for (size_t i = 0; topic && i < topic->partitions.size(); ++i) {
    const model::PartitionRef ref{topic->id, PartitionId(static_cast<int32_t>(i)), topic->partitions[i].group};
    Ledger::Partition& added =
        world.ledger.partitions.try_emplace(ref.group, Ledger::Partition{ref, name}).first->second;
    const Ledger::Partition& first = world.ledger.partitions.at(topic->partitions.front().group);
    added.compacted = first.compacted;
    added.expires_by_size = first.expires_by_size;
    added.expires_by_age = first.expires_by_age;
    added.deletes_tier = first.deletes_tier;
    added.other_steps = first.other_steps;
  }
}

bool CreateTopic(World& world, const std::string& name, int32_t partitions, int16_t replicas = -1) {
  const auto outcomes = world.client.Call<std::vector<model::CreateTopicOutcome>>(
      world.client.AnySlot(), [=](broker::Broker& broker, auto answer) {
        broker.topics.CreateTopics({{name, partitions, replicas, {}, {}}}, false, 2s, answer);
      });
  Adopt(world, name);
  return outcomes && (!outcomes->front().error || outcomes->front().error->code == ErrorCode::kTopicExists);
}

bool Configure(World& world, const std::string& topic, const Configs& configs) {
  for (auto& [group, partition] : world.ledger.partitions) {
    if (partition.topic != topic) continue;
    partition.compacted |= configs.contains("delete.retention.ms");
    partition.expires_by_size |= configs.contains("retention.bytes");
    partition.expires_by_age |= configs.contains("retention.ms");
    partition.deletes_tier |= configs.contains("remote.log.delete.on.disable");
    partition.other_steps |= configs.contains("retention.exact") || configs.contains("local.retention.bytes");
  }
  model::TopicConfigChange change{topic, false, {}};
  for (const auto& [name, value] : configs) change.changes.push_back({name, model::ConfigChange::How::kSet, value});
  return Succeeded(
      world.client.Call<model::Errors>(world.client.AnySlot(), [change](broker::Broker& broker, auto answer) {
        broker.topics.ChangeTopicConfigs({change}, false, 1s, answer);
      }));
}

Configs Compacted() {
  return {{"cleanup.policy", "compact,delete"},
          {"delete.retention.ms", "200"},
          {"max.compaction.lag.ms", "300"},
          {"segment.ms", std::to_string(kSegmentTime.count())},
          {"remote.storage.enable", "false"}};
}

Configs Expiring(Random& random) {
  Configs configs = random.OneIn(2) ? Configs{{"retention.bytes", std::to_string(kRetentionBytes)}}
                                    : Configs{{"retention.ms", std::to_string(kRetentionTime.count())}};
  configs.emplace("segment.ms", std::to_string(kSegmentTime.count()));
  if (random.OneIn(4)) configs.emplace("retention.exact", "true");
  return configs;
}

// Kafka's two ways to stop tiering a topic.
Configs WithoutFurtherTiering(Random& random) {
  if (random.OneIn(2)) return {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}};
  return {{"remote.storage.enable", "false"}, {"remote.log.delete.on.disable", "true"}};
}

bool ChangeConfigs(World& world, const Ledger::Partition& partition) {
  const uint64_t choice = world.random().Below(8);
  if (choice < 3 && world.Has(Feature::kCompaction)) return Configure(world, partition.topic, Compacted());
  if (choice < 6 && world.Has(Feature::kTiering)) return EnableTiering(world, partition.topic);
  if (choice < 7 && world.Has(Feature::kRetention)) return Configure(world, partition.topic, Expiring(world.random()));
  if (world.Has(Feature::kTiering) && world.random().OneIn(3))
    return Configure(world, partition.topic, WithoutFurtherTiering(world.random()));
  return Configure(world, partition.topic, {{"cleanup.policy", "delete"}, {"remote.storage.enable", "false"}});
}

bool ChangeStores(World& world, const Ledger::Partition& partition) {
  Random& random = world.random();
  if (!random.OneIn(3)) return SetStorageClass(world, partition.topic, random.OneIn(3) ? "default" : "fast");
  if (random.OneIn(2)) {
    const bool draining = random.OneIn(2);
    return world.client
        .Administer<void>(world.client.AnySlot(),
                          [draining](broker::BrokerNode& node, auto answer) {
                            broker::Command(node, &controller::StoreService::SetDraining, "a", draining, answer);
                          })
        .ok();
  }
  const model::DirectoryChoice choice{
      std::make_shared<std::string>(partition.topic), partition.ref.partition,
      std::make_shared<std::string>(brokers::DirectoryOfStore(random.OneIn(2) ? "a" : "b"))};
  return Succeeded(world.client.Call<model::Errors>(
      world.client.AnySlot(),
      [choice](broker::Broker& broker, auto answer) { broker.admin.ChooseDirectories({choice}, answer); }));
}

bool DeleteSomeRecords(World& world, const Ledger::Partition& partition) {
  const auto end = static_cast<uint64_t>(world.ledger.AckedEnd(partition.ref.group).value);
  return DeleteRecords(world, partition.ref, Offset(static_cast<int64_t>(world.random().Below(end + 1))));
}

bool ChangeTopics(World& world, const Ledger::Partition& partition) {
  if (partition.topic.starts_with("extra")) {
    ForgetTopic(world, partition.ref.topic);
    return DeleteTopic(world.client, partition.ref.topic);
  }
  if (world.ledger.partitions.size() >= 8) return false;
  if (!world.random().OneIn(4)) return CreateTopic(world, "extra" + std::to_string(++world.last_number), 1);
  const auto errors = world.client.Call<model::Errors>(
      world.client.AnySlot(), [topic = partition.topic](broker::Broker& broker, auto answer) {
        broker.topics.CreatePartitions({{topic, 2, {}}}, false, 1s, answer);
      });
  Adopt(world, partition.topic);
  return Succeeded(errors);
}

bool Move(World& world, const Ledger::Partition& partition) {
  Client& client = world.client;
  const size_t first = client.AnySlot();
  if (world.datacenters || world.random().OneIn(3)) {
    const auto set = [&](bool on) {
      const size_t asked = client.AnySlot();
      const Status status = client.Administer<void>(asked, [&](broker::BrokerNode& node, auto answer) {
        broker::Command(node, &controller::Decommissioner::SetMaintenance, NodeId(first + 1), on, 1s, answer);
      });
      world.scheduler.trace().Line(
          client.Now(), "maintenance of " + std::to_string(first + 1) + (on ? " begins" : " ends") + " through " +
                            std::to_string(asked + 1) + ": " + (status.ok() ? "ok" : status.error().message));
      // A paused node carries the request out when it resumes, which must not be after the next one.
      if (!status.ok())
        client.Poll(20s, [&] {
          return world.cluster.serving(asked) == nullptr || client.Inquire(asked, brokers::Question::kHealth);
        });
      return status.ok();
    };
    const bool begun = set(true);
    client.Sleep(1s);
    // An attempt that has failed may have taken effect.
    return client.Poll(60s, [&] { return set(false); }) && begun;
  }
  model::PartitionMove move{partition.ref.topic, partition.ref.partition, std::vector<NodeId>()};
  for (size_t i = 0; i < 3; ++i) move.replicas->emplace_back((first + i) % world.cluster.size() + 1);
  if (world.random().OneIn(5)) move.replicas.reset();
  return Succeeded(client.Call<model::Errors>(client.AnySlot(), [move](broker::Broker& broker, auto answer) {
    broker.topics.ReassignPartitions({move}, 1s, answer);
  }));
}

}  // namespace

void CreateTopics(World& world) {
  const auto create = [&world](const std::string& name, int32_t partitions, const Configs& configs) {
    world.client.Await("topic " + name + " is not created",
                       [&] { return CreateTopic(world, name, partitions) && Configure(world, name, configs); });
  };
  create(kPlainTopic, 1, world.Has(Feature::kRules) ? Configs{{"validator", "steady"}} : Configs());
  create("second", 1, world.Has(Feature::kRetention) ? Expiring(world.random()) : Configs());
  Configs compacted = Compacted();
  // Retention then meets gaps that no segment covers up.
  if (world.Has(Feature::kRetention)) compacted.emplace("retention.exact", "true");
  if (world.Has(Feature::kCompaction)) create("compacted", 1, compacted);
  if (world.Has(Feature::kMinInsync)) create(kStrictTopic, 1, {{"min.insync.replicas", world.datacenters ? "2" : "3"}});
  if (!world.Has(Feature::kTiering)) return;
  create(kTieredTopic, 2, {});
  EnableTiering(world, kTieredTopic);
}

metadata::TopicPtr CreateExtraTopic(World& world, int32_t partitions, int16_t replicas) {
  const std::string name = "extra" + std::to_string(++world.last_number);
  world.client.Await("topic " + name + " is not created", [&] {
    return CreateTopic(world, name, partitions, replicas) && ChangeConfigs(world, {{}, name});
  });
  return world.cluster.NewestImage()->FindTopic(name);
}

bool SetStorageClass(World& world, const std::string& topic, const std::string& name) {
  return Configure(world, topic, {{"storage.class", name}});
}

bool SetDurability(World& world, const std::string& topic, const std::string& durability) {
  return Configure(world, topic, {{"durability", durability}});
}

bool EnableTiering(World& world, const std::string& topic) {
  return Configure(world, topic,
                   {{"cleanup.policy", "delete"},
                    {"remote.storage.enable", "true"},
                    {"remote.log.copy.disable", "false"},
                    {"local.retention.bytes", world.random().OneIn(2) ? "1" : "3000"}});
}

bool KeepTieredRecordsOnDisk(World& world, const std::string& topic) {
  return Configure(world, topic, {{"local.retention.bytes", "-2"}});
}

bool DeleteRecords(World& world, const model::PartitionRef& ref, Offset before) {
  Offset& allowed = world.ledger.partitions.at(ref.group).deleted_before;
  allowed = std::max(allowed, before);
  const auto outcomes = world.client.Call<std::vector<model::DeleteRecordsOutcome>>(
      world.client.LeaderOf(ref.group),
      [ref, before](broker::Broker& broker, auto answer) { broker.data.DeleteRecords({{ref, before}}, answer); });
  return outcomes && !outcomes->front().error && outcomes->front().log_start_offset >= before;
}

bool DeleteTopic(Client& client, TopicId topic) {
  return Succeeded(client.Call<model::Errors>(client.AnySlot(), [topic](broker::Broker& broker, auto answer) {
    broker.topics.DeleteTopics({{topic}}, 2s, answer);
  }));
}

void ForgetTopic(World& world, TopicId topic) {
  std::erase_if(world.ledger.partitions, [topic](const auto& known) { return known.second.ref.topic == topic; });
  world.doomed_topics.push_back(topic);
}

void MoveBetweenStores(World& world) {
  const model::PartitionRef ref = world.AnyPartition();
  if (ChangeStores(world, {ref, world.ledger.partitions.at(ref.group).topic})) world.Exercised(Feature::kStores);
}

void Operate(World& world) {
  using Command = bool (*)(World&, const Ledger::Partition&);
  constexpr std::array<std::pair<Feature, Command>, 4> kCommands = {{{Feature::kConfigs, &ChangeConfigs},
                                                                     {Feature::kDeleteRecords, &DeleteSomeRecords},
                                                                     {Feature::kTopics, &ChangeTopics},
                                                                     {Feature::kMoves, &Move}}};
  const auto [feature, command] = kCommands[world.random().Below(kCommands.size())];
  const model::PartitionRef ref = world.AnyPartition();
  if (world.Has(feature) && command(world, {ref, world.ledger.partitions.at(ref.group).topic}))
    world.Exercised(feature);
}

void Restart(World& world, size_t slot) {
  world.cluster.Kill(slot, brokers::Cluster::Loss::kProcess, 50ms);
  world.client.Await("a node does not start", [&] { return world.cluster.serving(slot) != nullptr; });
}

void FinishUpgrade(World& world) {
  for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
    world.upgrade.OnRefused(slot);
    brokers::Node* const node = world.cluster.serving(slot);
    if (node == nullptr || node->broker().settings().highest_cluster_version < metadata::kNewestClusterVersion)
      Restart(world, slot);
  }
  world.client.Await("the upgrade is not finalized", [&] {
    return world.client
        .Administer<void>(0,
                          [](broker::BrokerNode& node, auto answer) {
                            broker::Command(node, &controller::Upgrades::Finalize, metadata::kNewestClusterVersion,
                                            false, 1s, answer);
                          })
        .ok();
  });
  world.client.AwaitSettled();
}

void SkipLostChunks(World& world) {
  world.client.AwaitSettled();
  const std::string cluster_id = world.cluster.NewestImage()->cluster_id();
  for (const model::PartitionRef& ref : world.Partitions()) {
    Offset start(0);
    for (size_t slot = 0; slot < world.cluster.size(); ++slot) {
      const replica::Replica* const replica = world.client.ReplicaAt(slot, ref.group);
      if (replica == nullptr) continue;
      for (const archive::Chunk& chunk : world.cluster.node(slot)->broker().manifest(ref.group)->chunks) {
        if (chunk.first < replica->first_index() &&
            !world.bucket.contains(archive::ChunkKey(cluster_id, ref.group, chunk)))
          start = std::max(start, std::min(chunk.next_offset, replica->first_offset()));
      }
    }
    start = std::min(start, world.ledger.partitions.at(ref.group).deleted_before);
    world.client.Await("DeleteRecords fails", [&] { return DeleteRecords(world, ref, start); });
  }
}

Offset AwaitHighWatermark(Client& client, const model::PartitionRef& ref) {
  client.Await("group " + std::to_string(ref.group.value) + " does not open", [&] {
    const replica::Replica* const replica = client.ReplicaAt(0, ref.group);
    return replica != nullptr && replica->is_ready();
  });
  return client.ReplicaAt(0, ref.group)->high_watermark();
}

}  // namespace chronik::sim::swarm
