// SPDX-License-Identifier: Apache-2.0
// The ingredients of a swarm run. Each seed draws its own subset, because a run with everything at once hides the
// bugs that need something to be absent.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/random.h"

namespace chronik::sim::swarm {

enum class Feature : uint8_t {
  // The product
  kGroups,
  kTransactions,
  kCompaction,
  kRetention,  // by size and by age
  kArchive,
  kTiering,
  kBalancer,
  kDatacenters,
  kVersions,    // begins at the oldest cluster version, and is upgraded among the faults
  kMinInsync,   // a topic needs all its replicas
  kStores,      // three on each node, between which replicas move
  kQueues,      // a share group consumes all topics
  kLinks,       // a link copies a topic, and may be promoted
  kRules,       // validators, a topic policy and telemetry subscriptions
  kReplicated,  // topics have durability=replicated, and only one node loses unsynced writes
  kOneNode,
  // Faults
  kCrashes,
  kNetwork,
  kClocks,
  kHungDisk,
  kFullDisk,
  kCorruptDisk,
  kSinkFaults,
  kSinkOutage,     // lasts until the disks are full
  kLongAbsence,    // of a node, beyond delete.retention.ms
  kSlowReturn,     // of a node, behind a slow link or with a slow disk
  kStoreFaults,    // one store fills, hangs, fails, or comes back empty or old
  kMoveCrashes,    // the power fails at each write of a move between stores
  kTightStores,    // more has to be copied than the stores have room for
  kBrokenLink,     // lasts, beside a change of configs
  kClockAhead,     // of a leader, by more than the retention
  kSlowDisk,       // of a leader, until it has handed over
  kShortStall,     // of a leader that takes records with acks=0 and acks=1
  kDamagedCommit,  // at the end of a journal, while the only other copy is down
  kBadSector,
  kPowerCuts,  // of a minority and of all nodes, right after writes with durability=replicated
  kNodeAway,   // one stays down while the others crash or lose power in their writes

  // Operators' actions
  kConfigs,
  kDeleteRecords,
  kTopics,  // are created, extended and deleted
  kMoves,   // reassignments, leadership transfers and maintenance
  kDecommission,
  kReplaceDisk,
  kForcedRecovery,
  kFailover,
  kBackup,  // all nodes go back to one
  kRestore,
  kUndelete,       // a deleted topic comes back from the archive
  kLostPartition,  // and so does one that has lost its only replica
  // Operators' mistakes
  kOldCopy,      // of one node's disk is put back
  kRashReplace,  // of a store whose logs are needed
  kMissingSink,
  kOtherSink,  // on one node
  kEmptiedSink,
  kSecondCopy,  // of the nodes runs beside them
  // Health
  kLastingFault,
  kSafeStop,  // a node stops if it says that this is safe
  kCalm,
  kCount,
};
inline constexpr size_t kFeatureCount = static_cast<size_t>(Feature::kCount);

using Features = uint64_t;  // one bit for each Feature
constexpr Features Bit(Feature feature) { return Features{1} << static_cast<size_t>(feature); }

// For each feature, those that some run has exercised together with it.
using Pairs = std::array<Features, kFeatureCount>;

Features DrawFeatures(Random& random);
// Takes names between commas, and adds the features that they need. Empty for an unknown name or an impossible set.
std::optional<Features> ParseFeatures(std::string_view names);
std::string NamesOf(Features features);
// The possible pairs that `exercised` lacks.
std::vector<Features> MissingPairs(const Pairs& exercised);

}  // namespace chronik::sim::swarm
