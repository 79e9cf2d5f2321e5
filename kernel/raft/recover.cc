// SPDX-License-Identifier: Apache-2.0
// The way out of a lost majority, which Raft has not: one voter goes on alone because an operator says so. Whatever
// only the lost ones had is lost with them. Should one of them come back all the same, it follows, or finds out that it
// cannot (Output::disowned).
#include "kernel/raft/recover.h"

#include "kernel/raft/core.h"

namespace chronik::raft {

using Impl = RaftGroup::Impl;

// Term, vote and configuration are one Persist: a crash leaves all of it or nothing. The election is the usual one, of
// a group of one; it is won when that is durable.
void Impl::OnRecoverAlone(const RecoverAlone& recover) {
  const auto refuse = [this](ErrorCode code, const char* why) { out_->configuration_change = Error{code, why}; };
  if (leader_ != ReplicaId{}) return refuse(ErrorCode::kElectionNotNeeded, "the group has a leader");
  const bool learns = recover.learner && !configuration().voters.empty();
  const bool joins = recover.joining && configuration().voters.empty();
  if (!learns && !joins && !configurations_.IsVoterSince(options_.self, commit()))
    return refuse(ErrorCode::kEligibleLeadersNotAvailable, "this replica does not vote: it may lack anything");
  LeaveRole();
  floor_ = EntryId{};
  AdoptTerm(hard_.term + kTermsSkipped + Random(kTermsSkipped), ReplicaId{});
  const Configuration alone{{options_.self}, {}};
  const LogIndex index = log_.last_index() + 1;
  AppendOwn(
      {index, hard_.term, log_.next_offset(), 0, static_cast<uint32_t>(EncodedSize(alone)), EntryKind::kConfiguration});
  out_->persist.back().configurations.push_back(alone);
  configurations_.Append(index, alone);
  out_->configuration_change = index;
  StartElection(false);
}

}  // namespace chronik::raft
