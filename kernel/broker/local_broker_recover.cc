// SPDX-License-Identifier: Apache-2.0
// What an operator can do when a group has lost a majority of its voters for good: one that is left goes on alone
// (kernel/raft/recover.cc). The usual alignment brings the others back: as new lives, with empty disks, they get all.
#include <algorithm>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/base/wire.h"
#include "kernel/broker/local_broker.h"
#include "kernel/raft/quorum.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kLeadsWithin{10};
constexpr std::chrono::seconds kSaysWithin{5};

// Who has more, as elections see it.
using End = std::pair<Term, LogIndex>;

End EndOf(const replica::Replica& replica) {
  const raft::RaftGroup& raft = *replica.raft();
  const raft::EntryId applied = replica.applied();  // may be ahead of the log, by a snapshot
  return std::max(End{raft.TermAt(raft.last_index()).value_or(Term(0)), raft.last_index()},
                  End{applied.term, applied.index});
}

std::string Names(const std::vector<ReplicaId>& replicas) {
  std::string out;
  for (const ReplicaId replica : replicas) out += (out.empty() ? "" : ", ") + std::to_string(replica.node().value);
  return out.empty() ? "none" : out;
}

// `present`: members whose node is there in the life that it had when it became one. With `learner` one that only
// learns may go on, too.
Status MayRecover(const replica::Replica& replica, NodeId self, const std::vector<ReplicaId>& present, bool accept_loss,
                  bool learner = false) {
  if (replica.raft() == nullptr) return Error{ErrorCode::kOverloaded, "the replica is starting"};
  const raft::Configuration& now = replica.raft()->configuration();
  const auto is_present = [&present](ReplicaId voter) {
    return std::find(present.begin(), present.end(), voter) != present.end();
  };
  const std::vector<ReplicaId> members = learner ? raft::Members(now) : raft::Voters(now);
  std::vector<ReplicaId> left;
  std::copy_if(members.begin(), members.end(), std::back_inserter(left), is_present);
  const std::string who = "it has replicas on nodes " + Names(members) + "; left with their data: " + Names(left);
  if (raft::QuorumHolds(now, is_present)) {
    return Error{ErrorCode::kElectionNotNeeded,
                 who +
                     ". That is a majority, which elects a leader by itself; a node whose replica is beyond repair "
                     "has to be stopped first"};
  }
  if (accept_loss) return {};
  const bool joining = learner && members.empty() && !present.empty();
  if (!joining && std::none_of(left.begin(), left.end(), [self](ReplicaId voter) { return voter.node() == self; }))
    return Error{ErrorCode::kEligibleLeadersNotAvailable, who + "; this node is not among them"};
  return Error{
      ErrorCode::kInvalidArgument,
      who + ". The replica on this node would go on alone, with entries up to " +
          std::to_string(replica.raft()->last_index().value) + " and offsets below " +
          std::to_string(replica.log_end_offset().value) +
          "; what only the others have is lost for good, acknowledged or not. If several are left, recover the "
          "one that has most, and no other. To do it, say accept_loss (--accept-loss)"};
}

// What is left to do for a partition that nobody has any more. A replica that is there may have it, for all that one
// knows which has nothing.
std::string HowToBeginAnew(const metadata::Partition& partition, NodeId self, std::vector<ReplicaId> present) {
  std::erase_if(present, [self](ReplicaId replica) { return replica.node() == self; });
  std::string steps;
  if (partition.replicas != std::vector{self})
    steps = "assign it to node " + std::to_string(self.value) + " alone (AlterPartitionReassignments)";
  if (!present.empty()) steps += (steps.empty() ? "" : ", ") + ("stop its other nodes: " + Names(present));
  if (steps.empty()) return {};
  return ". If no node has its data any more, it can begin anew here: " + steps + ", then recover it";
}

}  // namespace

// With the data directory that the metadata knows of, not with an empty one.
bool LocalBroker::IsPresent(NodeId node) const {
  if (node == settings_.node_id) return true;
  const metadata::Broker* broker = metadata_->image()->FindBroker(node);
  const auto greeted = directories_.find(node);
  const bool another = broker != nullptr && greeted != directories_.end() && greeted->second != broker->incarnation;
  return IsAlive(home().id, node) && !another;
}

void LocalBroker::RecoverPartition(const std::string& topic, PartitionId number, bool accept_loss,
                                   Callback<Result<model::LeaderInfo>> done) {
  home().executor.Post([this, topic, number, accept_loss, done = std::move(done)]() mutable {
    const auto found = FindPartition(topic, number);
    if (!found.ok()) return done(found.error());
    const model::LeaderInfo now = leader(home().id, found->group);
    if (now.leader != NodeId(0) && IsAlive(home().id, now.leader))
      return done(Error{ErrorCode::kElectionNotNeeded, "node " + std::to_string(now.leader.value) + " leads it"});
    std::vector<ReplicaId> present;
    for (const NodeId node : found->Holders()) {
      if (IsPresent(node)) present.push_back(metadata_->image()->MemberOf(*found, node));
    }
    // Then also a replica that does not vote, or has nothing, may go on: nobody else is to have it, nor is there.
    const bool only = found->replicas == std::vector{settings_.node_id} && present.size() == 1;
    partition::ShardState& target = shard_of(found->group);
    std::string anew = HowToBeginAnew(*found, settings_.node_id, present);
    target.executor.Post([this, &target, group = found->group, present = std::move(present), accept_loss, only,
                          anew = std::move(anew), done = std::move(done)]() mutable {
      partition::Partition* const partition = target.Find(group);
      Status told = partition != nullptr
                        ? MayRecover(partition->replica(), settings_.node_id, present, accept_loss, only)
                        : Error{ErrorCode::kEligibleLeadersNotAvailable,
                                "this node has no replica of it that works; ask one that has"};
      if (told.ok()) told = partition->RecoverAlone({.learner = only, .joining = only});
      if (!told.ok() && told.error().code == ErrorCode::kEligibleLeadersNotAvailable)
        told = Error{told.error().code, told.error().message + anew};
      home().executor.Post([this, group, told = std::move(told), done = std::move(done)]() mutable {
        told.ok() ? AwaitLeading(group, std::move(done)) : done(told.error());
      });
    });
  });
}

Status LocalBroker::MayRecoverMetadata(bool accept_loss) const {
  if (!metadata_ || metadata_->replica().raft() == nullptr)
    return Error{ErrorCode::kOverloaded, "the node is starting or stopping"};
  const ReplicaId leads = metadata_->soft_state().leader;
  if (leads != ReplicaId{})
    return Error{ErrorCode::kElectionNotNeeded, "node " + std::to_string(leads.node().value) + " leads it"};
  std::vector<ReplicaId> present;
  for (const ReplicaId member : raft::Members(metadata_->replica().raft()->configuration())) {
    if (IsPresent(member.node()) && metadata_->image()->ReplicaOf(member.node()) == member) present.push_back(member);
  }
  return MayRecover(metadata_->replica(), settings_.node_id, present, accept_loss, true);
}

// Every broker has the metadata. Whoever has more of it than the one that goes on would have to end, and take with it
// what only it holds.
void LocalBroker::RecoverMetadata(bool accept_loss, Callback<Result<model::LeaderInfo>> done) {
  home().executor.Post([this, accept_loss, done = std::move(done)]() mutable {
    if (const Status may = MayRecoverMetadata(true); !may.ok()) return done(may.error());
    const std::vector<NodeId> others(home().connected.begin(), home().connected.end());
    auto said = std::make_shared<Gather<Status>>(
        others.size() + 1, [this, accept_loss, done = std::move(done)](const std::vector<Status>& all) mutable {
          const auto objection = std::ranges::find_if(all, [](const Status& status) { return !status.ok(); });
          Status told = objection != all.end() ? *objection : MayRecoverMetadata(accept_loss);
          if (told.ok()) told = metadata_->RecoverAlone();
          told.ok() ? AwaitLeading(kMetaGroup, std::move(done)) : done(told.error());
        });
    for (size_t i = 0; i < others.size(); ++i) {
      calls_->Call(
          others[i], cluster::Method::kMetadataEnd, {}, kSaysWithin,
          [this, said, i, node = others[i]](const Result<Bytes>& end) { said->Put(i, CheckMetadataEnd(node, end)); });
    }
    said->Put(others.size(), {});
  });
}

// Varints: term and index of its last entry; 0 and 0 of a node that takes no part yet.
void LocalBroker::OnMetadataEndAsked(cluster::Calls::Answer answer) const {
  const bool knows = metadata_ && metadata_->replica().raft() != nullptr;
  if (!knows && life_.generation) return answer(Error{ErrorCode::kOverloaded, "it is starting or stopping"});
  const End end = knows ? EndOf(metadata_->replica()) : End{};
  WireWriter out;
  out.PutVarint(end.first.value);
  out.PutVarint(end.second.value);
  answer(Bytes::Copy(out.bytes()));
}

Status LocalBroker::CheckMetadataEnd(NodeId node, const Result<Bytes>& end) const {
  const std::string name = "node " + std::to_string(node.value);
  if (!end.ok()) {
    return Error{end.error().code, name + " does not say whether it has more of the metadata: " + end.error().message +
                                       ". Ask again; if it is beyond repair, stop it first"};
  }
  WireReader in(*end);
  const Term term(in.TakeVarint());
  const LogIndex index(in.TakeVarint());
  if (!in.done()) return Error{ErrorCode::kInternal, name + " gave an answer that cannot be read"};
  if (!metadata_ || metadata_->replica().raft() == nullptr)
    return Error{ErrorCode::kShuttingDown, "the node is stopping"};
  if (End{term, index} <= EndOf(metadata_->replica())) return {};
  return Error{ErrorCode::kEligibleLeadersNotAvailable,
               name + " has more of the metadata than this one: recover it there, and nothing of it is lost"};
}

void LocalBroker::AwaitLeading(GroupId group, Callback<Result<model::LeaderInfo>> done) {
  const int32_t epoch = leader(home().id, group).epoch;
  const auto wait = transfers_.insert(transfers_.end(), {group, settings_.node_id, epoch, std::move(done), 0});
  wait->timer = home().executor.Schedule(kLeadsWithin, [this, wait] {
    FinishTransfer(wait, Error{ErrorCode::kTimedOut, "the replica was told to go on alone, and does not lead yet"});
  });
}

}  // namespace chronik::broker
