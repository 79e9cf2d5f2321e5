// SPDX-License-Identifier: Apache-2.0
// Writing behind: entries leave the memory tail for segments, segments are synced, and journal files whose entries are
// all in synced segments are used again.
#include <malloc.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

#include "plugins/log_wal/mutation.h"
#include "plugins/log_wal/parallel_loop.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

constexpr uint64_t kWriteBytes = 1ull << 20;  // of one group at a time, about
constexpr uint64_t kRestPerWork = 3;
constexpr size_t kGroupsBetweenTails = 64;  // that are synced for a journal file

// What makes room on a full disk goes without the mark, which needs some.
int UnlessFull(int error) { return IsFull(error) ? 0 : error; }

// Whether a start would pass over this obsolete segment. One of a dropped suffix would be taken for a part of the log.
bool IsHarmless(Group& group, const std::string& path) {
  uint64_t incarnation = 0;
  uint64_t first = 0;
  uint32_t generation = 0;
  if (!ParseSegmentName(path.substr(path.rfind('/') + 1) + ".rix", &incarnation, &first, &generation)) return false;
  const std::scoped_lock lock(group.mutex);
  const uint64_t live = group.segments.empty() ? group.state.first_index : group.segments.front()->first_index;
  return incarnation != group.state.incarnation || first < live ||
         std::ranges::any_of(
             group.segments,
             [&](const SegmentPtr& s) {
               return s->first_index == first ? s->generation > generation
                                              : s->first_index < first && first <= s->absorbed;
             });
}

// With the group's mutex held. Entries were written to the segment, and do not count.
void NoteVoidWrite(Group& group, const Segment& segment, bool is_fresh) {
  (is_fresh ? group.dead_files : group.leftovers).insert(segment.path);
}

}  // namespace

int Store::AwaitFlusher(uint32_t lane) {
  std::unique_lock lock(flush_mutex_);
  const auto has_room = [&] {
    const auto pending = std::count_if(retired_.begin(), retired_.end(), [&](const JournalFile& f) {
      return f.header.run == run_ && f.header.lane == lane;
    });
    return pending < static_cast<long>(kJournalFilesPendingMax);
  };
  // A lane that fills files faster than the flusher empties them has to wait, or memory and disk would have no bound.
  // At a stop there is only what was submitted still.
  if (flush_error_ != 0 && !has_room()) {
    flush_error_ = 0;  // the disk may have room by now
    retries_ = true;
    flush_wake_.notify_one();
  }
  room_made_.wait(lock, [&] { return fatal() || stopping_ || flush_error_ != 0 || has_room(); });
  if (fatal()) return EIO;
  return stopping_ || has_room() ? 0 : flush_error_;
}

void Store::AwaitRoomInTails() {
  memory_waits_.fetch_add(1);
  counters_.Add(counters_.memory_waits, 1);
  std::unique_lock lock(flush_mutex_);
  room_made_.wait(lock, [&] { return fatal() || stopping_ || flush_error_ != 0 || !TailsAreFull(); });
}

void Store::RetireJournalFile(JournalFile file) {
  const std::scoped_lock lock(flush_mutex_);
  file.retirement = ++retirements_;
  retired_.push_back(std::move(file));
  flush_wake_.notify_one();
}

void Store::RemoveSoon(uint64_t group) {
  const std::scoped_lock lock(flush_mutex_);
  dropped_.insert(group);
  flush_wake_.notify_one();
}

// What lies behind the last frame of the lane's journal, and what is to be removed anyway, may be all there is.
void Store::MakeRoomToStart(uint32_t lane) {
  if (flusher_.joinable()) return;  // the store runs, and this is the flusher's work
  for (JournalFile& file : retired_) {
    if (file.header.lane == lane && file.file->Truncate(file.ready) == 0) file.size = file.ready;
  }
  (void)pool_.RemoveDiscarded();
  (void)RemoveDoomed(std::vector<std::string>(doomed_));
  (void)RemoveDropped();
}

void Store::AddTailBytes(int64_t bytes) {
  if (bytes == 0) return;
  const int64_t before = tail_bytes_.fetch_add(bytes);
  if (before + bytes <= TailBytesLimit()) recovered_tail_bytes_.store(0);
  if (bytes < 0 && before > TailBytesLimit()) {
    const std::scoped_lock lock(flush_mutex_);
    room_made_.notify_all();
  }
  for (const int64_t limit : {TailBytesMax(), HurriedTailBytes()}) {
    if (before > limit || before + bytes <= limit) continue;
    const std::scoped_lock lock(flush_mutex_);
    flush_wake_.notify_one();
  }
}

void Store::ExpireReads() {
  if (!read_cache_.empty()) read_cache_.Expire(host_.NowNs());
}

void Store::ExpireReadsLater() {
  const std::scoped_lock lock(flush_mutex_);
  if (sleeps_) flush_wake_.notify_one();
}

void Store::RunFlusher() {
  NameThisThread("wal-flusher");
  std::unique_lock lock(flush_mutex_);
  while (!stopping_) {
    const bool idle = fatal() || !FlushDue();
    if (idle && read_cache_.empty()) {
      sleeps_ = true;
      const uint64_t due = fatal() ? UINT64_MAX : eraser_.next_ns();
      if (due == UINT64_MAX) {
        flush_wake_.wait(lock);
      } else {
        flush_wake_.wait_for(lock, std::chrono::nanoseconds(due - std::min(due, host_.NowNs())));
      }
      sleeps_ = false;
      continue;
    }
    if (idle) flush_wake_.wait_for(lock, std::chrono::nanoseconds(ReadCache::kLifetimeNs));
    lock.unlock();
    ExpireReads();
    if (idle) {
      lock.lock();
      continue;
    }
    const int error = FlushOnce();
    lock.lock();
    if (IsFull(error) && ReleaseRetiredReserves()) continue;
    flush_error_ = error;
    room_made_.notify_all();
    retries_ = false;
    if (error == 0) {
      shortage_.store(false);
    } else {
      flush_wake_.wait_for(lock, std::chrono::nanoseconds(options_.flush_retry_ns),
                           [&] { return stopping_ || retries_; });
    }
  }
}

// The lanes may have taken the last space while whole journal files wait for a few entries to be written. The unused
// ends of these files are given up only when that is enough, or the lanes would take them too. With `flush_mutex_`
// held.
bool Store::ReleaseRetiredReserves() {
  uint64_t unused = 0;
  for (const JournalFile& file : retired_) {
    if (uint64_t size = 0; file.file->Size(&size) == 0) unused += size - std::min(size, file.ready);
  }
  if (static_cast<int64_t>(unused / 2) <= tail_bytes_.load()) return false;
  bool released = false;
  for (JournalFile& file : retired_) {
    if (file.size == file.ready || file.file->Truncate(file.ready) != 0) continue;
    file.size = file.ready;
    released = true;
  }
  return released;
}

bool Store::FlushDue() const {
  return !doomed_.empty() || !dropped_.empty() || !retired_.empty() || tail_bytes_.load() > TailBytesMax() ||
         eraser_.next_ns() <= host_.NowNs();
}

bool Store::IsStopping() {
  const std::scoped_lock lock(flush_mutex_);
  return stopping_;
}

// Lanes or memory would soon have to wait for the flusher, or deleted entries would stay in the journal for too long.
bool Store::FlushLags() const {
  return retired_.size() > kJournalFilesPendingMax / 2 || tail_bytes_.load() > HurriedTailBytes() ||
         std::ranges::any_of(retired_, [this](const JournalFile& file) { return eraser_.IsLate(file); });
}

bool Store::FlushHurried() const {
  return stopping_ || emptying_ || fatal() || shortage_.load() || !doomed_.empty() || !dropped_.empty() || FlushLags();
}

// Each step is of another group. In a shortage they take turns, so that one of them gets all it needs.
int Store::FlushEach(size_t count, const std::function<int(size_t)>& step) {
  const auto behind = [this] {
    const std::scoped_lock lock(flush_mutex_);
    return FlushLags() && !shortage_.load();
  };
  return ParallelLoop(count, options_.flush_threads, behind, [&](size_t i) { return fatal() ? 0 : step(i); });
}

// What is written behind shares the disk with frames that clients wait for: as long as nothing presses, those have it
// to themselves three quarters of the time.
void Store::RestAfterWork(uint64_t begun_ns) {
  const uint64_t now_ns = host_.NowNs();
  std::unique_lock lock(flush_mutex_);
  const uint64_t until_erasure_ns = eraser_.next_ns() - std::min(eraser_.next_ns(), now_ns);
  const std::chrono::nanoseconds rest(std::min((now_ns - begun_ns) * kRestPerWork, until_erasure_ns));
  flush_wake_.wait_for(lock, rest, [&] { return FlushHurried(); });
}

// One step. An errno: it can be tried again.
int Store::FlushOnce() {
  std::vector<std::string> doomed;
  JournalFile file;
  {
    // Both at once: a file that records a destruction is free only after the directory is gone.
    const std::scoped_lock lock(flush_mutex_);
    doomed = doomed_;
    if (!retired_.empty()) file = retired_.front();
  }
  if (!doomed.empty()) {
    int error = UnlessFull(mark_.CoverAll());
    if (error == 0) error = RemoveDoomed(doomed);
    if (error != 0) return FlushFailed(error, groups_directory());
    if (fatal()) return 0;
  }
  if (const int error = RemoveDropped()) return error;
  if (!fatal()) eraser_.EraseDue();
  if (fatal()) return 0;
  if (file) {
    if (const int error = FlushFile(file)) return error;
    if (fatal()) return 0;
    const std::scoped_lock lock(flush_mutex_);
    retired_.erase(retired_.begin());
    // What recovery had read is on disk now. (Later this would only cost: the memory is wanted again at once.)
    if (retired_.empty() && file.header.run != run_) ::malloc_trim(0);
    return 0;
  }
  return FlushTails();
}

int Store::RemoveDoomed(const std::vector<std::string>& doomed) {
  for (const std::string& directory : doomed) {
    int error = fs_->RemoveDirectory(directory);
    if (IsRefusal(error)) {
      error = eraser_.trash().AddDirectory(directory, error);
      eraser_.EraseAfter(options_.flush_retry_ns, {EraseSchedule::Kind::kTrash});
    }
    if (error != 0) return error;
  }
  if (const int error = fs_->SyncDirectory(groups_directory())) return error;
  const std::scoped_lock lock(flush_mutex_);
  doomed_.erase(doomed_.begin(), doomed_.begin() + static_cast<long>(doomed.size()));
  return 0;
}

// Before anything that needs room: it may be all that makes some.
int Store::RemoveDropped() {
  std::set<uint64_t> ids;
  {
    const std::scoped_lock lock(flush_mutex_);
    ids.swap(dropped_);
  }
  int error = 0;
  std::string directory;
  while (error == 0 && !ids.empty()) {
    if (const GroupPtr group = Find(*ids.begin())) {
      const std::scoped_lock flush_lock(group->flush_mutex);
      error = RemoveDeadFiles(group);
      directory = group->directory;
    }
    if (error == 0) ids.erase(ids.begin());
  }
  if (error == 0) return 0;
  {
    const std::scoped_lock lock(flush_mutex_);
    dropped_.merge(ids);
  }
  return FlushFailed(error, directory);
}

// The largest tails go first, until half of what is allowed is left.
int Store::FlushTails() {
  if (tail_bytes_.load() <= TailBytesMax() / 2) return 0;
  std::vector<std::pair<int64_t, GroupPtr>> by_size;
  {
    const std::scoped_lock groups_lock(groups_mutex_);
    for (const auto& [id, group] : groups_) {
      const std::scoped_lock lock(group->mutex);
      if (group->tail_bytes > 0) by_size.emplace_back(group->tail_bytes, group);
    }
  }
  std::sort(by_size.begin(), by_size.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
  return FlushEach(by_size.size(), [&](size_t i) {
    const GroupPtr& group = by_size[i].second;
    const int error = tail_bytes_.load() > TailBytesMax() / 2 ? WriteTailSlowly(group) : 0;
    return error == 0 ? 0 : FlushFailed(error, group->directory);
  });
}

int Store::FlushForFile(const JournalFile& file, uint64_t id) {
  if (IsStopping()) return ECANCELED;  // the next start finds it in the journal; thousands of syncs would take long
  const GroupPtr group = Find(id);
  if (!group) return 0;  // destroyed
  // A flush takes all that the group has: the more files wait, the fewer syncs each of them costs.
  if (file.retirement <= group->flushed_after) return 0;
  if (const int error = WriteTailSlowly(group)) return FlushFailed(error, group->directory);
  const uint64_t begun = host_.NowNs();
  const uint64_t retirements = retirements_.load();
  if (const int error = FlushGroup(group)) return FlushFailed(error, group->directory);
  group->flushed_after = retirements;
  RestAfterWork(begun);
  return 0;
}

// 0 without a fatal error: everything that the file holds is elsewhere, durably, and the file is free.
int Store::FlushFile(const JournalFile& file) {
  const std::vector<uint64_t> ids(file.groups.begin(), file.groups.end());
  for (size_t first = 0; first < ids.size(); first += kGroupsBetweenTails) {
    if (IsStopping()) return ECANCELED;
    // Syncs of many groups take seconds, and free little memory meanwhile. On a full disk the file comes first: to
    // free it makes room.
    if (!shortage_.load() && tail_bytes_.load() > HurriedTailBytes()) (void)FlushTails();
    const int error = FlushEach(std::min(kGroupsBetweenTails, ids.size() - first),
                                [&](size_t i) { return FlushForFile(file, ids[first + i]); });
    if (error != 0 || fatal()) return error;
  }
  // What replaces it, the states that a later file begins with, is not to be taken for torn.
  if (const int error = UnlessFull(mark_.CoverAll())) return FlushFailed(error, mark_.path());
  if (const int error = pool_.GiveBack(file)) return FlushFailed(IsRefusal(error) ? EBUSY : error, file.path);
  return 0;
}

// The errno if it makes sense to try again, else 0 and the store is done for.
int Store::FlushFailed(int error, const std::string& what) {
  const std::string why = "writing " + what + ": " + std::strerror(error);
  if (IsShortage(error) || error == EBUSY) {
    if (!shortage_.exchange(true)) host_.Log(CHR_LOG_WARN, why + "; it is tried again");
    return error;
  }
  SetFatal(why);
  return 0;
}

// What is in memory now, with rests between its pieces. What comes meanwhile stays there.
int Store::WriteTailSlowly(const GroupPtr& group) {
  uint64_t last = 0;
  {
    const std::scoped_lock lock(group->mutex);
    last = group->state.last_index;
  }
  for (bool again = true; again;) {
    const uint64_t begun = host_.NowNs();
    {
      const std::scoped_lock flush_lock(group->flush_mutex);
      if (const int error = WriteTail(group, &again)) return error;
      const std::scoped_lock lock(group->mutex);
      again = again && group->segmented_end() <= last;
    }
    RestAfterWork(begun);
  }
  return 0;
}

// Everything that the journal has of the group is in files of its own then.
int Store::FlushGroup(const GroupPtr& group) {
  const std::scoped_lock flush_lock(group->flush_mutex);
  if (fatal()) return EIO;  // a lane's sync of these files may have failed
  for (bool again = true; again;) {
    if (const int error = WriteTail(group, &again)) return error;
  }
  if (CHRONIK_MUTANT(journal_freed_before_segments_are_synced)) return 0;
  if (const int error = SyncSegments(group)) return error;
  if (const int error = WriteCheckpoint(group)) return error;
  return RemoveDeadFiles(group);
}

struct Store::TailPiece {
  std::vector<Entry> entries;
  SegmentPtr segment;  // where they go
  bool fresh = false;  // it is a new one
  uint64_t changes = 0;
  FlushMark::Frame changed_at;
};

// False: there is nothing to write.
bool Store::TakeTail(Group& group, TailPiece* out) const {
  const std::scoped_lock lock(group.mutex);
  uint64_t bytes = 0;
  for (const Entry& entry : group.tail) {
    if (bytes >= kWriteBytes) break;
    bytes += entry.meta.size;
    out->entries.push_back(entry);
  }
  if (out->entries.empty() || group.end == Group::End::kDestroyed) return false;
  out->changes = group.changes;
  out->changed_at = {{run_, group.state.lane}, group.changed_at};
  out->segment = SegmentToGrow(group, out->entries.front().meta.first_index());
  out->fresh = out->segment->rows == 0;
  return true;
}

// Moves one piece of the tail into the last segment, or into a new one.
int Store::WriteTail(const GroupPtr& group, bool* again) {
  *again = false;
  TailPiece piece;
  if (!TakeTail(*group, &piece)) return 0;
  const auto& [entries, segment, fresh, changes, changed_at] = piece;
  if (const int error = mark_.Cover(changed_at)) return error;
  if (fresh) {
    if (const int error = fs_->MakeDirectory(group->directory)) return error;
  }
  auto grown = std::make_shared<Segment>();
  if (const int error = WriteSegment(*fs_, unsynced_files_, *segment, entries, grown.get())) {
    // Part of it may be there. Unless it is written after all it is no segment, and a restart must not find it.
    bool dropped = false;
    {
      const std::scoped_lock lock(group->mutex);
      NoteVoidWrite(*group, *segment, fresh);
      dropped = group->changes != changes;
    }
    if (dropped) RemoveSoon(group->id);          // it is in the way: the next attempt writes other entries
    (void)FlushFailed(error, group->directory);  // as in SyncSegments
    return error;
  }
  int64_t written = 0;
  {
    const std::scoped_lock lock(group->mutex);
    *again = true;
    // A suffix or everything was dropped meanwhile: what was written does not count, and a file that is no segment must
    // go before the journal files that say so, or a restart would take it for one.
    if (group->changes != changes) {
      NoteVoidWrite(*group, *segment, fresh);
      return 0;
    }
    // The tail may have lost a suffix of these entries without a change of segments.
    size_t still = 0;
    while (still < entries.size() && still < group->tail.size() && group->tail[still].meta == entries[still].meta) {
      ++still;
    }
    if (still != entries.size()) {
      NoteVoidWrite(*group, *segment, fresh);
      return 0;
    }
    for (const Entry& entry : entries) written += entry.meta.size;
    group->tail_bytes -= written;
    group->tail.erase(group->tail.begin(), group->tail.begin() + static_cast<long>(entries.size()));
    if (fresh) {
      group->dead_files.erase(grown->path);
      group->segments.push_back(std::move(grown));
    } else {
      group->segments.back() = std::move(grown);
    }
    *again = !group->tail.empty();
  }
  AddTailBytes(-written);
  return 0;
}

// A failure is made fatal before the caller releases `flush_mutex`: the next sync of the same file would succeed, and a
// lane would then record that lost entries are on disk.
int Store::SyncSegments(const GroupPtr& group, const Segment* except) {
  std::vector<SegmentPtr> unsynced;
  {
    const std::scoped_lock lock(group->mutex);
    for (const SegmentPtr& segment : group->segments) {
      if (segment->unsynced && segment.get() != except) unsynced.push_back(segment);
    }
  }
  if (unsynced.empty()) return 0;
  bool fresh = false;
  int error = 0;
  for (const SegmentPtr& segment : unsynced) {
    if (error == 0) error = SyncSegment(*fs_, *segment);
    fresh = fresh || segment->fresh;
  }
  if (error == 0 && fresh) error = SyncDirectories(*group);
  if (error != 0) {
    (void)FlushFailed(error, group->directory);
    return error;
  }
  const std::scoped_lock lock(group->mutex);
  for (const SegmentPtr& segment : unsynced) {
    for (SegmentPtr& current : group->segments) {
      if (current != segment) continue;
      auto synced = std::make_shared<Segment>(*segment);
      synced->unsynced = false;
      synced->fresh = false;
      synced->held_open.reset();
      current = std::move(synced);
    }
  }
  return 0;
}

int Store::SyncDirectories(const Group& group) {
  const int error = fs_->SyncDirectory(group.directory);
  return error != 0 ? error : fs_->SyncDirectory(groups_directory());
}

// checkpoint := version:u32le crc32c(blob):u32le blob; written beside and renamed.
int Store::WriteCheckpoint(const GroupPtr& group) {
  Buffer blob;
  bool is_damaged = false;
  FlushMark::Frame changed_at;
  {
    const std::scoped_lock lock(group->mutex);
    if (!group->checkpoint || group->end == Group::End::kDestroyed) return 0;
    blob = *group->checkpoint;
    is_damaged = group->checkpoint_is_damaged;
    changed_at = {{run_, group->state.lane}, group->changed_at};
  }
  if (const int error = mark_.Cover(changed_at)) return error;
  const std::string path = group->directory + "/checkpoint";
  if (const int error = fs_->MakeDirectory(group->directory)) return error;
  FilePtr file;
  if (const int error = fs_->Open(path + ".new", true, &file)) return error;
  ByteWriter head;
  head.Put(kBaseFormatVersion);
  const uint32_t crc = Crc32c(blob.data(), blob.size());
  head.Put(is_damaged ? ~crc : crc);  // damage stays known
  std::vector<iovec> parts{{head.out().data(), head.out().size()}};
  if (blob.size() > 0) parts.push_back({blob.writable(), blob.size()});
  if (const int error = file->Truncate(0)) return error;
  if (const int error = file->WriteAt(0, parts)) return error;
  if (file->SyncData() != 0) return EIO;
  if (const int error = fs_->Rename(path + ".new", path)) return error;
  if (const int error = SyncDirectories(*group)) return error;
  const std::scoped_lock lock(group->mutex);
  group->checkpoint_file_bytes = head.out().size() + blob.size();
  if (group->checkpoint && group->checkpoint->data() == blob.data()) group->checkpoint.reset();
  return 0;
}

// Rows without payloads would be taken for damage, so they go first.
int Store::RemoveSegment(const std::string& path) {
  const int error = fs_->Remove(path + ".rix");
  return error != 0 ? error : fs_->Remove(path + ".log");
}

int Store::RemoveDeadFiles(const GroupPtr& group) {
  std::set<std::string> dead;
  FlushMark::Frame changed_at;
  {
    const std::scoped_lock lock(group->mutex);
    changed_at = {{run_, group->state.lane}, group->changed_at};
    dead.swap(group->dead_files);
    for (const SegmentPtr& segment : group->segments) dead.erase(segment->path);
  }
  if (dead.empty()) return 0;
  int error = UnlessFull(mark_.Cover(changed_at));
  for (const std::string& path : dead) {
    if (error != 0) break;
    error = RemoveSegment(path);
    if (!IsRefusal(error)) continue;
    if (IsHarmless(*group, path)) {
      eraser_.trash().AddSegment(path, std::exchange(error, 0));
      eraser_.EraseAfter(options_.flush_retry_ns, {EraseSchedule::Kind::kTrash});
    } else {
      error = EBUSY;
    }
  }
  if (error == 0) error = fs_->SyncDirectory(group->directory);
  if (error == 0) return 0;
  const std::scoped_lock lock(group->mutex);
  group->dead_files.merge(dead);
  return error;
}

}  // namespace chronik_log_wal
