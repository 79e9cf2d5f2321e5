// SPDX-License-Identifier: Apache-2.0
// How a replica starts from what its store kept, and how one Step of the core is carried out.
#include "kernel/replica/replica.h"

#include <algorithm>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/mutation.h"

namespace chronik::replica {

using log::Entry;
using raft::EntryKind;

namespace {

constexpr uint32_t kPriorityInShortage = 4;  // whoever has room is to lead
// In place of a vote on disk: this replica takes part no more.
constexpr ReplicaId kDisowned{UINT64_MAX};

Error Disowned() {
  return {ErrorCode::kNotLeader,
          "the group was recovered from a replica that did not have all that is committed here; this one has to start "
          "over with an empty log"};
}

// Of an entry up to the last one.
Term TermIn(const log::OpenedGroup& opened, LogIndex index) {
  Term term = opened.bounds.previous.term;
  for (const raft::TermStart& row : opened.terms) {
    if (row.first_index <= index) term = row.term;
  }
  return term;
}

}  // namespace

Replica::Replica(Executor& executor, log::LogStore& store, log::TailCache& cache, StateMachine& machine,
                 Options options, log::OpenedGroup opened)
    : executor_(executor),
      store_(store),
      machine_(machine),
      options_(std::move(options)),
      handle_(opened.handle),
      opened_(std::move(opened)),
      tail_(cache) {
  if (options_.ticks != nullptr) slot_ = options_.ticks->Add(*this);
}

Replica::~Replica() {
  CHRONIK_CHECK(operations_ == 0) << "a replica ends with " << operations_ << " operations in flight";
  if (slot_) options_.ticks->Remove(*slot_);
}

Status Replica::Start() {
  const log::Bounds& bounds = opened_.bounds;
  applied_ = bounds.previous;
  high_watermark_ = bounds.first_offset;
  configurations_ = {{LogIndex{}, {options_.voters, {}}}};
  CHRONIK_RETURN_IF_ERROR(RestoreCheckpoint());
  if (bounds.hard_state.commit > bounds.last_index) {
    return Error{ErrorCode::kCorrupt, "group " + std::to_string(options_.group.value) + ": its log ends at entry " +
                                          std::to_string(bounds.last_index.value) + ", but entry " +
                                          std::to_string(bounds.hard_state.commit.value) + " was committed"};
  }
  NoteDoubt();
  OpenGroup(std::move(opened_), std::move(configurations_));
  return {};
}

Status Replica::RestoreCheckpoint() {
  const log::Bounds& bounds = opened_.bounds;
  auto found = CheckpointOf(opened_);
  opened_.checkpoint = Bytes();
  if (!found.ok()) {
    const Error error{found.error().code,
                      "group " + std::to_string(options_.group.value) + ": " + found.error().message};
    if (error.code != ErrorCode::kCorrupt || bounds.previous.index > LogIndex{}) return error;
    CHRONIK_LOG(kWarn) << error << "; its log has everything from entry 1 on, and is applied again";
    return {};
  }
  std::optional<Checkpoint>& checkpoint = *found;
  if (!checkpoint) return {};
  applied_ = checkpoint->applied;
  // Its own checkpoint beyond the log would mean that acked entries are gone.
  const bool lost = !checkpoint->pulled && !IsCommittedPrefix(opened_);
  if (lost || applied_.index < bounds.previous.index) {
    return Error{ErrorCode::kCorrupt, "group " + std::to_string(options_.group.value) +
                                          ": its checkpoint stands at entry " + std::to_string(applied_.index.value) +
                                          ", its log holds " + std::to_string(bounds.first_index.value) + " to " +
                                          std::to_string(bounds.last_index.value)};
  }
  CHRONIK_RETURN_IF_ERROR(machine_.RestoreCheckpoint(checkpoint->state));
  checkpoints_.SetHasLocalState(!checkpoint->local.empty());
  if (!checkpoint->local.empty()) machine_.RestoreLocalState(checkpoint->local);
  high_watermark_ = checkpoint->next_offset;
  checkpoint_index_ = applied_.index;
  if (CHRONIK_MUTANT(applied_twice_after_restart)) {
    applied_ = bounds.previous;
    high_watermark_ = bounds.first_offset;
  }
  if (!checkpoint->configurations.empty()) configurations_ = std::move(checkpoint->configurations);
  return {};
}

// Whether the log holds the last entry that is in the state: then all up to there is known to be committed.
bool Replica::IsCommittedPrefix(const log::OpenedGroup& opened) const {
  return applied_.index <= opened.bounds.last_index && TermIn(opened, applied_.index) == applied_.term;
}

// `configurations`: those up to applied_. The log may bring later ones, committed or not.
void Replica::OpenGroup(log::OpenedGroup opened, std::vector<raft::ConfigurationAt> configurations) {
  const log::Bounds& bounds = opened.bounds;
  const LogIndex known = IsCommittedPrefix(opened) ? applied_.index : bounds.previous.index;
  while (configurations.size() > 1 && configurations.back().index > known) configurations.pop_back();
  opened_ = std::move(opened);
  configurations_ = std::move(configurations);
  raft_.reset();  // one that knows of entries which the disk did not take must say nothing more
  catch_ups_.clear();
  ++generation_;
  log_begin_ = bounds.previous;
  first_offset_ = bounds.first_offset;
  durable_ = bounds.last_index;
  if (known < durable_) return ReadConfigurations(known + 1);
  StartGroup();
}

// A damaged entry may be one: it is repaired before the group starts, with what the members known so far have.
void Replica::ReadConfigurations(LogIndex next) {
  ++operations_;
  ReadStore({.by = log::ReadBy::kIndex,
             .key = static_cast<int64_t>(next.value),
             .end_index = durable_ + 1,
             .max_bytes = 4 << 20},
            [this, next](Result<std::vector<Entry>> entries) {
              Status status = entries.ok() ? CollectConfigurations(*entries) : Status(entries.error());
              if (repair_.IsDamaged(next) && !entries.ok() && store_.can_rewrite() && options_.peers != nullptr) {
                repair_.WaitToStart(next);
                Reschedule();
              } else if (!status.ok()) {
                FailForGood(status.error());
              } else if (!closing_) {
                const LogIndex last = entries->back().meta.index;
                last < durable_ ? ReadConfigurations(last + 1) : StartGroup();
              }
              OperationDone();
            });
}

Status Replica::CollectConfigurations(const std::vector<Entry>& entries) {
  if (entries.empty()) return Error{ErrorCode::kStorage, "the store returned nothing"};
  LogIndex& commit = opened_.bounds.hard_state.commit;
  for (const Entry& entry : entries) {
    if (entry.meta.is_gap()) commit = std::max(commit, entry.meta.index);  // so that no leader truncates it
    if (entry.meta.kind != EntryKind::kConfiguration) continue;
    auto configuration = raft::DecodeConfiguration(entry.body);
    if (!configuration.ok()) return configuration.error();
    configurations_.push_back({entry.meta.index, *std::move(configuration)});
  }
  return {};
}

void Replica::StartGroup() {
  if (CHRONIK_MUTANT(vote_forgotten_at_restart)) opened_.bounds.hard_state.vote = ReplicaId{};
  const log::Bounds& b = opened_.bounds;
  const LogIndex known =
      IsCommittedPrefix(opened_) ? applied_.index : LogIndex{};  // looks at the terms, given away below
  tail_.Clear();
  after_.clear();
  transfer_.StopPulling();
  RequestFirstFloor();
  // The only member's log is committed as it stands. On a full disk it cannot write the entry that would prove that.
  if (configurations_.back().configuration == raft::Configuration{{options_.raft.self}, {}} &&
      configurations_.back().index <= std::max(known, b.hard_state.commit) && known == applied_.index &&
      !options_.raft.awaits_floor)
    opened_.bounds.hard_state.commit = b.last_index;
  raft::Configuration base = std::move(configurations_.front().configuration);
  configurations_.erase(configurations_.begin());
  raft::Options options = options_.raft;
  if (shortage_) options.priority += kPriorityInShortage;
  raft_ = std::make_unique<raft::RaftGroup>(
      options, raft::InitialState{.hard_state = b.hard_state,
                                  .previous = b.previous,
                                  .previous_next_offset = b.first_offset,
                                  .terms = std::exchange(opened_.terms, {}),
                                  .last_index = b.last_index,
                                  .next_offset = b.next_offset,
                                  .configuration = std::move(base),
                                  .applied = known,
                                  .later_configurations = std::exchange(configurations_, {})});
  if (slot_) ticked_ = options_.ticks->now();
  if (b.hard_state.vote == kDisowned) return FailForGood(Disowned());
  state_is_ahead_ = known < applied_.index;
  if (state_is_ahead_ && StateIsOfAnotherHistory()) return Disown();
  // A replica that has lost its store knows no members, and waits to be recovered.
  if (options_.peers == nullptr && !Alone() && !raft::Members(raft_->configuration()).empty())
    return FailForGood({ErrorCode::kConfig, "other nodes are in it, and this one is started without cluster.enabled"});
  if (floor_) Step(*floor_);
  if (raft_->configuration() == raft::Configuration{{options_.raft.self}, {}} && (floor_ || !options.awaits_floor))
    return Step(raft::CampaignNow{});
  OnStepped(raft_->soft_state(), true);
}

// While the group starts: the last one that was read.
const raft::Configuration& Replica::configuration() const {
  return raft_ ? raft_->configuration() : configurations_.back().configuration;
}

std::optional<Term> Replica::TermAt(LogIndex index) const {
  if (raft_) return raft_->TermAt(index);
  return index <= durable_ ? std::optional(TermIn(opened_, index)) : std::nullopt;
}

raft::SoftState Replica::soft_state() const {
  if (raft_) return raft_->soft_state();
  return {raft::Role::kFollower, ReplicaId{}, opened_.bounds.hard_state.term};
}

Status Replica::writable() const {
  if (refused_) return *refused_;
  if (closing_) return Error{ErrorCode::kShuttingDown, "this partition is closing"};
  if (!ready_) return Error{ErrorCode::kNotLeader, "this broker does not lead the partition"};
  return {};
}

Status Replica::CheckRoom() const {
  if (shortage_) return *shortage_;
  if (full_followers_.empty() || full_followers_.TakesRecords(*raft_, executor_.Now())) return {};
  return Error{ErrorCode::kNoSpace, "no majority of the replicas has free disk space"};
}

Result<raft::Proposed> Replica::Propose(Proposal proposal, WaitFor wait, log::DoneCallback done) {
  CatchUpWithTicks();
  CHRONIK_RETURN_IF_ERROR(writable());
  if (proposal.offset_count > 0 || IsClientState(proposal.kind)) CHRONIK_RETURN_IF_ERROR(CheckRoom());
  if (proposal.body.size() > options_.entry_bytes_max) {
    return Error{ErrorCode::kRecordTooLarge, std::to_string(proposal.body.size()) +
                                                 " bytes; the log store and the transport take " +
                                                 std::to_string(options_.entry_bytes_max)};
  }
  raft::Propose input;
  input.entries.push_back({proposal.kind, proposal.offset_count, static_cast<uint32_t>(proposal.body.size())});
  proposals_.push_back(std::move(proposal));
  out_.Clear();
  raft_->Step(std::move(input), out_);
  CHRONIK_CHECK(out_.proposed.has_value()) << "the Raft core did not answer a proposal";
  const Result<raft::Proposed> proposed = *std::move(out_.proposed);
  if (proposed.ok() && wait != WaitFor::kNothing) {
    Waiters& waiters = wait == WaitFor::kDurable ? durable_waiters_ : commit_waiters_;
    waiters.push_back({proposed->first, proposed->term, std::move(done)});
  }
  CarryOut();
  proposals_.clear();
  return proposed;
}

Result<LogIndex> Replica::ChangeConfiguration(std::vector<ReplicaId> voters, std::vector<ReplicaId> learners) {
  CatchUpWithTicks();
  CHRONIK_RETURN_IF_ERROR(writable());
  out_.Clear();
  raft_->Step(raft::ChangeConfiguration{std::move(voters), std::move(learners)}, out_);
  CHRONIK_CHECK(out_.configuration_change.has_value()) << "the Raft core did not answer a change of configuration";
  const Result<LogIndex> answer = *out_.configuration_change;
  CarryOut();
  return answer;
}

Status Replica::RecoverAlone(raft::RecoverAlone how, const std::optional<Checkpoint>& fallback) {
  if (refused_) return *refused_;
  if (!raft_ || closing_) return Error{ErrorCode::kOverloaded, "this replica is starting or stopping"};
  const bool may =
      how.learner || how.joining || raft_->configurations().IsVoterSince(options_.raft.self, raft_->commit_index());
  if (!may || raft_->soft_state().leader != ReplicaId{}) return GoOnAlone(how);  // the core says why not
  const bool ahead = IsAheadOfLog() || (fallback && fallback->applied.index > raft_->last_index());
  if (to_install_ || (ahead && (checkpoint_in_flight_ || truncated_ || reading_for_apply_)))
    return Error{ErrorCode::kOverloaded, "this replica is busy with its checkpoint; try again"};
  transfer_.StopPulling();
  if (!ahead) return GoOnAlone(how);
  return fallback ? ReturnTo(how, *fallback) : GoOnBehindState(how);
}

// The core keeps a log that has the state's last entry.
Status Replica::GoOnBehindState(raft::RecoverAlone how) {
  if (!raft_ || refused_ || closing_ || raft_->soft_state().leader != ReplicaId{}) return GoOnAlone(how);  // refused
  Step(raft::SnapshotReady{applied_, high_watermark_, {{options_.raft.self}, {}}});
  if (IsAheadOfLog()) return Error{ErrorCode::kOverloaded, "the log cannot begin where the state stands"};
  return GoOnAlone(how);
}

// Or the one that a restart would find.
bool Replica::IsAheadOfLog() const {
  return raft_->TermAt(applied_.index) != applied_.term || checkpoint_index_ > raft_->last_index();
}

// It leads once that is durable: a restart must not find the state that is ahead.
Status Replica::ReturnTo(raft::RecoverAlone how, const Checkpoint& fallback) {
  CHRONIK_RETURN_IF_ERROR(machine_.RestoreCheckpoint(fallback.state));
  applied_ = fallback.applied;
  state_is_ahead_ = raft_->TermAt(applied_.index) != applied_.term;
  high_watermark_ = fallback.next_offset;
  checkpoints_.OnCheckpoint(fallback.state.size());
  checkpoint_in_flight_ = true;
  ++operations_;
  store_.Checkpoint(options_.shard, handle_, EncodeState(),
                    [this, how, applied = applied_.index](const Status& status) {
                      OnCheckpoint(applied, status);
                      const Status led = status.ok() ? GoOnBehindState(how) : status;
                      if (!led.ok())
                        CHRONIK_LOG(kError) << "group " << options_.group << ": cannot go on alone: " << led.error();
                      OperationDone();
                    });
  ApplyCommitted();
  return {};
}

Status Replica::GoOnAlone(raft::RecoverAlone how) {
  if (refused_) return *refused_;
  if (!raft_ || closing_) return Error{ErrorCode::kOverloaded, "this replica is starting or stopping"};
  CatchUpWithTicks();
  out_.Clear();
  raft_->Step(how, out_);
  const Result<LogIndex> answer = *out_.configuration_change;
  CarryOut();
  if (!answer.ok()) return answer.error();
  floor_ = std::make_unique<raft::Floor>();
  CHRONIK_LOG(kWarn) << "group " << options_.group << ": an operator has this replica go on as the only voter, with "
                     << "what its log holds up to entry " << *answer - 1;
  return {};
}

bool Replica::NeedsAlignment(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& learners) const {
  if (!ready_ || voters.empty()) return false;
  const raft::Configuration& now = raft_->configuration();
  if (now.joint()) return false;
  const bool stable = now.phase == raft::ConfigurationPhase::kStable;
  if ((stable ? now.voters : now.next_voters) == voters && (stable ? now.learners : now.next_learners) == learners)
    return false;
  // Whoever asks may not have heard of a newer life yet.
  for (const ReplicaId member : raft::Members(now)) {
    for (const auto* wanted : {&voters, &learners}) {
      for (const ReplicaId w : *wanted) {
        if (w.node() == member.node() && w.generation() < member.generation()) return false;
      }
    }
  }
  return true;
}

void Replica::AlignConfiguration(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& learners) {
  if (!NeedsAlignment(voters, learners)) return;
  const auto changed = ChangeConfiguration(voters, learners);
  if (!changed.ok() && changed.error().code == ErrorCode::kInvalidArgument)
    CHRONIK_LOG(kError) << "group " << options_.group << ": " << changed.error();
}

bool Replica::IsSettled(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& learners) const {
  if (!ready_) return false;
  const raft::Configuration& now = raft_->configuration();
  return now.phase == raft::ConfigurationPhase::kStable && now.voters == voters && now.learners == learners &&
         raft_->configurations().newest_index() <= raft_->commit_index();
}

void Replica::SetPriority(uint32_t priority) {
  options_.raft.priority = priority;
  if (raft_ && !shortage_) raft_->SetPriority(priority);
}

void Replica::TransferLeadership(ReplicaId target) {
  if (writable().ok()) Step(raft::TransferLeadership{target});
}

bool Replica::HandOver(const std::vector<NodeId>& preferred) {
  if (!raft_ || failed_ || refused_ || closing_ || raft_->soft_state().role != raft::Role::kLeader) return false;
  const auto rank = [&](const raft::PeerStatus& peer) {
    const bool first = peer.match >= raft_->commit_index() && std::ranges::count(preferred, peer.peer.node()) != 0;
    return std::pair(first, peer.match);
  };
  const raft::PeerStatus* best = nullptr;
  const std::vector<raft::PeerStatus> peers = raft_->peers();
  for (const raft::PeerStatus& peer : peers) {
    if (peer.learner || !peer.recently_active) continue;
    if (best == nullptr || rank(peer) > rank(*best)) best = &peer;
  }
  if (best == nullptr) return false;
  Step(raft::TransferLeadership{best->peer});
  return true;
}

void Replica::SetFloor(const raft::Floor& floor) {
  if (!floor_) floor_ = std::make_unique<raft::Floor>(floor);
  if (raft::IsUpToDate(floor_->last, floor.last)) floor_->last = floor.last;
  if (!raft_ || failed_ || refused_ || closing_) return;
  Step(floor);
  if (Alone()) Campaign();
}

void Replica::Campaign(Term from) {
  if (raft_ && !failed_ && !refused_ && !closing_) Step(raft::CampaignNow{from});
}

void Replica::ResumeLeadership() {
  if (raft_ && !failed_ && !refused_ && !closing_) Step(raft::CampaignNow{.resumes = true});
}

void Replica::PeerLost(NodeId node) {
  if (!raft_ || failed_ || refused_ || closing_) return;
  for (const ReplicaId member : raft::Members(raft_->configuration())) {
    if (member.node() == node) Step(raft::PeerLost{member});
  }
}

void Replica::ReadBarrier(log::DoneCallback done) {
  if (const Status status = writable(); !status.ok()) return done(status);
  const uint64_t context = next_barrier_++;
  barriers_.emplace(context, std::move(done));
  Step(raft::ReadBarrier{context});
}

void Replica::Step(raft::Input input) {
  CatchUpWithTicks();
  out_.Clear();
  raft_->Step(std::move(input), out_);
  CarryOut();
}

// In the order that raft.h asks for. What calls out of this class comes last, as it may step again.
void Replica::CarryOut() {
  if (out_.disowned || (state_is_ahead_ && StateIsOfAnotherHistory())) return Disown();
  if (out_.lapsed) ReportLapse();
  if (const LogIndex before = std::exchange(durable_, raft_->durable_index()); durable_ > before)
    machine_.OnDurable(durable_);
  for (const raft::Persist& persist : out_.persist) Persist(persist);
  for (raft::Message& message : out_.messages) SendRaft(std::move(message));
  for (auto& promise : out_.messages_after) after_.push_back(std::move(promise));
  if (out_.configuration) UpdateCatchUps();
  if (out_.pull_snapshot) OnPullSnapshot(*out_.pull_snapshot);
  const std::optional<raft::SoftState> soft_state = out_.soft_state;
  const bool committed = out_.committed.has_value();
  const std::vector<uint64_t> passed = std::exchange(out_.barriers_passed, {});
  const std::vector<uint64_t> lost = std::exchange(out_.barriers_failed, {});
  OnStepped(soft_state, committed);
  AnswerBarriers(passed, lost);
}

// What is committed in the log up to the pulled state's last entry is of no later term, and in that entry's place it is
// that one; unless the group was recovered from a replica without it.
bool Replica::StateIsOfAnotherHistory() {
  const LogIndex known = std::min(raft_->commit_index(), applied_.index);
  const std::optional<Term> term = raft_->TermAt(known);
  if (known < applied_.index) return term > applied_.term;
  state_is_ahead_ = term != applied_.term;
  return state_is_ahead_;
}

// Nothing is stepped from now on. It ends once that is on disk: those who forgot it at a restart would be a majority of
// the group as it was before it was recovered, and bring back what was given up.
void Replica::Disown() {
  shortage_.reset();  // a probe would have the group start over
  executor_.Cancel(std::exchange(retry_timer_, 0));
  refused_ = Disowned();
  ready_ = false;
  log::Append append;
  append.hard_state = raft_->hard_state();
  append.hard_state->vote = kDisowned;
  append.hard_state->commit = std::min(raft_->commit_index(), raft_->durable_index());
  ++operations_;
  store_.Submit(options_.shard, handle_, std::move(append), [this](const Status& status) {
    if (!status.ok()) CHRONIK_LOG(kError) << "group " << options_.group << ": " << status.error();
    FailForGood(Disowned());
    OperationDone();
  });
}

void Replica::OnStepped(const std::optional<raft::SoftState>& soft_state, bool committed) {
  if (soft_state) {
    ready_ = false;
    machine_.OnPendingLost();
    if (soft_state->role != raft::Role::kLeader) watched_.reset();
    machine_.OnSoftState(*soft_state);
  }
  if (committed || soft_state) ApplyCommitted();
  CompleteWaiters();
  if (soft_state && soft_state->role != raft::Role::kLeader) {
    transfer_.StopServing();
    referrals_.clear();
    catch_ups_.clear();
    full_followers_ = {};
    FailWaiters(Error{ErrorCode::kTimedOut, "leadership changed; the outcome is unknown"});
  }
  Reschedule();
}

}  // namespace chronik::replica
