// SPDX-License-Identifier: Apache-2.0
// The state of one swarm run: its features, the cluster with its sinks, and the ledger.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/brokers/datacenters.h"
#include "tests/simulation/brokers/rolling_upgrade.h"
#include "tests/simulation/brokers/sink_weather.h"
#include "tests/simulation/swarm/client.h"
#include "tests/simulation/swarm/features.h"
#include "tests/simulation/swarm/health_oracle.h"
#include "tests/simulation/swarm/ledger.h"
#include "tests/simulation/swarm/rule_model.h"
#include "tests/simulation/swarm/source.h"

namespace chronik::sim::swarm {

using Bucket = sink::TestSink::Bucket;

class World {
 public:
  // The seed draws the features unless they are given. A cluster has at least `nodes`.
  World(uint64_t seed, std::optional<Features> given, size_t nodes);

  bool Has(Feature feature) const { return (features & Bit(feature)) != 0; }
  // The feature has had an effect, as opposed to being drawn.
  void Exercised(Feature feature) { exercised |= Bit(feature) & features; }
  void Expect(const Status& status) {
    if (!status.ok()) cluster.Violate(status.error().message);
  }
  Random& random() { return scheduler.random(); }
  std::vector<model::PartitionRef> Partitions() const;
  model::PartitionRef AnyPartition();
  // Machines with the same settings, which share only a sink with `cluster`. They have not started.
  Client& AddCluster(size_t nodes, Bucket& sink);
  // Gives each store a size of its own, with room for all that a run writes.
  void DrawVolumes();
  // Ends all processes.
  void Stop();

  Scheduler scheduler;
  const Features features;
  Features exercised = 0;
  const std::string shape;  // a letter for each node, which names its datacenter

  Bucket bucket;
  Bucket other_bucket;
  brokers::Weather weather = brokers::Weather::kFine;
  std::string failing_prefix;  // for the keys with it, the sink is down in any weather
  // This applies to a node from its next start on.
  std::vector<Bucket*> sinks;  // by slot; null: none

  Source source{scheduler};
  RuleModel rules{scheduler.random()};
  bool has_link = false;
  std::optional<std::vector<SourceLog>> promoted;  // the contents of the linked topic from then on
  brokers::Cluster cluster;
  Client client{cluster};
  brokers::RollingUpgrade upgrade;
  std::optional<brokers::Datacenters> datacenters;

  Ledger ledger;
  HealthOracle health{cluster};
  bool repairs_stores = true;          // an operator restarts a node whose store has failed
  std::vector<TopicId> doomed_topics;  // their deletion has begun
  uint64_t last_number = 0;            // of records and transactions
  uint64_t acked = 0;
  uint64_t read = 0;

 private:
  std::string DrawShape();
  void Configure(brokers::Cluster& machines, const std::function<Bucket*(size_t slot)>& sink_of);
  void Adjust(model::Settings& settings) const;
  void Housekeep();
  void RepairStores();

  std::deque<brokers::Cluster> other_clusters_;
  std::deque<Client> other_clients_;
};

}  // namespace chronik::sim::swarm
