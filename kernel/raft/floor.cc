// SPDX-License-Identifier: Apache-2.0
#include "kernel/raft/floor.h"

#include <algorithm>

#include "kernel/base/mutation.h"
#include "kernel/raft/core.h"
#include "kernel/raft/recover.h"

namespace chronik::raft {
namespace {

// A leader of a later term had all entries that were committed in earlier ones.
bool HasUnsynced(const LogReports& reports, Term term, const UnsyncedMark& mark) {
  return std::ranges::any_of(reports, [&](const auto& row) {
    const auto& [node, report] = row;
    return report.votes && (report.last.term > term || (node == mark.witness && !report.below_floor));
  });
}

bool Reaches(const LogReports& reports, EntryId entry) {
  return std::ranges::any_of(reports,
                             [&](const auto& row) { return row.second.votes && IsUpToDate(row.second.last, entry); });
}

}  // namespace

// Only logs that can win an election count, or the group might never elect anybody. A leader may count an
// acknowledgement of an entry that is not on its own disk yet.
std::optional<Floor> FloorOf(const LogReports& reports, const std::vector<NodeId>& others) {
  if (!std::ranges::all_of(others, [&reports](NodeId node) { return reports.contains(node); })) return std::nullopt;
  Floor floor;
  for (const auto& [node, report] : reports) floor.term = std::max(floor.term, report.term);
  for (const auto& [node, report] : reports) {
    if (report.votes && IsUpToDate(report.last, floor.last)) floor.last = report.last;
    if (IsUpToDate(report.acked, floor.last)) floor.last = report.acked;
    if (report.term == floor.term && report.acked != EntryId{}) floor.acked = report.acked;
  }
  return floor;
}

bool Resolves(const LogReports& reports, const Doubt& doubt) {
  return (!doubt.unsynced || HasUnsynced(reports, doubt.term, *doubt.unsynced)) &&
         (!doubt.dropped || Reaches(reports, *doubt.dropped));
}

// The leader may be among the silent ones, and count on the dropped entries.
Floor ResolvedFloor(const LogReports& reports, const Doubt& doubt) {
  Floor floor = FloorOf(reports, {}).value_or(Floor{});
  if (doubt.dropped && floor.term <= doubt.term) floor = {doubt.term, floor.last, *doubt.dropped};
  return floor;
}

// Every majority has one of the whole logs if those are too many for a majority to do without.
bool MayHaveLostCommitted(const LogReports& reports, const Doubt& doubt, size_t voters) {
  const auto is_whole = [](const auto& row) { return row.second.votes && !row.second.below_floor; };
  const size_t majority = (voters / 2) + 1;
  return !Resolves(reports, doubt) &&
         static_cast<size_t>(std::ranges::count_if(reports, is_whole)) + majority <= voters;
}

std::vector<NodeId> NewestVoters(const LogReport& own, const LogReports& reports) {
  const LogReport* best = &own;
  for (const auto& [node, report] : reports) {
    if (!IsUpToDate(best->last, report.last)) best = &report;
  }
  return best->voters;
}

// A leader never sends acknowledged entries again, and would have this replica commit whatever stands in their place.
// If they are gone, a higher term deposes it.
void RaftGroup::Impl::OnFloor(const Floor& floor) {
  if (floor_) {
    if (IsUpToDate(*floor_, floor.last)) floor_ = floor.last;
    if (MayHaveLostEntries(hard_.term, floor.term)) BecomeFollower(floor.term, ReplicaId{});
    return;
  }
  floor_ = CHRONIK_MUTANT(floor_is_ignored) ? EntryId{} : floor.last;
  if (floor.term < hard_.term || floor.term == Term{}) return;
  const bool forgot = floor.acked.index > log_.previous().index && !log_.Matches(floor.acked);
  const Term term = forgot ? floor.term + 1 : floor.term;
  if (term > hard_.term) BecomeFollower(term, ReplicaId{});
  if (hard_.vote == ReplicaId{}) AdoptTerm(term, options_.self);
}

bool RaftGroup::Impl::BelowFloor() const {
  if (floor_ == EntryId{}) return false;
  const std::optional<Term> term = log_.TermAt(durable_);
  return !term || !ReachesFloor({durable_, *term});
}

// That spares the election which OnFloor would cause.
void RaftGroup::Impl::OnForgetProgress(NodeId node) {
  for (Progress& peer : peers_) {
    if (peer.peer().node() == node) peer = Progress(peer.peer(), peer.learner(), log_.last_index() + 1);
  }
}

std::optional<LogReport> RaftGroup::ReportTo(NodeId asker) const {
  const Impl& core = *impl_;
  const std::optional<Term> durable_term = core.log_.TermAt(core.durable_);
  if (!durable_term) return std::nullopt;
  LogReport report{.term = core.hard_.term,
                   .last = {core.durable_, *durable_term},
                   .votes = core.configurations_.IsVoterSince(core.options_.self, core.commit()),
                   .acked = {},
                   .voters = {},
                   .below_floor = core.BelowFloor()};
  for (const Progress& peer : core.peers_) {
    if (peer.peer().node() == asker && peer.match() > report.acked.index)
      report.acked = {peer.match(), core.log_.TermAt(peer.match()).value_or(Term{})};
  }
  for (const ReplicaId voter : Voters(core.configuration())) report.voters.push_back(voter.node());
  return report;
}

}  // namespace chronik::raft
