// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/remote_replicas.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "kernel/base/mutation.h"

namespace chronik::partition {

void RemoteReplicas::SetRoles(model::DatacenterRoles roles) {
  if (roles.joining != roles_.joining) joined_ = false;
  roles_ = std::move(roles);
}

void RemoteReplicas::Begin(Instant now, const raft::RaftGroup& raft, bool has_records) {
  in_sync_.Begin(now, raft.commit_index());
  times_.Begin(has_records ? raft.last_index() : LogIndex{}, now);
}

bool RemoteReplicas::Look(Instant now, const raft::RaftGroup& raft, const std::vector<raft::PeerStatus>& running) {
  std::vector<LogIndex> matches;
  std::vector<raft::PeerStatus> learners;
  for (raft::PeerStatus peer : raft.peers()) {
    matches.push_back(peer.match);
    if (std::exchange(peer.learner, false) && std::ranges::binary_search(roles_.learners, peer.peer))
      learners.push_back(peer);
  }
  // A learner that is about to be added has nothing.
  if (learners.size() < roles_.learners.size()) matches.emplace_back();
  times_.Sample(raft.last_index(), now, matches);
  std::erase_if(learners, [&](const raft::PeerStatus& one) {
    return std::ranges::count(running, one.peer, &raft::PeerStatus::peer) == 0;
  });
  const bool changed = in_sync_.Look(now, raft.last_index(), learners);
  joined_ = joined_ || std::ranges::includes(in_sync(), roles_.joining);
  return changed;
}

std::vector<ReplicaId> RemoteReplicas::Learners(const raft::Configuration& now) const {
  std::vector<ReplicaId> learners = roles_.learners;
  if (joined()) return learners;
  std::ranges::set_intersection(roles_.leaving, raft::Members(now), std::back_inserter(learners));
  std::ranges::sort(learners);
  return learners;
}

model::CopyLag RemoteReplicas::LagOf(const std::vector<NodeId>& nodes, Instant now, const raft::RaftGroup& raft) const {
  using Certainty = model::CopyLag::Certainty;
  std::optional<LogIndex> best;
  for (const raft::PeerStatus& peer : raft.peers()) {
    if (std::ranges::count(nodes, peer.peer.node()) != 0) best = std::max(best.value_or(LogIndex{}), peer.match);
  }
  if (best >= raft.last_index() || CHRONIK_MUTANT(lag_is_understated)) return {};
  if (const std::optional<Instant> until = times_.CompleteUntil(best.value_or(LogIndex{})))
    return {Certainty::kKnown, now - *until};
  return {best == LogIndex{} ? Certainty::kUnheard : Certainty::kUnknown};
}

}  // namespace chronik::partition
