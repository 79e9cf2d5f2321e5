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

constexpr uint64_t kGrowBytes = 256ull << 10;    // of a file that was not prepared, at a time
constexpr uint64_t kBulkGrowBytes = 4ull << 20;  // of one that large frames are written to
constexpr size_t kCrowdMin = 3;
constexpr std::chrono::microseconds kGatherTime{500};
constexpr uint64_t kReserveBytesMax = 1ull << 20;

size_t CountBatches(const Lane::Operation& operation) {
  return static_cast<size_t>(
      std::ranges::count_if(operation.record.entries, [](const Entry& entry) { return entry.meta.offset_count > 0; }));
}

bool HasRecordsOfClients(const Lane::Operation& operation) { return operation.client || CountBatches(operation) > 0; }

int SyncJournal(Store& store, File& file, const std::string& path) {
  const uint64_t start = store.host().NowNs();
  if (const int error = file.SyncData()) {
    // The kernel may have dropped the pages and marked them clean: trying again would lie.
    store.SetFatal("fdatasync of " + path + ": " + std::strerror(error));
    return error;
  }
  store.NoteSync(store.host().NowNs() - start);
  return 0;
}

}  // namespace

Lane::~Lane() { Stop(); }

chr_status Lane::Start(std::string* why) {
  Outcome opened = Rotate(0, ReserveBytes(), true);
  if (opened.status == CHR_E_NO_SPACE) store_.MakeRoomToStart(id_);
  // With what fits, but for a part that the flusher may need to free more.
  for (uint64_t reserve = ReserveBytes(); opened.status == CHR_E_NO_SPACE;) {
    reserve = reserve / 2 / kFrameAlign * kFrameAlign;
    (void)store_.ballast().WithRoom([&] {
      opened = Rotate(0, reserve);
      return opened.status == CHR_E_NO_SPACE ? ENOSPC : 0;
    });
    if (reserve == 0) break;
  }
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
  if (!store_.fatal()) store_.mark().Note({{store_.run(), id_}, durable_sequence_});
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
  if (unsynced_ && !store_.fatal()) (void)Sync();
}

Lane::Outcome Lane::Commit(std::vector<Operation>& round) {
  RenewFile(round);
  BulkWriter bulk(store_, round);
  if (!bulk.empty() && PrepareForReferences()) bulk.Write(file_.header.version >= kEarlyFormatVersion);
  Outcome outcome{CHR_E_FATAL, "an earlier write failed for good"};
  if (!store_.fatal()) outcome = Write(round, bulk);
  bulk.AwaitSyncs();
  if (outcome.status >= 0 && store_.fatal()) outcome = {CHR_E_FATAL, "the journal or a segment cannot be synced"};
  ApplyRound(round, outcome.status);
  bulk.Finish();
  return outcome;
}

// The version of the journal also speaks for the segments, so it follows the cluster version at once.
void Lane::RenewFile(const std::vector<Operation>& round) {
  const bool erases = file_.used_since < store_.pool().epoch() && std::ranges::any_of(round, &Operation::renews);
  const uint32_t version = store_.journal_version();
  const bool outdated = !full_ && file_.header.version < version && version >= kGapFormatVersion;
  if (store_.fatal() || !(erases || outdated)) return;
  if (Rotate(0, ReserveBytes(), !erases).status >= 0 || !erases) return;
  if (!store_.fatal()) RetireIntoReserve();  // this file may hold the space that another lane lacks
  store_.eraser().EraseAfter(store_.options().erase_delay_ns, {EraseSchedule::Kind::kJournal});
}

// False: this round goes through the journal. A reference needs a file whose header has its format version, since an
// older build would take the frame for a torn one. On a full disk the frame would probably fail after the segments were
// written.
bool Lane::PrepareForReferences() {
  if (full_ || store_.fatal()) return false;
  return file_.header.version >= kReferenceFormatVersion || Rotate(0, ReserveBytes()).status >= 0;
}

// Clients that write faster than segments take it get the flusher's pace, in many short waits (decision 34).
void Lane::AwaitMemory(const std::vector<Operation>& round) {
  if (!store_.TailsAreFull() || std::ranges::none_of(round, HasRecordsOfClients)) return;
  if (unsynced_ && !store_.fatal()) (void)Sync();  // it may take longer than sync_interval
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
  if (!full_ && !store_.fatal()) (void)Rotate(0, ReserveBytes(), true);
  settled_bytes_ = written_bytes_;
  should_settle_.store(false);
}

void Lane::AwaitWork(std::unique_lock<Mutex>& lock) {
  while (queue_.empty() && !stopping_) {
    // sync = "interval": nothing new came, but what came before still waits for its sync.
    const bool syncs = unsynced_ && !store_.fatal();
    if (!syncs && !should_settle()) {
      wake_.wait(lock);
      continue;
    }
    const std::chrono::nanoseconds delay(syncs ? store_.options().sync_interval_ns : store_.options().settle_ns);
    if (!settles_ && wake_.wait_for(lock, delay) != std::cv_status::timeout) continue;
    lock.unlock();
    syncs ? SyncInBackground() : Settle();
    lock.lock();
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
  } else if (crowd_ >= kCrowdMin && inflight_bytes() < store_.options().bulk_frame_bytes) {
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

namespace {

// With sync = "interval" an append that only adds may be lost in a power cut. Everything else may not: once it is
// applied the flusher changes or deletes files that only the record accounts for, and a node that forgot its vote could
// vote twice in a term.
bool MustSync(const Lane::Operation& operation) {
  if (!operation.has_record) return true;
  const std::scoped_lock lock(operation.group->mutex);
  const auto& said = operation.record.hard_state;
  const chr_hard_state& known = operation.group->state.hard_state;
  const bool votes = said && (said->term != known.term || said->vote != known.vote);
  return votes || !operation.group->OnlyGrowsBy(operation.record);
}

}  // namespace

Lane::Outcome Lane::Write(std::vector<Operation>& round, BulkWriter& bulk) {
  FrameBuilder frame;
  uint64_t reserve = 0;
  bool must_sync = store_.options().sync_always;
  std::string message;
  for (Operation& operation : round) {
    if (operation.has_record) operation.status = Prepare(operation, &message);
    if (operation.status < 0) continue;
    must_sync = must_sync || MustSync(operation);
    reserve = std::max(reserve, LeavesFree(operation));
    if (operation.segment) {
      frame.AddReference(operation.record, operation.location);
      file_.referenced_bytes += operation.bytes;
    } else if (operation.has_record) {
      frame.Add(operation.record);
    }
  }
  if (frame.record_count() > 0) {
    if (Outcome written = AddFrame(frame, reserve, bulk); written.status < 0) return written;
    for (const Operation& operation : round) {
      if (operation.has_record && operation.status >= 0) file_.groups.insert(operation.group->id);
    }
  }
  if (unsynced_ && must_sync) {
    if (!CHRONIK_MUTANT(completes_before_fsync)) (void)Sync();
  } else if (unsynced_ && store_.host().NowNs() - synced_at_ns_ >= store_.options().sync_interval_ns) {
    SyncInBackground();
  }
  return {CHR_OK, message};
}

// A change of the file may wait for the flusher, which needs the groups that `bulk` holds until their syncs end.
Lane::Outcome Lane::AddFrame(FrameBuilder& frame, uint64_t reserve, BulkWriter& bulk) {
  if (position_ + frame.padded_bytes() + reserve > std::min(file_.ready, file_.size)) bulk.AwaitSyncs();
  if (store_.fatal()) return {CHR_E_FATAL, "an earlier write failed for good"};
  Outcome written = WriteFrame(frame, reserve);
  if (written.status < 0) bulk.AwaitSyncs();
  if (written.status == CHR_E_NO_SPACE && std::exchange(full_, true) && !store_.fatal()) RetireIntoReserve();
  if (written.status >= 0 && reserve == ReserveBytes()) full_ = false;
  return written;
}

// Once deletions have made its entries obsolete, the lane's file may hold all the space there is, and only a successor
// can free it. Half of the reserve becomes that successor, and the flusher gets the rest of the unused space.
void Lane::RetireIntoReserve() {
  constexpr uint64_t kReserveBytesMin = 16 * kFrameAlign;
  const uint64_t left = std::min(file_.ready - position_, ReserveBytes());
  const auto for_flusher = static_cast<int64_t>(file_.ready - position_ - left / 2);
  if (left < kReserveBytesMin || position_ < 2 * ReserveBytes() || store_.tail_bytes() > for_flusher / 2) return;
  if (file_.file->Truncate(position_) != 0) return;
  const uint64_t size = std::exchange(file_.size, position_);
  file_.ready = position_;
  if (Rotate(0, left / 2 / kFrameAlign * kFrameAlign).status >= 0) return;
  file_.size = size;
  (void)MakeRoom(&file_, position_, 0, left);
}

uint64_t Lane::ReserveBytes() const {
  const uint64_t file_bytes = store_.options().journal_file_bytes;
  // Files that are smaller than the whole reserve would be rotated for it all the time.
  return std::min(kReserveBytesMax, file_bytes / (file_bytes >= kReserveBytesMax ? 8 : 64) / kFrameAlign * kFrameAlign);
}

// It takes the journal to make room on a full disk: votes and entries of Raft, commands to the metadata, checkpoints,
// truncations, deletions. What clients send must not use up the room for these, nor may a hard state that is written
// again only to see whether there is some. Many groups may start over: their votes and first entries, which have no
// payload, leave a part of it.
uint64_t Lane::LeavesFree(const Operation& operation) const {
  const Record& record = operation.record;
  if (operation.seals) return ReserveBytes();
  if (!operation.has_record || record.type != RecordType::kAppend) return 0;
  const uint64_t for_what_makes_room = ReserveBytes() / 8 / kFrameAlign * kFrameAlign;
  if (record.entries.empty()) {
    const std::scoped_lock lock(operation.group->mutex);
    const chr_hard_state& known = operation.group->state.hard_state;
    const bool is_news = record.creates || record.hard_state->term != known.term ||
                         record.hard_state->vote != known.vote || record.hard_state->commit != known.commit;
    return is_news ? for_what_makes_room : ReserveBytes();
  }
  if (HasRecordsOfClients(operation)) return ReserveBytes();
  const bool has_payload = std::ranges::any_of(record.entries, [](const Entry& entry) { return entry.meta.size > 0; });
  // An entry frees nothing without the checkpoint and the truncation that follow it.
  return has_payload ? for_what_makes_room / 2 / kFrameAlign * kFrameAlign : for_what_makes_room;
}

// A file that was not prepared grows, by more than the next frame needs, so that the next syncs have it easier. A full
// disk is met here, where it is not fatal. An errno.
int Lane::MakeRoom(JournalFile* file, uint64_t position, uint64_t frame_bytes, uint64_t reserve) {
  const uint64_t end = position + frame_bytes + reserve;
  const uint64_t before = file->ready;
  if (end <= before) return 0;
  const bool bulk = frame_bytes >= store_.options().bulk_frame_bytes;
  int error = 0;
  for (const uint64_t target : {std::min(file->size, end + (bulk ? kBulkGrowBytes : kGrowBytes)), end}) {
    error = bulk ? file->AllocateUpTo(target) : file->ZeroUpTo(target);
    if (!IsFull(error)) return error;
    // The flusher needs room too, to free some: it gets what did not do here, or would have been more than is needed.
    (void)file->file->Truncate(before);
    file->ready = before;
  }
  return error;
}

uint64_t Lane::NextFileBytes(size_t groups) {
  return store_.pool().FileBytesFor(written_bytes_, groups, ReserveBytes());
}

// Zeros written ahead are worth it for small commits only. The pool keeps files of the full size only.
void Lane::PrepareNextFile() {
  if (position_ < file_.size / 4 || std::exchange(file_.asked_for_next, true)) return;
  const uint64_t frames = frame_sequence_ - file_.header.first_frame;
  const bool full_size = NextFileBytes(file_.groups.size()) == store_.options().journal_file_bytes;
  const uint64_t bytes_per_frame = (position_ + file_.referenced_bytes) / frames;
  if (full_size && bytes_per_frame < store_.options().bulk_frame_bytes) store_.pool().PrepareSoon();
}

Lane::Outcome Lane::WriteFrame(FrameBuilder& frame, uint64_t reserve) {
  const uint64_t bytes = frame.padded_bytes();
  if (reserve == ReserveBytes() && store_.LacksHeadroom(bytes)) return Failed("writing the journal", ENOSPC);
  const bool fits = position_ + bytes + reserve <= file_.size;
  const int error = fits ? MakeRoom(&file_, position_, bytes, reserve) : 0;
  if (!fits || (IsFull(error) && store_.pool().has_free())) {
    const Outcome rotated = Rotate(bytes, reserve);
    if (rotated.status < 0) return rotated;
  } else if (error != 0) {
    return Failed("extending the journal", error);
  }
  FrameHeader header;
  header.file_id = file_.header.file_id;
  header.sequence = frame_sequence_;
  header.durable_sequence = durable_sequence_;
  header.order = store_.NextOrder();
  std::vector<iovec> parts = frame.Finish(header);
  file_.used_since = std::min(file_.used_since, store_.pool().epoch());
  if (const int failed = file_.file->WriteAt(position_, parts)) {
    // Copy-on-write has found no room. The frame is torn, and the next one takes its place.
    if (IsFull(failed)) return Failed("writing " + file_.path, failed);
    store_.SetFatal("writing " + file_.path + ": " + std::strerror(failed));
    return {CHR_E_FATAL, "the journal cannot be written"};
  }
  position_ += bytes;
  written_bytes_ += bytes;
  should_settle_.store(
      IsWorthSettling(store_.options(), std::min(file_.size, written_bytes_ - settled_bytes_), file_.groups.size()));
  ++frame_sequence_;
  unsynced_ = true;
  store_.counters().Add(store_.counters().written_bytes, static_cast<double>(bytes));
  PrepareNextFile();
  return {CHR_OK, {}};
}

// Linux reports an error to only one of two syncs that overlap, so both must succeed.
int Lane::Sync() {
  const int own = SyncJournal(store_, *file_.file, file_.path);
  const int other = AwaitBackgroundSync();
  synced_at_ns_ = store_.host().NowNs();
  if (own != 0 || other != 0) return own != 0 ? own : other;
  unsynced_ = false;
  durable_sequence_ = frame_sequence_ - 1;
  return 0;
}

// The lane waits only if the previous sync is still running after a whole interval, which bounds what can be lost.
void Lane::SyncInBackground() {
  if (AwaitBackgroundSync() != 0 || !unsynced_) return;
  synced_at_ns_ = store_.host().NowNs();
  auto sync = [&store = store_, file = file_.file, path = file_.path] { return SyncJournal(store, *file, path); };
  background_sync_ = {store_.sync_threads().Start(std::move(sync)), frame_sequence_ - 1};
}

int Lane::AwaitBackgroundSync() {
  const auto [ticket, sequence] = std::exchange(background_sync_, {});
  if (!ticket) return 0;
  if (const int error = store_.sync_threads().Await(ticket)) return error;
  durable_sequence_ = sequence;
  unsynced_ = sequence < frame_sequence_ - 1;
  return 0;
}

void Lane::CollectStates(FrameBuilder* states, std::set<uint64_t>* groups) {
  for (const auto& [id, state] : store_.StatesOfLane(id_)) {
    Record record;
    record.type = RecordType::kState;
    record.group = id;
    record.state = state;
    groups->insert(id);
    states->Add(record);
  }
}

// A new file begins with what older files said of every group of this lane, so that they may be dropped.
Lane::Outcome Lane::Rotate(uint64_t frame_bytes, uint64_t reserve, bool to_begin) {
  if (unsynced_ && Sync() != 0) return {CHR_E_FATAL, "the journal cannot be synced"};
  if (file_) {
    if (const int error = store_.AwaitFlusher(id_)) {
      if (store_.fatal()) return {CHR_E_FATAL, "an earlier write failed for good"};
      return {CHR_E_NO_SPACE,
              std::string("the journal is full and segments cannot be written: ") + std::strerror(error)};
    }
  }
  // Taken before the states are read: the record of a group that moves away meanwhile comes after them.
  const uint64_t order = store_.NextOrder();
  FrameBuilder states;
  JournalFile next;
  CollectStates(&states, &next.groups);
  const uint64_t start_bytes = kFileHeaderBytes + (states.record_count() > 0 ? states.padded_bytes() : 0);
  next.header = {store_.NextFileId(), store_.run(), id_, file_sequence_ + 1, frame_sequence_, store_.journal_version()};
  next.size = start_bytes + frame_bytes + reserve;
  int error = store_.pool().Take(&next, NextFileBytes(next.groups.size()), to_begin);
  if (error == 0) error = MakeRoom(&next, start_bytes, frame_bytes, reserve);
  if (error != 0) {
    (void)store_.fs().Remove(next.path);
    return Failed("creating " + next.path, error);
  }
  if (Outcome started = WriteFileStart(&next, states, start_bytes, order); started.status < 0) return started;
  if (states.record_count() > 0) ++frame_sequence_;
  durable_sequence_ = frame_sequence_ - 1;
  store_.mark().Note({{store_.run(), id_}, durable_sequence_});
  ++file_sequence_;
  if (file_) {
    file_.ready = position_;
    store_.RetireJournalFile(std::move(file_));
  }
  file_ = std::move(next);
  position_ = start_bytes;
  return {CHR_OK, {}};
}

// Header and states are on disk before the file gets a name that recovery looks at: it never meets a half-made file,
// nor a recycled one in its old identity.
Lane::Outcome Lane::WriteFileStart(JournalFile* next, FrameBuilder& states, uint64_t start_bytes, uint64_t order) {
  const std::string header = EncodeFileHeader(next->header);
  int error = next->file->WriteAt(0, header.data(), header.size());
  if (error == 0 && start_bytes > kFileHeaderBytes) {
    std::vector<iovec> parts =
        states.Finish({next->header.file_id, frame_sequence_, frame_sequence_ - 1, order, 0, 0, 0});
    error = next->file->WriteAt(kFileHeaderBytes, parts);
  }
  if (error == 0) error = SyncError(next->file->SyncData());
  const std::string name = store_.journal_directory() + "/" + JournalFileName(next->header);
  if (error == 0) error = store_.ballast().WithRoom([&] { return store_.fs().Rename(next->path, name); });
  if (IsFull(error)) {
    (void)store_.fs().Remove(next->path);
    return Failed("starting " + next->path, error);
  }
  if (error == 0 && !CHRONIK_MUTANT(journal_name_not_synced))
    error = store_.fs().SyncDirectory(store_.journal_directory());
  if (error != 0) {
    const std::string why = "starting " + name + ": " + std::strerror(error);
    store_.SetFatal(why);
    return {CHR_E_FATAL, why};
  }
  next->path = name;
  return {CHR_OK, {}};
}

Lane::Outcome Lane::Failed(const std::string& what, int error) {
  if (IsShortage(error)) return {CHR_E_NO_SPACE, what + ": " + std::strerror(error)};
  if (error == EBADMSG) return {CHR_E_CORRUPT, what + ": a checksum does not hold"};
  store_.SetFatal(what + ": " + std::strerror(error));
  return {CHR_E_FATAL, what + ": " + std::strerror(error)};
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
    {
      Cut cut;
      const auto lock = store_.LockToApply(group, operation.record, &cut);
      if (!group.OnlyGrowsBy(operation.record)) {
        store_.mark().Note({{store_.run(), id_}, durable_sequence_});
        if (operation.record.type != RecordType::kLeave) group.changed_at = durable_sequence_;
      }
      tail_bytes -= group.tail_bytes;
      const uint64_t changes = group.changes;
      group.Apply(operation.record, cut);
      if (operation.segment) group.ReplaceTailBy(operation.segment);
      dropped = group.changes != changes && !group.dead_files.empty();
      tail_bytes += group.tail_bytes;
      operation.last_index = group.state.last_index;
    }
    if (dropped) store_.RemoveSoon(group.id);
    const RecordType type = operation.record.type;
    if (type == RecordType::kTruncatePrefix || type == RecordType::kReset || type == RecordType::kDestroy)
      store_.eraser().NoteDeletion(group, full_ || store_.shortage_.load());
    if (type == RecordType::kDestroy) store_.Destroyed(operation.group);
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
