// SPDX-License-Identifier: Apache-2.0
// Puts the brokers of a run into datacenters that are a WAN apart. It adds faults of whole datacenters and an operator
// who moves homes, and checks that no configuration of a group falls back from the replication mode's rule.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/brokers/caller.h"

namespace chronik::sim::brokers {

class Datacenters {
 public:
  // One letter for each node, which names its datacenter.
  static std::string_view ShapeOf(uint64_t seed);

  // `late`: the cluster is founded without datacenters, and stretched among the faults.
  Datacenters(Cluster& cluster, std::string_view shape, metadata::ReplicationMode mode, bool late);

  void Adjust(model::Settings& settings) const;
  void StartFaults();
  void Heal();
  // Now and then.
  void CheckConfigurations();
  // Empty once the cluster is stretched, and everything is led at home.
  std::string WhyNotAtHome();

  metadata::ReplicationMode mode() const { return mode_; }
  std::string Of(size_t slot) const { return {shape_[slot]}; }
  std::vector<size_t> SlotsOf(const std::string& datacenter) const;
  std::string Any() { return Of(operator_.AnySlot()); }
  void CutOff(const std::string& datacenter, bool cut);
  void AskToSwitch(const std::string& primary);

 private:
  void Next();
  void Stretch();
  void MoveHome();
  bool Obeys(const std::vector<ReplicaId>& voters) const;
  void CheckConfiguration(GroupId group);

  Cluster& c_;
  Scheduler& s_;
  Caller operator_;
  const std::string shape_;
  const metadata::ReplicationMode mode_;
  bool configured_;
  bool formed_ = false;
  bool active_ = false;
  std::map<GroupId, LogIndex> obeyed_since_;  // the index of a committed configuration that obeys the rule
};

}  // namespace chronik::sim::brokers
