// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/eraser.h"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "plugins/log_wal/segment_copier.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

using Erasure = EraseSchedule::Kind;

constexpr uint64_t kNsPerMs = 1'000'000;
constexpr uint64_t kHourMs = 3'600'000;
constexpr uint64_t kEraseMsMax = kHourMs * 24 * 7;
constexpr uint64_t kWastedBytesMin = 1 << 20;

// Whether the deleted part of the first segment pays for a copy of the rest at once.
bool WastesSpace(const Group& group, uint64_t segment_bytes) {
  const uint64_t dead = group.gone_bytes;
  const uint64_t live = group.segments.front()->log_bytes - std::min(group.segments.front()->log_bytes, dead);
  const bool oversized = dead > segment_bytes + kRoundBytesMax && dead >= live;
  return oversized || dead >= std::max({kWastedBytesMin, 4 * live, group.bytes()});
}

}  // namespace

Eraser::Eraser(Store& store)
    : store_(store), host_(store.host()), trash_(store.fs(), host_, store.options().directory) {}

void Eraser::SetPolicy(Group& group, const chr_log_policy& policy) {
  {
    const std::scoped_lock lock(group.mutex);
    std::memcpy(&group.policy, &policy, std::min<size_t>(policy.struct_size, sizeof policy));
    const bool rewritten = std::ranges::any_of(group.segments, [](const SegmentPtr& s) { return s->generation > 0; });
    if (group.state.first_index == 1 && !rewritten) return;
  }
  NoteDeletion(group);
}

void Eraser::NoteDeletion(Group& group, bool disk_is_full) {
  std::unique_lock lock(group.mutex);
  const uint64_t erase_ms = group.policy.erase_ms == 0 ? kEraseMsMax : std::min(group.policy.erase_ms, kEraseMsMax);
  const bool has_prefix = !group.segments.empty() && group.segments.front()->first_index < group.state.first_index;
  const bool at_once = has_prefix && ((disk_is_full && group.gone_bytes >= kWastedBytesMin) ||
                                      WastesSpace(group, store_.SegmentBytes(group)));
  lock.unlock();
  EraseAfter(std::max(std::min(erase_ms, kHourMs) * kNsPerMs, store_.options().erase_delay_ns), {Erasure::kJournal});
  if (!has_prefix) return;
  // Each group has its own moment in every period of the wall clock, so restarts do not put it off.
  const uint64_t period = std::max(erase_ms * kNsPerMs, store_.options().erase_delay_ns);
  const uint64_t phase = (host_.WallNs() + group.id * 0x9e3779b97f4a7c15U % period) % period;
  EraseAfter(at_once ? 0 : period - phase, {Erasure::kPrefix, group.id});
}

void Eraser::EraseAfter(uint64_t delay_ns, EraseSchedule::Task task) {
  const std::scoped_lock lock(store_.flush_mutex_);
  if (schedule_.Add(task, host_.NowNs() + delay_ns)) store_.flush_wake_.notify_one();
}

void Eraser::EraseNext() {
  std::unique_lock lock(store_.flush_mutex_);
  const std::optional<EraseSchedule::Task> task = schedule_.TakeDue(host_.NowNs());
  lock.unlock();
  if (!task) return;
  int error = 0;
  switch (task->kind) {
    case Erasure::kPrefix: error = ErasePrefix(store_.Find(task->group)); break;
    case Erasure::kJournal: error = EraseJournal(); break;
    case Erasure::kTrash: error = trash_.Empty(); break;
  }
  if (error != 0)
    EraseAfter(error == EAGAIN ? store_.options().flush_retry_ns : store_.options().erase_delay_ns, *task);
}

// Every lane goes on in an unused file. The flusher then empties the old ones, and the pool removes them.
int Eraser::EraseJournal() {
  const int error = store_.pool_.DiscardUsed();
  for (Lane* const lane : store_.lanes_.Started()) {
    Lane::Operation renewal;
    renewal.has_record = false;
    renewal.renews = true;
    renewal.done.fn = [](void*, uint64_t, chr_status, chr_str) noexcept {};
    lane->EnqueueOwn(std::move(renewal));
  }
  return error;
}

// The locks keep the segment from growing, and new appends go to the journal meanwhile. Their holders may be waiting
// for the flusher, so it must not wait for them.
int Eraser::ErasePrefix(const GroupPtr& group) {
  if (!group) return 0;
  const std::unique_lock copy_lock(group->rewriting.mutex, std::try_to_lock);
  const std::unique_lock append_lock(group->append_mutex, std::try_to_lock);
  if (!copy_lock || !append_lock) return EAGAIN;
  const std::scoped_lock flush_lock(group->flush_mutex);
  CopyPlan plan;
  FlushMark::Frame changed_at;
  uint64_t dead_bytes = 0;
  {
    const std::scoped_lock lock(group->mutex);
    const SegmentPtr first = group->CutAt(group->state.first_index);
    if (!first || group->end != Group::End::kNone) return 0;
    dead_bytes = group->gone_bytes;
    plan = {{first}, group->state.first_index, group->state.first_offset, {}, first->blocks != nullptr};
    changed_at = {{store_.run_, group->state.lane}, group->changed_at};
  }
  const int marked = store_.mark_.Cover(changed_at);
  if (marked != 0 && !IsFull(marked)) return store_.FlushFailed(marked, store_.mark_.path());
  // The copy must not take the last space from producers.
  const Segment& first = *plan.sources.front();
  uint64_t free = UINT64_MAX;
  (void)store_.fs().FreeBytes(store_.options().directory, &free);
  if (marked != 0 || free / 2 <= first.disk_bytes() - std::min(first.disk_bytes(), dead_bytes))
    return FreeInPlace(*group, first, plan.first_index);
  if (const int error = store_.RemoveDeadFiles(group)) return store_.FlushFailed(error, group->directory);
  SegmentPtr copy;
  int error = store_.WriteCopy(*group, plan, &copy);
  error = store_.FinishCopy(group, plan, copy, error);
  if (error != 0 && error != EAGAIN)
    host_.Log(CHR_LOG_WARN,
              "erasing deleted entries in " + group->directory + ": " + std::strerror(error) + "; it is tried again");
  return error;
}

// Never returns 0, because the copy remains to be made.
int Eraser::FreeInPlace(Group& group, const Segment& first, uint64_t first_index) {
  SegmentReader reader;
  Row row;
  FilePtr log;
  if (const int error = reader.Open(store_.fs(), first)) return error;
  if (const int error = reader.ReadRow(first_index, &row)) return error;
  if (const int error = store_.fs().Open(first.path + ".log", false, &log)) return error;
  {
    // A read from before the truncation may meet the hole. A new description makes it look again.
    const std::scoped_lock lock(group.mutex);
    if (!group.segments.empty()) group.segments.front() = std::make_shared<Segment>(*group.segments.front());
  }
  return log->FreePrefix(row.stored_at) == EAGAIN ? EAGAIN : ENOSPC;
}

}  // namespace chronik_log_wal
