// SPDX-License-Identifier: Apache-2.0
// Log compaction's part of the store: entries get other payloads. What is in memory still, or in the segment that
// grows, is put into closed ones first. A segment is copied beside the old one, named once it is complete and on disk,
// put in its place, and then the old one is removed. FORMAT.md, "Segments".
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "plugins/log_wal/packed.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

constexpr uint64_t kCopyBytes = 4ull << 20;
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

bool IsSameButForPayload(const EntryMeta& a, const EntryMeta& b) {
  return a.index == b.index && a.term == b.term && a.base_offset == b.base_offset && a.offset_count == b.offset_count &&
         a.kind == b.kind;
}

bool IsPartOf(Group& group, const Segment& segment) {
  const std::scoped_lock lock(group.mutex);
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
    out.push_back(
        {{e.index, e.term, e.base_offset, e.max_timestamp, e.offset_count, e.kind, size, 0}, std::move(payload)});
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
    const bool ascending = i == 0 || entries[i].index > entries[i - 1].index;
    if (!ascending || entries[i].index >= end || size > kEntryBytesMax) return CHR_E_INVALID;
  }
  auto to_write = std::make_shared<std::vector<Entry>>(Taken(entries, count));
  const bool taken = PostBlocking([this, group = handle->group, to_write, done] {
    const int error = RewriteEntries(group, *to_write);
    const std::string message =
        error == 0 ? "" : "rewriting entries in " + group->directory + ": " + std::strerror(error);
    done.fn(done.ctx, done.tag, fatal() ? CHR_E_FATAL : StatusOf(error), {message.data(), message.size()});
  });
  return taken ? CHR_PENDING : CHR_E_NO_MEMORY;
}

// Keeps a replay from taking the entries up to `through` from the journal. It would bring back values whose tombstones
// the other replicas have dropped since.
int Store::Seal(const GroupPtr& group, uint64_t through) {
  uint32_t lane = 0;
  {
    const std::scoped_lock lock(group->mutex);
    if (through <= group->sealed_index) return 0;
    lane = group->state.lane;
  }
  // The lane flushes the group again, but then only what has come since.
  if (const int error = FlushGroup(group)) return FlushFailed(error, group->directory) != 0 ? error : EIO;
  Record record;
  record.type = RecordType::kState;
  record.group = group->id;
  const chr_status status = CommitAndWait(*lane_table_[lane].load(), group, std::move(record), true);
  return status >= 0 ? 0 : status == CHR_E_NO_SPACE ? ENOSPC : EIO;
}

// Everything up to entry `through` lies in segments that do not grow, now or when what follows them is dropped: a copy
// would miss that.
int Store::CloseSegments(const GroupPtr& group, uint64_t through, std::vector<SegmentPtr>* closed) {
  group->rewrite_waits.store(true);
  const std::scoped_lock append_lock(group->append_mutex);
  group->rewrite_waits.store(false);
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
  for (Entry& entry : entries) entry.meta.crc = Crc32c(entry.payload.data(), entry.payload.size());
  if (const int error = Seal(group, entries.back().meta.index)) return error;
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
  const Entry* next = entries.data();
  const Entry* const end = next + entries.size();
  for (const SegmentPtr& segment : closed) {
    next = std::find_if(next, end, [&](const Entry& e) { return e.meta.index >= segment->first_index; });
    const Entry* const last =
        std::find_if(next, end, [&](const Entry& e) { return e.meta.index > segment->last_index(); });
    if (next != last) error = RewriteSegment(group, segment, next, last);
    if (error != 0) return error;
    next = last;
  }
  PackOne(group);
  return 0;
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
  if (RewriteSegment(group, due, nullptr, nullptr) != EBADMSG) return;
  const std::scoped_lock lock(group->mutex);
  const auto found = std::find(group->segments.begin(), group->segments.end(), due);
  if (found == group->segments.end()) return;
  *found = std::make_shared<Segment>(*due);
  (*found)->stays_plain = true;
}

int Store::RewriteSegment(const GroupPtr& group, const SegmentPtr& old, const Entry* begin, const Entry* end) {
  uint64_t incarnation = 0;
  bool is_last = false;
  std::vector<chr_log_term> terms;
  {
    const std::scoped_lock lock(group->mutex);
    if (old->last_index() < group->state.first_index) return 0;
    incarnation = group->state.incarnation;
    is_last = !group->segments.empty() && group->segments.back()->path == old->path;
    terms = group->TermsOf(*old);
  }
  auto rewritten = std::make_shared<Segment>();
  rewritten->first_index = old->first_index;
  rewritten->generation = old->generation + 1;
  const std::string path = SegmentPath(group->directory, incarnation, old->first_index, rewritten->generation);
  rewritten->path = path + ".tmp";
  const bool repairs = begin != end && IsDamaged(*old, begin->meta.index);
  PackedWriter packed(*old, std::move(terms));
  const bool packs = !is_last || old->rows >= kRowsWorthPacking || repairs;
  int error = CopySegment(*old, begin, end, packs ? &packed : nullptr, repairs, rewritten.get());
  if (error == 0) error = NameRewritten(group->directory, rewritten->path, path);
  if (error != 0) {
    (void)RemoveSegment(rewritten->path);
    if (!fatal()) (void)RemoveSegment(path);  // named, but for want of a descriptor that is not durable
    return error == ENOENT && !IsPartOf(*group, *old) ? 0 : error;  // a prefix was dropped meanwhile
  }
  rewritten->path = path;
  rewritten->unsynced = false;
  rewritten->held_open.reset();
  // Whoever has the old files open reads on in them; whoever opens them too late looks again (reader.cc).
  const std::scoped_lock flush_lock(group->flush_mutex);
  const std::string& gone = PutInPlace(group, old, rewritten) ? old->path : path;
  if (RemoveSegment(gone) == 0) return 0;
  const std::scoped_lock lock(group->mutex);
  group->dead_files.insert(gone);
  return 0;
}

// Compaction changes what it has read. Whoever gives an entry that cannot be read repairs it.
bool Store::IsDamaged(const Segment& segment, uint64_t index) {
  SegmentReader reader;
  std::vector<Entry> ignored;
  return reader.Open(*fs_, segment) == 0 && reader.ReadEntries(index, index + 1, 0, 1, &ignored) == EBADMSG;
}

// With the entries of [begin, end) in the place of its own. What else is damaged stays so in a repair, which may not
// have been given all; otherwise the copy is given up, as the old files are more than it could have.
int Store::CopySegment(const Segment& old, const Entry* begin, const Entry* end, PackedWriter* packed, bool repairs,
                       Segment* copy) {
  SegmentReader reader;
  reader.DoNotVerify();
  if (const int error = reader.Open(*fs_, old)) return error;
  if (packed != nullptr) {
    if (const int error = packed->Open(*fs_, *copy)) return error;
  }
  for (uint64_t next = old.first_index; next <= old.last_index();) {
    std::vector<Entry> entries;
    int read = reader.ReadEntries(next, old.last_index() + 1, kCopyBytes, 0, &entries);
    if (read == EBADMSG) read = reader.ReadEntries(next, next + 1, 0, 1, &entries);  // it may be another one
    const bool is_known = begin != end && begin->meta.index == next;
    if (read != 0 && (read != EBADMSG || !(is_known || repairs))) return read;
    if (read != 0) entries.push_back(is_known ? *begin : Entry{});
    for (Entry& entry : entries) {
      if (begin == end || begin->meta.index != entry.meta.index) continue;
      if (!IsSameButForPayload(begin->meta, entry.meta)) return EINVAL;
      entry = *begin++;
    }
    Segment grown;
    const int error =
        packed != nullptr ? packed->Add(entries) : WriteSegment(*fs_, unsynced_files_, *copy, entries, &grown);
    if (error != 0) return error;
    if (packed == nullptr) *copy = std::move(grown);
    next += entries.size();
  }
  return packed != nullptr ? packed->Finish(copy) : 0;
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

// False: the old one is no part of the log any more, and neither shall the new one be.
bool Store::PutInPlace(const GroupPtr& group, const SegmentPtr& old, const SegmentPtr& rewritten) {
  uint64_t cut = 0;  // the log begins there, within the segment, with so much of it in front
  uint64_t gone_bytes = 0;
  for (;;) {
    {
      const std::scoped_lock lock(group->mutex);
      const auto found = std::find_if(group->segments.begin(), group->segments.end(), [&](const SegmentPtr& current) {
        return current->path == old->path && current->rows == old->rows;
      });
      if (found == group->segments.end()) return false;
      const uint64_t first = group->state.first_index;
      if (first <= rewritten->first_index || first == cut) {
        *found = rewritten;
        ++group->rewrites;
        if (first == cut) group->gone_bytes = gone_bytes;
        return true;
      }
      cut = first;
    }
    gone_bytes = rewritten->log_bytes;  // as in LockToApply
    (void)ReadPosition(*fs_, *rewritten, cut, &gone_bytes);
  }
}

}  // namespace chronik_log_wal
