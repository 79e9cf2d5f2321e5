// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/journal_writer.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <format>
#include <utility>
#include <vector>

#include "plugins/log_wal/mutation.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

constexpr uint64_t kGrowBytes = 256ull << 10;    // of a file that was not prepared, at a time
constexpr uint64_t kBulkGrowBytes = 4ull << 20;  // of one that large frames are written to
constexpr uint64_t kReserveBytesMax = 1ull << 20;
constexpr uint64_t kPollNsMin = 1'000'000;

// The kernel may have dropped the pages of a failed sync and marked them clean: trying again would lie.
int SyncFile(Store& store, File& file, const std::string& path) {
  const int error = file.SyncData();
  if (error != 0) store.SetFatal(std::format("fdatasync of {}: {}", path, std::strerror(error)));
  return error;
}

int SyncJournal(Store& store, File& file, const std::string& path) {
  const uint64_t start = store.host().NowNs();
  if (const int error = SyncFile(store, file, path)) return error;
  store.NoteSync(store.host().NowNs() - start);
  return 0;
}

}  // namespace

JournalWriter::Outcome JournalWriter::Start() {
  Outcome opened = Rotate(0, ReserveBytes(), true);
  if (opened.status == CHR_E_NO_SPACE) store_.MakeRoomToStart(lane_);
  // With what fits, but for a part that the flusher may need to free more.
  for (uint64_t reserve = ReserveBytes(); opened.status == CHR_E_NO_SPACE;) {
    reserve = reserve / 2 / kFrameAlign * kFrameAlign;
    (void)store_.ballast().WithRoom([&] {
      opened = Rotate(0, reserve);
      return opened.status == CHR_E_NO_SPACE ? ENOSPC : 0;
    });
    if (reserve == 0) break;
  }
  return opened;
}

uint64_t JournalWriter::ReserveBytes() const {
  const uint64_t file_bytes = store_.options().journal_file_bytes;
  // Files that are smaller than the whole reserve would be rotated for it all the time.
  return std::min(kReserveBytesMax, file_bytes / (file_bytes >= kReserveBytesMax ? 8 : 64) / kFrameAlign * kFrameAlign);
}

// A file that was not prepared grows, by more than the next frame needs, so that the next syncs have it easier. A full
// disk is met here, where it is not fatal. An errno.
int JournalWriter::MakeRoom(JournalFile* file, uint64_t position, uint64_t frame_bytes, uint64_t reserve) {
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

uint64_t JournalWriter::NextFileBytes(size_t groups) {
  return store_.pool().FileBytesFor(written_bytes_, groups, ReserveBytes());
}

// Zeros written ahead are worth it for small commits only. The pool keeps files of the full size only.
void JournalWriter::PrepareNextFile() {
  if (position_ < file_.size / 4 || std::exchange(file_.asked_for_next, true)) return;
  const uint64_t frames = frame_sequence_ - file_.header.first_frame;
  const bool full_size = NextFileBytes(file_.groups.size()) == store_.options().journal_file_bytes;
  const uint64_t bytes_per_frame = (position_ + file_.referenced_bytes) / frames;
  if (full_size && bytes_per_frame < store_.options().bulk_frame_bytes) store_.pool().PrepareSoon();
}

bool JournalWriter::HasRoomFor(const FrameBuilder& frame, uint64_t reserve) const {
  return position_ + frame.padded_bytes() + reserve <= std::min(file_.ready, file_.size);
}

JournalWriter::Outcome JournalWriter::WriteFrame(FrameBuilder& frame, uint64_t reserve, bool cached) {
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
  header.is_deferred = cached;
  std::vector<iovec> parts = frame.Finish(header);
  file_.used_since = std::min(file_.used_since, store_.pool().epoch());
  if (const int failed = cached ? file_.file->WriteCached(position_, parts) : file_.file->WriteAt(position_, parts)) {
    // Copy-on-write has found no room. The frame is torn, and the next one takes its place.
    if (IsFull(failed)) return Failed("writing " + file_.path, failed);
    store_.SetFatal(std::format("writing {}: {}", file_.path, std::strerror(failed)));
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

void JournalWriter::Settled() {
  settled_bytes_ = written_bytes_;
  should_settle_.store(false);
}

FlushMark::Frame JournalWriter::durable() const { return {{store_.run(), lane_}, durable_sequence_}; }

void JournalWriter::WriteReceipt() {
  if (std::exchange(receipted_sequence_, durable_sequence_) == durable_sequence_) return;
  if (!CHRONIK_MUTANT(commit_without_a_receipt))
    store_.receipts().Write(lane_, file_.header.file_id, durable_sequence_);
  has_unsynced_receipt_ = store_.options().receipt_sync_ns > 0 && !CHRONIK_MUTANT(receipt_is_never_synced);
}

void JournalWriter::SyncReceiptInBackground() {
  Receipts& receipts = store_.receipts();
  if (!receipts.ClaimSync()) return;
  has_unsynced_receipt_ = false;
  // Only a row in the mark tells a start that this journal has existed.
  const FlushMark::Frame first{{store_.run(), lane_}, 1};
  store_.mark().Note(first);
  const auto sync = [&receipts, &mark = store_.mark(), first] {
    (void)mark.Cover(first);
    receipts.Sync();
  };
  if (!store_.PostBlocking(sync)) sync();
}

bool JournalWriter::IsSyncDue() const {
  return unsynced_ && store_.host().NowNs() - synced_at_ns_ >= store_.options().sync_interval_ns;
}

// A sync that is overdue waits for a slow one, which is looked at once an interval.
uint64_t JournalWriter::NsUntilNextSync() const {
  const uint64_t interval = store_.options().sync_interval_ns;
  const uint64_t passed = store_.host().NowNs() - synced_at_ns_;
  if (passed < interval) return interval - passed;
  return background_sync_.tickets.empty() ? 0 : std::max(interval, kPollNsMin);
}

// Linux reports an error to only one of two syncs that overlap, so both must succeed.
int JournalWriter::Sync() {
  const Tickets payloads = StartPayloadSyncs();
  const std::array errors{SyncJournal(store_, *file_.file, file_.path), Await(payloads), AwaitBackgroundSync()};
  synced_at_ns_ = store_.host().NowNs();
  if (const int error = std::ranges::max(errors)) return error;
  unsynced_ = false;
  durable_sequence_ = frame_sequence_ - 1;
  return 0;
}

void JournalWriter::SyncInBackground() {
  if (LetsBackgroundSyncRun() || AwaitBackgroundSync() != 0 || !unsynced_) return;
  synced_at_ns_ = store_.host().NowNs();
  auto sync = [&store = store_, file = file_.file, path = file_.path] { return SyncJournal(store, *file, path); };
  background_sync_ = {StartPayloadSyncs(), frame_sequence_ - 1};
  background_sync_.tickets.push_back(store_.sync_threads().Start(std::move(sync)));
}

JournalWriter::Tickets JournalWriter::StartPayloadSyncs() {
  Tickets tickets;
  for (const auto& entry : std::exchange(payload_files_, {})) {
    auto sync = [&store = store_, entry] { return SyncFile(store, *entry.second, entry.first); };
    tickets.push_back(store_.sync_threads().Start(std::move(sync)));
  }
  return tickets;
}

int JournalWriter::Await(const Tickets& tickets) {
  int error = 0;
  for (const SyncThreads::Ticket& ticket : tickets) error = std::max(error, store_.sync_threads().Await(ticket));
  return error;
}

// A lane that waits for the previous sync bounds what can be lost. With sync = "interval" that bound is the interval.
// Deferred appends have replicas, and so need not notice a disk that is merely slow.
bool JournalWriter::LetsBackgroundSyncRun() const {
  const auto has_ended = [this](const SyncThreads::Ticket& ticket) { return store_.sync_threads().HasEnded(ticket); };
  return store_.options().sync_always && !std::ranges::all_of(background_sync_.tickets, has_ended) &&
         store_.host().NowNs() - synced_at_ns_ < store_.options().slow_sync_ns_max;
}

int JournalWriter::AwaitBackgroundSync() {
  const auto [tickets, sequence] = std::exchange(background_sync_, {});
  if (tickets.empty()) return 0;
  if (const int error = Await(tickets)) return error;
  durable_sequence_ = sequence;
  unsynced_ = sequence < frame_sequence_ - 1;
  return 0;
}

void JournalWriter::CollectStates(FrameBuilder* states, std::set<uint64_t>* groups) {
  for (const auto& [id, state] : store_.StatesOfLane(lane_)) {
    Record record;
    record.type = RecordType::kState;
    record.group = id;
    record.state = state;
    groups->insert(id);
    states->Add(record);
  }
}

// A new file begins with what older files said of every group of this lane, so that they may be dropped.
JournalWriter::Outcome JournalWriter::Rotate(uint64_t frame_bytes, uint64_t reserve, bool to_begin) {
  if (unsynced_ && Sync() != 0) return {CHR_E_FATAL, "the journal cannot be synced"};
  if (file_) {
    if (const int error = store_.AwaitFlusher(lane_)) {
      if (store_.fatal()) return {CHR_E_FATAL, "an earlier write failed permanently"};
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
  next.header = {store_.NextFileId(), store_.run(), lane_, file_sequence_ + 1, frame_sequence_, kFormatVersion};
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
  store_.mark().Note(durable());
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
JournalWriter::Outcome JournalWriter::WriteFileStart(JournalFile* next, FrameBuilder& states, uint64_t start_bytes,
                                                     uint64_t order) {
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
    const std::string why = std::format("starting {}: {}", name, std::strerror(error));
    store_.SetFatal(why);
    return {CHR_E_FATAL, why};
  }
  next->path = name;
  return {CHR_OK, {}};
}

// Once deletions have made its entries obsolete, the lane's file may hold all the space there is, and only a successor
// can free it. Half of the reserve becomes that successor, and the flusher gets the rest of the unused space.
void JournalWriter::RetireIntoReserve() {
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

JournalWriter::Outcome JournalWriter::Failed(const std::string& what, int error) {
  if (IsShortage(error)) return {CHR_E_NO_SPACE, what + ": " + std::strerror(error)};
  if (error == EBADMSG) return {CHR_E_CORRUPT, what + ": a checksum does not hold"};
  store_.SetFatal(what + ": " + std::strerror(error));
  return {CHR_E_FATAL, what + ": " + std::strerror(error)};
}

}  // namespace chronik_log_wal
