// SPDX-License-Identifier: Apache-2.0
// One run of the simulator: a cluster, clients that write and read, faults for a while; then everything heals, and the
// cluster must come back and agree. A seed and the options decide everything.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/metadata/replication_mode.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/swarm/features.h"

namespace chronik::sim {

// How a cluster of whole brokers begins.
enum class Origin : uint8_t {
  kBySeed,
  kEmptyNodes,   // in any order, with crashes
  kGrownInTime,  // from one node with data, which starts within the others' grace period
  kGrownLate,    // the same, but it starts as they found a cluster
};

struct RunOptions {
  uint64_t seed = 1;
  bool brokers = false;                          // whole brokers (brokers/run.h), not replicas of some groups
  size_t nodes = 0;                              // 0: by the seed 1, 3 or 5
  size_t groups = 2;                             // Raft groups
  Duration safety = std::chrono::seconds(15);    // with faults
  Duration liveness = std::chrono::seconds(60);  // within which a healed cluster has to work
  Duration fault_period = std::chrono::milliseconds(250);
  uint64_t faults = ~uint64_t{0};  // bits of Fault
  Origin origin = Origin::kBySeed;
  std::optional<bool> strict_restart;                    // of whole brokers; empty: by the seed
  std::optional<bool> archive;                           // likewise: whether they have a snapshot sink
  std::optional<metadata::ReplicationMode> datacenters;  // of whole brokers; the seed decides their number
  bool swarm = false;                                    // whole brokers with all features (swarm/run.h)
  std::optional<swarm::Features> features;               // of the swarm; empty: by the seed
  size_t trace_lines = 0;                                // kept for a report
};

struct RunResult {
  std::string violation;  // empty: none
  uint64_t hash = 0;      // of the trace: the same for the same options in every build
  size_t nodes = 0;
  Duration simulated{0};
  uint64_t events = 0;
  uint64_t acked = 0;
  uint64_t read = 0;
  std::array<uint64_t, kFaults> faults{};
  swarm::Features exercised = 0;
  std::vector<std::string> lines;
};

RunResult Run(const RunOptions& options);

}  // namespace chronik::sim
