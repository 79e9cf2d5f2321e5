// SPDX-License-Identifier: Apache-2.0
// What the replicas of one group say to each other. Bodies of appended entries travel beside the message, in the
// driver's frame; group, cluster and incarnation ids are the frame's business and are checked before a message gets
// here.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "kernel/raft/configuration.h"
#include "kernel/raft/types.h"

namespace chronik::raft {

// Asks for a vote; `pre` asks only whether the vote would be given, and changes nothing at the receiver (thesis 9.6).
struct VoteRequest {
  bool pre = false;
  bool transfer = false;  // the leader asked for this election: leader stickiness does not apply
  EntryId last;           // of the candidate's log
};

struct VoteResponse {
  bool pre = false;
  bool granted = false;
};

// The leader's core remembers the metas of uncommitted entries only. For older ones it sends `read_through` >
// previous.index instead of entries. Its driver decides when to read them from the log and how many, but at least one.
// It fills in `entries` and `previous_next_offset` (= entries[0].base_offset), sends the message, and steps
// EntriesSent. The core repeats the request until then, so the driver may drop it, and must if the term has changed.
//
// Bodies never enter the core, with one exception: the receiver's driver decodes the body of each kConfiguration entry
// (DecodeConfiguration) into `configurations` before it steps the message, and drops the message if it cannot. The
// sender's core leaves them empty, as the bodies travel anyway.
//
// The first entry may be a gap that also covers `previous`. Only the receiver knows the offset there, and shortens it.
struct AppendRequest {
  EntryId previous;
  Offset previous_next_offset;     // checked by the receiver: offsets can never drift; -1: unknown, no entries
  std::vector<EntryMeta> entries;  // may be empty (probe)
  LogIndex commit;                 // sampled no later than the entries were
  LogIndex read_through;           // from the leader's core to its driver, never on the wire; 0 = nothing to fill in
  std::vector<Configuration> configurations = {};  // of its kConfiguration entries, in order
};

struct AppendResponse {
  bool rejected = false;
  LogIndex match;  // accepted: durable up to here and equal to the leader's
  // Rejected: the largest entry of ours that may match; skips whole terms. Accepted: our log begins behind this one,
  // which the leader has to compare, as `match` is only that; {0, 0}: `match` was compared.
  EntryId conflict_hint;
  LogIndex rejected_index;  // rejected: request.previous.index, to recognise stale answers
};

struct HeartbeatRequest {
  LogIndex commit;        // min(leader's commit, receiver's match)
  uint64_t read_context;  // read barrier; 0 = none
  bool quiet = false;     // asks the follower to stop its election timer (quiescence.cc)
};

struct HeartbeatResponse {
  uint64_t read_context = 0;
  bool quiet = false;  // it has done so. Without it, a response also wakes a quiet leader
};

struct TimeoutNow {};  // the receiver starts an election at once

// The receiver's log ends below the sender's first entry: it must pull a snapshot up to `last`. An offer; the receiver
// pulls (snapshot_pull.h) at its own pace.
struct InstallSnapshot {
  EntryId last;
  Offset next_offset;
  Configuration configuration;  // that held at `last`, or the first committed one behind it that the sender knows
};

struct Message {
  ReplicaId from;
  ReplicaId to;
  Term term;
  std::variant<VoteRequest, VoteResponse, AppendRequest, AppendResponse, HeartbeatRequest, HeartbeatResponse,
               TimeoutNow, InstallSnapshot>
      body;
};

}  // namespace chronik::raft
