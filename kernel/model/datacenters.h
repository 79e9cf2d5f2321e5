// SPDX-License-Identifier: Apache-2.0
// The settings and reports of a cluster that spans datacenters.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/metadata/replication_mode.h"
#include "kernel/model/balance.h"

namespace chronik::model {

struct DatacenterOptions {
  std::string local;                 // empty: the node is not configured for datacenters
  std::vector<std::string> remotes;  // sync mode begins once each of them has a broker
  std::string primary;               // the first one; empty: that of the lowest broker
  metadata::ReplicationMode mode = metadata::ReplicationMode::kAsync;
  bool mode_is_named = true;  // false: it is the default, which only a broker that has a datacenter already may use
};

// How far a datacenter is behind the leader of one partition, or the leaders of several.
struct CopyLag {
  // Ascending by how little is known. The numbers are on the wire.
  enum class Certainty : uint8_t {
    kKnown = 0,
    kUnheard = 1,  // its replica has not answered this leader, so only earlier reports tell what it has
    kUnknown = 2,  // it has no replica, or lacks entries whose age the leader does not know
  };

  Certainty certainty = Certainty::kKnown;
  Duration age{0};  // an upper bound on that of the oldest entry that it is known to lack
  friend bool operator==(const CopyLag&, const CopyLag&) = default;
};

// The lags of the partitions that one node leads.
struct LagReport {
  uint64_t group_sum = 0;  // of their group ids, by which the asker sees that no partition is missing
  std::map<std::string, CopyLag> datacenters;
  friend bool operator==(const LagReport&, const LagReport&) = default;
};

struct DatacenterReport {
  std::string name;
  std::vector<NodeId> nodes;
  std::vector<NodeId> connected;
  std::vector<NodeId> given_up;
  size_t leaders = 0;
  std::optional<Duration> lag;         // the age of the oldest record that it lacks, at most; empty: not known
  std::optional<Duration> silent_for;  // since one of its nodes was connected; empty: none was since the start
};

struct DatacentersReport {
  const char* state = "off";  // one of docs/admin-api.md
  std::string local;
  std::string primary;  // empty unless the cluster is stretched
  metadata::ReplicationMode mode = metadata::ReplicationMode::kAsync;
  size_t misplaced = 0;  // partitions whose replicas are not yet where the mode and their home demand
  size_t led_away = 0;   // partitions that are not led in their home
  std::vector<Obstacle> obstacles;
  std::vector<DatacenterReport> datacenters;  // ascending by name
};

struct FailoverReport {
  std::string primary;
  std::vector<NodeId> given_up;
  size_t lost = 0;  // partitions without a surviving replica, which stay offline
};

}  // namespace chronik::model
