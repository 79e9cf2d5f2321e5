// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/lane.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "plugins/log_wal/bulk_writer.h"
#include "plugins/log_wal/mutation.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

constexpr size_t kCrowdMin = 3;
constexpr std::chrono::microseconds kGatherTime{500};

size_t CountBatches(const Lane::Operation& operation) {
  return static_cast<size_t>(
      std::ranges::count_if(operation.record.entries, [](const Entry& entry) { return entry.meta.offset_count > 0; }));
}

bool HasRecordsOfClients(const Lane::Operation& operation) { return operation.client || CountBatches(operation) > 0; }

// An append that only adds may be lost in a power cut, if its sync is deferred or with sync = "interval". Everything
// else may not: once it is applied the flusher changes or deletes files that only the record accounts for, and a node
// that forgot its vote could vote twice in a term.
bool MustSync(const Lane::Operation& operation) {
  if (!operation.has_record) return true;
  const std::scoped_lock lock(operation.group->mutex);
  const auto& said = operation.record.hard_state;
  const chr_hard_state& known = operation.group->state.hard_state;
  const bool votes = said && (said->term != known.term || said->vote != known.vote);
  return votes || !operation.group->OnlyGrowsBy(operation.record);
}

// With the group's mutex held, before the record is applied.
bool DeletesEntries(const Group& group, const Record& record) {
  if (record.type == RecordType::kAppend) return !record.creates && !group.OnlyGrowsBy(record);
  return record.type == RecordType::kTruncatePrefix || record.type == RecordType::kReset ||
         record.type == RecordType::kDestroy;
}

}  // namespace

Lane::~Lane() { Stop(); }

chr_status Lane::Start(std::string* why) {
  Outcome opened = journal_.Start();
  *why = std::move(opened.message);
  if (opened.status >= 0) thread_ = Thread([this] { Run(); });
  return opened.status;
}

void Lane::Stop() {
  if (!thread_.joinable()) return;
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
  // After a failure the last frame may be synced although its payloads are not.
  if (!store_.fatal()) store_.mark().Note(journal_.durable());
}

chr_status Lane::Enqueue(Operation operation) {
  bool wake = false;
  {
    const std::scoped_lock lock(mutex_);
    Submitter& submitter = submitters_[operation.host_lane];
    const uint64_t inflight = submitter.inflight_bytes;
    if (inflight > 0 && inflight + operation.bytes > store_.options().inflight_bytes_max) {
      submitter.wants_writable = true;
      return CHR_E_BUSY;
    }
    submitter.inflight_bytes += operation.bytes;
    inflight_bytes_.fetch_add(operation.bytes, std::memory_order_relaxed);
    queued_batches_ += CountBatches(operation);
    wake = queue_.empty() || (gathers_ && HasGathered());
    queue_.push_back(std::move(operation));
  }
  if (wake) wake_.notify_one();
  return CHR_PENDING;
}

void Lane::EnqueueOwn(Operation operation) {
  {
    std::unique_lock lock(mutex_);
    if (stopping_) {
      lock.unlock();
      return operation.done.fn(operation.done.ctx, operation.done.tag, CHR_E_CLOSED, {});
    }
    inflight_bytes_.fetch_add(operation.bytes, std::memory_order_relaxed);
    queue_.push_back(std::move(operation));
  }
  wake_.notify_one();
}

void Lane::Run() {
  NameThisThread(("wal-lane-" + std::to_string(id_)).c_str());
  for (;;) {
    std::vector<Operation> round = TakeRound();
    if (round.empty()) break;
    AwaitMemory(round);
    const uint64_t begun_ns = store_.host().NowNs();
    CompleteRound(round, Commit(round).message, begun_ns);
  }
  if (journal_.unsynced() && !store_.fatal()) (void)journal_.Sync();
}

Lane::Outcome Lane::Commit(std::vector<Operation>& round) {
  RenewFile(round);
  SyncPayloadsBeforeChanges(round);
  BulkWriter bulk(store_, journal_, round);
  // On a full disk the frame would probably fail after the segments were written.
  if (!bulk.empty() && !full_ && !store_.fatal()) bulk.Write();
  Outcome outcome{CHR_E_FATAL, "an earlier write failed permanently"};
  if (!store_.fatal()) outcome = Write(round, bulk);
  bulk.AwaitSyncs();
  if (outcome.status >= 0 && store_.fatal()) outcome = {CHR_E_FATAL, "the journal or a segment cannot be synced"};
  if (!store_.fatal()) journal_.WriteReceipt();
  ApplyRound(round, outcome.status);
  bulk.Finish();
  return outcome;
}

void Lane::RenewFile(const std::vector<Operation>& round) {
  const bool erases =
      journal_.file().used_since < store_.pool().epoch() && std::ranges::any_of(round, &Operation::renews);
  if (store_.fatal() || !erases || journal_.Rotate(0, journal_.ReserveBytes()).status >= 0) return;
  if (!store_.fatal()) journal_.RetireIntoReserve();  // this file may hold the space that another lane lacks
  store_.eraser().EraseAfter(store_.eraser().period_ns(), {EraseSchedule::Kind::kJournal});
}

// A start checks unsynced payloads where their frames name them. So a frame after which files may change must itself
// prove that those payloads were synced.
void Lane::SyncPayloadsBeforeChanges(const std::vector<Operation>& round) {
  if (journal_.has_unsynced_payloads() && !store_.fatal() && std::ranges::any_of(round, MustSync))
    (void)journal_.Sync();
}

// Clients that write faster than segments take it get the flusher's pace, in many short waits (decision 34).
void Lane::AwaitMemory(const std::vector<Operation>& round) {
  if (!store_.TailsAreFull() || std::ranges::none_of(round, HasRecordsOfClients)) return;
  if (journal_.unsynced() && !store_.fatal()) (void)journal_.Sync();  // it may take longer than sync_interval
  store_.AwaitRoomInTails();
}

bool Lane::SettleSoon() {
  const std::scoped_lock lock(mutex_);
  settles_ = should_settle();
  wake_.notify_one();
  return settles_;
}

// Goes on in a small new file, so that the flusher empties the large one and a start does not read it.
void Lane::Settle() {
  if (!full_ && !store_.fatal()) (void)journal_.Rotate(0, journal_.ReserveBytes(), true);
  journal_.Settled();
}

void Lane::SyncInBackground() {
  journal_.SyncInBackground();
  if (!store_.fatal()) journal_.WriteReceipt();
}

// Nothing new has come, but what came before may still wait for its sync.
std::optional<Lane::Chore> Lane::NextChore() const {
  const Options& options = store_.options();
  if (settles_ && should_settle()) return Chore{0, &Lane::Settle};
  if (journal_.unsynced() && !store_.fatal()) return Chore{journal_.NsUntilNextSync(), &Lane::SyncInBackground};
  if (journal_.has_unsynced_receipt()) return Chore{options.receipt_sync_ns, &Lane::SyncReceipt};
  if (should_settle()) return Chore{options.settle_ns, &Lane::Settle};
  return std::nullopt;
}

void Lane::AwaitWork(std::unique_lock<Mutex>& lock) {
  while (queue_.empty() && !stopping_) {
    const std::optional<Chore> chore = NextChore();
    if (!chore) {
      wake_.wait(lock);
    } else if (wake_.wait_for(lock, std::chrono::nanoseconds(chore->delay_ns)) == std::cv_status::timeout) {
      lock.unlock();
      (this->*chore->run)();
      lock.lock();
    }
  }
}

bool Lane::HasGathered() const {
  return stopping_ || gatherer_.HasAll(queued_batches_) || inflight_bytes() >= kRoundBytesMax;
}

void Lane::Gather(std::unique_lock<Mutex>& lock) {
  const std::chrono::nanoseconds wait(gatherer_.WaitNs(store_.host().NowNs(), queued_batches_));
  if (wait.count() > 0 && !HasGathered()) {
    gathers_ = true;
    wake_.wait_for(lock, wait, [this] { return HasGathered(); });
    gathers_ = false;
    gatherer_.OnWaited(queued_batches_);
  } else if (crowd_ >= kCrowdMin && !queue_.empty() && !queue_.front().defers_sync &&
             inflight_bytes() < store_.options().bulk_frame_bytes) {
    // Many shards submit the parts of a request one after another. The first would otherwise get a sync of its own.
    wake_.wait_for(lock, kGatherTime, [this] { return stopping_; });
  }
}

// Waits for work; empty at the end.
std::vector<Lane::Operation> Lane::TakeRound() {
  std::unique_lock lock(mutex_);
  AwaitWork(lock);
  Gather(lock);
  std::vector<Operation> round;
  ++round_;
  uint64_t bytes = 0;
  while (!queue_.empty() && (round.empty() || bytes + queue_.front().bytes <= kRoundBytesMax)) {
    Operation& next = queue_.front();
    // A round succeeds or fails as a whole: what may still fit is not to fail with what does not.
    if (full_ && !round.empty() && LeavesFree(next) != LeavesFree(round.front())) break;
    if (next.group) {
      // What a truncation records depends on where the group stands then, so what precedes it has to be applied first.
      // (Another lane's round of the same number ends this one for nothing, which does no harm.)
      const bool follows = !round.empty() && next.group->last_round == round_;
      if (follows && (next.seals || (next.has_record && next.record.type == RecordType::kTruncatePrefix))) break;
      next.group->last_round = round_;
    }
    bytes += next.bytes;
    queued_batches_ -= CountBatches(next);
    round.push_back(std::move(next));
    queue_.pop_front();
  }
  return round;
}

// The base offset at which a prefix ends is part of the record; inside a segment it has to be read, whose path this
// gives.
int Lane::FindOffset(Operation& operation, std::string* path) {
  Group& group = *operation.group;
  Record& record = operation.record;
  for (;;) {
    SegmentPtr segment;
    {
      const std::scoped_lock lock(group.mutex);
      const bool gone = record.index < group.state.first_index;
      const std::optional<int64_t> known = gone ? std::optional<int64_t>(0) : group.OffsetOf(record.index, &segment);
      record.prev_term = group.TermAt(record.index - 1).value_or(group.state.prev_term);
      if (known) {
        record.offset = *known;
        return 0;
      }
    }
    if (!segment) return EBADMSG;
    const bool again = *path == segment->path;
    *path = segment->path;
    SegmentReader reader;
    Row row;
    int error = reader.Open(store_.fs(), *segment);
    if (error == 0) error = reader.ReadRow(record.index, &row);
    if (error == ENOENT && !again) continue;  // compaction has put another segment in its place
    if (error == EMFILE || error == ENFILE) {
      record.index = segment->first_index;  // known without a look, and dropping less is no failure
      continue;
    }
    if (error == 0 && row.meta.first_index() < record.index) {
      record.index = row.meta.first_index();  // a gap stays whole
      path->clear();
      continue;
    }
    if (error == 0) record.offset = row.meta.base_offset;
    return error;
  }
}

chr_status Lane::PrepareSeal(Operation& operation) {
  Group& group = *operation.group;
  if (const int error = store_.FlushGroup(operation.group))
    return store_.FlushFailed(error, group.directory) != 0 ? CHR_E_NO_SPACE : CHR_E_FATAL;
  const std::scoped_lock lock(group.mutex);
  operation.record.state = group.state;
  operation.record.state.residence = store_.NextNumber();
  return CHR_OK;
}

// Trouble of one group stays with that group.
chr_status Lane::Prepare(Operation& operation, std::string* message) {
  Group& group = *operation.group;
  if (operation.seals) return PrepareSeal(operation);
  if (group.failed.load()) return CHR_E_CANCELLED;
  if (operation.record.type != RecordType::kTruncatePrefix) return CHR_OK;
  std::string path;
  const int error = FindOffset(operation, &path);
  if (error == 0) return CHR_OK;
  group.failed.store(true);
  const bool damaged = error == EBADMSG;
  *message = "group " + std::to_string(group.id) + ": reading " + path + ": " +
             (damaged ? "it is damaged" : std::strerror(error));
  return damaged ? CHR_E_CORRUPT : CHR_E_IO;
}

Lane::Outcome Lane::Write(std::vector<Operation>& round, BulkWriter& bulk) {
  FrameBuilder frame;
  uint64_t reserve = 0;
  bool must_sync = false;
  std::string message;
  for (Operation& operation : round) {
    if (operation.has_record) operation.status = Prepare(operation, &message);
    if (operation.status < 0) continue;
    must_sync = must_sync || (store_.options().sync_always && !operation.defers_sync) || MustSync(operation);
    reserve = std::max(reserve, LeavesFree(operation));
    if (operation.segment) {
      frame.AddReference(operation.record, operation.location);
      journal_.NoteReferenced(operation.bytes);
    } else if (operation.has_record) {
      frame.Add(operation.record);
    }
  }
  if (frame.record_count() > 0) {
    const bool is_deferred = store_.options().sync_always && !must_sync;
    if (Outcome written = AddFrame(frame, reserve, is_deferred, bulk); written.status < 0) return written;
    for (const Operation& operation : round) {
      if (operation.has_record && operation.status >= 0) journal_.NoteGroup(operation.group->id);
    }
  }
  if (journal_.unsynced() && must_sync) {
    if (!CHRONIK_MUTANT(completes_before_fsync)) (void)journal_.Sync();
  } else if (journal_.IsSyncDue()) {
    journal_.SyncInBackground();
  }
  return {CHR_OK, message};
}

// A change of the file may wait for the flusher, which needs the groups that `bulk` holds until their syncs end.
Lane::Outcome Lane::AddFrame(FrameBuilder& frame, uint64_t reserve, bool cached, BulkWriter& bulk) {
  if (!journal_.HasRoomFor(frame, reserve)) bulk.AwaitSyncs();
  if (store_.fatal()) return {CHR_E_FATAL, "an earlier write failed permanently"};
  Outcome written = journal_.WriteFrame(frame, reserve, cached);
  if (written.status < 0) bulk.AwaitSyncs();
  if (written.status == CHR_E_NO_SPACE && std::exchange(full_, true) && !store_.fatal()) journal_.RetireIntoReserve();
  if (written.status >= 0 && reserve == journal_.ReserveBytes()) full_ = false;
  return written;
}

// It takes the journal to make room on a full disk: votes and entries of Raft, commands to the metadata, checkpoints,
// truncations, deletions. What clients send must not use up the room for these, nor may a hard state that is written
// again only to see whether there is some. Many groups may start over: their votes and first entries, which have no
// payload, leave a part of it.
uint64_t Lane::LeavesFree(const Operation& operation) const {
  const Record& record = operation.record;
  if (operation.seals) return journal_.ReserveBytes();
  if (!operation.has_record || record.type != RecordType::kAppend) return 0;
  const uint64_t for_what_makes_room = journal_.ReserveBytes() / 8 / kFrameAlign * kFrameAlign;
  if (record.entries.empty()) {
    const std::scoped_lock lock(operation.group->mutex);
    const chr_hard_state& known = operation.group->state.hard_state;
    const bool is_news = record.creates || record.hard_state->term != known.term ||
                         record.hard_state->vote != known.vote || record.hard_state->commit != known.commit;
    return is_news ? for_what_makes_room : journal_.ReserveBytes();
  }
  if (HasRecordsOfClients(operation)) return journal_.ReserveBytes();
  const bool has_payload = std::ranges::any_of(record.entries, [](const Entry& entry) { return entry.meta.size > 0; });
  // An entry frees nothing without the checkpoint and the truncation that follow it.
  return has_payload ? for_what_makes_room / 2 / kFrameAlign * kFrameAlign : for_what_makes_room;
}

void Lane::ApplyRound(std::vector<Operation>& round, chr_status outcome) {
  int64_t tail_bytes = 0;
  for (Operation& operation : round) {
    if (!operation.group) {
      operation.status = outcome;
      continue;
    }
    Group& group = *operation.group;
    if (outcome < 0 && operation.status >= 0) {
      const bool first = operation.seals || !group.failed.exchange(true);
      operation.status = first || outcome == CHR_E_FATAL ? outcome : CHR_E_CANCELLED;
    }
    if (operation.status < 0 && operation.record.type == RecordType::kDestroy) {
      const std::scoped_lock lock(group.mutex);
      group.end = Group::End::kNone;
    }
    if (operation.status < 0 || !operation.has_record) continue;
    bool dropped = false;
    bool deletes = false;
    {
      Cut cut;
      const auto lock = store_.LockToApply(group, operation.record, &cut);
      if (!group.OnlyGrowsBy(operation.record)) {
        store_.mark().Note(journal_.durable());
        if (operation.record.type != RecordType::kLeave) group.changed_at = journal_.durable().sequence;
      }
      deletes = DeletesEntries(group, operation.record);
      tail_bytes -= group.tail_bytes;
      const uint64_t changes = group.changes;
      group.Apply(operation.record, cut);
      if (operation.segment) group.ReplaceTailBy(operation.segment);
      dropped = group.changes != changes && !group.dead_files.empty();
      tail_bytes += group.tail_bytes;
      operation.last_index = group.state.last_index;
    }
    if (dropped) store_.RemoveSoon(group.id);
    if (deletes) store_.eraser().NoteDeletion(group, full_ || store_.shortage_.load());
    if (operation.record.type != RecordType::kDestroy) continue;
    store_.eraser().NoteDestruction();
    store_.Destroyed(operation.group);
  }
  store_.AddTailBytes(tail_bytes);
}

void Lane::CompleteRound(std::vector<Operation>& round, const std::string& message, uint64_t begun_ns) {
  std::map<uint32_t, std::vector<chr_log_cqe>> completions;  // by the host's lane
  std::vector<uint32_t> writable;
  {
    const std::scoped_lock lock(mutex_);
    size_t batches = 0;
    for (const Operation& operation : round) {
      batches += CountBatches(operation);
      inflight_bytes_.fetch_sub(operation.bytes, std::memory_order_relaxed);
      if (operation.done.fn != nullptr) continue;
      completions[operation.host_lane].push_back({operation.tag, operation.last_index, operation.status, 0});
      Submitter& submitter = submitters_[operation.host_lane];
      submitter.inflight_bytes -= operation.bytes;
      if (std::exchange(submitter.wants_writable, false)) writable.push_back(operation.host_lane);
    }
    gatherer_.OnCommitted(begun_ns, store_.host().NowNs(), batches, queued_batches_);
  }
  crowd_ = std::max(crowd_ / 2, completions.size());
  // Before the completions: whoever hears of the last one may submit again and must see that nothing is in flight.
  for (Operation& operation : round) {
    if (operation.group && !operation.seals) operation.group->in_flight.fetch_sub(1);
  }
  const chr_log_sink& sink = store_.sink();
  const chr_str why{message.data(), message.size()};
  for (const auto& [host_lane, cqes] : completions) {
    store_.NoteCompleted(cqes.size());
    sink.on_complete(sink.ctx, host_lane, cqes.data(), cqes.size(), why);
  }
  for (const Operation& operation : round) {
    if (operation.done.fn != nullptr) operation.done.fn(operation.done.ctx, operation.done.tag, operation.status, why);
  }
  for (const uint32_t host_lane : writable) sink.on_writable(sink.ctx, host_lane);
}

}  // namespace chronik_log_wal
