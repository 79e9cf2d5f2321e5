// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/recovery.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

#include "plugins/log_wal/mutation.h"

namespace chronik_log_wal {

Failure Recovery::Run() {
  if (Failure f = ReadMark(); !f.ok()) return f;
  receipts_ = store_.receipts().Read();
  if (Failure f = ReadFiles(); !f.ok()) return f;
  if (Failure f = CheckChains(); !f.ok()) return f;
  if (Failure f = CheckMark(); !f.ok()) return f;
  if (Failure f = OrderFrames(); !f.ok()) return f;
  if (Failure f = ReplayAroundMissingEntries(); !f.ok()) return f;
  if (Failure f = CheckGroups(); !f.ok()) return f;
  for (const std::string& warning : warnings_) store_.host().Log(CHR_LOG_WARN, warning);
  if (Failure f = NoteDroppedCommits(); !f.ok()) return f;
  if (Failure f = early_references_.MakeDurable(); !f.ok()) return f;
  for (FoundJournal& found : files_) {
    if (Failure f = MakeDurable(found); !f.ok()) return f;
  }
  if (const int error = store_.fs().SyncDirectory(store_.journal_directory()))
    return Io(store_.journal_directory(), error);
  if (Failure f = RestoreJournaledRows(); !f.ok()) return f;
  uint64_t run = 0;
  FlushMark::Sequences ends;
  for (const FoundJournal& found : files_) {
    run = std::max(run, found.file.header.run);
    if (found.last_frame() > 0) ends[{found.file.header.run, found.file.header.lane}] = found.last_frame();
  }
  store_.mark_.Found(ends);
  store_.run_ = run + 1;
  store_.next_number_ = number_max_ + 1;
  store_.pool_.DiscardFound(std::move(free_files_));
  store_.doomed_.assign(doomed_.begin(), doomed_.end());
  for (FoundJournal& found : files_) {
    found.file.ready = found.end;
    found.file.used_since = 0;
    // What is left of short lives may be many small files, each with room for much more than it holds.
    if (found.file.size < store_.options().journal_file_bytes && found.file.file->Truncate(found.end) == 0)
      found.file.size = found.end;
    store_.RetireJournalFile(found.file);
  }
  return {};
}

Failure Recovery::ReadMark() {
  const std::string& path = store_.mark_.path();
  const int error = store_.mark_.Read(&marked_);
  if (error == ENOTSUP) return {CHR_E_UNSUPPORTED, path + " was written by a newer build", 0};
  if (error != EBADMSG) return error == 0 ? Failure{} : Io(path, error);
  marked_.clear();
  warnings_.push_back(path + " is damaged, and is written anew");
  return {};
}

Failure Recovery::ReadFiles() {
  std::vector<std::string> names;
  if (const int error = store_.fs().List(store_.journal_directory(), &names))
    return Io(store_.journal_directory(), error);
  for (const std::string& name : names) {
    if (name.starts_with("free-")) free_files_.push_back(store_.journal_directory() + "/" + name);
    if (!name.starts_with("j-")) continue;
    if (Failure f = ReadFile(name, names); !f.ok()) return f;
  }
  return {};
}

Failure Recovery::ReadFile(const std::string& name, const std::vector<std::string>& names) {
  FoundJournal found;
  if (Failure f = found.Open(store_.fs(), store_.journal_directory(), name); !f.ok()) return f;
  FileHeader next = found.file.header;
  ++next.sequence;
  const auto mark = marked_.find({next.run, next.lane});
  uint64_t durable = mark == marked_.end() ? 0 : mark->second;
  durable = std::max(durable, receipts_.sequences[next.file_id]);
  if (std::ranges::binary_search(names, JournalFileName(next))) durable = UINT64_MAX;  // that one began after a sync
  const auto count = [&](const Frame& frame, const std::vector<Record>& records) -> Failure {
    for (const Record& record : records) {
      if (record.type == RecordType::kState)
        last_residences_[record.group] = std::max(last_residences_[record.group], record.state.residence);
      if (record.type != RecordType::kReference) continue;
      if (found.file.header.version < (record.location.early ? kEarlyFormatVersion : kReferenceFormatVersion))
        return Corrupt(found.Place(frame.position) + ": a record is newer than the file's version");
      ++references_[record.group].left;
    }
    return {};
  };
  // A later run has checked the last frames already, and may have changed the segments since.
  const auto later = std::ranges::lower_bound(names, JournalFileName({.run = next.run + 1}));
  const bool is_newest_run = later == names.end() || !later->starts_with("j-");
  const auto check = [&](const std::vector<Record>& records, WriteState* state) {
    return is_newest_run ? early_references_.Check(records, state) : Failure{};
  };
  if (Failure f = found.ReadFrames(durable, check, count); !f.ok()) return f;
  warnings_.insert(warnings_.end(), found.warnings.begin(), found.warnings.end());
  files_.push_back(std::move(found));
  return {};
}

// Files of one run and lane continue each other; only the end of the last may be torn, as the next begins after a sync.
Failure Recovery::CheckChains() {
  std::sort(files_.begin(), files_.end(), [](const FoundJournal& a, const FoundJournal& b) {
    const FileHeader& x = a.file.header;
    const FileHeader& y = b.file.header;
    return std::tie(x.run, x.lane, x.sequence) < std::tie(y.run, y.lane, y.sequence);
  });
  for (size_t i = 0; i < files_.size(); ++i) {
    const FoundJournal& found = files_[i];
    const FileHeader& header = found.file.header;
    const std::string where = found.Place(found.end);
    if (found.lacks_synced_frame && !CHRONIK_MUTANT(damage_cut_like_a_torn_tail))
      return Corrupt(where + ": a frame is damaged, and frames after it were written once it was synced");
    if (i + 1 == files_.size()) continue;
    const FoundJournal& next = files_[i + 1];
    if (next.file.header.run != header.run || next.file.header.lane != header.lane) continue;
    if (next.file.header.sequence != header.sequence + 1)
      return Corrupt(found.file.path + ": the file that follows it is missing");
    if (next.file.header.first_frame != header.first_frame + found.frames.size()) {
      return Corrupt(where + ": a frame is damaged, and " + next.file.path + " was begun after it");
    }
  }
  return {};
}

// A journal may have been dropped as a whole, but what is left of one reaches as far as the files that follow from it.
Failure Recovery::CheckMark() {
  if (CHRONIK_MUTANT(damage_cut_like_a_torn_tail)) return {};
  for (size_t i = 0; i < files_.size(); ++i) {
    const FoundJournal& found = files_[i];
    const FlushMark::Journal journal{found.file.header.run, found.file.header.lane};
    const auto mark = marked_.find(journal);
    const bool is_last = i + 1 == files_.size() || files_[i + 1].file.header.run != journal.run ||
                         files_[i + 1].file.header.lane != journal.lane;
    if (!is_last) continue;
    if (mark != marked_.end() && mark->second > found.last_frame()) {
      return Corrupt(found.file.path + " at " + std::to_string(found.end) +
                     ": a frame is damaged that had reached the disk");
    }
    if (Failure f = CheckLength(found, mark != marked_.end() && mark->second == found.last_frame()); !f.ok()) return f;
    if (receipts_.sequences[found.file.header.file_id] > found.last_frame())
      return Corrupt(found.Place(found.end) + ": the last commit is missing, though it has a receipt");
  }
  return CheckNewestJournals();
}

// Only a later run drops the last file of a journal. Without that file, votes and entries would be gone unnoticed.
Failure Recovery::CheckNewestJournals() const {
  for (const auto& row : marked_) {
    const FlushMark::Journal& journal = row.first;
    const auto accounts_for_it = [&](const FoundJournal& found) {
      const FileHeader& header = found.file.header;
      return header.run > journal.run || (header.run == journal.run && header.lane == journal.lane);
    };
    if (std::ranges::none_of(files_, accounts_for_it)) {
      return Corrupt(store_.journal_directory() + ": the journal files of lane " + std::to_string(journal.lane) +
                     " are missing");
    }
  }
  return {};
}

// A lane extends its file ahead of its frames, in whole blocks, so the last file of a journal normally ends in free
// space. A file that was cut short (by fsck, or a copy that broke off) does not, and may have lost any number of
// frames.
Failure Recovery::CheckLength(const FoundJournal& found, bool last_frame_is_marked) {
  const bool ends_at_frame = found.end == found.file.size;
  // A start marks all frames, then cuts the free space off.
  if (!found.ends_in_frame && (!ends_at_frame || last_frame_is_marked || found.frames.empty())) return {};
  const std::string what = found.file.path + " ends at byte " + std::to_string(found.file.size);
  if (found.file.size % kSectorBytes != 0)
    return Corrupt(what + ", inside a frame and a sector: it was cut short, and acknowledged records may be missing");
  store_.host().Log(CHR_LOG_WARN,
                    what +
                        " without free space after its last frame. A power failure can cause that, "
                        "and loses nothing that was acknowledged; but if the file was cut short, records are missing");
  return {};
}

// The notes are durable before the start overwrites or removes a dropped frame. Journals of earlier runs have theirs.
Failure Recovery::NoteDroppedCommits() {
  const std::array lists{&store_.dropped_commits(), &store_.lost_deferred()};
  std::vector<uint64_t> groups;
  for (const auto& [id, group] : store_.groups_) groups.push_back(id);
  for (DroppedCommits* const list : lists) list->Load(groups);
  const uint64_t run = files_.empty() ? 0 : files_.back().file.header.run;
  const bool kept_cache = receipts_.complete_run >= run;  // a start may have ended before its first journal
  if (!kept_cache && !CHRONIK_MUTANT(power_cut_counts_as_a_crash)) {
    for (const uint64_t id : groups) store_.lost_deferred().Add(id, DroppedCommits::kUnknown);
  }
  std::map<uint32_t, FoundJournal*> last_files;  // by lane
  for (FoundJournal& found : files_) {
    if (found.file.header.run == run) last_files[found.file.header.lane] = &found;
  }
  for (const auto& [lane, found] : last_files) {
    if (Failure f = NoteLossesOf(*found, kept_cache); !f.ok()) return f;
  }
  for (DroppedCommits* const list : lists) {
    const int error = list->Save();
    if (error != 0 && !IsFull(error)) return Io("writing " + list->path(), error);
    has_noted_losses_ &= error == 0;
  }
  return {};
}

// With the page cache, every synced commit that has completed has its receipt. A deferred one may have none yet.
Failure Recovery::NoteLossesOf(FoundJournal& found, bool kept_cache) {
  const uint32_t lane = found.file.header.lane;
  if (kept_cache) {
    if (!found.EndsLikeAfterAKill()) NoteLane(store_.lost_deferred(), lane);
    return {};
  }
  FoundJournal::Dropped dropped;
  if (Failure f = found.ReadDropped(&dropped); !f.ok()) return f;
  if (!dropped.warning.empty()) store_.host().Log(CHR_LOG_WARN, dropped.warning);
  if (!store_.options().sync_always) return {};
  if (dropped.is_unreadable) NoteLane(store_.dropped_commits(), lane);
  for (const Record& record : dropped.records) {
    const GroupPtr group = store_.Find(record.group);
    if (const auto last = group ? DroppedCommits::LossOf(record, group->state.hard_state) : std::nullopt)
      store_.dropped_commits().Add(record.group, *last);
  }
  return {};
}

void Recovery::NoteLane(DroppedCommits& list, uint32_t lane) {
  for (const auto& [id, group] : store_.groups_) {
    if (group->state.lane == lane) list.Add(id, DroppedCommits::kUnknown);
  }
}

// What was read may be in the page cache only, and nobody may be told that it is durable before it is. A sync alone
// does not do: after a failed one Linux has the pages marked clean though they never reached the disk (Rebello et al.,
// "Can Applications Recover from fsync Failures?", USENIX ATC 2020), so that later ones have nothing to write. The
// bytes that no successful sync is known to cover are written again, in place: the same ones, so that a cut on the way
// does no harm.
Failure Recovery::MakeDurable(FoundJournal& found) {
  if (CHRONIK_MUTANT(recovered_tail_not_synced)) return {};
  File& file = *found.file.file;
  for (const Frame& frame : found.frames) {
    if (frame.header.sequence <= found.frames.back().header.durable_sequence) continue;
    if (found.HasBadBlock(frame)) continue;  // zeros in its place would look like a torn write to the next start
    Buffer bytes;
    std::vector<Record> records;
    if (Failure f = found.ReadAgain(frame, &bytes, &records); !f.ok()) return f;
    if (const int error = file.WriteAt(frame.position, bytes.data(), bytes.size()))
      return Io("writing " + found.file.path + " again", error);
  }
  if (found.ends_before_frame) {  // later starts would believe that frame
    const std::string zeros(kSectorBytes, '\0');
    if (const int error = file.WriteAt(found.end, zeros.data(), zeros.size()))
      return Io("writing " + found.file.path, error);
  }
  if (const int error = file.SyncData()) return Io("fdatasync of " + found.file.path, error);
  return {};
}

Failure Recovery::OrderFrames() {
  auto& all = in_order_;
  for (FoundJournal& found : files_) {
    for (const Frame& frame : found.frames) all.emplace_back(&found, &frame);
  }
  // A lane takes the order of each frame as it writes it. A frame that was replayed behind a later one of its lane
  // could depend on another lane's files, and the next start would fail once those are dropped.
  const auto descends = [](const auto& a, const auto& b) {
    const FileHeader& x = a.first->file.header;
    const FileHeader& y = b.first->file.header;
    return x.run == y.run && x.lane == y.lane && a.second->header.order > b.second->header.order;
  };
  if (const auto before = std::adjacent_find(all.begin(), all.end(), descends); before != all.end())
    return Corrupt(std::next(before)->first->file.path + ": a frame is ordered before the one that it follows");
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
    return std::tie(a.first->file.header.run, a.second->header.order) <
           std::tie(b.first->file.header.run, b.second->header.order);
  });
  const auto same = [](const auto& a, const auto& b) {
    return a.first->file.header.run == b.first->file.header.run && a.second->header.order == b.second->header.order;
  };
  if (const auto twice = std::adjacent_find(all.begin(), all.end(), same); twice != all.end())
    return Corrupt(twice->first->file.path + ": a frame has another frame's place in the order");
  return {};
}

Failure Recovery::Replay() {
  for (const auto& [found, frame] : in_order_) {
    if (Failure f = ReplayFrame(*found, *frame); !f.ok()) return f;
  }
  return {};
}

// Segments may lack entries for a good reason, which a later record gives. So only the end of a replay shows which
// groups have lost some; a second replay then loads those entries as damaged ones.
Failure Recovery::ReplayAroundMissingEntries() {
  auto references = references_;
  if (Failure f = Replay(); !f.ok()) return f;
  for (const auto& [id, group] : store_.groups_) {
    const std::string gap = group->Gap(tails_[id].first_index());
    if (gap.empty()) continue;
    incomplete_.insert(id);
    warnings_.push_back(group->directory + ": " + gap + "; they fail when they are read");
  }
  if (incomplete_.empty()) return {};
  references_ = std::move(references);
  store_.groups_.clear();
  tails_.clear();
  state_files_.clear();
  unknown_terms_.clear();
  record_number_ = 0;
  return Replay();
}

Failure Recovery::ReplayFrame(FoundJournal& found, const Frame& frame) {
  Buffer bytes;
  std::vector<Record> records;
  if (Failure f = found.ReadAgain(frame, &bytes, &records); !f.ok()) return f;
  for (Record& record : records) {
    ++record_number_;
    if (record.blob.size() > 0) record.blob = Buffer::Copy(record.blob.data(), record.blob.size());  // frees the frame
    found.file.groups.insert(record.group);
    if (const std::string problem = CheckPlace(found, record); !problem.empty()) {
      return Corrupt(found.file.path + " at " + std::to_string(frame.position) + ": group " +
                     std::to_string(record.group) + " " + problem);
    }
    if (Failure f = ApplyRecord(record); !f.ok()) return f;
  }
  return {};
}

// Journal files are dropped one by one, and those of different lanes in any order. A record that depends on another
// file would therefore replay now, and fail or change its meaning at a later start. Returns why `record` cannot be in
// `found`, or an empty string.
std::string Recovery::CheckPlace(const FoundJournal& found, const Record& record) {
  const uint32_t lane = found.file.header.lane;
  const GroupPtr group = store_.Find(record.group);
  const auto check_lane = [lane](const GroupState& state) {
    return state.lane == lane ? std::string() : "is recorded for lane " + std::to_string(state.lane);
  };
  if (record.type == RecordType::kState || record.creates) {
    if (record.state.lane != lane) return check_lane(record.state);
    const bool is_newer = !group || record.state.residence > group->state.residence;
    if (record.creates && !is_newer) return "is created with a residence that is not new";
    if (!is_newer && record.state.residence < group->state.residence) return {};  // by the lane that it is leaving
    state_files_[record.group] = &found;
    return is_newer ? std::string() : check_lane(group->state);
  }
  if (!group) return {};
  if (record.type == RecordType::kLeave)
    return record.residence == group->state.residence ? check_lane(group->state) : std::string();
  if (record.type == RecordType::kDestroy)
    return record.birth == group->state.birth ? check_lane(group->state) : std::string();
  return state_files_[record.group] == &found ? std::string() : "changes in a file that does not have its state";
}

GroupPtr Recovery::AddGroup(const Record& record) {
  const auto group =
      std::make_shared<Group>(record.group, record.state, store_.group_directory(record.group, record.state.birth));
  store_.groups_[record.group] = group;
  references_[record.group].rows.reset();
  tails_.erase(record.group);
  return group;
}

Failure Recovery::ApplyRecord(const Record& record) {
  const GroupState& state = record.state;
  const bool possible = record.type == RecordType::kState ? state.IsPossible()
                        : record.creates                  ? state.Emptied().IsPossible()
                                                          : true;
  if (!possible || record.group == 0 || std::max(record.residence, record.birth) > kCountMax)
    return Corrupt("group " + std::to_string(record.group) + ": the journal tells of a state that cannot be");
  number_max_ =
      std::max({number_max_, state.birth, state.incarnation, state.residence, record.residence, record.birth});
  if (record.type == RecordType::kState) return ApplyState(record);
  GroupPtr group = store_.Find(record.group);
  if (record.type == RecordType::kDestroy) {
    doomed_.insert(store_.group_directory(record.group, record.birth));
    if (group && group->state.birth == record.birth) store_.groups_.erase(record.group);
    return {};
  }
  if (record.type == RecordType::kLeave) {
    // Where it went it was either recorded later than what is known here, or destroyed.
    if (group && group->state.residence == record.residence) store_.groups_.erase(record.group);
    return {};
  }
  if (record.creates) group = AddGroup(record);
  if (!group)
    return Corrupt("group " + std::to_string(record.group) + ": the journal begins in the middle of its life");
  if (!group->CanApply(record))
    return Corrupt(group->directory + ": the journal tells of an operation that cannot follow entry " +
                   std::to_string(group->state.last_index));
  {
    Cut cut;
    const auto lock = store_.LockToApply(*group, record, &cut);
    group->Apply(record, cut);
    NoteTail(*group, record);
  }
  if (record.type == RecordType::kAppend && !record.entries.empty()) references_[group->id].interrupted = true;
  if (record.type != RecordType::kReference) return {};
  NoteRows(*group, record);
  --references_[group->id].left;
  return LoadSegments(group);
}

void Recovery::NoteTail(Group& group, const Record& record) {
  if (record.type == RecordType::kReset || record.type == RecordType::kReference) tails_.erase(group.id);
  if (!group.tail.empty())
    tails_[group.id].OnAppend(record_number_, group.tail.front().meta.first_index(), group.tail.back().meta.index);
  (void)group.DropTail();
}

Failure Recovery::FillTails() {
  record_number_ = 0;
  uint64_t held_bytes = 0;
  bool spills = true;
  for (const auto& [found, frame] : in_order_) {
    Buffer bytes;
    std::vector<Record> records;
    if (Failure f = found->ReadAgain(*frame, &bytes, &records); !f.ok()) return f;
    for (const Record& record : records) held_bytes += AddToTail(record);
    if (!spills || held_bytes <= store_.options().recovery_bytes_max) continue;
    spills = SpillTails();  // on a full disk the store still has to start, so that something can be deleted
    held_bytes = 0;
    if (store_.fatal()) return Io("writing segments in " + store_.groups_directory(), EIO);
  }
  return {};
}

// Returns the memory that it has taken.
uint64_t Recovery::AddToTail(const Record& record) {
  constexpr uint64_t kBytesPerEntry = sizeof(Entry) + 48;  // and the header of its payload
  ++record_number_;
  const GroupPtr group = record.type == RecordType::kAppend ? store_.Find(record.group) : nullptr;
  if (!group) return 0;
  const std::scoped_lock lock(group->mutex);
  uint64_t bytes = 0;
  for (const auto& [meta, payload, is_damaged] : record.entries) {
    if (meta.index < group->state.first_index || !tails_[group->id].Keeps(record_number_, meta.index)) continue;
    group->tail.push_back({meta, meta.size > 0 ? Buffer::Copy(payload.data(), payload.size()) : Buffer(), is_damaged});
    group->lost_entries |= is_damaged;
    group->tail_bytes += meta.size;
    store_.tail_bytes_.fetch_add(meta.size);
    bytes += kBytesPerEntry + meta.size;
  }
  return bytes;
}

// Does what the flusher would, in its order. False after an error.
bool Recovery::SpillTails() {
  if (store_.RemoveDropped() != 0 || store_.fatal()) return false;
  for (const auto& [id, group] : store_.groups_) {
    const std::scoped_lock flush_lock(group->flush_mutex);
    for (bool again = true; again;) {
      if (const int error = store_.WriteTail(group, &again)) {
        (void)store_.FlushFailed(error, group->directory);
        return false;
      }
    }
  }
  return true;
}

void Recovery::NoteRows(const Group& group, const Record& record) {
  References& known = references_[group.id];
  const PayloadLocation& location = record.location;
  std::string path = SegmentPath(group.directory, group.state.incarnation, location.segment, location.generation);
  const bool continues = known.rows && !known.interrupted && known.rows->path == path &&
                         known.rows->last_index() + 1 == record.entries.front().meta.index;
  if (!continues) known.rows = std::make_shared<JournaledRows>(JournaledRows{std::move(path), {}});
  known.interrupted = false;
  uint64_t position = location.position;
  for (const Entry& entry : record.entries) {
    known.rows->rows.push_back({entry.meta, position, position, {}});
    position += entry.meta.size;
  }
}

// Also those that `.rix` seems to have: as in MakeDurable, they may be in the page cache only.
Failure Recovery::RestoreJournaledRows() {
  for (const auto& [id, group] : store_.groups_) {
    for (const SegmentPtr& segment : group->segments) {
      if (Failure f = MakeMissingFiles(*group, *segment); !f.ok()) return f;
      if (!segment->journaled) continue;
      if (const int error = RestoreRows(store_.fs(), *segment)) return Io("writing " + segment->path + ".rix", error);
      segment->journaled.reset();
    }
  }
  return {};
}

// Empty files make reads fail as they do for any damage, and a repair has something to replace.
Failure Recovery::MakeMissingFiles(const Group& group, Segment& segment) {
  if (segment.lacks_log) {
    if (const int error = store_.fs().MakeDirectory(group.directory)) return Io(group.directory, error);
  }
  for (const auto& [lacks, ending] : {std::pair(&segment.lacks_log, ".log"), std::pair(&segment.lacks_index, ".rix")}) {
    if (FilePtr file; std::exchange(*lacks, false)) {
      if (const int error = store_.fs().Open(segment.path + ending, true, &file))
        return Io(segment.path + ending, error);
    }
  }
  return {};
}

Failure Recovery::ApplyState(const Record& record) {
  GroupPtr group = store_.Find(record.group);
  if (group && group->state.residence > record.state.residence) return {};  // by the lane that it is leaving
  if (group && group->state.residence == record.state.residence) {
    if (group->state.last_index != record.state.last_index || group->state.first_index != record.state.first_index) {
      return Corrupt(group->directory + ": the journal does not add up at entry " +
                     std::to_string(record.state.last_index));
    }
    return {};  // older files have said it all
  }
  // Older files are gone, or were written before the group moved here: what they held is in segments.
  group = AddGroup(record);
  group->Restore(record.state);
  return LoadSegments(group);
}

Failure Recovery::LoadSegments(const GroupPtr& group) {
  const References& references = references_[group->id];
  if (references.left > 0 || group->state.residence < last_residences_[group->id]) return {};
  std::vector<std::string> names;
  if (const int error = store_.fs().List(group->directory, &names); error != 0 && error != ENOENT)
    return Io(group->directory, error);
  const bool is_incomplete = incomplete_.contains(group->id);
  if (std::ranges::count(names, "checkpoint") > 0) group->checkpoint_file_bytes = 0;
  const std::map<uint64_t, SegmentFiles> found = FindSegments(names, group->state.incarnation);
  std::vector<TermRun> runs;
  for (auto at = found.begin(); at != found.end();) {
    const SegmentPtr segment = store_.NewSegment(*group, at->first, at->second.generation);
    // A newer generation than the journal names was synced with all its rows.
    if (references.rows && references.rows->path == segment->path) segment->journaled = references.rows;
    SegmentLoader loader(store_.fs(), *segment, runs);
    if (is_incomplete) loader.CountLostPayloads();
    int error = loader.Open();
    if (loader.lacks_packed_end())
      store_.host().Log(CHR_LOG_WARN, segment->path + ".rix: its summary is damaged; reading its blocks instead");
    at = found.upper_bound(std::max(at->first, segment->absorbed));
    // Rows behind the recorded end were written for operations that later frames repeat, if they were completed at all.
    // Those behind the next one's beginning are leftovers of a dropped suffix, even if what replaced them is damaged.
    // (If the next one is itself a leftover, the record that dropped it is still to come.)
    const auto next = std::find_if(at, found.end(), [](const auto& files) { return !files.second.MayBeUnfinished(); });
    if (error == 0)
      error = loader.Load(std::min(group->state.last_index + 1, next != found.end() ? next->first : UINT64_MAX));
    while (segment->rows > 0 && at != next && at->first <= segment->last_index()) ++at;
    if (error != 0) return Io("reading " + segment->path, error);
    if (segment->rows == 0 || segment->last_index() < group->state.first_index) continue;
    group->segments.push_back(segment);
    if (loader.has_leftovers()) group->leftovers.insert(segment->path);
  }
  if (is_incomplete) AddMissingSegments(*group);
  unknown_terms_[group->id] = group->FinishLoading(std::move(runs));
  if (const SegmentPtr first = group->CutAt(group->state.first_index)) {
    Cut cut{first->log_bytes};  // if those rows are damaged, which is no reason not to start
    const int error = ReadCut(store_.fs(), *first, group->state.first_index, &cut);
    if (error != 0 && error != EBADMSG && error != EIO) return Io("reading " + first->path, error);
    group->gone_bytes = cut.position;
  }
  return {};
}

// One damaged row stands for each range of the log that no segment has.
void Recovery::AddMissingSegments(Group& group) {
  std::vector<SegmentPtr> found = std::exchange(group.segments, {});
  const auto fill_up_to = [&](uint64_t end) {
    const uint64_t first = group.segmented_end();
    if (end <= first) return;
    Segment& missing = *group.segments.emplace_back(store_.NewSegment(group, first, 0));
    missing.rows = 1;
    missing.skipped = end - first - 1;
    missing.first_offset = missing.next_offset = -1;
    missing.older_timestamp = std::make_shared<std::atomic<int64_t>>(kUnknownTimestamp);
    missing.lacks_log = missing.lacks_index = missing.closed = true;
  };
  for (SegmentPtr& segment : found) {
    fill_up_to(segment->first_index);
    group.segments.push_back(std::move(segment));
  }
  fill_up_to(group.state.last_index + 1);
}

// Raft cannot run with a guessed term, and a repair needs it too.
void Recovery::CheckTerms(Group& group) {
  for (const UnknownTerms& unknown : unknown_terms_[group.id]) {
    if (group.ResolveTerms(unknown)) continue;
    group.damage = group.directory + ": the index of entries " + std::to_string(unknown.first_index) + " to " +
                   std::to_string(unknown.last_index) +
                   " is damaged where their term changes; this replica has to be replaced";
  }
}

Failure Recovery::CheckGroups() {
  std::set<std::string> known = doomed_;
  for (const auto& [id, group] : store_.groups_) {
    const std::string gap = group->damage.empty() ? group->Gap(tails_[id].first_index()) : group->damage;
    if (!gap.empty()) return Corrupt(group->directory + ": " + gap);
    if (doomed_.contains(group->directory))
      return Corrupt(group->directory + ": the journal goes on after it was destroyed");
    if (Failure f = FindDeadFiles(group); !f.ok()) return f;
    CheckTerms(*group);
    const auto lacks_rows = [](const SegmentPtr& segment) { return segment->lacks_index; };
    group->lost_entries =
        incomplete_.contains(id) || early_references_.HasDamage(id) || std::ranges::any_of(group->segments, lacks_rows);
    known.insert(group->directory);
  }
  std::vector<std::string> names;
  if (const int error = store_.fs().List(store_.groups_directory(), &names))
    return Io(store_.groups_directory(), error);
  for (const std::string& name : names) {
    const std::string path = store_.groups_directory() + "/" + name;
    if (!known.contains(path))
      return Corrupt(path + " belongs to no group that the journal knows; journal files are missing");
  }
  return {};
}

// Segments that are no part of the log go before the journal files that say so.
Failure Recovery::FindDeadFiles(const GroupPtr& group) {
  std::vector<std::string> names;
  if (const int error = store_.fs().List(group->directory, &names)) {
    return error == ENOENT ? Failure{} : Io(group->directory, error);
  }
  std::set<std::string> live;
  for (const SegmentPtr& segment : group->segments) live.insert(segment->path);
  group->dead_files.clear();
  for (const std::string& name : names) {
    if (!name.ends_with(".rix") && !name.ends_with(".log")) continue;
    std::string path = group->directory + "/" + name.substr(0, name.size() - 4);
    if (!live.contains(path)) group->dead_files.insert(std::move(path));
  }
  if (!group->dead_files.empty()) store_.dropped_.insert(group->id);
  return {};
}

}  // namespace chronik_log_wal
