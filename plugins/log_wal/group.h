// SPDX-License-Identifier: Apache-2.0
// One log in memory: bounds, term table, the entries that are not in segments yet, and a description of those that are.
// `mutex` guards the part that completed operations change; what was submitted but not completed belongs to the lane's
// submitting thread.
#pragma once

#include <chronik/log_store.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "plugins/log_wal/format.h"
#include "plugins/log_wal/segment_loader.h"
#include "plugins/log_wal/threads.h"

namespace chronik_log_wal {

// Entries among which the term changes, and whose rows are damaged.
struct UnknownTerms {
  uint64_t first_index;
  uint64_t last_index;
  uint64_t term_max;  // the next term that is known
};

class Group {
 public:
  // The log begins empty, whatever end `at_start` names, so that CanApply judges a creating record by the real log.
  Group(uint64_t group_id, const GroupState& at_start, std::string group_directory)
      : id(group_id), directory(std::move(group_directory)), state(at_start.Emptied()) {}

  const uint64_t id;
  const std::string directory;

  Mutex mutex;
  GroupState state;                               // as of the last completed operation
  int64_t tail_bytes = 0;                         // of payloads in the tail
  std::vector<chr_log_term> terms;                // of [first, last]
  std::vector<SegmentPtr> segments;               // ascending; the last one grows
  uint64_t gone_bytes = 0;                        // of payloads in the first one that lie in front of the log
  std::deque<Entry> tail;                         // from segments' end + 1 to last
  std::optional<Buffer> checkpoint;               // newer than the file
  bool checkpoint_is_damaged = false;             // `checkpoint` failed its checksum in the journal
  std::optional<uint64_t> checkpoint_file_bytes;  // 0 if there is one that was not read yet
  uint64_t changed_at = 0;  // the last frame of its lane in this run that did more than add entries behind the last one
  uint64_t changes = 0;     // counts drops of suffixes and resets: a flush that raced one is void
  uint64_t rewrites = 0;    // counts segments that a rewrite replaced
  std::set<std::string> dead_files;  // segments that are no part of the log any more
  std::set<std::string> leftovers;   // segments whose `.log` may have payloads behind its last entry
  std::string damage;                // found while replaying; the group cannot be opened
  bool lost_entries = false;         // the start has found entries that fail when they are read
  chr_log_policy policy{};
  bool open = false;
  bool exists = false;  // something of it was made durable
  enum class End : uint8_t { kNone, kDestroying, kDestroyed };
  End end = End::kNone;  // kDestroyed: its files are the flusher's to delete
  // The group moved, but the lane it left has not recorded that yet.
  struct Leave {
    uint32_t lane;
    uint64_t residence;
  };
  std::optional<Leave> unrecorded_leave;

  Mutex flush_mutex;  // taken before `mutex`: whoever holds it may change the group's files
  // Taken before `flush_mutex`, and only tried by the flusher. The lane holds it from writing an append by reference
  // until that is applied, so that a rewrite cannot copy the segment without the new entries.
  Mutex append_mutex;
  struct Rewriting {
    Mutex mutex;                     // taken before all others, by whoever copies segments
    std::atomic<bool> waits{false};  // for `append_mutex`, as may the eraser; the lane then leaves it alone
    uint64_t sealed_index = 0;  // a replay takes no payload up to here from the journal; guarded by the group's `mutex`
  } rewriting;
  std::atomic<uint64_t> bytes_to_cache{0};  // see BulkIo::kAuto; set by reads of segments, used up by the lane
  bool directory_synced = false;            // for an append by reference, in this run; guarded by `flush_mutex`
  // The flusher's own. So many journal files had been retired when its last complete flush began: it needs none of
  // them.
  uint64_t flushed_after = 0;

  // The lane's submitting thread only: where the log will end once everything submitted has completed.
  struct Submitted {
    uint64_t first_index = 1;
    uint64_t last_index = 0;
    uint64_t last_term = 0;
    int64_t next_offset = 0;
    bool exists = false;
  } submitted;
  std::atomic<bool> has_deferred{false};  // a sync, in this run
  std::atomic<uint32_t> in_flight{0};
  uint64_t last_round = 0;          // the committing thread only: the round that took its last operation
  std::atomic<bool> failed{false};  // an operation failed; those behind it are cancelled until none is in flight

  uint64_t segmented_end() const { return segments.empty() ? state.first_index : segments.back()->last_index() + 1; }

  // With `mutex` held:
  // A completed or replayed operation. `cut`: where it cuts a segment in two, if it does.
  void Apply(const Record& record, const Cut& cut);
  // The entry before which it will do that, and the segment that has it; null if it cuts none.
  std::pair<SegmentPtr, uint64_t> CutBy(const Record& record) const;
  SegmentPtr CutAt(uint64_t index) const;  // the segment that has both `index` and the entry in front of it
  // Whether a replayed one can have happened here. (What is submitted is checked by Admit, in submit.cc.)
  bool CanApply(const Record& record) const;
  bool OnlyGrowsBy(const Record& record) const;  // entries behind the last one, or a hard state
  // The whole tail is in `grown`, which is the last segment or a new one.
  void ReplaceTailBy(SegmentPtr grown);
  void FillBounds(chr_log_bounds* out) const;
  uint64_t bytes() const;  // of payloads in the log
  uint64_t disk_bytes() const;
  std::optional<uint64_t> TermAt(uint64_t index) const;
  std::vector<chr_log_term> TermsOf(const Segment& segment) const;
  void ResetSubmitted();
  // Starts over from a kState record; segments found on disk are added next, in order, up to its last_index.
  void Restore(const GroupState& to);
  // Builds the term table, and takes the offsets that damage hides from the neighbours.
  std::vector<UnknownTerms> FinishLoading(std::vector<TermRun> runs);
  // After replay. Returns whether the log has none of those entries, or a truncation has shown their term.
  bool ResolveTerms(const UnknownTerms& unknown);
  int64_t DropTail();  // returns its payload bytes
  // Empty, or what of [first, last] is neither in segments nor in the journal, which has all from `journaled` on.
  std::string Gap(uint64_t journaled) const;
  // Base offset of `index` in [first, last + 1], where memory knows it: else `*row_in` is the segment that has it.
  // An index inside a gap of the tail moves to its beginning.
  std::optional<int64_t> OffsetOf(uint64_t& index, SegmentPtr* row_in) const;

 private:
  void AppendOne(const Entry& entry, const Cut& cut);
  // Only replayed. Forgets segments, terms and tail: all entries are in segments, which recovery loads.
  void ApplyReference(const Record& record);
  void DropSuffix(uint64_t from, const Cut& cut);
  void DropPrefix(const Record& record, const Cut& cut);
  void DropRowsFrom(uint64_t from, const Cut& cut);
  void Clear(const GroupState& to);
};
using GroupPtr = std::shared_ptr<Group>;

}  // namespace chronik_log_wal

// The ABI's opaque handle.
struct chr_log_group {
  chronik_log_wal::GroupPtr group;
  uint32_t lane;
};
