// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/partition/stored_batch.h"
#include "kernel/records/assign.h"
#include "kernel/records/batch.h"
#include "kernel/records/validate.h"

namespace chronik::partition {
namespace {

constexpr uint32_t kTicksBetweenLooks = 10;  // at who is in sync
constexpr uint64_t kCacheExcessBytesMax = 4 << 20;

// Fewer uncommitted batches than a follower may lag by. Otherwise a burst would empty the ISR, and producers with
// acks=all would be refused.
WriteQueue::Limits WriteLimits(const replica::InSyncReplicas::Limits& in_sync) {
  WriteQueue::Limits limits;
  limits.batches = std::clamp<uint64_t>(in_sync.lag_max_entries / 2, 1, limits.batches);
  return limits;
}

int64_t Milliseconds(WallTime time) { return time.time_since_epoch().count(); }

}  // namespace

Partition::Partition(Executor& executor, log::LogStore& store, log::TailCache& cache, PartitionEvents& events,
                     RaftMetrics& metrics, const RefusedBatches& refused, records::ProducerPool& producers,
                     model::PartitionRef ref, std::string topic, metadata::TopicSettings settings,
                     replica::Options options, replica::InSyncReplicas::Limits in_sync, log::OpenedGroup opened,
                     ShardArchive* archive)
    : executor_(executor),
      events_(events),
      metrics_(metrics),
      refused_(refused),
      ticks_(*options.ticks),
      cache_(cache),
      ref_(ref),
      topic_(std::move(topic)),
      self_(options.raft.self),
      settings_(settings),
      producer_share_(producers),
      producers_end_(opened.bounds.first_offset),
      writes_(WriteLimits(in_sync)),
      in_sync_(in_sync),
      archive_(archive, *this, replica_),
      compaction_(executor, name(), replica_, producers_, settings_, archive_),
      replica_(executor, store, cache, *this, std::move(options), std::move(opened)) {}

model::LeaderInfo Partition::leader() const {
  const raft::SoftState state = replica_.soft_state();
  return {state.leader.node(), static_cast<int32_t>(state.term.value)};
}

model::ProduceOutcome Partition::Refusal(Error error) const {
  return {
      .error = std::move(error), .base_offset = Offset(-1), .log_start_offset = log_start_offset(), .leader = leader()};
}

model::ProduceOutcome Partition::Accepted(Offset base_offset, int64_t log_append_time_ms) const {
  return {.error = std::nullopt,
          .base_offset = base_offset,
          .log_append_time_ms = log_append_time_ms,
          .log_start_offset = log_start_offset(),
          .leader = leader()};
}

bool Partition::MemoryIsShort() const { return cache_.excess_bytes() > kCacheExcessBytesMax; }

// The writes run in a task of their own, not inside the replica's step that made room.
void Partition::ResumeWrites() {
  if (writes_.empty() || resume_timer_ != 0) return;
  resume_timer_ = executor_.Schedule(Duration(0), [this] {
    resume_timer_ = 0;
    while (WriteQueue::Write write = writes_.PopIfRoom(MemoryIsShort())) write(true);
  });
}

void Partition::Produce(Bytes records, model::Acks acks, bool zstd_allowed,
                        const model::ProduceTransaction& transaction, Callback<model::ProduceOutcome> done) {
  if (Status writable = replica_.writable(); !writable.ok()) return done(Refusal(writable.error()));
  // An awaited follower counts here only: the response still waits for enough copies.
  const auto in_sync = static_cast<int32_t>(in_sync_.followers().size() + in_sync_.awaited() + 1);
  if (acks == model::Acks::kAll && in_sync < settings_.min_insync_replicas) {
    return done(Refusal({ErrorCode::kNotEnoughReplicas, std::to_string(in_sync) + " replicas are in sync, " +
                                                            std::to_string(settings_.min_insync_replicas) +
                                                            " are demanded (min.insync.replicas)"}));
  }
  records::ValidationLimits limits;
  limits.max_message_bytes = static_cast<size_t>(settings_.max_message_bytes);
  limits.max_decompressed_bytes = static_cast<size_t>(settings_.max_decompressed_bytes);
  limits.allow_zstd = zstd_allowed;
  limits.require_keys = settings_.compact;
  if (!settings_.log_append_time) {
    limits.now = executor_.WallNow();
    limits.timestamp_before_max_ms = settings_.timestamp_before_max_ms;
    limits.timestamp_after_max_ms = settings_.timestamp_after_max_ms;
  }
  std::vector<records::BadRecord> bad_records;
  const Result<records::BatchInfo> info = records::ValidateForProduce(records, limits, &bad_records);
  if (!info.ok()) {
    model::ProduceOutcome refusal = Refusal(info.error());
    refusal.bad_records = std::move(bad_records);
    return done(std::move(refusal));
  }
  if (info->transactional) return ProduceInTransaction(std::move(records), *info, acks, transaction, std::move(done));
  if (info->has_producer_id() && AnswerKnown(*info, acks, done)) return;
  Append(std::move(records), *info, acks, std::move(done));
}

// Whether a producer's batch is answered without appending it: out of order, or here already.
bool Partition::AnswerKnown(const records::BatchInfo& info, model::Acks acks, Callback<model::ProduceOutcome>& done) {
  if (CHRONIK_MUTANT(unknown_producers_begin_anywhere) && !producers_.Knows(info.producer_id)) return false;
  auto check = producers_.Check(info.producer_id, info.producer_epoch, info.base_sequence, info.last_sequence,
                                info.transactional);
  const bool fits = check.ok() || (check.error().code != ErrorCode::kOutOfOrderSequence &&
                                   check.error().code != ErrorCode::kUnknownProducer);
  const SequenceGap gap = fits && producers_.Knows(info.producer_id) ? SequenceGap::kNone : RefusedBefore(info);
  if (gap != SequenceGap::kNone) {
    const bool may_close = gap == SequenceGap::kMayClose;
    check = Error{may_close ? ErrorCode::kNotLeader : ErrorCode::kOutOfOrderSequence,
                  "producer " + std::to_string(info.producer_id.value) + " sent sequence " +
                      std::to_string(info.base_sequence) + " behind one that was refused"};
    if (may_close) {
      done(Refusal(check.error()));
      return true;
    }
  }
  if (!check.ok() && check.error().code == ErrorCode::kUnknownProducer) {
    // Either its earlier batches are still on their way, or the topic was created again. A client retries its oldest
    // unacknowledged batch first, so a retry of this one rules out the former (decision 26).
    if (refused_.IsRetryOfOldest(ref_.group, {info.producer_id, info.base_sequence, info.producer_epoch},
                                 executor_.Now()))
      return false;
    done(Refusal({ErrorCode::kNotLeader, check.error().message + "; retry, oldest batch first"}));
    return true;
  }
  if (!check.ok()) {
    if (!fits && gap == SequenceGap::kNone && MayHaveOvertaken(info))
      check = Error{ErrorCode::kNotLeader, check.error().message + "; retry, oldest batch first"};
    RefuseSequence(check.error(), std::move(done));
    return true;
  }
  if (check->verdict == records::SequenceVerdict::kAccept) return false;
  AnswerWhenCommitted(check->base_offset, CHRONIK_MUTANT(retry_skips_min_insync_replicas) ? model::Acks::kLeader : acks,
                      std::move(done));
  return true;
}

// While the gap may close, both are to be sent again: at an error of sequence librdkafka gives up for good if it had
// sent the refused one before, to a leader that was lost.
SequenceGap Partition::RefusedBefore(const records::BatchInfo& info) const {
  return refused_.GapBefore(ref_.group, {info.producer_id, info.base_sequence, info.producer_epoch}, executor_.Now());
}

// When the previous leader fails a batch, librdkafka may send the next one here before it has queued the first for its
// retry. It would take the sequence error for fatal, so the first gap under a new leader gets one retry.
bool Partition::MayHaveOvertaken(const records::BatchInfo& info) const {
  const std::vector<raft::TermStart>& terms = replica_.term_table();
  return !replica_.Alone() && !terms.empty() && producers_.Knows(info.producer_id) &&
         producers_.NewestOffsetOf(info.producer_id) < terms.back().first_offset &&
         !refused_.IsRetryOfOldest(ref_.group, {info.producer_id, info.base_sequence, info.producer_epoch},
                                   executor_.Now());
}

// Producers take these errors for final. A leader that was deposed and does not know it misses what the producer sent
// to its successor, so it says so only once it is proven to lead.
void Partition::RefuseSequence(Error error, Callback<model::ProduceOutcome> done) {
  replica_.ReadBarrier([this, error = std::move(error), done = std::move(done)](const Status& leads) mutable {
    done(Refusal(leads.ok() ? std::move(error) : Error{ErrorCode::kNotLeader, "this broker was deposed"}));
  });
}

void Partition::Append(Bytes records, const records::BatchInfo& info, model::Acks acks,
                       Callback<model::ProduceOutcome> done) {
  // Markers stay as they are: followers read them.
  if (settings_.compression != metadata::CompressionType::kProducer && !info.marker) {
    auto stored = AsStored(std::move(records), settings_, static_cast<size_t>(settings_.max_decompressed_bytes));
    if (!stored.ok()) return done(Refusal(stored.error()));
    records = *std::move(stored);
  }
  replica::Proposal proposal;
  proposal.offset_count = static_cast<uint32_t>(info.record_count);
  const WallTime now = executor_.WallNow();
  // What says no time is as old as its entry: retention would take it for older than everything.
  proposal.max_timestamp = Milliseconds(info.max_timestamp < WallTime{} ? now : info.max_timestamp);
  int64_t log_append_time_ms = -1;
  if (settings_.log_append_time) {
    proposal.log_append_time = now;
    log_append_time_ms = Milliseconds(now);
  } else if (records::BatchView::Parse(records)->max_timestamp() != info.max_timestamp) {
    records::SetMaxTimestamp({records.unsafe_mutable_data(), records.size()}, info.max_timestamp);
  }
  const size_t bytes = records.size();
  proposal.body = std::move(records);

  const Offset base_offset = replica_.log_end_offset();
  // Shared by the two ways out: refused at once, or answered later.
  auto shared_done = std::make_shared<Callback<model::ProduceOutcome>>(std::move(done));
  const bool all = acks == model::Acks::kAll && !CHRONIK_MUTANT(acks_before_commit);
  const auto wait = all ? replica::WaitFor::kCommitted : replica::WaitFor::kDurable;
  const Instant begun = all ? executor_.Now() : Instant{};
  const auto proposed = replica_.Propose(
      std::move(proposal), wait, [this, all, shared_done, base_offset, log_append_time_ms, begun](Status status) {
        if (!status.ok()) return (*shared_done)(Refusal(status.error()));
        if (!all) return (*shared_done)(Accepted(base_offset, log_append_time_ms));
        metrics_.OnCommitted(executor_.Now() - begun);
        Acknowledge(Accepted(base_offset, log_append_time_ms), std::move(*shared_done));
      });
  if (!proposed.ok()) return (*shared_done)(Refusal(proposed.error()));
  CHRONIK_CHECK(proposed->base_offset == base_offset)
      << "promised offset " << base_offset << ", got " << proposed->base_offset;
  if (info.has_producer_id()) {
    producers_.AppendPending(records::ToProducerBatch(info, base_offset, now));
  }
  producers_end_ = base_offset + info.record_count;
  writes_.OnAppended(bytes);
  client_bytes_ += bytes;
  traffic().produced_bytes += bytes;
  traffic().produced_records += static_cast<uint64_t>(info.record_count);
}

void Partition::Receive(replica::PeerMessage message) {
  const ReplicaId from = message.from;
  const auto* const status = std::get_if<replica::CompactionStatus>(&message.body);
  if (status != nullptr && message.to == self_) return compaction_.OnStatus(from, *status);
  if (const auto* query = std::get_if<replica::ChunkQuery>(&message.body)) return archive_.OnChunkQuery(from, *query);
  if (const auto* fetch = std::get_if<replica::FetchEntries>(&message.body)) archive_.OnFetchEntries(from, *fetch);
  const bool had_full_follower = replica_.has_full_follower();
  replica_.Receive(std::move(message));
  if (!had_full_follower && replica_.has_full_follower()) CutOffArchived();
  AnswerInSync();
  if (replica_.is_ready() && in_sync_.Awaits(from) && in_sync_.HasNews(replica_.raft()->peers())) LookWhoIsInSync();
}

void Partition::OnTicked() {
  if (!replica_.is_ready() || ticks_.now() - looked_ < kTicksBetweenLooks) return;
  LookWhoIsInSync();
  TransferIfLevel();
  CutOff();
  AlignMembers();
  if (move_ && (HasFinishedMove() || CHRONIK_MUTANT(move_ends_before_it_is_done))) events_.OnSettled(ref_, *move_);
  KeepTicking();
}

// OnTicked has no work left, and the ISR already shows which followers answer.
bool Partition::MayQuiesce() const {
  if (successor_ != NodeId(0) || reconfiguring_ || NeedsCutOff() || replica_.NeedsAlignment(members_, WantedLearners()))
    return false;
  return std::ranges::all_of(replica_.raft()->peers(), [this](const raft::PeerStatus& peer) {
    const std::vector<ReplicaId>& in_sync = peer.learner && remote_ ? remote_->in_sync() : in_sync_.followers();
    return !in_sync_.Awaits(peer.peer) && std::ranges::binary_search(in_sync, peer.peer) == peer.recently_active;
  });
}

bool Partition::HasFinishedMove() const {
  return replica_.is_ready() && (!remote_ || remote_->joined()) && replica_.IsSettled(members_, WantedLearners());
}

void Partition::SetMembers(const model::LocalReplica& assignment) {
  members_ = assignment.members;
  if (std::exchange(move_, assignment.move) != assignment.move) move_progress_.Restart(executor_.Now());
  if (assignment.roles) {
    if (!remote_) {
      remote_ = std::make_unique<RemoteReplicas>(in_sync_.lag_max());
      if (replica_.is_ready()) remote_->Begin(executor_.Now(), *replica_.raft(), replica_.log_end_offset() > Offset(0));
    }
    remote_->SetRoles(*assignment.roles);
    replica_.SetPriority(assignment.priority);
    ServeFollowerReads();
  }
  KeepTicking();
  AlignMembers();
}

std::vector<ReplicaId> Partition::WantedLearners() const {
  return leads_stretched() ? remote_->Learners(replica_.raft()->configuration()) : std::vector<ReplicaId>();
}

model::CopyLag Partition::LagOf(const std::vector<NodeId>& nodes) const {
  if (std::ranges::count(nodes, self_.node()) != 0 || replica_.log_end_offset() == Offset(0)) return {};
  return remote_->LagOf(nodes, executor_.Now(), *replica_.raft());
}

void Partition::ConfirmMembers(Term led) {
  confirmed_in_ = led;
  AlignMembers();
}

// An earlier leader may have finished a move that this node has not heard of. To undo it would ask a replica back that
// deletes its log.
void Partition::AlignMembers() {
  const std::vector<ReplicaId> learners = WantedLearners();
  if (!replica_.NeedsAlignment(members_, learners)) return;
  replica_.Wake({});  // OnTicked tries again
  const Term led = replica_.soft_state().term;
  if (confirmed_in_ != led) return events_.OnMembersInDoubt(ref_.group, led);
  replica_.AlignConfiguration(members_, learners);
}

// A group of one needs no ticks, but this one does if it is to get more members.
void Partition::KeepTicking() {
  const bool has_others = members_.size() > 1 || (remote_ && !remote_->roles().learners.empty());
  const bool recovered = has_others && replica_.is_ready() && replica_.Alone();
  replica_.SetAlwaysTicked(move_.has_value() || recovered);
}

void Partition::SetSettings(const metadata::TopicSettings& settings) {
  settings_ = settings;
  if (replica_.is_ready()) AnswerInSync();
  archive_.Wake();
}

void Partition::TransferLeadership(NodeId to, Duration patience) {
  if (!replica_.is_ready()) return;
  successor_ = to;
  successor_until_ = executor_.Now() + patience;
  LookWhoIsInSync();
  TransferIfLevel();
}

// To the present life of the node. Nothing is taken from producers until it has everything, so that must not be much.
void Partition::TransferIfLevel() {
  if (successor_ == NodeId(0)) return;
  const auto target =
      std::find_if(members_.begin(), members_.end(), [this](ReplicaId id) { return id.node() == successor_; });
  const bool level = target != members_.end() && in_sync_.IsLevel(*target);
  const bool in_time = executor_.Now() < successor_until_;
  if (level || !in_time) successor_ = NodeId(0);
  if (level && in_time) replica_.TransferLeadership(*target);
}

bool Partition::IsMoveStalled(const std::vector<raft::PeerStatus>& peers, std::vector<ReplicaId> in_sync) {
  if (replica_.throttled()) move_progress_.Restart(executor_.Now());
  if (!move_) return false;
  std::vector<ReplicaId> targets = members_;
  if (remote_) targets.insert(targets.end(), remote_->roles().joining.begin(), remote_->roles().joining.end());
  std::ranges::sort(targets);
  std::ranges::sort(in_sync);
  return move_progress_.Look(executor_.Now(), peers, targets, in_sync) > in_sync_.lag_max();
}

// Learners that keep up are in the ISR that clients see: consumers may read there, and tools count it against the
// replicas. They do not count for min.insync.replicas.
void Partition::LookWhoIsInSync() {
  looked_ = ticks_.now();
  const raft::RaftGroup& raft = *replica_.raft();
  const std::vector<raft::PeerStatus> peers = raft.peers();
  const std::vector<raft::PeerStatus> running = replica_.RunningPeers();
  bool changed = in_sync_.Look(executor_.Now(), raft.last_index(), running);
  std::vector<ReplicaId> followers = in_sync_.followers();
  if (remote_) {
    changed = remote_->Look(executor_.Now(), raft, running) || changed;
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
  std::set<NodeId> nodes;  // one node may be two members while its new generation replaces the old
  for (const ReplicaId member : claim.in_sync) nodes.insert(member.node());
  led_metrics_->SetInSync(nodes.size());
  events_.OnLeading(ref_.group, claim);
}

// Every response to acks=all passes here once its batch is committed: that of a first copy, of a retry and of a marker.
// The log does not say which entry holds a retried batch, so the copies have to reach the newest applied one.
void Partition::Acknowledge(model::ProduceOutcome outcome, Callback<model::ProduceOutcome> done) {
  const raft::RaftGroup* const raft = replica_.raft();
  const size_t majority = raft != nullptr ? raft->configuration().voters.size() / 2 + 1 : 1;
  if (static_cast<size_t>(settings_.min_insync_replicas) <= majority) return done(std::move(outcome));
  pending_in_sync_.push_back({replica_.applied().index, std::move(done), std::move(outcome)});
  replica_.is_ready() ? AnswerInSync() : FailPendingInSync();
}

void Partition::FailPendingInSync() {
  for (PendingInSync& pending : std::exchange(pending_in_sync_, {})) {
    pending.outcome.error = Error{ErrorCode::kNotEnoughReplicasAfterAppend,
                                  "committed, but on fewer replicas than min.insync.replicas as far as is known"};
    pending.done(std::move(pending.outcome));
  }
}

// How many voters have the entry on disk, as far as they said.
size_t Partition::CopiesOf(LogIndex index) const {
  size_t copies = replica_.durable_index() >= index ? 1 : 0;
  for (const raft::PeerStatus& peer : replica_.raft()->peers()) copies += !peer.learner && peer.match >= index ? 1 : 0;
  return copies;
}

// What does not get there is given up by the request's own timeout.
void Partition::AnswerInSync() {
  while (!pending_in_sync_.empty() &&
         CopiesOf(pending_in_sync_.front().index) >= static_cast<size_t>(settings_.min_insync_replicas)) {
    PendingInSync ready = std::move(pending_in_sync_.front());
    pending_in_sync_.pop_front();
    ready.done(std::move(ready.outcome));
  }
}

void Partition::CampaignSoon(std::chrono::milliseconds pause, uint32_t attempts) {
  const raft::SoftState state = replica_.soft_state();
  const bool is_new = state.term == Term(0) && replica_.log_end_offset() == Offset(0);
  if (attempts == 0 || !is_new || state.leader != ReplicaId{}) return;
  replica_.Campaign();
  campaign_timer_ = executor_.Schedule(pause, [this, pause, attempts] { CampaignSoon(pause, attempts - 1); });
}

// A client that is told who leads goes there; one that is told to wait asks here again.
Error Partition::WhyNotServing() const {
  const raft::SoftState state = replica_.soft_state();
  if (state.role == raft::Role::kLeader)
    return Error{ErrorCode::kOffsetNotAvailable, "the new leader has not committed an entry of its term yet"};
  return Error{ErrorCode::kNotLeader, state.leader == ReplicaId{}
                                          ? "an election is under way"
                                          : "this broker follows " + std::to_string(state.leader.node().value)};
}

bool Partition::Watch(Offset offset, bool read_committed, std::shared_ptr<DataWatcher> watcher) {
  if (EndFor(read_committed) > offset) return false;
  const DataWatcher* key = watcher.get();
  const auto [at, added] = watchers_.try_emplace(key, Watching{offset, read_committed, std::move(watcher)});
  if (!added) at->second.offset = std::min(at->second.offset, offset);
  return true;
}

void Partition::WakeAllWatchers() {
  for (auto& [key, watching] : std::exchange(watchers_, {})) watching.watcher->OnData();
}

void Partition::Close(Task done) {
  WakeAllWatchers();
  if (gate_) gate_->FailAll({ErrorCode::kNotLeader, "this partition is closing"});
  executor_.Cancel(std::exchange(campaign_timer_, 0));
  executor_.Cancel(std::exchange(resume_timer_, 0));
  local_retention_timer_.Cancel();
  writes_.Close();
  compaction_.Stop();
  archive_.Close();
  replica_.Close(std::move(done));
}

Status Partition::RestoreCheckpoint(ByteView checkpoint) {
  auto state = DecodePartitionState(checkpoint);
  if (!state.ok()) return state.error();
  auto table = records::ProducerStateTable::Decode(state->producers);
  if (!table.ok()) return table.error();
  log_start_ = state->log_start;
  archive_.Restore(std::move(state->manifest));
  producers_ = *std::move(table);
  producers_end_ = producers_.committed_end();
  metrics_.OnProducersForgotten(producer_share_.Enforce(producers_));
  return {};
}

// Should the state be ahead of the log, what is known of producers goes with what the log lacks. The log is continued
// where it ends, unless older records exist only in the archive and the log does not reach the archive's end.
Status Partition::RecoverAlone(raft::RecoverAlone how) {
  compaction_.StartOver();
  const raft::RaftGroup* const raft = replica_.raft();
  const bool has_tier = archive_.has_tier();
  if (raft == nullptr || (!has_tier && raft->last_index() < replica_.first_index())) return replica_.RecoverAlone(how);
  replica::Checkpoint fallback;
  fallback.applied = replica_.log_begin();
  fallback.next_offset = replica_.first_offset();
  archive::Manifest manifest = archive_.manifest();
  const archive::Position end = manifest.end;
  if (has_tier && end.index > raft->commit_index() && raft->TermAt(end.index) != end.term) {
    fallback.applied = {end.index, end.term};
    fallback.next_offset = end.offset;
  } else {
    manifest.TruncateAfter(raft->last_index());
  }
  const Offset start = std::min(log_start_offset(), std::max(replica_.log_end_offset(), fallback.next_offset));
  records::ProducerStateTable producers = producers_.OnlyAbortedBefore(fallback.next_offset);
  producers.TrimTransactions(start);
  fallback.state = EncodePartitionState(start, manifest, producers.Encode());
  return replica_.RecoverAlone(how, fallback);
}

void Partition::Apply(const log::Entry& entry) {
  compaction_.Applied(entry);
  // An internal entry may truncate the log, and that checkpoint must include the batches applied just before.
  if (entry.meta.kind != raft::EntryKind::kData) producers_.Commit(entry.meta.base_offset);
  if (const Status applied = archive_.Apply(entry); !applied.ok()) return replica_.FailForGood(applied.error());
  if (entry.meta.kind == raft::EntryKind::kArchive) return CutOffArchived();
  if (entry.meta.kind == raft::EntryKind::kLogStart) return ApplyLogStart(entry);
  if (entry.meta.kind == raft::EntryKind::kData) writes_.OnCommitted(entry.meta.bytes);
  // What this leader appended itself is in producers_ already; the rest comes from before a restart.
  if (entry.meta.kind != raft::EntryKind::kData || entry.meta.base_offset < producers_end_) return;
  const auto batch = records::BatchView::Parse(entry.body);
  CHRONIK_CHECK(batch.ok()) << "entry " << entry.meta.index << " of group " << ref_.group
                            << " holds no batch: " << batch.error().message;
  if (batch->has_producer_id() && !CHRONIK_MUTANT(batches_of_other_leaders_are_unknown)) {
    auto known = records::ToProducerBatch(*batch, executor_.WallNow());
    CHRONIK_CHECK(known.ok()) << "entry " << entry.meta.index << " of group " << ref_.group << ": "
                              << known.error().message;
    if (CHRONIK_MUTANT(follower_takes_abort_for_commit) && known->is_marker())
      known->kind = records::BatchKind::kCommit;
    if (CHRONIK_MUTANT(follower_takes_commit_for_abort) && known->is_marker()) known->kind = records::BatchKind::kAbort;
    producers_.AppendPending(*known);
  }
  producers_end_ = entry.meta.next_offset();
}

void Partition::OnSnapshotInstalled(uint64_t bytes, Duration took) {
  metrics_.OnSnapshotInstalled(topic_, ref_.partition, bytes, took);
  compaction_.StartOver();
}

void Partition::OnHighWatermark(Offset high_watermark) {
  producers_.Commit(high_watermark);
  metrics_.OnProducersForgotten(producer_share_.Enforce(producers_));
  ResumeWrites();
  while (!duplicates_.empty() && duplicates_.front().base_offset < high_watermark) {
    PendingDuplicate duplicate = std::move(duplicates_.front());
    duplicates_.pop_front();
    AnswerWhenCommitted(duplicate.base_offset, duplicate.acks, std::move(duplicate.done));
  }
  const Offset stable = producers_.transactions().LastStableOffset(high_watermark);
  for (auto at = watchers_.begin(); at != watchers_.end();) {
    if (at->second.offset >= (at->second.read_committed ? stable : high_watermark)) {
      ++at;
      continue;
    }
    const std::shared_ptr<DataWatcher> watcher = std::move(at->second.watcher);
    at = watchers_.erase(at);
    watcher->OnData();
  }
}

void Partition::OnPendingLost() {
  archive_.StopArchiving();
  producers_.DropPending();
  writes_.OnUncommittedLost();
  ResumeWrites();
  producers_end_ = std::min(producers_end_, std::max(producers_.committed_end(), replica_.first_offset()));
  if (gate_) gate_->FailAll({ErrorCode::kNotLeader, "leadership changed before the transaction was found right"});
  for (PendingDuplicate& duplicate : std::exchange(duplicates_, {})) {
    duplicate.done(Refusal({ErrorCode::kTimedOut, "the first copy may be lost; the outcome is unknown"}));
  }
  FailPendingInSync();
  WakeAllWatchers();
}

void Partition::OnReadOnly() {
  claimed_ = true;
  events_.OnLeading(ref_.group, {leader().epoch, {self_}, true});
}

void Partition::OnSoftState(const raft::SoftState& state) {
  // A leader is announced once it may serve (OnReady); until then an election is under way.
  const bool self_leads = state.role == raft::Role::kLeader;
  led_metrics_.reset();
  successor_ = NodeId(0);
  if (state.leader == ReplicaId{}) {
    if (!leaderless_since_) leaderless_since_ = executor_.Now();
  } else if (!self_leads) {
    leaderless_since_.reset();
  }
  if (std::exchange(claimed_, false)) events_.OnLeadershipLost(ref_.group);
}

void Partition::OnReady() {
  const auto since = std::exchange(leaderless_since_, std::nullopt);
  metrics_.OnElected(topic_, ref_.partition, since ? std::optional<Duration>(executor_.Now() - *since) : std::nullopt);
  if (!led_metrics_) led_metrics_ = std::make_unique<LedPartitionMetrics>(metrics_, topic_, ref_.partition);
  in_sync_.Begin(executor_.Now(), replica_.raft()->commit_index());
  if (remote_) remote_->Begin(executor_.Now(), *replica_.raft(), replica_.log_end_offset() > Offset(0));
  move_progress_.Restart(executor_.Now());
  LookWhoIsInSync();
  KeepTicking();
  if (remote_) AlignMembers();  // a new partition's learners are no founders
  archive_.Wake();
  events_.OnReady(ref_.group);
}

}  // namespace chronik::partition
