// SPDX-License-Identifier: Apache-2.0
// Stamps mark the progress of a data directory, so that an old copy of it can be recognised. See
// membership/stamp_keeper.h.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "kernel/base/ids.h"

namespace chronik::model {

struct Stamp {
  uint64_t run = 0;    // random, drawn by each process
  uint64_t count = 0;  // grows across runs; 0: no stamp
  friend bool operator==(const Stamp&, const Stamp&) = default;
};

struct StampHistory {
  Stamp newest() const { return runs.empty() ? Stamp{} : Stamp{runs.back().run, count}; }

  std::vector<Stamp> runs;  // the first stamp of each recent run, oldest first
  uint64_t count = 0;
  friend bool operator==(const StampHistory&, const StampHistory&) = default;
};

struct WitnessedStamp {
  uint64_t incarnation = 0;
  Stamp stamp;
  friend bool operator==(const WitnessedStamp&, const WitnessedStamp&) = default;
};

// The stamps that a node stores.
struct Stamps {
  StampHistory own;
  std::map<NodeId, WitnessedStamp> witnessed;
  NodeId exposed_by;      // the node that proved this directory to be an old copy; 0: none
  bool given_up = false;  // that node said instead that a failover has given the directory up
  friend bool operator==(const Stamps&, const Stamps&) = default;
};

// Asks a peer for a Testimony, and has it keep the newest stamp of `history`.
struct StampNotice {
  uint64_t run = 0;
  uint64_t incarnation = 0;
  StampHistory history;  // empty until this process has stored a stamp
};

// A node's view of the metadata group.
struct MetadataQuorum {
  std::vector<NodeId> voters;  // empty: not known
  bool leads = false;
};

struct Testimony {
  uint64_t run = 0;    // of the notice
  uint64_t count = 0;  // of the notice's history
  Stamp known;         // the newest stamp that the witness has of the asker's data directory
  MetadataQuorum quorum;
};

}  // namespace chronik::model
