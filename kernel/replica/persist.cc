// SPDX-License-Identifier: Apache-2.0
// The disk's side of a replica: what the core wants durable goes to the store, and what the store answers goes back. A
// shortage (a full disk, a store that is late, busy or without memory) is waited out: the group starts over from what
// is durable, as after a crash, and takes no records of clients until a probe succeeds. Any other failure is final.
#include <algorithm>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/records/assign.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {

using log::Entry;
using raft::EntryKind;

namespace {

// A store that is full, late, busy or without memory. Everything else is final.
bool MayPass(const Error& error) {
  return error.code == ErrorCode::kNoSpace || error.code == ErrorCode::kTimedOut ||
         error.code == ErrorCode::kOverloaded;
}

bool HasRecords(const raft::Persist& persist) {
  const auto from_client = [](const raft::EntryMeta& entry) { return entry.offset_count > 0; };
  return std::any_of(persist.entries.begin(), persist.entries.end(), from_client);
}

bool NeedsRoom(const raft::EntryMeta& entry) { return entry.offset_count > 0 || IsClientState(entry.kind); }

}  // namespace

void Replica::Persist(const raft::Persist& persist) {
  if (persist.reset) return PersistReset(persist);
  log::Append append;
  append.hard_state = persist.hard_state;
  append.follower = raft_->soft_state().role != raft::Role::kLeader;
  append.entries.reserve(persist.entries.size());
  const raft::Configuration* configuration = persist.configurations.data();
  for (const raft::EntryMeta& meta : persist.entries) {
    append.entries.push_back(MakeEntry(meta, configuration));
    if (meta.kind == EntryKind::kConfiguration) ++configuration;
    tail_.Append(append.entries.back());
  }
  append.defers_sync = persist.may_defer_sync && !HasTransaction(append.entries);
  const bool shows_room = shortage_ && HasRecords(persist);
  ++operations_;
  store_.Submit(options_.shard, handle_, std::move(append),
                [this, generation = generation_, sequence = persist.sequence, shows_room](Status status) {
                  if (shows_room && status.ok()) EndShortage();
                  OnPersisted(generation, sequence, std::move(status));
                });
}

// The snapshot is durable and restored already (InstallPulled); the log goes on behind it.
void Replica::PersistReset(const raft::Persist& persist) {
  CHRONIK_CHECK(persist.entries.empty() && persist.hard_state && persist.reset->last.index <= applied_.index)
      << "group " << options_.group << ": the log cannot begin behind entry " << persist.reset->last.index
      << " while the state stands at " << applied_.index;
  tail_.Clear();
  log_begin_ = persist.reset->last;
  first_offset_ = persist.reset->next_offset;
  ++operations_;
  store_.Reset(options_.shard, handle_, persist.reset->last, persist.reset->next_offset, *persist.hard_state,
               [this, generation = generation_, sequence = persist.sequence](Status status) {
                 OnPersisted(generation, sequence, std::move(status));
               });
}

Entry Replica::MakeEntry(const raft::EntryMeta& meta, const raft::Configuration* configuration) {
  if (!incoming_.empty() && raft_->soft_state().role != raft::Role::kLeader) {
    const auto came = std::ranges::lower_bound(incoming_, meta.index, {}, [](const Entry& e) { return e.meta.index; });
    CHRONIK_CHECK(came != incoming_.end() && (came->meta == meta || (meta.is_gap() && came->meta.id() == meta.id())))
        << "entry " << meta.index << " is not the one that came";
    return {meta, came->max_timestamp, std::move(came->body)};  // the core may have shortened a gap
  }
  if (meta.kind == EntryKind::kNoop) return {meta, -1, Bytes()};
  if (meta.kind == EntryKind::kConfiguration) return {meta, -1, Bytes::Copy(EncodeConfiguration(*configuration))};
  return MakeProposed(meta);
}

Entry Replica::MakeProposed(const raft::EntryMeta& meta) {
  CHRONIK_CHECK(!proposals_.empty()) << "entry " << meta.index << " has no body";
  Proposal proposal = std::move(proposals_.front());
  proposals_.pop_front();
  CHRONIK_CHECK(proposal.kind == meta.kind && proposal.offset_count == meta.offset_count &&
                proposal.body.size() == meta.bytes)
      << "the body of entry " << meta.index << " is not the one proposed";
  int64_t max_timestamp = proposal.max_timestamp;
  if (meta.kind == EntryKind::kData) {
    records::AssignOffsets({proposal.body.unsafe_mutable_data(), proposal.body.size()}, meta.base_offset,
                           static_cast<int32_t>(meta.term.value), proposal.log_append_time);
    if (proposal.log_append_time) max_timestamp = proposal.log_append_time->time_since_epoch().count();
  }
  return {meta, max_timestamp, std::move(proposal.body)};
}

void Replica::OnPersisted(uint64_t generation, uint64_t sequence, Status status) {
  if (generation == generation_ && !failed_) {
    if (!status.ok()) {
      OnAppendFailed(status.error());
    } else if (!refused_) {
      Step(raft::StorageDone{sequence});
      SendDurable(sequence);
      tail_.Unpin(std::min(durable_, applied_.index));
    }
  }
  OperationDone();
}

void Replica::OnAppendFailed(const Error& error) {
  if (refused_) return FailWaiters(*refused_);  // of what was submitted behind it
  if (!MayPass(error)) return FailForGood(Error{ErrorCode::kStorage, error.message});
  if (!shortage_) {
    CHRONIK_LOG(kError) << "group " << options_.group << ": append failed: " << error
                        << "; produce is refused until the log store takes it again";
  }
  if (raft_->is_relied_on()) ReportLapse();
  starts_over_at_once_ = !shortage_ && error.code == ErrorCode::kNoSpace && !Alone();
  refused_ = shortage_ = error;
  executor_.Cancel(std::exchange(retry_timer_, 0));  // from now on it waits for what is in flight
  ready_ = false;
  after_.clear();
  FailWaiters(*refused_);
  AnswerBarriers({}, {});
  machine_.OnPendingLost();
  if (Alone()) {
    if (!reading_for_apply_) machine_.OnReadOnly();  // otherwise once the replay has ended
  } else {
    machine_.OnSoftState(raft::SoftState{raft::Role::kFollower, ReplicaId(0), raft_->soft_state().term});
  }
}

// Of an operation that is no append: those in flight behind it are cancelled, so this is where a full disk is seen.
void Replica::OnOtherFailed(const Error& error) {
  if (MayPass(error) && raft_ && !failed_) OnAppendFailed(error);
}

void Replica::FailForGood(Error error) {
  if (failed_) return;
  CHRONIK_LOG(kError) << "group " << options_.group << ": " << error << "; this replica takes no more writes";
  refused_ = std::move(error);
  failed_ = true;
  ready_ = false;
  after_.clear();
  if (raft_) {
    if (raft_->is_relied_on()) ReportLapse();
    out_.Clear();
    raft_->Step(raft::StorageFailed{}, out_);
  }
  FailWaiters(*refused_);
  AnswerBarriers({}, {});
  machine_.OnPendingLost();
  machine_.OnSoftState(raft::SoftState{raft::Role::kFollower, ReplicaId(0), soft_state().term});
  machine_.OnFailed(*refused_);
}

void Replica::ProbeLater() {
  if (!shortage_ || failed_ || closing_ || retry_timer_ != 0 || (refused_ && operations_ != 0)) return;
  retry_timer_ = executor_.Schedule(starts_over_at_once_ ? Duration(0) : options_.no_space_retry, [this] {
    retry_timer_ = 0;
    if (!std::exchange(starts_over_at_once_, false)) return Probe();
    if (!failed_) StartOver();
    ProbeLater();
  });
}

bool Replica::ProbeLane() {
  if (!raft_ || shortage_ || refused_ || closing_ || durable_ == LogIndex{}) return false;
  ++operations_;
  store_.Probe(options_.shard, handle_, [this](const Status&) { OperationDone(); });
  return true;
}

void Replica::Probe() {
  ++operations_;
  store_.Probe(options_.shard, handle_, [this](const Status& status) {
    if (shortage_ && !closing_ && !failed_) OnProbed(status);
    OperationDone();
  });
}

// A group that was refused starts over from what is durable, also if there is no room for records yet: a full disk
// still takes what may make some, and each start writes a vote and an entry.
void Replica::OnProbed(const Status& status) {
  if (status.ok()) {
    EndShortage();
  } else if (!MayPass(status.error())) {
    return FailForGood(Error{ErrorCode::kStorage, status.error().message});
  }
  if (refused_) return StartOver();
  TellDiskStatus(soft_state().leader);
  LetOneWithRoomLead();
}

void Replica::TellDiskStatus(ReplicaId leader) {
  if (!raft_ || leader == ReplicaId{} || leader == options_.raft.self) return;
  const LogIndex last = raft_->last_index();
  Send(leader, DiskStatus{disk_full(), {last, raft_->TermAt(last).value_or(Term{})}, raft_->next_offset()});
}

// A failed append would make the replica start over, and each start costs an election and reserved space. Returns
// whether the whole message is to be dropped.
bool Replica::DropUnstorable(RaftMessage& append) {
  const auto is_new = [this](const Entry& entry) {
    return entry.meta.index >= first_index() && raft_->TermAt(entry.meta.index) != entry.meta.term;
  };
  const auto first =
      std::ranges::find_if(append.entries, [&](const Entry& e) { return NeedsRoom(e.meta) && is_new(e); });
  const raft::EntryId previous = std::get<raft::AppendRequest>(append.message.body).previous;
  if (first == append.entries.end() || raft_->TermAt(previous.index) != previous.term) return false;
  append.entries.erase(first, append.entries.end());
  lacks_records_of_ = std::max(lacks_records_of_, append.message.term);
  TellDiskStatus(append.message.from);
  return append.entries.empty();
}

// A message is catch-up if it begins with a committed entry. The committed entries that follow it are taken to be as
// large as those in it.
bool Replica::AdmitCatchUp(const RaftMessage& append) {
  const auto& request = std::get<raft::AppendRequest>(append.message.body);
  if (append.entries.empty() || !options_.admit_catch_up) return true;
  const LogIndex last = append.entries.back().meta.index;
  if (request.previous.index >= request.commit || last <= raft_->last_index() ||
      request.previous.index > raft_->last_index())
    return true;
  uint64_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.body.size();
  const uint64_t lacking = std::max(request.commit, last) - last;
  if (options_.admit_catch_up(bytes, bytes / (last - request.previous.index) * lacking)) return true;
  const LogIndex own = raft_->last_index();
  Send(append.message.from, DiskStatus{true, {own, raft_->TermAt(own).value_or(Term{})}, raft_->next_offset()});
  // The leader's own attempts are small, and cost no requests to the sink.
  if (reading_archive_) Send(append.message.from, ArchiveUnreadable{});
  return false;
}

void Replica::UnblockLog() {
  if (full_followers_.empty() || refused_ || closing_ || soft_state().role != raft::Role::kLeader) return;
  const std::optional<ReplicaId> successor = full_followers_.ChooseSuccessor(*raft_, executor_.Now());
  if (!successor) return;
  CHRONIK_LOG(kWarn) << "group " << options_.group << ": no majority has disk space for the newest records; node "
                     << *successor << " takes over without them";
  Step(raft::TransferLeadership{*successor, true});
}

void Replica::StartOver() {
  auto durable = store_.Reload(handle_);
  if (!durable.ok()) return FailForGood(durable.error());
  refused_.reset();
  OpenGroup(*std::move(durable), raft_->configurations().rows());
}

// Theirs may be damaged, too, and leadership must not go round and round.
void Replica::LetAnotherLead() {
  constexpr std::chrono::seconds kBetweenHandOvers{10};
  const Instant now = executor_.Now();
  if (now >= leads_until_ && HandOver()) leads_until_ = now + kBetweenHandOvers;
}

// Who has none either does not take over. Meanwhile this one takes no proposals, so it is not tried all the time.
void Replica::LetOneWithRoomLead() {
  constexpr std::chrono::minutes kBetweenHandOvers{1};
  const Instant now = executor_.Now();
  if (shortage_ && now >= leads_until_ && HandOver()) leads_until_ = now + kBetweenHandOvers;
}

void Replica::EndShortage() {
  if (!shortage_) return;
  CHRONIK_LOG(kInfo) << "group " << options_.group << ": the log store takes records again";
  shortage_.reset();
  if (raft_) raft_->SetPriority(options_.raft.priority);
}

void Replica::OperationDone() {
  CHRONIK_CHECK(operations_ > 0) << "an operation completed that was never submitted";
  --operations_;
  ProbeLater();
  if (!closing_ || operations_ != 0 || !closed_) return;
  FailWaiters(Error{ErrorCode::kShuttingDown, "the broker is shutting down; the outcome is unknown"});
  AnswerBarriers({}, {});
  Task closed = std::exchange(closed_, Task());
  closed();  // may destroy this
}

}  // namespace chronik::replica
