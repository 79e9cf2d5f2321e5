// SPDX-License-Identifier: Apache-2.0
// The settings that follow from [cluster.datacenters] and [cluster.peers]. The feature `datacenters` declares the keys;
// without it, a node is in no datacenter.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/config/config.h"

namespace chronik::config {

struct DatacenterSettings {
  // A peer's `datacenter` alone turns nothing on: release 0.1.0 accepted it without effect.
  bool enabled() const { return !local.empty() || !primary.empty() || !remotes.empty(); }

  std::string local;                 // empty: the node is not configured for datacenters
  std::vector<std::string> remotes;  // the other datacenters that the configuration names
  std::string primary;
  bool sync = false;
  bool mode_is_named = false;
  Duration round_trip{};
};

// The datacenter of this node's entry in [cluster.peers], or empty.
std::string DatacenterAmongPeers(const Config& config);
DatacenterSettings MakeDatacenterSettings(const Config& config);

// Why a node does not enter a datacenter without a replication mode. A node that is in one already keeps `async`, so
// that an upgrade needs no change of its file.
inline constexpr const char* kModeIsNotNamed =
    "cluster.datacenters.replication_mode: a stretched cluster must name its mode. Write replication_mode = \"sync\" "
    "in "
    "[cluster.datacenters] (CHRONIK_CLUSTER_DATACENTERS_REPLICATION_MODE) for acks=all to wait for a second "
    "datacenter, "
    "or \"async\" to accept that the newest records are lost with their home, even if that is a single node";

}  // namespace chronik::config
