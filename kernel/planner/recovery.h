// SPDX-License-Identifier: Apache-2.0
// Whether a replica may be forced to continue as the only voter of its group, and what to tell the operator if not.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/metadata/image.h"
#include "kernel/raft/configuration.h"
#include "kernel/raft/types.h"

namespace chronik::planner {

// The end of another node's replica.
struct OtherCopy {
  NodeId node;
  raft::EntryId last = {};
};

struct RecoveryRequest {
  NodeId self;
  std::vector<ReplicaId> present;  // members whose node is connected and still has its data directory
  bool accept_loss = false;
  bool learner_may_recover = false;
  OtherCopy best_other = {};      // the most up-to-date of the others in `present`
  std::string not_compared = {};  // why one of them has not told its end
};

// The local replica's view of its group.
struct Survivor {
  raft::Configuration configuration;
  raft::EntryId last;
  Offset log_end_offset;
  bool from_archive = false;  // the two ends are the archive's
};

// The end of a replica's log, or of an archive.
struct CopyEnd {
  Term term;
  LogIndex index;
  Offset offset;
};

// An archive of an older term than the log belongs to a history that was abandoned, however long it is.
bool ArchiveReachesFurther(const CopyEnd& archive, const CopyEnd& log);

// kElectionNotNeeded if a majority is present, and kPolicyViolation if another survivor has more. Without accept_loss
// always an error, which describes what would be lost.
Status CheckRecovery(const RecoveryRequest& request, const Survivor& survivor);

// The steps that restart a partition empty on this node, as a sentence to append to an error; empty if none is needed.
std::string HowToRestartEmpty(const metadata::Partition& partition, const RecoveryRequest& request);

}  // namespace chronik::planner
