// SPDX-License-Identifier: Apache-2.0
// The identity of a node's data directory.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/metadata/cluster_version.h"
#include "kernel/model/stamps.h"

namespace chronik::model {

// Which life of its node this broker is (ids.h: ReplicaId), as it is remembered outside of the log store: a store that
// lost its disk must not be taken for what it was.
struct Life {
  uint64_t incarnation = 0;                    // of the data directory
  std::optional<uint32_t> generation;          // nullopt: it takes no part yet, and has promised nothing
  std::vector<NodeId> founders;                // generation 0: the metadata group's first voters, as they were then
  bool established = false;                    // the log store has held the metadata
  std::string cluster_id = {};                 // empty until the node has learned it
  std::map<NodeId, uint64_t> cofounders = {};  // generation 0: the incarnations that agreed to found with this one
  metadata::ClusterVersion cluster_version = metadata::kOldestClusterVersion;  // raised as the image's rises
  Stamps stamps = {};
  uint64_t sink_epoch = 0;  // of the newest lease marker that the node has seen in its sink
  // The files are copies of those that the node wrote, and its replicas have not caught up with all others since.
  bool copied = false;
  friend bool operator==(const Life&, const Life&) = default;
};

}  // namespace chronik::model
