// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/recovery.h"

#include <algorithm>
#include <format>
#include <iterator>

#include "kernel/base/joined.h"
#include "kernel/raft/floor.h"
#include "kernel/raft/quorum.h"

namespace chronik::planner {
namespace {

std::string NodesOf(const std::vector<ReplicaId>& replicas) {
  return replicas.empty() ? "none" : Joined(replicas, ", ", [](ReplicaId replica) { return replica.node().value; });
}

// Logs are compared as in an election: a longer one of an older term has only uncommitted entries more.
Status CheckOthers(const RecoveryRequest& request, const Survivor& survivor) {
  if (!request.not_compared.empty())
    return Error{ErrorCode::kOverloaded, request.not_compared + ". Ask again; if it is beyond repair, stop it first"};
  if (raft::IsUpToDate(survivor.last, request.best_other.last)) return {};
  return Error{ErrorCode::kEligibleLeadersNotAvailable,
               std::format("node {} has more of it than this one. Recover it there, or stop that node",
                           request.best_other.node.value)};
}

}  // namespace

bool ArchiveReachesFurther(const CopyEnd& archive, const CopyEnd& log) {
  return archive.term >= log.term && archive.index > log.index && archive.offset > log.offset;
}

Status CheckRecovery(const RecoveryRequest& request, const Survivor& survivor) {
  const auto is_present = [&request](ReplicaId member) {
    return std::find(request.present.begin(), request.present.end(), member) != request.present.end();
  };
  const std::vector<ReplicaId> members =
      request.learner_may_recover ? raft::Members(survivor.configuration) : raft::Voters(survivor.configuration);
  std::vector<ReplicaId> left;
  std::copy_if(members.begin(), members.end(), std::back_inserter(left), is_present);
  const std::string who = members.empty() ? "this node's replica does not know the group's members"
                                          : std::format("it has replicas on nodes {}; left with their data: {}",
                                                        NodesOf(members), NodesOf(left));
  if (raft::QuorumHolds(survivor.configuration, is_present)) {
    return Error{
        ErrorCode::kElectionNotNeeded,
        who +
            ". That is a majority, which elects a leader by itself; a node whose replica is beyond repair "
            "has to be stopped first. A replica whose store is offline counts until `store replace`. If a node "
            "warns with awaits_replicas, run this command there"};
  }
  if (request.accept_loss) return CheckOthers(request, survivor);
  const bool joining = request.learner_may_recover && members.empty() && !request.present.empty();
  const auto is_self = [&request](ReplicaId member) { return member.node() == request.self; };
  if (!joining && std::none_of(left.begin(), left.end(), is_self))
    return Error{ErrorCode::kEligibleLeadersNotAvailable, who + "; this node is not among them"};
  const Status best = CheckOthers(request, survivor);
  const std::string objection = best.ok() ? "" : ". But " + best.error().message;
  // `chronikctl recover` reads the figures from this text, also from brokers of earlier releases.
  return Error{
      ErrorCode::kInvalidArgument,
      std::format("{}. The replica on this node would go on alone{}, with entries up to {} of term {} and offsets "
                  "below {}; what only the others have is lost for good, acknowledged or not. If several are left, "
                  "recover the one that has most, and no other. To do it, say accept_loss (--accept-loss){}",
                  who, survivor.from_archive ? " from its archive" : "", survivor.last.index.value,
                  survivor.last.term.value, survivor.log_end_offset.value, objection)};
}

// The other replicas must be stopped because an empty replica cannot tell whether they have data.
std::string HowToRestartEmpty(const metadata::Partition& partition, const RecoveryRequest& request) {
  std::vector<ReplicaId> others = request.present;
  std::erase_if(others, [&request](ReplicaId replica) { return replica.node() == request.self; });
  std::string steps;
  if (partition.replicas != std::vector{request.self})
    steps = std::format("assign it to node {} alone (AlterPartitionReassignments)", request.self.value);
  if (!others.empty()) steps += (steps.empty() ? "" : ", ") + ("stop its other nodes: " + NodesOf(others));
  if (steps.empty()) return {};
  const std::string check = others.empty() ? "" : ". Nodes " + NodesOf(others) + " may have its data: ask them first";
  return std::format(
      "{}. If no node has its data any more, it can begin anew here, which deletes the other replicas: {}, then "
      "recover it",
      check, steps);
}

}  // namespace chronik::planner
