// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/topics/forced_recovery.h"

#include <algorithm>
#include <format>
#include <optional>
#include <set>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/cluster/rpc.h"
#include "kernel/controller/lookup.h"
#include "kernel/membership/bootstrap.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/partition/archived_state_loader.h"
#include "kernel/planner/recovery.h"
#include "kernel/raft/floor.h"
#include "kernel/raft/quorum.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kRecoveredElectionTimeout{10};

Error NoneLeadsYet() { return {ErrorCode::kTimedOut, "the replicas were told to go on, and none leads yet"}; }

cluster::LogEnd LastEntryOf(const raft::RaftGroup& raft) {
  return {raft.TermAt(raft.last_index()).value_or(Term(0)), raft.last_index()};
}

cluster::LogEnd EndOf(const replica::Replica& replica) {
  const raft::EntryId applied = replica.applied();  // a snapshot may be ahead of the log
  return std::max(LastEntryOf(*replica.raft()), cluster::LogEnd{applied.term, applied.index});
}

cluster::LogEnd EndOf(const MetadataGroup& metadata) { return EndOf(metadata.replica()); }

// A partition's snapshot has no records, so it counts only for the tier that it names.
cluster::LogEnd EndOf(const partition::Partition& partition) {
  const cluster::LogEnd log = LastEntryOf(*partition.replica().raft());
  const archive::Position& tier = partition.archive().manifest().end;
  return partition.archive().has_tier() ? std::max(log, cluster::LogEnd{tier.term, tier.index}) : log;
}

// `Owner` is the metadata's group or a partition.
template <class Owner>
Status CheckReplica(const Owner& owner, const planner::RecoveryRequest& request) {
  const replica::Replica& replica = owner.replica();
  const raft::RaftGroup* const raft = replica.raft();
  if (raft == nullptr) return Error{ErrorCode::kOverloaded, "the replica is starting"};
  const cluster::LogEnd end = EndOf(owner);
  return planner::CheckRecovery(request, {raft->configuration(), {end.index, end.term}, replica.log_end_offset()});
}

template <class Owner>
void AddLogEnd(GroupId group, const Owner& owner, cluster::LogEndsResponse& out) {
  const replica::Replica& replica = owner.replica();
  if (replica.failed()) {
    out.failed.push_back(group);
  } else if (replica.raft() != nullptr) {
    out.ends[group] = EndOf(owner);
  }
}

// A failed replica cannot go on, so it counts as empty.
Result<planner::OtherCopy> CopyIn(const Result<cluster::LogEndsResponse>& response, NodeId node, GroupId group) {
  if (response.ok() && std::ranges::count(response->failed, group) != 0) return planner::OtherCopy{node};
  if (response.ok() && response->ends.contains(group))
    return planner::OtherCopy{node, {response->ends.at(group).index, response->ends.at(group).term}};
  return Error{ErrorCode::kOverloaded, NameOf(node) + " does not say whether it has more of it: " +
                                           (response.ok() ? "its replica is not open" : response.error().message)};
}

// On the partition's shard.
Status RecoverLocally(partition::Partition* partition, const planner::RecoveryRequest& request) {
  if (partition == nullptr)
    return Error{ErrorCode::kEligibleLeadersNotAvailable,
                 "this node has no replica of it that works; ask one that has"};
  CHRONIK_RETURN_IF_ERROR(CheckReplica(*partition, request));
  return partition->RecoverAlone({.learner = request.learner_may_recover, .joining = request.learner_may_recover});
}

Status RecoverFromArchive(partition::Partition& partition, const planner::RecoveryRequest& request,
                          const partition::PartitionState& archived) {
  const archive::Position end = archived.manifest().end;
  CHRONIK_RETURN_IF_ERROR(planner::CheckRecovery(
      request, {partition.replica().raft()->configuration(), {end.index, end.term}, end.offset, true}));
  return partition.RecoverFromArchive(archived);
}

// A partition that has no replica left goes on from its archive.
void RecoverWithArchive(const partition::ShardState& shard, GroupId group, const planner::RecoveryRequest& request,
                        Callback<Status> done) {
  const auto is_lost = [&shard, group] {
    return shard.Find(group) != nullptr && shard.Find(group)->archive().CanStandInForLog();
  };
  if (!request.learner_may_recover || !is_lost()) return done(RecoverLocally(shard.Find(group), request));
  auto recover = [=, &shard, done = std::move(done)](const Result<partition::PartitionState>& archived) mutable {
    if (!archived.ok()) return done(archived.error());
    partition::Partition* const partition = shard.Find(group);
    if (!is_lost() || archived->manifest().version == 0) return done(RecoverLocally(partition, request));
    done(RecoverFromArchive(*partition, request, *archived));
  };
  shard.Find(group)->archive().LoadState(std::move(recover));
}

// Whether the replica may be recovered, and an archive could stand in for its log (see CanStandInForLog).
bool IsSurvivorWithArchive(partition::Partition* partition, planner::RecoveryRequest request) {
  if (partition == nullptr || !partition->archive().enabled() || partition->archive().CanStandInForLog()) return false;
  const replica::Replica& replica = partition->replica();
  request.accept_loss = false;
  return CheckReplica(*partition, request).error().code == ErrorCode::kInvalidArgument && !replica.failed() &&
         replica.soft_state().leader == ReplicaId{} && !metadata::IsInternalTopic(partition->context().topic) &&
         !metadata::IsCopied(partition->context().settings.link);
}

bool LagsBehindArchive(partition::Partition* partition, const planner::RecoveryRequest& request,
                       const archive::Position& end) {
  if (!IsSurvivorWithArchive(partition, request)) return false;
  const cluster::LogEnd own = EndOf(partition->replica());
  return planner::ArchiveReachesFurther({end.term, end.index, end.offset},
                                        {own.term, own.index, partition->replica().log_end_offset()});
}

// A sink that cannot be read does not hold a survivor up: later chunks are set aside, not deleted. The manifest is
// compared first, because that needs no lease, which a node finds only some time after the metadata was recovered.
void RecoverFromLongerCopy(const partition::ShardState& shard, GroupId group, const planner::RecoveryRequest& request,
                           Callback<Status> done) {
  auto compare = [=, &shard, done = std::move(done)](const Result<archive::Manifest>& manifest) mutable {
    if (!manifest.ok() || !LagsBehindArchive(shard.Find(group), request, manifest->end)) {
      const Status status = RecoverLocally(shard.Find(group), request);
      if (status.ok() || manifest.ok()) return done(status);
      return done(Error{status.error().code, std::format("its archive may have more, but cannot be read ({}); {}",
                                                         manifest.error().message, status.error().message)});
    }
    auto recover = [=, &shard, done = std::move(done)](const Result<partition::PartitionState>& archived) mutable {
      if (!archived.ok()) return done(archived.error());
      partition::Partition* const partition = shard.Find(group);
      const archive::Position end = archived->manifest().end;
      done(LagsBehindArchive(partition, request, end) ? RecoverFromArchive(*partition, request, *archived)
                                                      : RecoverLocally(partition, request));
    };
    shard.Find(group)->archive().LoadState(std::move(recover));
  };
  const partition::PartitionArchive& own = shard.Find(group)->archive();
  if (own.stalled()) return compare(Error{ErrorCode::kStorage, "the sink does not answer"});
  partition::FetchNewestManifest(*own.shard(), group, std::move(compare));
}

}  // namespace

ForcedRecovery::ForcedRecovery(Context& context, const NodeIdentity& identity, MetadataClient& metadata,
                               const PeerDirectory& peers, LeaderWaiters& waiters, FloorExchange& floors)
    : context_(context), identity_(identity), metadata_(metadata), peers_(peers), waiters_(waiters), floors_(floors) {
  cluster::Serve<cluster::Empty, cluster::LogEnd>(
      context.calls, cluster::Method::kMetadataEnd,
      [this](NodeId, cluster::Empty, auto respond) { respond(MetadataEnd()); });
  cluster::Serve<cluster::FailoverRequest, cluster::LogEndsResponse>(
      context.calls, cluster::Method::kLogEnds, [this](NodeId, const cluster::FailoverRequest& request, auto respond) {
        ReportLogEnds(request, std::move(respond));
      });
  cluster::Subscribe<cluster::FailoverRequest>(
      context.calls, cluster::Topic::kRecoverGroups,
      [this](NodeId, const cluster::FailoverRequest& request) { RecoverGroups(request); });
}

bool ForcedRecovery::IsPresent(NodeId node) const {
  return context_.state().IsAlive(node) && !peers_.HasOtherDirectory(node, *metadata_.image());
}

void ForcedRecovery::RecoverPartition(const std::string& topic, PartitionId index, bool accept_loss,
                                      LeaderCallback done) {
  Recover(topic, index, accept_loss, false, std::move(done));
}

void ForcedRecovery::RecoverLongestCopy(const std::string& topic, PartitionId index, bool accept_loss,
                                        LeaderCallback done) {
  Recover(topic, index, accept_loss, true, std::move(done));
}

void ForcedRecovery::Recover(const std::string& topic, PartitionId index, bool accept_loss, bool compares_archive,
                             LeaderCallback done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const auto found = FindPartition(context_, topic, index);
  if (!found.ok()) return done(found.error());
  const metadata::Partition& assignment = **found;
  const GroupId group = assignment.group;
  if (context_.state().HasLiveLeader(group))
    return done(Error{ErrorCode::kElectionNotNeeded, NameOf(context_.state().leader(group).leader) + " leads it"});
  if (AwaitsAbsentVoters(topic, assignment)) return EndWait(group, assignment.Holders(), accept_loss, std::move(done));
  planner::RecoveryRequest request{context_.self(), {}, accept_loss};
  for (const NodeId node : assignment.Holders()) {
    if (IsPresent(node)) request.present.push_back(metadata_.image()->MemberOf(assignment, node));
  }
  // A learner, or an empty replica, may go on only if the partition is assigned to nobody else.
  request.learner_may_recover = assignment.replicas == std::vector{context_.self()} && request.present.size() == 1;
  std::string advice = planner::HowToRestartEmpty(assignment, request);
  auto on_compared = [this, group, request, compares_archive, advice = std::move(advice),
                      done = std::move(done)](const Result<planner::OtherCopy>& best) mutable {
    if (context_.stopping()) return done(ShuttingDown());
    if (best.ok()) {
      request.best_other = *best;
    } else {
      request.not_compared = best.error().message;
    }
    if (request.best_other.last != raft::EntryId{}) advice.clear();  // the partition need not begin again empty
    RecoverOnShard(group, request, compares_archive, std::move(advice), std::move(done));
  };
  FindBestOther(group, request.present, std::move(on_compared));
}

// The recovery leaves the other survivors behind, so each of them is asked for the end of its log first.
void ForcedRecovery::FindBestOther(GroupId group, const std::vector<ReplicaId>& present,
                                   Callback<Result<planner::OtherCopy>> done) {
  using Answer = std::optional<Result<planner::OtherCopy>>;
  std::vector<NodeId> others;
  for (const ReplicaId member : present) {
    if (member.node() != context_.self()) others.push_back(member.node());
  }
  auto choose = [done = std::move(done)](const std::vector<Answer>& answers) mutable {
    planner::OtherCopy best;
    for (const Answer& answer : answers) {
      const Result<planner::OtherCopy>& copy = answer.value();
      if (!copy.ok()) return done(copy.error());
      if (raft::IsUpToDate(copy->last, best.last)) best = *copy;
    }
    done(best);
  };
  GatherAll<Answer>(others.size(), std::move(choose), [&](size_t i, Callback<Answer> slot) {
    cluster::Call<cluster::LogEndsResponse>(
        context_.calls, others[i], cluster::Method::kLogEnds, cluster::FailoverRequest{{group}, {}},
        context_.settings.rpc_timeout,
        [group, node = others[i], slot = std::move(slot)](const Result<cluster::LogEndsResponse>& response) mutable {
          slot(CopyIn(response, node, group));
        });
  });
}

void ForcedRecovery::RecoverOnShard(GroupId group, const planner::RecoveryRequest& request, bool compares_archive,
                                    std::string advice, LeaderCallback done) {
  const int32_t epoch = context_.state().leader(group).epoch;
  auto on_recovered = [this, group, epoch, advice = std::move(advice),
                       done = std::move(done)](const Status& status) mutable {
    if (status.ok()) return AwaitLeadership(group, epoch, std::move(done));
    const bool no_data = status.error().code == ErrorCode::kEligibleLeadersNotAvailable;
    done(Error{status.error().code, status.error().message + (no_data ? advice : "")});
  };
  const partition::ShardState& shard = context_.shards.of(group);
  CallOn<Status>(shard.executor, context_.executor, std::move(on_recovered),
                 [&shard, group, request, compares_archive](auto answer) {
                   const bool compares = compares_archive && IsSurvivorWithArchive(shard.Find(group), request);
                   (compares ? RecoverFromLongerCopy : RecoverWithArchive)(shard, group, request, std::move(answer));
                 });
}

bool ForcedRecovery::LacksMinority(const std::vector<NodeId>& voters) const {
  const auto present = static_cast<size_t>(std::ranges::count_if(voters, [this](NodeId n) { return IsPresent(n); }));
  return present < voters.size() && 2 * present > voters.size();
}

// A majority is there, but a crash may have cost its replicas records that an absent one has.
bool ForcedRecovery::AwaitsAbsentVoters(const std::string& topic, const metadata::Partition& assignment) const {
  const bool defers_syncs = metadata::SettingsOf(context_.state().image->FindTopic(topic)->configs).defers_syncs;
  return (defers_syncs || floors_.IsInDoubt(assignment.group)) && LacksMinority(assignment.Voters());
}

void ForcedRecovery::EndWait(GroupId group, const std::vector<NodeId>& members, bool accept_loss, LeaderCallback done) {
  std::vector<NodeId> present;
  std::vector<NodeId> absent;
  for (const NodeId node : members) (IsPresent(node) ? present : absent).push_back(node);
  if (!accept_loss) {
    return done(Error{ErrorCode::kInvalidArgument,
                      "it waits for nodes " + membership::ListOf(absent) +
                          ", which may have the only copy of its newest records. The other replicas would go on with "
                          "the longest log that they have. To do it, say accept_loss (--accept-loss)"});
  }
  floors_.EndWait(group, present);
  if (group == kMetaGroup) return AwaitMetadataLeader(std::move(done));
  waiters_.AwaitElection(group, context_.state().leader(group).epoch, kRecoveredElectionTimeout,
                         [done = std::move(done)](std::optional<model::LeaderInfo> elected) mutable {
                           if (elected) return done(*elected);
                           done(NoneLeadsYet());
                         });
}

// LeaderWaiters hears only of this node's own election as the metadata's leader.
void ForcedRecovery::AwaitMetadataLeader(LeaderCallback done) {
  auto on_caught_up = [this, done = std::move(done)](const Status& caught_up) mutable {
    if (!caught_up.ok() || metadata_.raft() == nullptr) return done(NoneLeadsYet());
    done(model::LeaderInfo{metadata_.leader(), static_cast<int32_t>(metadata_.raft()->soft_state().term.value)});
  };
  metadata_.CatchUp(std::move(on_caught_up), kRecoveredElectionTimeout);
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
  return CheckReplica(*metadata_.group(), request);
}

// Every node holds the metadata. One with a longer log than the recovered one would have to stop, and its partitions
// with it, so all connected nodes are asked first.
void ForcedRecovery::RecoverMetadata(bool accept_loss, LeaderCallback done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (floors_.IsInDoubt(kMetaGroup) && metadata_.raft() != nullptr) {
    std::vector<NodeId> voters;
    for (const ReplicaId voter : raft::Voters(metadata_.raft()->configuration())) voters.push_back(voter.node());
    if (LacksMinority(voters)) return EndWait(kMetaGroup, voters, accept_loss, std::move(done));
  }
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
  if (metadata_.raft() == nullptr) return Error{ErrorCode::kOverloaded, "it is starting or stopping"};
  return EndOf(metadata_.group()->replica());
}

void ForcedRecovery::ReportLogEnds(const cluster::FailoverRequest& request,
                                   Callback<Result<cluster::LogEndsResponse>> done) {
  using Response = cluster::LogEndsResponse;
  if (context_.stopping()) return done(ShuttingDown());
  Response of_metadata;
  if (metadata_.group() != nullptr) AddLogEnd(kMetaGroup, *metadata_.group(), of_metadata);
  auto join = [all = std::move(of_metadata), done = std::move(done)](std::vector<Response> parts) mutable {
    for (Response& part : parts) {
      all.ends.merge(part.ends);
      all.failed.insert(all.failed.end(), part.failed.begin(), part.failed.end());
    }
    done(std::move(all));
  };
  GatherAll<Response>(context_.shards.size(), std::move(join), [&](size_t i, Callback<Response> slot) {
    const partition::ShardState& shard = context_.shards.at(ShardId(i));
    CallOn(shard.executor, context_.executor, std::move(slot), [&shard, groups = request.groups](auto answer) {
      Response part;
      for (const GroupId group : groups) {
        if (const partition::Partition* const partition = shard.Find(group)) AddLogEnd(group, *partition, part);
      }
      answer(std::move(part));
    });
  });
}

// A learner may go on, and so may a replica that has not heard from a leader yet: it is the best that is left.
// Refusals are not reported, because the asker looks again. The request may be late, so brokers that it does not name
// count too: for the metadata if they are connected, and for a partition unless they were given up.
void ForcedRecovery::RecoverGroups(const cluster::FailoverRequest& request) {
  if (context_.stopping() || metadata_.raft() == nullptr) return;
  const metadata::ImagePtr image = metadata_.image();
  for (const GroupId group : request.groups) {
    std::set<NodeId> survivors(request.survivors.begin(), request.survivors.end());
    for (const metadata::Broker& broker : image->Brokers()) {
      if (!broker.given_up && (group != kMetaGroup || IsPresent(broker.id))) survivors.insert(broker.id);
    }
    // A follower would otherwise believe in a lost leader until its election timeout, and refuse.
    const auto forget_lost_leader = [survivors](auto& owner, const replica::Replica& replica) {
      const NodeId leader = replica.soft_state().leader.node();
      if (!survivors.contains(leader)) owner.PeerLost(leader);
    };
    planner::RecoveryRequest recovery{context_.self(), {}, true, true};
    if (group == kMetaGroup) {
      for (const NodeId node : survivors) recovery.present.push_back(image->ReplicaOf(node));
      forget_lost_leader(*metadata_.group(), metadata_.group()->replica());
      if (CheckReplica(*metadata_.group(), recovery).ok()) static_cast<void>(metadata_.group()->RecoverAlone());
    } else if (const auto place = image->FindGroup(group)) {
      const metadata::Partition& assignment = image->FindTopic(place->topic)->partitions[place->partition.value];
      for (const NodeId node : survivors) recovery.present.push_back(image->MemberOf(assignment, node));
      context_.shards.Post(group, [recovery, forget_lost_leader](partition::Partition* partition) {
        if (partition != nullptr) forget_lost_leader(partition->replica(), partition->replica());
        static_cast<void>(RecoverLocally(partition, recovery));
      });
    }
  }
}

Status ForcedRecovery::CheckNotAhead(NodeId node, const Result<cluster::LogEnd>& theirs) const {
  if (!theirs.ok()) {
    return Error{
        theirs.error().code,
        std::format(
            "{} does not say whether it has more of the metadata: {}. Ask again; if it is beyond repair, stop it first",
            NameOf(node), theirs.error().message)};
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
