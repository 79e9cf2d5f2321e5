// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/topics/leader_tracker.h"

#include <memory>
#include <utility>

#include "kernel/base/activity.h"
#include "kernel/base/mutation.h"
#include "kernel/cluster/rpc.h"
#include "kernel/partition/entries/loss.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kClaimsHeartbeatInterval{1};

// A deposed leader's losses have happened too, so the lists of all claims are merged.
void NoteLosses(ClusterState& state, GroupId group, const LogLosses& claimed) {
  if (claimed.empty()) return;
  LogLosses& known = state.losses[group];
  const LogLosses before = known;
  for (const LogLoss& loss : claimed) partition::AddLoss(known, loss);
  if (known != before) ++state.losses_version;
}

}  // namespace

LeaderTracker::LeaderTracker(Context& context, const ClusterGuard& guard, ClusterLog& log,
                             partition::RaftMetrics& metrics)
    : context_(context),
      guard_(guard),
      log_(log),
      metrics_(metrics),
      waiters_(context.executor),
      heartbeat_timer_(context.executor) {
  cluster::Subscribe<cluster::ClaimsNotice>(context.calls, cluster::Topic::kClaims,
                                            std::bind_front(&LeaderTracker::OnClaims, this));
}

void LeaderTracker::Start() {
  if (!context_.settings.clustered()) return;
  // A peer that has not noticed a restart of this node then sees a gap.
  sequence_ = context_.environment.random_seed(kMetaGroup);
  Heartbeat();
}

void LeaderTracker::Heartbeat() {
  NameActivity("leaders");
  for (const NodeId peer : context_.state().connected) Send(peer, Kind::kDelta, {});
  heartbeat_timer_.Start(kClaimsHeartbeatInterval, [this] { Heartbeat(); });
}

// --- the local replicas

void LeaderTracker::OnOpenFailed(GroupId group, const Error& error) {
  context_.executor.Post([this, group, error] {
    waiters_.OnSettled(group, starting_ && error.code == ErrorCode::kCorrupt ? Status() : error);
  });
}

// A standalone node must not wait at its start for a replica that will never lead.
void LeaderTracker::OnFailed(GroupId group) {
  context_.executor.Post([this, group] {
    if (starting_ && !CHRONIK_MUTANT(start_waits_for_a_failed_replica)) waiters_.OnSettled(group, {});
  });
}

void LeaderTracker::OnLeading(GroupId group, const model::LeaderClaim& claim) {
  context_.executor.Post([this, group, claim] { SetOwn(group, claim); });
}

void LeaderTracker::OnLeadershipLost(GroupId group) {
  context_.executor.Post([this, group] { SetOwn(group, std::nullopt); });
}

void LeaderTracker::SetOwn(GroupId group, std::optional<model::LeaderClaim> claim) {
  if (!claim && !unsent_.contains(group) && table().ClaimOf(context_.self(), group) == nullptr) return;
  if (unsent_.empty()) context_.executor.Post([this] { FlushOwn(); });
  unsent_[group] = std::move(claim);
}

void LeaderTracker::FlushOwn() {
  Claims changes = std::exchange(unsent_, {});
  std::erase_if(changes, [this](const auto& change) { return context_.state().image->IsDeleted(change.first); });
  for (const auto& [group, claim] : changes) {
    const model::LeaderClaim* const before = table().ClaimOf(context_.self(), group);
    metrics_.led() += (claim ? 1 : 0) - (before != nullptr ? 1 : 0);
    log_.OnOwnClaim(group, before, claim ? &*claim : nullptr);
  }
  Claims announced = changes;
  if (CHRONIK_MUTANT(lost_leadership_is_not_announced))
    std::erase_if(announced, [](const auto& c) { return !c.second; });
  if (!announced.empty()) {
    ++sequence_;
    for (const NodeId peer : context_.state().connected) Send(peer, Kind::kDelta, announced);
  }
  Apply(context_.self(), std::move(changes), false);
}

// --- other nodes

// Each side sends and asks, because the two directions of a connection may come up at different times.
void LeaderTracker::OnPeer(NodeId peer, bool up) {
  received_.erase(peer);
  if (!up) return Apply(peer, {}, true);
  SendAll(peer);
  Send(peer, Kind::kRequest, {});
}

void LeaderTracker::SendAll(NodeId to) {
  Claims claims;
  for (auto& [group, claim] : table().ClaimsOf(context_.self())) claims.emplace(group, std::move(claim));
  Send(to, Kind::kFull, claims);
}

void LeaderTracker::Send(NodeId to, Kind kind, const Claims& claims) {
  cluster::ClaimsNotice notice{kind, sequence_, claims};
  for (auto& [group, claim] : notice.claims) {
    if (claim && !claim->losses.empty() && !ReadsLosses(to)) claim->losses.clear();
  }
  context_.calls.Notify(to, cluster::Topic::kClaims, cluster::Encode(notice));
}

bool LeaderTracker::ReadsLosses(NodeId peer) const {
  return context_.state().image->cluster_version() >= partition::kLossEntryVersion ||
         guard_.SupportedVersions()[peer] >= partition::kLossEntryVersion;
}

// Claims count only while their sender is connected: nothing else would end them if it died.
void LeaderTracker::OnClaims(NodeId from, cluster::ClaimsNotice notice) {
  if (notice.kind == Kind::kRequest) return SendAll(from);
  if (!context_.state().connected.contains(from)) return;
  const bool heartbeat = notice.kind == Kind::kDelta && notice.claims.empty();
  const auto last = received_.extract(from);
  const bool complete = notice.kind == Kind::kFull || (last && last.mapped() + (heartbeat ? 0 : 1) == notice.sequence);
  if (complete || CHRONIK_MUTANT(lost_claims_are_not_repeated)) {
    received_[from] = notice.sequence;
  } else if (last || heartbeat) {
    Send(from, Kind::kRequest, {});
  }
  if (!heartbeat) Apply(from, std::move(notice.claims), notice.kind == Kind::kFull);
}

// --- the tables

void LeaderTracker::Apply(NodeId from, Claims claims, bool replace) {
  std::erase_if(claims, [this](const auto& change) { return context_.state().image->IsDeleted(change.first); });
  const auto shared = std::make_shared<const Claims>(std::move(claims));
  const uint64_t losses_version = context_.state().losses_version;
  context_.Publish([from, shared, replace](ClusterState& state) {
    if (replace) state.leaders.WithdrawAll(from);
    for (const auto& [group, claim] : *shared) {
      claim ? state.leaders.Set(from, group, *claim) : state.leaders.Withdraw(from, group);
      if (claim) NoteLosses(state, group, claim->losses);
    }
  });
  if (on_losses_ && context_.state().losses_version != losses_version) on_losses_();
  for (const auto& [group, claim] : *shared) {
    if (!claim) continue;
    waiters_.OnElected(group, {from, claim->epoch});
    if (!claim->read_only || starting_ || context_.settings.clustered()) waiters_.OnSettled(group, {});
  }
}

void LeaderTracker::OnTopicDeleted(const metadata::Topic& topic) {
  std::vector<GroupId> groups;
  for (const metadata::Partition& partition : topic.partitions) {
    groups.push_back(partition.group);
    if (table().ClaimOf(context_.self(), partition.group) != nullptr) --metrics_.led();
  }
  context_.Publish([groups](ClusterState& state) {
    for (const GroupId group : groups) {
      state.leaders.Forget(group);
      state.losses.erase(group);
    }
  });
  for (const GroupId group : groups) waiters_.OnSettled(group, {});
}

void LeaderTracker::AwaitReady(std::set<GroupId> groups, Duration timeout, Callback<Status> done) {
  std::erase_if(groups, [this](GroupId group) { return table().winner(group) != nullptr; });
  waiters_.AwaitSettled(std::move(groups), timeout, std::move(done));
}

void LeaderTracker::AwaitStartup(std::set<GroupId> groups, Callback<Status> done) {
  starting_ = true;
  waiters_.AwaitSettled(std::move(groups), std::nullopt, [this, done = std::move(done)](Status status) mutable {
    starting_ = false;
    done(std::move(status));
  });
}

}  // namespace chronik::controller
