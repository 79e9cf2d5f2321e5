// SPDX-License-Identifier: Apache-2.0
// An operator who restarts nodes with and without a ceiling on the cluster version, in any order, and tries to finalize
// in between.
#pragma once

#include <vector>

#include "tests/simulation/brokers/caller.h"

namespace chronik::sim::brokers {

class RollingUpgrade {
 public:
  // Every node has the `ceiling` at first.
  RollingUpgrade(Cluster& cluster, metadata::ClusterVersion ceiling);

  metadata::ClusterVersion HighestAt(size_t slot) const { return nodes_[slot].highest; }

  // False if there is nothing to upgrade, or the upgrade is under way.
  bool Begin();
  void Stop() { active_ = false; }
  // The node has ended because it does not support the cluster's version.
  void OnRefused(size_t slot);

 private:
  struct Software {
    metadata::ClusterVersion highest;
    bool was_upgraded;
  };

  void Step();
  void CheckFinalized(const metadata::MetadataImage& image);

  Cluster& c_;
  Caller operator_;
  const metadata::ClusterVersion ceiling_;
  std::vector<Software> nodes_;
  bool begun_;
  bool active_ = true;
};

}  // namespace chronik::sim::brokers
