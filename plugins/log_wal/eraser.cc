// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/eraser.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <format>
#include <vector>

#include "plugins/log_wal/segment_copier.h"
#include "plugins/log_wal/store.h"
#include "plugins/log_wal/zeros.h"

namespace chronik_log_wal {
namespace {

using Erasure = EraseSchedule::Kind;

constexpr uint64_t kWastedBytesMin = 1 << 20;
constexpr uint64_t kLockRetryNs = 50'000'000;

// Whether the deleted part of the first segment pays for a copy of the rest at once.
bool WastesSpace(const Group& group, uint64_t segment_bytes) {
  const uint64_t dead = group.gone_bytes;
  const uint64_t live = group.segments.front()->log_bytes - std::min(group.segments.front()->log_bytes, dead);
  const bool oversized = dead > segment_bytes + kRoundBytesMax && dead >= live;
  return oversized || dead >= std::max({kWastedBytesMin, 4 * live, group.bytes()});
}

// With the group's mutex held.
bool HasDeletedPrefix(const Group& group) {
  return !group.segments.empty() && group.segments.front()->first_index < group.state.first_index;
}

// With the group's mutex held. A suffix that began with the log leaves a first segment without a live entry.
bool DropDeadFirstSegment(Group& group) {
  if (group.segments.size() < 2 || group.segments.front()->last_index() >= group.state.first_index) return false;
  group.dead_files.insert(group.segments.front()->path);
  group.segments.erase(group.segments.begin());
  group.gone_bytes = 0;
  ++group.changes;
  return true;
}

// Whether the row's payload is where the row says. A misplaced row must not make the eraser zero live entries.
bool IsBacked(SegmentReader& reader, File& log, const Row& row) {
  uint64_t size = 0;
  std::vector<Entry> entries;
  return log.Size(&size) == 0 && row.stored_at <= size &&
         reader.ReadEntries(row.meta.index, row.meta.index + 1, 0, 1, &entries) == 0;
}

// Gives the first segment a new description, if it is still that one. A read from before the truncation that meets the
// zeros then looks again, and the next append does not write the old bytes of the last block back.
void Redescribe(Group& group, const Segment& first, uint64_t freed_bytes) {
  const std::scoped_lock lock(group.mutex);
  if (group.segments.empty() || group.segments.front()->path != first.path) return;
  const auto described = std::make_shared<Segment>(*group.segments.front());
  described->only_rows_unsynced = false;
  described->last_block = {};
  described->freed_bytes = freed_bytes;
  group.segments.front() = described;
}

}  // namespace

Eraser::Eraser(Store& store)
    : store_(store), host_(store.host()), trash_(store.fs(), host_, store.options().directory) {}

uint64_t Eraser::period_ns() const { return std::max<uint64_t>(store_.options().erase_delay_ns / 2, 1); }

// The journal needs no task: a start retires all its files, and the pool recycles none of an earlier run.
void Eraser::ResumeAfterStart() {
  journal_late_ns_ = host_.NowNs() + period_ns() / 2;
  EraseAfter(0, {Erasure::kTrash});
  for (const auto& [id, group] : store_.groups_) {
    if (HasDeletedPrefix(*group) || !group->leftovers.empty())
      EraseAfter(store_.options().erase_at_start_ns, {Erasure::kSegments, id});
  }
}

void Eraser::NoteDeletion(Group& group, bool disk_is_full) {
  std::unique_lock lock(group.mutex);
  const bool at_once = HasDeletedPrefix(group) && ((disk_is_full && group.gone_bytes >= kWastedBytesMin) ||
                                                   WastesSpace(group, store_.SegmentBytes(group)));
  lock.unlock();
  const uint64_t period = period_ns();
  EraseAfter(period, {Erasure::kJournal});
  // Each group has its own delay, which spreads the syncs after a deletion in many groups.
  const uint64_t lead = group.id * 0x9e3779b97f4a7c15U % (period / 2 + 1);
  EraseAfter(at_once ? 0 : period - lead, {Erasure::kSegments, group.id});
}

void Eraser::EraseAfter(uint64_t delay_ns, EraseSchedule::Task task) {
  const std::scoped_lock lock(store_.flush_mutex_);
  if (schedule_.Add(task, host_.NowNs() + delay_ns)) store_.flush_wake_.notify_one();
}

bool Eraser::IsLate(const JournalFile& file) const {
  const uint64_t epoch = store_.pool_.epoch();
  return file.used_since < epoch && (file.used_since + 1 < epoch || host_.NowNs() >= journal_late_ns_);
}

void Eraser::EraseDue() {
  const uint64_t now_ns = host_.NowNs();
  for (auto task = TakeDue(now_ns, false); task; task = TakeDue(now_ns, true)) {
    const int error = Run(*task);
    if (error == 0) continue;
    const uint64_t soon_ns = store_.options().flush_retry_ns;
    EraseAfter(error == EWOULDBLOCK ? std::min(soon_ns, kLockRetryNs)
               : error == ETXTBSY   ? soon_ns
                                    : period_ns(),
               *task);
  }
}

// Tasks yield to the flusher's other work only while they have time left, or a steady load would put them off.
std::optional<EraseSchedule::Task> Eraser::TakeDue(uint64_t now_ns, bool may_yield) {
  const std::scoped_lock lock(store_.flush_mutex_);
  if (store_.stopping_ || store_.fatal() || schedule_.next_ns() > now_ns) return std::nullopt;
  if (may_yield && store_.FlushHurried() && now_ns - schedule_.next_ns() < period_ns() / 4) return std::nullopt;
  return schedule_.TakeDue(now_ns);
}

// EWOULDBLOCK: the group is locked. ETXTBSY: a reader holds the deleted pages.
int Eraser::Run(const EraseSchedule::Task& task) {
  switch (task.kind) {
    case Erasure::kSegments: return EraseSegments(store_.Find(task.group));
    case Erasure::kJournal: return EraseJournal();
    case Erasure::kTrash: return std::max(store_.pool_.RemoveDiscarded(), trash_.Empty());
  }
  return 0;
}

// Every lane goes on in an unused file. The flusher then empties the old ones, and the pool removes them.
int Eraser::EraseJournal() {
  const std::vector<Lane*> lanes = store_.lanes_.Started();
  {
    const std::scoped_lock lock(store_.flush_mutex_);
    renewals_ += lanes.size();
    journal_late_ns_ = host_.NowNs() + period_ns() / 2;
  }
  store_.pool_.DiscardUsed();
  for (Lane* const lane : lanes) {
    Lane::Operation renewal;
    renewal.has_record = false;
    renewal.renews = true;
    renewal.done.ctx = this;
    renewal.done.fn = [](void* self, uint64_t, chr_status, chr_str) noexcept {
      static_cast<Eraser*>(self)->OnRenewed();
    };
    lane->EnqueueOwn(std::move(renewal));
  }
  if (store_.pool_.RemoveDiscarded() != 0) EraseAfter(store_.options().flush_retry_ns, {Erasure::kTrash});
  return 0;
}

void Eraser::OnRenewed() {
  const std::scoped_lock lock(store_.flush_mutex_);
  --renewals_;
  store_.room_made_.notify_all();
}

// The one log that a decommissioned node keeps is the metadata's, so this costs a few syncs.
void Eraser::FinishIfVacated() {
  constexpr std::chrono::seconds kWaitMax{5};
  {
    const std::scoped_lock lock(store_.groups_mutex_);
    if (!has_destroyed_.load() || store_.groups_.size() > 1) return;
  }
  const uint64_t epoch = store_.pool_.epoch();
  EraseAfter(0, {Erasure::kJournal});
  std::unique_lock lock(store_.flush_mutex_);
  store_.emptying_ = true;
  store_.flush_wake_.notify_all();
  store_.room_made_.wait_for(lock, kWaitMax, [&] {
    return store_.fatal() || store_.flush_error_ != 0 ||
           (store_.pool_.epoch() > epoch && renewals_ == 0 && store_.retired_.empty());
  });
}

// The locks keep the segments from growing, and new appends go to the journal meanwhile. Their holders may be waiting
// for the flusher, so it must not wait for them. A busy lane nearly always has its lock, and is told to leave it.
int Eraser::EraseSegments(const GroupPtr& group) {
  if (!group) return 0;
  {
    const std::scoped_lock lock(group->mutex);
    if (!HasDeletedPrefix(*group) && group->leftovers.empty() && !group->rewriting.waits.load()) return 0;
  }
  const std::unique_lock copy_lock(group->rewriting.mutex, std::try_to_lock);
  if (!copy_lock) return EWOULDBLOCK;
  const std::unique_lock append_lock(group->append_mutex, std::try_to_lock);
  group->rewriting.waits.store(!append_lock);
  if (!append_lock) return EWOULDBLOCK;
  const std::scoped_lock flush_lock(group->flush_mutex);
  const int of_leftovers = store_.fatal() ? 0 : EraseLeftovers(group);
  const int of_prefix = store_.fatal() ? 0 : ErasePrefix(group);
  return of_prefix != 0 ? of_prefix : of_leftovers;
}

// Makes the journal's record of every deletion so far proof against being taken for torn, as files are about to depend
// on it.
int Eraser::CoverChanges(Group& group) {
  std::unique_lock lock(group.mutex);
  const FlushMark::Frame changed_at{{store_.run_, group.state.lane}, group.changed_at};
  lock.unlock();
  return store_.mark_.Cover(changed_at);
}

// A copy is made only where it is cheap or the only way: a packed segment has small payloads in its index too.
int Eraser::ErasePrefix(const GroupPtr& group) {
  CopyPlan plan;
  uint64_t live_bytes = 0;
  bool prefers_copy = false;
  {
    std::unique_lock lock(group->mutex);
    if (DropDeadFirstSegment(*group)) {
      lock.unlock();
      store_.RemoveSoon(group->id);
      return 0;
    }
    const SegmentPtr first = group->CutAt(group->state.first_index);
    if (!first || group->end != Group::End::kNone) return 0;
    live_bytes = first->file_bytes() - std::min(first->file_bytes(), group->gone_bytes);
    plan = {{first}, group->state.first_index, group->state.first_offset, {}, first->blocks != nullptr};
    prefers_copy = plan.packs || WastesSpace(*group, store_.SegmentBytes(*group));
  }
  const int marked = CoverChanges(*group);
  if (marked != 0 && !IsFull(marked)) return store_.FlushFailed(marked, store_.mark_.path());
  // Neither a copy nor an overwrite may take the last space from producers.
  uint64_t free = UINT64_MAX;
  (void)store_.fs().FreeBytes(store_.options().directory, &free);
  const bool copy_fits = marked == 0 && free / 2 > live_bytes;
  if (!prefers_copy || !copy_fits) {
    const bool may_write = marked == 0 && !plan.packs && !store_.LacksHeadroom(0);
    const int error = ErasePrefixInPlace(*group, *plan.sources.front(), plan.first_index, may_write);
    if (error == 0 || !copy_fits || store_.fatal()) return error;
  }
  if (const int error = store_.RemoveDeadFiles(group)) return store_.FlushFailed(error, group->directory);
  SegmentPtr copy;
  int error = store_.WriteCopy(*group, plan, &copy);
  error = store_.FinishCopy(group, plan, copy, error);
  if (error != 0 && error != EAGAIN)
    host_.Log(CHR_LOG_WARN, std::format("erasing deleted entries in {}: {}; it is tried again", group->directory,
                                        std::strerror(error)));
  return error;
}

// Without `may_write` it only frees whole folios, and never returns 0, because the rest remains to be erased.
int Eraser::ErasePrefixInPlace(Group& group, const Segment& first, uint64_t first_index, bool may_write) {
  SegmentReader reader;
  Row row;
  FilePtr log;
  if (const int error = reader.Open(store_.fs(), first)) return error;
  if (const int error = reader.ReadRow(first_index, &row)) return error;
  if (const int error = store_.fs().Open(first.path + ".log", false, &log)) return error;
  const auto hole_bytes = [&] { return std::min(log->LeadingHoleBytes(), row.stored_at); };
  Redescribe(group, first, hole_bytes());
  if (may_write && HasOnlyZeros(*log, hole_bytes(), row.stored_at)) return 0;
  if (!IsBacked(reader, *log, row)) return EBADMSG;
  int error = 0;
  if (may_write) {
    if (FatalIfFailed(first.unsynced ? log->WriteBack(0, 0) : 0, first) != 0) return EIO;
    error = log->ZeroPrefix(row.stored_at);
    if (error != EOPNOTSUPP && FatalIfFailed(log->SyncData(), first) != 0) return EIO;
  } else {
    error = log->FreePrefix(row.stored_at) == ETXTBSY ? ETXTBSY : ENOSPC;
  }
  Redescribe(group, first, hole_bytes());
  return error;
}

int Eraser::EraseLeftovers(const GroupPtr& group) {
  std::unique_lock lock(group->mutex);
  if (group->leftovers.empty() || group->end != Group::End::kNone) return 0;
  lock.unlock();
  // The entries that follow mostly replace the leftovers, which saves a write.
  if (bool again = false; const int error = store_.WriteTail(group, &again))
    return store_.FlushFailed(error, group->directory);
  lock.lock();
  const std::set<std::string> paths = std::exchange(group->leftovers, {});
  std::vector<SegmentPtr> segments = group->segments;
  lock.unlock();
  std::erase_if(segments, [&](const SegmentPtr& segment) { return !paths.contains(segment->path); });
  int error = CoverChanges(*group);
  if (error != 0 && !IsFull(error)) (void)store_.FlushFailed(error, store_.mark_.path());
  for (size_t i = 0; i < segments.size() && error == 0; ++i) error = EraseBehindEnd(*segments[i]);
  if (error == 0) return 0;
  lock.lock();
  group->leftovers.insert(paths.begin(), paths.end());
  return error;
}

// The file keeps its size, from which a start infers what damage has taken. A segment whose last entry is damaged has
// no known end, and its repair writes a new file.
int Eraser::EraseBehindEnd(const Segment& segment) {
  SegmentReader reader;
  Row last;
  FilePtr log;
  uint64_t size = 0;
  if (const int error = reader.Open(store_.fs(), segment)) return error;
  if (const int error = reader.ReadRow(segment.last_index(), &last)) return error == EBADMSG ? 0 : error;
  if (const int error = store_.fs().Open(segment.path + ".log", false, &log)) return error;
  if (const int error = log->Size(&size)) return error;
  const uint64_t end = last.stored_at + last.meta.size - last.beside.size();
  if (HasOnlyZeros(*log, end, size) || !IsBacked(reader, *log, last)) return 0;
  if (store_.LacksHeadroom(size - end)) return ENOSPC;
  const int error = WriteZeros(*log, end, size);
  return FatalIfFailed(log->SyncData(), segment) != 0 ? EIO : error;
}

// A failed sync or write-back tells of lost pages, which may be those of live entries.
int Eraser::FatalIfFailed(int sync_error, const Segment& segment) {
  if (sync_error != 0) (void)store_.FlushFailed(SyncError(sync_error), segment.path + ".log");
  return sync_error;
}

}  // namespace chronik_log_wal
