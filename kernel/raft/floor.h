// SPDX-License-Identifier: Apache-2.0
// Makes it safe for a replica to forget its votes and acknowledgements, as one does whose disk was rolled back.
//
// Whatever the replica once promised, another replica has received. So before it takes part again, it asks all others
// for their state. It then adopts the highest term without a vote in it, and supports no candidate, itself included,
// whose log is behind the best one. This holds if at most one replica of the group was rolled back at a time.
//
// A replica that has crashed may know more about what it can have lost. It can then often do with fewer reports: see
// Doubt.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "kernel/raft/types.h"

namespace chronik::raft {

// Whether a log that ends with `a` is at least as up-to-date as one that ends with `b` (paper 5.4.1).
inline bool IsUpToDate(EntryId a, EntryId b) { return std::pair(a.term, a.index) >= std::pair(b.term, b.index); }

// A replica's report to another that has restarted.
struct LogReport {
  Term term;
  EntryId last;        // durable
  bool votes = false;  // it may stand for election
  EntryId acked;       // of a leader: the last entry that the asker has acknowledged to it
  std::vector<NodeId> voters;
  bool below_floor = false;  // it may itself lack entries that it has acknowledged
};

// A second floor can only lower `last`. That is needed when the best log has been lost with its disk.
struct Floor {
  Term term;
  EntryId last;
  EntryId acked;  // to the leader of `term`
  friend bool operator==(const Floor&, const Floor&) = default;
};

using LogReports = std::map<NodeId, LogReport>;

// Empty until each of `others` has reported.
std::optional<Floor> FloorOf(const LogReports& reports, const std::vector<NodeId>& others);

// The reasons for which a replica may have lost something in a crash. It has at least one of them.
struct Doubt {
  Term term;  // of its hard state
  std::optional<UnsyncedMark> unsynced = {};
  // Its store has dropped a write that looked torn, and may instead have been damaged after it was acknowledged. This
  // is the last entry of that write. If the write is unreadable or had a vote, it is higher than any entry.
  std::optional<EntryId> dropped = {};
};

// Whether the reported logs are sure to have all committed entries that the replica may have lost. Then ResolvedFloor
// is high enough, whoever else has not reported.
bool Resolves(const LogReports& reports, const Doubt& doubt);
Floor ResolvedFloor(const LogReports& reports, const Doubt& doubt);
// Whether committed entries may be gone from all `voters` of the group, of which the replica is one.
bool MayHaveLostCommitted(const LogReports& reports, const Doubt& doubt, size_t voters);

// The voters according to the best log, for a group whose members are known from its log alone.
std::vector<NodeId> NewestVoters(const LogReport& own, const LogReports& reports);

}  // namespace chronik::raft
