// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/replica_set.h"

#include <algorithm>
#include <format>
#include <set>
#include <string>
#include <utility>

#include "kernel/base/mutation.h"
#include "kernel/partition/log_losses.h"

namespace chronik::partition {
namespace {

constexpr uint32_t kTicksBetweenLooks = 10;  // at who is in sync

}  // namespace

model::LeaderInfo ReplicaSet::leader() const {
  const raft::SoftState state = replica_.soft_state();
  return {state.leader.node(), static_cast<int32_t>(state.term.value)};
}

// A client that is told who leads goes there; one that is told to wait asks here again.
Error ReplicaSet::WhyNotServing() const {
  const raft::SoftState state = replica_.soft_state();
  if (state.role == raft::Role::kLeader)
    return Error{ErrorCode::kOffsetNotAvailable, "the new leader has not committed an entry of its term yet"};
  return Error{ErrorCode::kNotLeader, state.leader == ReplicaId{}
                                          ? "an election is under way"
                                          : std::format("this broker follows {}", state.leader.node().value)};
}

void ReplicaSet::SetMembers(const model::LocalReplica& assignment) {
  members_ = assignment.members;
  if (std::exchange(move_, assignment.move) != assignment.move) move_progress_.Restart(context_.executor.Now());
  if (assignment.roles) {
    if (!remote_) {
      remote_ = std::make_unique<RemoteReplicas>(in_sync_.lag_max());
      if (replica_.is_ready())
        remote_->Begin(context_.executor.Now(), *replica_.raft(), replica_.log_end_offset() > Offset(0));
    }
    remote_->SetRoles(*assignment.roles);
    replica_.SetPriority(assignment.priority);
  }
  KeepTicking();
  AlignMembers();
}

void ReplicaSet::ConfirmMembers(Term led) {
  confirmed_in_ = led;
  AlignMembers();
}

std::vector<ReplicaId> ReplicaSet::WantedLearners() const {
  return leads_stretched() ? remote_->Learners(replica_.raft()->configuration()) : std::vector<ReplicaId>();
}

// An earlier leader may have finished a move that this node has not heard of. To undo it would ask a replica back that
// deletes its log.
void ReplicaSet::AlignMembers() {
  const std::vector<ReplicaId> learners = WantedLearners();
  if (!replica_.NeedsAlignment(members_, learners)) return;
  replica_.Wake({});  // AdvanceMove tries again
  const Term led = replica_.soft_state().term;
  if (confirmed_in_ != led) return context_.events.OnMembersInDoubt(context_.ref.group, led);
  replica_.AlignConfiguration(members_, learners);
}

// A group of one needs no ticks, but this one does if it is to get more members.
void ReplicaSet::KeepTicking() {
  const bool has_others = members_.size() > 1 || (remote_ && !remote_->roles().learners.empty());
  const bool recovered = has_others && replica_.is_ready() && replica_.Alone();
  replica_.SetAlwaysTicked(move_.has_value() || recovered);
}

bool ReplicaSet::HasFinishedMove() const {
  return replica_.is_ready() && (!remote_ || remote_->joined()) && replica_.IsSettled(members_, WantedLearners());
}

bool ReplicaSet::IsMoveStalled(const std::vector<raft::PeerStatus>& peers, std::vector<ReplicaId> in_sync) {
  if (replica_.throttled()) move_progress_.Restart(context_.executor.Now());
  if (!move_) return false;
  std::vector<ReplicaId> targets = members_;
  if (remote_) targets.insert(targets.end(), remote_->roles().joining.begin(), remote_->roles().joining.end());
  std::ranges::sort(targets);
  std::ranges::sort(in_sync);
  return move_progress_.Look(context_.executor.Now(), peers, targets, in_sync) > in_sync_.lag_max();
}

// Learners that keep up are in the ISR that clients see: consumers may read there, and tools count it against the
// replicas. See CountsLearners for min.insync.replicas.
void ReplicaSet::LookWhoIsInSync() {
  looked_ = ticks_.now();
  const raft::RaftGroup& raft = *replica_.raft();
  const std::vector<raft::PeerStatus> peers = raft.peers();
  const std::vector<raft::PeerStatus> running = replica_.RunningPeers();
  bool changed = in_sync_.Look(context_.executor.Now(), raft.last_index(), running);
  std::vector<ReplicaId> followers = in_sync_.followers();
  if (remote_) {
    changed = remote_->Look(context_.executor.Now(), raft, running) || changed;
    followers.insert(followers.end(), remote_->in_sync().begin(), remote_->in_sync().end());
  }
  for (const raft::PeerStatus& peer : peers) {
    if (peer.learner) continue;
    std::optional<uint64_t> behind;  // not known before it was heard
    if (peer.match != LogIndex{}) behind = peer.match >= raft.last_index() ? 0 : raft.last_index() - peer.match;
    led_metrics_->SetLag(peer.peer.node(), behind, behind == 0 ? Duration(0) : in_sync_.LagOf(peer.peer));
  }
  led_metrics_->DropLagsExceptOf(peers);
  const bool reconfiguring = raft.configuration().joint() || raft.configurations().newest_index() > raft.commit_index();
  const bool stalled = IsMoveStalled(peers, followers);
  if (!changed && reconfiguring == reconfiguring_ && stalled == move_stalled_) return;
  claimed_ = true;
  reconfiguring_ = reconfiguring;
  move_stalled_ = stalled;
  model::LeaderClaim claim{leader().epoch, std::move(followers), false, reconfiguring, stalled};
  claim.in_sync.push_back(self_);
  claim.losses = LossesToAnnounce(context_);
  std::set<NodeId> nodes;  // one node may be two members while its new generation replaces the old
  for (const ReplicaId member : claim.in_sync) nodes.insert(member.node());
  led_metrics_->SetInSync(nodes.size());
  events_.OnInSync(nodes);
  context_.events.OnLeading(context_.ref.group, claim);
}

// A topic may demand more copies than its home has voters. It then waits for other datacenters.
bool ReplicaSet::CountsLearners() const {
  return leads_stretched() &&
         std::cmp_less(replica_.raft()->configuration().voters.size(), context_.settings.min_insync_replicas);
}

// How many replicas that count for min.insync.replicas have the entry on disk, as far as they said.
size_t ReplicaSet::CopiesOf(LogIndex index) const {
  size_t copies = replica_.durable_index() >= index ? 1 : 0;
  const bool learners = CountsLearners();
  for (const raft::PeerStatus& peer : replica_.raft()->peers())
    copies += (learners || !peer.learner) && peer.match >= index ? 1 : 0;
  return copies;
}

model::CopyLag ReplicaSet::LagOf(const std::vector<NodeId>& nodes) const {
  if (std::ranges::count(nodes, self_.node()) != 0 || replica_.log_end_offset() == Offset(0)) return {};
  return remote_->LagOf(nodes, context_.executor.Now(), *replica_.raft());
}

void ReplicaSet::TransferLeadership(NodeId to, Duration patience, const char* cause) {
  if (!replica_.is_ready()) return;
  events_.OnTransfer(cause);
  successor_ = to;
  successor_until_ = context_.executor.Now() + patience;
  LookWhoIsInSync();
  TransferIfLevel();
}

// To the present life of the node. Nothing is taken from producers until it has everything, so that must not be much.
void ReplicaSet::TransferIfLevel() {
  if (successor_ == NodeId(0)) return;
  const auto target =
      std::find_if(members_.begin(), members_.end(), [this](ReplicaId id) { return id.node() == successor_; });
  const bool level = target != members_.end() && in_sync_.IsLevel(*target);
  const bool in_time = context_.executor.Now() < successor_until_;
  if (level || !in_time) successor_ = NodeId(0);
  if (level && in_time) replica_.TransferLeadership(*target);
}

void ReplicaSet::CampaignSoon(std::chrono::milliseconds pause, uint32_t attempts) {
  const raft::SoftState state = replica_.soft_state();
  const bool is_new = state.term == Term(0) && replica_.log_end_offset() == Offset(0);
  if (attempts == 0 || !is_new || state.leader != ReplicaId{}) return;
  replica_.Campaign();
  campaign_timer_.Start(pause, [this, pause, attempts] { CampaignSoon(pause, attempts - 1); });
}

// The ticks have no work left, and the ISR already shows which followers answer.
bool ReplicaSet::MayQuiesce() const {
  if (successor_ != NodeId(0) || reconfiguring_ || replica_.NeedsAlignment(members_, WantedLearners())) return false;
  return std::ranges::all_of(replica_.raft()->peers(), [this](const raft::PeerStatus& peer) {
    const std::vector<ReplicaId>& in_sync = peer.learner && remote_ ? remote_->in_sync() : in_sync_.followers();
    return !in_sync_.Awaits(peer.peer) && std::ranges::binary_search(in_sync, peer.peer) == peer.recently_active;
  });
}

void ReplicaSet::OnReadOnly() {
  claimed_ = true;
  context_.events.OnLeading(
      context_.ref.group,
      {.epoch = leader().epoch, .in_sync = {self_}, .read_only = true, .losses = LossesToAnnounce(context_)});
}

void ReplicaSet::OnSoftState(const raft::SoftState& state) {
  // A leader is announced once it may serve (OnReady); until then an election is under way.
  const bool self_leads = state.role == raft::Role::kLeader;
  led_metrics_.reset();
  successor_ = NodeId(0);
  if (state.leader == ReplicaId{}) {
    if (!leaderless_since_) leaderless_since_ = context_.executor.Now();
  } else if (!self_leads) {
    leaderless_since_.reset();
    events_.OnFollowing(state.leader.node());
  }
  if (claimed_) events_.OnLost(state.term);
  if (std::exchange(claimed_, false)) context_.events.OnLeadershipLost(context_.ref.group);
}

void ReplicaSet::OnReady() {
  const auto since = std::exchange(leaderless_since_, std::nullopt);
  const auto without_leader = since ? std::optional<Duration>(context_.executor.Now() - *since) : std::nullopt;
  context_.metrics.OnElected(context_.elections, without_leader);
  events_.OnElected(without_leader);
  if (!led_metrics_)
    led_metrics_ = std::make_unique<LedPartitionMetrics>(context_.metrics, context_.topic, context_.ref.partition);
  in_sync_.Begin(context_.executor.Now(), replica_.raft()->commit_index());
  if (remote_) remote_->Begin(context_.executor.Now(), *replica_.raft(), replica_.log_end_offset() > Offset(0));
  move_progress_.Restart(context_.executor.Now());
  LookWhoIsInSync();
  KeepTicking();
  if (remote_) AlignMembers();  // a new partition's learners are no founders
}

bool ReplicaSet::LookIfDue() {
  if (!replica_.is_ready() || ticks_.now() - looked_ < kTicksBetweenLooks) return false;
  LookWhoIsInSync();
  TransferIfLevel();
  return true;
}

void ReplicaSet::AdvanceMove() {
  AlignMembers();
  if (move_ && (HasFinishedMove() || CHRONIK_MUTANT(move_ends_before_it_is_done)))
    context_.events.OnSettled(context_.ref, *move_);
  KeepTicking();
}

void ReplicaSet::OnHeardFrom(ReplicaId from) {
  if (replica_.is_ready() && in_sync_.Awaits(from) && in_sync_.HasNews(replica_.raft()->peers())) LookWhoIsInSync();
}

LogIndex ReplicaSet::FirstNeeded(LogIndex first) const {
  LogIndex needed = first;
  if (replica_.is_ready()) {
    const std::vector<ReplicaId>& in_sync = in_sync_.followers();
    for (const raft::PeerStatus& peer : replica_.raft()->peers()) {
      if (std::binary_search(in_sync.begin(), in_sync.end(), peer.peer) || in_sync_.Awaits(peer.peer))
        needed = std::min(needed, peer.match + 1);
    }
  }
  return needed;
}

void ReplicaSet::OnRenamed() {
  if (led_metrics_)
    led_metrics_ = std::make_unique<LedPartitionMetrics>(context_.metrics, context_.topic, context_.ref.partition);
}

}  // namespace chronik::partition
