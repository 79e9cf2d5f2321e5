// SPDX-License-Identifier: Apache-2.0
// Log compaction's part of the store: entries get other payloads. What is in memory still, or in the segment that
// grows, is put into closed ones first. A segment is copied beside the old one, named once it is complete and on disk,
// put in its place, and then the old one is removed. FORMAT.md, "Segments".
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "plugins/log_wal/own_operations.h"
#include "plugins/log_wal/segment_copier.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

constexpr int kCopyAttempts = 3;
// The last segment grows on when it was rewritten, unless packing it saves some 8 MB.
constexpr uint64_t kRowsWorthPacking = 65536;

chr_status StatusOf(int error) {
  switch (error) {
    case 0: return CHR_OK;
    case EINVAL: return CHR_E_INVALID;
    case EBADMSG: return CHR_E_CORRUPT;
    default: return IsShortage(error) ? CHR_E_NO_SPACE : CHR_E_IO;
  }
}

int ErrorOf(chr_status status) { return status >= 0 ? 0 : status == CHR_E_NO_SPACE ? ENOSPC : EIO; }

// Compaction changes what it has read. Whoever replaces an entry that cannot be read repairs it.
bool IsDamaged(SegmentReader& reader, const EntryMeta& replacement) {
  for (uint64_t next = replacement.first_index(); next <= replacement.index;) {
    std::vector<Entry> entries;
    if (const int error = reader.ReadEntries(next, replacement.index + 1, 1 << 20, 0, &entries))
      return error == EBADMSG;
    next = entries.back().meta.index + 1;
  }
  return reader.HasMetBadBlock();
}

// A gap over several segments is stored in parts, which the host will offer to merge again and again.
bool HasGap(SegmentReader& reader, const Entry& gap) {
  std::vector<Entry> stored;
  return gap.meta.span > 0 && reader.ReadEntries(gap.meta.index, gap.meta.index + 1, 0, 1, &stored) == 0 &&
         stored.front().meta == gap.meta;
}

// With the group's mutex held.
bool IsPartOf(const Group& group, const Segment& segment) {
  return std::any_of(group.segments.begin(), group.segments.end(),
                     [&](const SegmentPtr& s) { return s->path == segment.path; });
}

// In one piece; shared if it is one already.
Buffer PayloadOf(const chr_log_entry& entry) {
  if (entry.buf_count == 1) return Buffer(entry.bufs[0]);
  size_t size = 0;
  for (uint32_t i = 0; i < entry.buf_count; ++i) size += entry.bufs[i].size;
  if (size == 0) return {};
  Buffer payload = Buffer::Allocate(size);
  size_t at = 0;
  for (uint32_t i = 0; i < entry.buf_count; at += entry.bufs[i++].size) {
    if (entry.bufs[i].size > 0) std::memcpy(payload.writable() + at, entry.bufs[i].data, entry.bufs[i].size);
  }
  return payload;
}

// Their checksums are still to be computed: this is the caller's thread.
std::vector<Entry> Taken(const chr_log_entry* entries, size_t count) {
  std::vector<Entry> out;
  out.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    const chr_log_entry& e = entries[i];
    Buffer payload = PayloadOf(e);
    const auto size = static_cast<uint32_t>(payload.size());
    out.push_back({{e.index, e.term, e.base_offset, e.max_timestamp, e.offset_count, e.kind, size, 0, CHR_LOG_SPAN(e)},
                   std::move(payload)});
  }
  return out;
}

}  // namespace

uint64_t Store::Rewritable(chr_log_group* handle) const {
  const std::scoped_lock lock(handle->group->mutex);
  return handle->group->state.last_index + 1;
}

chr_status Store::Rewrite(chr_log_group* handle, const chr_log_entry* entries, size_t count, chr_done done) {
  if (fatal()) return CHR_E_FATAL;
  const uint64_t end = Rewritable(handle);
  for (size_t i = 0; i < count; ++i) {
    uint64_t size = 0;
    for (uint32_t b = 0; b < entries[i].buf_count; ++b) size += entries[i].bufs[b].size;
    const bool ascending = CHR_LOG_SPAN(entries[i]) <= entries[i].index &&
                           (i == 0 || CHR_LOG_FIRST_INDEX(entries[i]) > entries[i - 1].index);
    if (!ascending || entries[i].index >= end || size > kEntryBytesMax) return CHR_E_INVALID;
  }
  auto to_write = std::make_shared<std::vector<Entry>>(Taken(entries, count));
  const bool taken = PostBlocking([this, group = handle->group, to_write, done] {
    int error = EAGAIN;
    for (int attempt = 0; attempt < kCopyAttempts && error == EAGAIN; ++attempt)
      error = RewriteEntries(group, *to_write);
    const std::string message =
        error == 0 ? "" : "rewriting entries in " + group->directory + ": " + std::strerror(error);
    done.fn(done.ctx, done.tag, fatal() ? CHR_E_FATAL : StatusOf(error), {message.data(), message.size()});
  });
  return taken ? CHR_PENDING : CHR_E_NO_MEMORY;
}

// Compaction drops a value because of a later one, so that one must not be lost afterwards.
int Store::SyncDeferred(Group& group) {
  if (!group.has_deferred.load()) return 0;
  std::unique_lock lock(group.mutex);
  const uint32_t lane = group.state.lane;
  lock.unlock();
  Lane::Operation barrier;
  barrier.has_record = false;
  OwnOperations own;
  own.Submit(*lanes_.Get(lane), std::move(barrier));
  return ErrorOf(own.Await().front());
}

// Keeps a replay from taking the entries up to `through` from the journal. It would bring back values whose tombstones
// the other replicas have dropped since.
int Store::Seal(const GroupPtr& group, uint64_t through) {
  uint32_t lane = 0;
  {
    const std::scoped_lock lock(group->mutex);
    if (through <= group->rewriting.sealed_index) return 0;
    lane = group->state.lane;
  }
  // The lane flushes the group again, but then only what has come since.
  if (const int error = FlushGroup(group)) return FlushFailed(error, group->directory) != 0 ? error : EIO;
  Record record;
  record.type = RecordType::kState;
  record.group = group->id;
  return ErrorOf(CommitAndWait(*lanes_.Get(lane), group, std::move(record), true));
}

// Everything up to entry `through` lies in segments that do not grow, now or when what follows them is dropped: a copy
// would miss that.
int Store::CloseSegments(const GroupPtr& group, uint64_t through, std::vector<SegmentPtr>* closed) {
  group->rewriting.waits.store(true);
  const std::scoped_lock append_lock(group->append_mutex);
  group->rewriting.waits.store(false);
  const std::scoped_lock flush_lock(group->flush_mutex);
  for (bool again = true; again;) {
    {
      const std::scoped_lock lock(group->mutex);
      if (group->segmented_end() > through) break;
    }
    if (const int error = WriteTail(group, &again)) return error;
  }
  const std::scoped_lock lock(group->mutex);
  for (SegmentPtr& segment : group->segments) {
    if (segment == group->segments.back() && segment->first_index > through) break;
    if (!segment->closed) {
      segment = std::make_shared<Segment>(*segment);
      segment->closed = true;
    }
    closed->push_back(segment);
  }
  return 0;
}

int Store::RewriteEntries(const GroupPtr& group, std::vector<Entry>& entries) {
  if (entries.empty()) return 0;
  const std::scoped_lock copy_lock(group->rewriting.mutex);
  for (Entry& entry : entries) entry.meta.crc = Crc32c(entry.payload.data(), entry.payload.size());
  if (const int error = Seal(group, entries.back().meta.index)) return error;
  if (const int error = SyncDeferred(*group)) return error;
  std::vector<SegmentPtr> closed;
  int error = CloseSegments(group, entries.back().meta.index, &closed);
  if (error == 0) {
    // What a crash left may have the names of the new files: it must not be removed when they are there.
    const std::scoped_lock flush_lock(group->flush_mutex);
    error = RemoveDeadFiles(group);
  }
  if (error != 0) {
    (void)FlushFailed(error, group->directory);
    return error;
  }
  eraser_.NoteDeletion(*group);
  for (size_t i = 0; i < closed.size() && error == 0; ++i)
    error = RewriteSegment(group, closed[i], i + 1 < closed.size() ? closed[i + 1]->first_offset : -1, entries);
  if (error != 0) return error;
  const auto gap = std::find_if(entries.rbegin(), entries.rend(), [](const Entry& e) { return e.meta.span > 0; });
  if (gap != entries.rend()) MergeSegments(group, gap->meta.index);
  PackOne(group);
  return 0;
}

// Takes those of `entries` that lie in the segment, which ends at `next_offset`.
int Store::RewriteSegment(const GroupPtr& group, const SegmentPtr& old, int64_t next_offset,
                          const std::vector<Entry>& entries) {
  CopyPlan plan{{old}, old->first_index, old->first_offset};
  auto at = std::ranges::partition_point(entries, [&](const Entry& e) { return e.meta.index < old->first_index; });
  for (; at != entries.end() && at->meta.first_index() <= old->last_index(); ++at) plan.replacements.push_back(*at);
  if (plan.replacements.empty()) return 0;
  EntryMeta& first = plan.replacements.front().meta;
  EntryMeta& last = plan.replacements.back().meta;
  if ((first.first_index() < old->first_index && old->first_offset < 0) ||
      (last.index > old->last_index() && next_offset < 0))
    return EBADMSG;
  first.BeginAt(old->first_index, old->first_offset);
  last.EndAt(old->last_index(), next_offset);
  SegmentReader reader;
  reader.ReadAroundBadBlocks();
  if (reader.Open(*fs_, *old) == 0) {
    if (std::ranges::all_of(plan.replacements, [&](const Entry& entry) { return HasGap(reader, entry); })) return 0;
    plan.repairs = IsDamaged(reader, first);
  }
  {
    const std::scoped_lock lock(group->mutex);
    const bool is_last = !group->segments.empty() && group->segments.back()->path == old->path;
    plan.packs = !is_last || old->rows >= kRowsWorthPacking || old->absorbed > 0 || plan.repairs;
  }
  return ReplaceByCopy(group, plan);
}

// Keeps the number of files in proportion to the live data. No append replaces an entry up to `last_gap`, so no new
// segment can get the name of one that is absorbed.
void Store::MergeSegments(const GroupPtr& group, uint64_t last_gap) {
  std::vector<CopyPlan> plans;
  {
    const std::scoped_lock lock(group->mutex);
    uint64_t bytes = 0;
    for (const SegmentPtr& segment : group->segments) {
      if (!segment->closed || segment->first_index > last_gap) break;
      bytes += segment->file_bytes();
      if (plans.empty() || bytes > SegmentBytes(*group) / 2) {
        plans.push_back(
            {.sources = {}, .first_index = segment->first_index, .first_offset = segment->first_offset, .packs = true});
        bytes = segment->file_bytes();
      }
      plans.back().sources.push_back(segment);
    }
  }
  for (const CopyPlan& plan : plans) {
    if (plan.sources.size() > 1 && !IsStopping() && !fatal())
      (void)ReplaceByCopy(group, plan);  // or with the next rewrite
  }
}

// A segment that was rewritten and grew on has plain rows, and so has what version 1 rewrote. One each time: whoever
// called waits, and so does a stop.
void Store::PackOne(const GroupPtr& group) {
  if (IsStopping()) return;
  const auto is_due = [&](const SegmentPtr& segment) {
    return segment->generation > 0 && !segment->blocks && segment->closed && !segment->stays_plain &&
           segment != group->segments.back();
  };
  SegmentPtr due;
  {
    const std::scoped_lock lock(group->mutex);
    const auto found = std::find_if(group->segments.begin(), group->segments.end(), is_due);
    if (found == group->segments.end()) return;
    due = *found;
  }
  if (ReplaceByCopy(group, {{due}, due->first_index, due->first_offset, {}, true}) != EBADMSG) return;
  const std::scoped_lock lock(group->mutex);
  const auto found = std::find(group->segments.begin(), group->segments.end(), due);
  if (found == group->segments.end()) return;
  *found = std::make_shared<Segment>(*due);
  (*found)->stays_plain = true;
}

int Store::ReplaceByCopy(const GroupPtr& group, const CopyPlan& plan) {
  SegmentPtr copy;
  const int error = WriteCopy(*group, plan, &copy);
  const std::scoped_lock flush_lock(group->flush_mutex);
  return FinishCopy(group, plan, copy, error);
}

// `*out` stays null if the first source has left the log.
int Store::WriteCopy(Group& group, const CopyPlan& plan, SegmentPtr* out) {
  const Segment& first = *plan.sources.front();
  const Segment& last = *plan.sources.back();
  std::vector<chr_log_term> terms;
  {
    const std::scoped_lock lock(group.mutex);
    if (!IsPartOf(group, first)) return 0;
    *out = NewSegment(group, plan.first_index, first.generation + 1);
    terms = group.TermsOf(first);
  }
  Segment& copy = **out;
  copy.begun_ns = first.begun_ns;
  copy.absorbed = std::max(last.absorbed, plan.sources.size() > 1 ? last.first_index : 0);
  const std::string path = std::exchange(copy.path, copy.path + ".tmp");
  int error = SegmentCopier(*fs_, unsynced_files_, plan, std::move(terms), copy).Run();
  if (error == 0) error = NameRewritten(group.directory, copy.path, path);
  if (error != 0) (void)RemoveSegment(copy.path);
  copy.path = path;
  copy.unsynced = false;
  copy.held_open.reset();
  return error;
}

// With `flush_mutex` held. Whoever has the old files open reads on in them; whoever opens them too late looks again.
int Store::FinishCopy(const GroupPtr& group, const CopyPlan& plan, const SegmentPtr& copy, int error) {
  if (!copy || fatal()) return error;
  // After an error the copy may have its name, though for want of a descriptor that is not durable.
  const bool placed = error == 0 && PutInPlace(group, plan.sources, copy);
  {
    const std::scoped_lock lock(group->mutex);
    for (const SegmentPtr& gone : placed ? plan.sources : std::vector{copy}) group->dead_files.insert(gone->path);
    // If the segment is still there, a suffix of it was dropped meanwhile, and its other entries are the old ones.
    if (!placed && error == 0) error = EAGAIN;
    if ((error == EAGAIN || error == ENOENT) && !IsPartOf(*group, *plan.sources.front())) error = 0;
  }
  if (const int failed = RemoveDeadFiles(group); failed != 0 && FlushFailed(failed, group->directory) != 0)
    RemoveSoon(group->id);
  return error;
}

// A `.rix` of a generation's name means that the segment is complete, so it comes last.
int Store::NameRewritten(const std::string& directory, const std::string& building, const std::string& path) {
  for (const char* ending : {".log", ".rix"}) {
    FilePtr file;
    if (const int error = fs_->Open(building + ending, false, &file)) return error;
    if (file->SyncData() != 0) {
      SetFatal("fdatasync of " + building + ending);
      return EIO;
    }
  }
  for (const char* ending : {".log", ".rix"}) {
    if (const int error = fs_->Rename(building + ending, path + ending)) return error;
    if (const int error = fs_->SyncDirectory(directory)) {
      if (!IsShortage(error)) SetFatal("fsync of " + directory);
      return error;
    }
  }
  if (fs_->SyncDirectory(groups_directory()) == 0) return 0;
  SetFatal("fsync of " + groups_directory());
  return EIO;
}

// False: the old ones are no part of the log any more as they were, and neither shall the new one be.
bool Store::PutInPlace(const GroupPtr& group, const std::vector<SegmentPtr>& old, const SegmentPtr& rewritten) {
  uint64_t cut_at = 0;  // the log begins there, within the segment
  Cut cut;
  for (;;) {
    {
      const std::scoped_lock lock(group->mutex);
      const auto found = std::ranges::search(group->segments, old, [](const SegmentPtr& a, const SegmentPtr& b) {
        return a->path == b->path && a->last_index() == b->last_index();
      });
      if (found.empty()) return false;
      const uint64_t first = group->state.first_index;
      if (first <= rewritten->first_index || first == cut_at) {
        if (found.begin() == group->segments.begin()) group->gone_bytes = cut.position;
        *group->segments.erase(found.begin(), found.end() - 1) = rewritten;
        ++group->rewrites;
        return true;
      }
      cut_at = first;
    }
    cut = {rewritten->log_bytes};  // as in LockToApply
    (void)ReadCut(*fs_, *rewritten, cut_at, &cut);
  }
}

}  // namespace chronik_log_wal
