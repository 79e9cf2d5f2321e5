// SPDX-License-Identifier: Apache-2.0
// Copies a running node's disk, and puts the copy back later. An exposed node rejoins with an empty disk.
//
// A copy of the files, which the node notices by itself, is restored at any time, and the history shows whether a
// record was lost. So is a snapshot of the disk with the strict setting. Otherwise a snapshot is restored once every
// other node has witnessed a later stamp, and the node must then never serve.
#pragma once

#include <memory>
#include <optional>

#include "tests/simulation/brokers/cluster.h"

namespace chronik::sim::brokers {

class OldCopies {
 public:
  OldCopies(Cluster& cluster, bool strict) : c_(cluster), s_(cluster.scheduler()), strict_(strict) {}

  // False unless the cluster is whole.
  bool Copy();
  // From a copy until the cluster is whole again. No other node may lose its disk meanwhile.
  bool busy() const { return slot_.has_value(); }
  // The node's data may be older than its peers believe.
  bool restored() const { return busy() && !copy_; }
  // Now and then.
  void Operate();
  // No more copies are restored.
  void Stop();
  void OnExposed(size_t slot);

 private:
  // How many other nodes know a stamp that `life` lacks.
  size_t WitnessesAgainst(size_t slot, const model::Life& life) const;
  void Restore(size_t slot);
  bool NeedsWitnesses() const { return !strict_ && !life_.copied; }

  Cluster& c_;
  Scheduler& s_;
  const bool strict_;
  std::optional<size_t> slot_;
  std::shared_ptr<chronik_log_wal::FaultyDisk> copy_;
  model::Life life_;  // in the copy
  Instant due_;
  std::optional<uint64_t> whole_at_;  // Cluster::wipes() when the cluster was last seen settled
};

}  // namespace chronik::sim::brokers
