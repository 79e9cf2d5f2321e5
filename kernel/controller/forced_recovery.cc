// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/forced_recovery.h"

#include <algorithm>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"
#include "kernel/controller/lookup.h"
#include "kernel/planner/recovery.h"
#include "kernel/raft/quorum.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kRecoveredElectionTimeout{10};

Status CheckReplica(const replica::Replica& replica, const planner::RecoveryRequest& request) {
  const raft::RaftGroup* const raft = replica.raft();
  if (raft == nullptr) return Error{ErrorCode::kOverloaded, "the replica is starting"};
  return planner::CheckRecovery(request, {raft->configuration(), raft->last_index(), replica.log_end_offset()});
}

// On the partition's shard.
Status RecoverLocally(partition::Partition* partition, const planner::RecoveryRequest& request) {
  if (partition == nullptr)
    return Error{ErrorCode::kEligibleLeadersNotAvailable,
                 "this node has no replica of it that works; ask one that has"};
  CHRONIK_RETURN_IF_ERROR(CheckReplica(partition->replica(), request));
  return partition->RecoverAlone({.learner = request.learner_may_recover, .joining = request.learner_may_recover});
}

}  // namespace

ForcedRecovery::ForcedRecovery(Context& context, const NodeIdentity& identity, MetadataClient& metadata,
                               const PeerDirectory& peers, LeaderWaiters& waiters)
    : context_(context), identity_(identity), metadata_(metadata), peers_(peers), waiters_(waiters) {
  cluster::Serve<cluster::Empty, cluster::LogEnd>(
      context.calls, cluster::Method::kMetadataEnd,
      [this](NodeId, cluster::Empty, auto respond) { respond(MetadataEnd()); });
}

bool ForcedRecovery::IsPresent(NodeId node) const {
  return context_.state().IsAlive(node) && !peers_.HasOtherDirectory(node, *metadata_.image());
}

void ForcedRecovery::RecoverPartition(const std::string& topic, PartitionId index, bool accept_loss,
                                      LeaderCallback done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const auto found = FindPartition(context_, topic, index);
  if (!found.ok()) return done(found.error());
  const metadata::Partition& assignment = **found;
  const GroupId group = assignment.group;
  if (context_.state().HasLiveLeader(group))
    return done(Error{ErrorCode::kElectionNotNeeded, NameOf(context_.state().leader(group).leader) + " leads it"});
  planner::RecoveryRequest request{context_.self(), {}, accept_loss};
  for (const NodeId node : assignment.Holders()) {
    if (IsPresent(node)) request.present.push_back(metadata_.image()->MemberOf(assignment, node));
  }
  // A learner, or an empty replica, may go on only if the partition is assigned to nobody else.
  request.learner_may_recover = assignment.replicas == std::vector{context_.self()} && request.present.size() == 1;
  const int32_t epoch = context_.state().leader(group).epoch;
  auto on_recovered = [this, group, epoch, advice = planner::HowToRestartEmpty(assignment, request),
                       done = std::move(done)](const Status& status) mutable {
    if (status.ok()) return AwaitLeadership(group, epoch, std::move(done));
    const bool no_data = status.error().code == ErrorCode::kEligibleLeadersNotAvailable;
    done(Error{status.error().code, status.error().message + (no_data ? advice : "")});
  };
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback frees its heap storage
  context_.shards.Post(group,
                       [request, answer = AnswerOn<Status>(context_.executor, std::move(on_recovered))](
                           partition::Partition* partition) mutable { answer(RecoverLocally(partition, request)); });
}

Status ForcedRecovery::CheckMetadata(bool accept_loss) const {
  if (metadata_.raft() == nullptr) return Error{ErrorCode::kOverloaded, "the node is starting or stopping"};
  if (metadata_.leader() != NodeId(0))
    return Error{ErrorCode::kElectionNotNeeded, NameOf(metadata_.leader()) + " leads it"};
  planner::RecoveryRequest request{context_.self(), {}, accept_loss, true};
  for (const ReplicaId member : raft::Members(metadata_.raft()->configuration())) {
    if (IsPresent(member.node()) && metadata_.image()->ReplicaOf(member.node()) == member)
      request.present.push_back(member);
  }
  return CheckReplica(metadata_.group()->replica(), request);
}

// Every node holds the metadata. One with a longer log than the recovered one would have to stop, and its partitions
// with it, so all connected nodes are asked first.
void ForcedRecovery::RecoverMetadata(bool accept_loss, LeaderCallback done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (const Status possible = CheckMetadata(true); !possible.ok()) return done(possible.error());
  const std::vector<NodeId> others(context_.state().connected.begin(), context_.state().connected.end());
  auto on_answers = [this, accept_loss, done = std::move(done)](const std::vector<Status>& answers) mutable {
    const auto objection = std::ranges::find_if_not(answers, &Status::ok);
    Status status = objection != answers.end() ? *objection : CheckMetadata(accept_loss);
    if (status.ok()) status = metadata_.group()->RecoverAlone();
    status.ok() ? AwaitLeadership(kMetaGroup, -1, std::move(done)) : done(status.error());
  };
  GatherAll<Status>(others.size(), std::move(on_answers), [&](size_t i, Callback<Status> slot) {
    cluster::Call<cluster::LogEnd>(
        context_.calls, others[i], cluster::Method::kMetadataEnd, cluster::Empty{}, context_.settings.rpc_timeout,
        [this, node = others[i], slot = std::move(slot)](const Result<cluster::LogEnd>& end) mutable {
          slot(CheckNotAhead(node, end));
        });
  });
}

Result<cluster::LogEnd> ForcedRecovery::MetadataEnd() const {
  if (!identity_.life().generation) return cluster::LogEnd{};
  const raft::RaftGroup* const raft = metadata_.raft();
  if (raft == nullptr) return Error{ErrorCode::kOverloaded, "it is starting or stopping"};
  const raft::EntryId applied = metadata_.group()->replica().applied();  // a snapshot may be ahead of the log
  return std::max(cluster::LogEnd{raft->TermAt(raft->last_index()).value_or(Term(0)), raft->last_index()},
                  cluster::LogEnd{applied.term, applied.index});
}

Status ForcedRecovery::CheckNotAhead(NodeId node, const Result<cluster::LogEnd>& theirs) const {
  if (!theirs.ok()) {
    return Error{theirs.error().code,
                 NameOf(node) + " does not say whether it has more of the metadata: " + theirs.error().message +
                     ". Ask again; if it is beyond repair, stop it first"};
  }
  const Result<cluster::LogEnd> own = MetadataEnd();
  if (!own.ok()) return ShuttingDown();
  if (*theirs <= *own) return {};
  return Error{ErrorCode::kEligibleLeadersNotAvailable,
               NameOf(node) + " has more of the metadata than this one: recover it there, and nothing of it is lost"};
}

void ForcedRecovery::AwaitLeadership(GroupId group, int32_t epoch, LeaderCallback done) {
  waiters_.AwaitElection(
      group, epoch, kRecoveredElectionTimeout,
      [self = context_.self(), done = std::move(done)](std::optional<model::LeaderInfo> elected) mutable {
        if (!elected)
          return done(Error{ErrorCode::kTimedOut, "the replica was told to go on alone, and does not lead yet"});
        if (elected->leader == self) return done(*elected);
        done(Error{ErrorCode::kNotLeader, NameOf(elected->leader) + " was elected meanwhile"});
      });
}

}  // namespace chronik::controller
