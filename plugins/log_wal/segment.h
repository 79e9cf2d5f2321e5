// SPDX-License-Identifier: Apache-2.0
// A run of entries of one group in two files: `.log`, the payloads back to back (byte-exact Kafka batches), and `.rix`,
// one fixed-width row an entry (or packed rows: packed.h). See FORMAT.md. Rows beyond `rows` do not count, whatever is
// on disk.
#pragma once

#include <chronik/log_store.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/format.h"
#include "plugins/log_wal/unsynced_files.h"

namespace chronik_log_wal {

inline constexpr size_t kRowBytes = 64;
inline constexpr int64_t kUnknownTimestamp = INT64_MAX;

struct Row {
  EntryMeta meta;
  uint64_t position = 0;                        // so many payload bytes are in front of it
  uint64_t stored_at = 0;                       // its payload, in .log
  Buffer beside;                                // the payload, if it is here instead (packed.h)
  int64_t timestamp_bound = kUnknownTimestamp;  // no row up to this one has a later timestamp
};

// Consecutive rows of one segment that a start found in the journal. `.rix` may lack them after a crash.
struct JournaledRows {
  std::string path;
  std::vector<Row> rows;  // never empty

  uint64_t first_index() const { return rows.front().meta.index; }
  uint64_t last_index() const { return rows.back().meta.index; }
};

// A segment's description, which needs no read. Guarded by its group's mutex; its flush_mutex guards the files.
struct Segment {
  std::string path;         // without ending
  uint32_t generation = 0;  // how often it was rewritten
  uint64_t first_index = 0;
  uint64_t rows = 0;
  uint64_t skipped = 0;      // indexes without a row of their own, because gaps cover them
  uint64_t absorbed = 0;     // the first index of the last segment that was merged into this one
  int64_t first_offset = 0;  // -1: unknown, because of damage
  int64_t next_offset = 0;
  int64_t max_timestamp = -1;
  // Set if max_timestamp lacks the rows that a start has found. It is kUnknownTimestamp until a search has read them.
  std::shared_ptr<std::atomic<int64_t>> older_timestamp;
  bool lacks_index = false;  // during a start: `.rix` is gone, and is made anew without rows
  bool lacks_log = false;    // the same for `.log`
  uint64_t log_bytes = 0;
  uint64_t packed_bytes = 0;  // of both files, if it is packed
  uint64_t freed_bytes = 0;   // of the hole with which `.log` begins, as far as the eraser has seen it
  uint64_t begun_ns = 0;      // or loaded
  bool unsynced = false;
  bool fresh = false;        // its files' names are not synced yet
  bool closed = false;       // it is being rewritten, or packed: what comes goes into the next one
  bool stays_plain = false;  // packing it met damage
  std::shared_ptr<const std::vector<uint64_t>> blocks;   // where they begin in a packed .rix; null: plain rows
  std::shared_ptr<const UnsyncedFiles::Held> held_open;  // while unsynced, if there was a place
  // Everything unsynced is a row that the journal has, too: the last write was an append by reference.
  bool only_rows_unsynced = false;
  Buffer last_block;  // with only_rows_unsynced: the bytes of `.log` behind its last full block, to save a read
  std::shared_ptr<const JournaledRows> journaled;  // during a start: these take the place of the rows in `.rix`

  uint64_t last_index() const { return first_index + rows + skipped - 1; }
  uint64_t file_bytes() const { return blocks ? packed_bytes : log_bytes + rows * kRowBytes; }
  uint64_t disk_bytes() const { return file_bytes() - std::min(file_bytes(), freed_bytes); }
  int64_t timestamp_bound() const { return std::max(max_timestamp, older_timestamp ? older_timestamp->load() : -1); }
};
using SegmentPtr = std::shared_ptr<Segment>;

std::string SegmentPath(const std::string& directory, uint64_t incarnation, uint64_t first_index,
                        uint32_t generation = 0);
// What a file name says; false if it is none of ours.
bool ParseSegmentName(const std::string& name, uint64_t* incarnation, uint64_t* first_index, uint32_t* generation);

// One more row, behind the last.
void Extend(Segment& segment, const Row& row, std::vector<chr_log_term>* terms = nullptr);

// Writes the segment's journaled rows to `.rix`, and syncs it.
int RestoreRows(FileSystem& fs, const Segment& segment);

// `segment` has the row already.
void EncodeRow(const Row& row, const Segment& segment, ByteWriter& out);
bool DecodeRow(const uint8_t* in, Row* out);
// Moves `*low` behind the last row of [*low, high) that satisfies `is_before`. Rows are numbered from 0. Those for
// which `read` gives EBADMSG are passed over: they hide nothing but themselves.
int BisectRows(const std::function<int(uint64_t, Row*)>& read, const std::function<bool(const EntryMeta&)>& is_before,
               uint64_t high, uint64_t* low);
// Where the payloads of the rows that count end. The files may be longer, if a suffix was dropped.
int ReadLogEnd(File& rix, const Segment& segment, uint64_t* end);
int CutOffAt(File& file, uint64_t end);

// Writes `entries` behind the rows that count and cuts what lay there before. On success `*grown` is the segment's new
// description; the given one is left alone.
int WriteSegment(FileSystem& fs, UnsyncedFiles& unsynced, const Segment& segment, const std::vector<Entry>& entries,
                 Segment* grown);
// Back to back, and on their way to the disk.
int WritePayloads(File& log, uint64_t position, const std::vector<Entry>& entries);
// What the segment's description says is there. EBADMSG: it is not.
int ReadStored(File& file, uint64_t position, void* out, size_t size);
int SyncSegment(FileSystem& fs, const Segment& segment);

// The part of a segment in front of an entry.
struct Cut {
  uint64_t position = 0;  // payload bytes
  uint64_t rows = 0;
  int64_t next_offset = -1;  // unknown if the row before the entry is damaged
};
// EBADMSG: the rows on both sides are damaged, and `position` stays as it was.
int ReadCut(FileSystem& fs, const Segment& segment, uint64_t index, Cut* cut);
void ShortenTo(Segment& segment, uint64_t end, const Cut& cut);

class ReadPlan;
class SalvagedFile;

// EBADMSG: what was read is wrong, or missing. Any other errno is the file system's.
class SegmentReader {
 public:
  int Open(FileSystem& fs, const Segment& segment);
  // Of payloads: for copies, which keep the checksums, so that what is damaged stays known to be.
  void DoNotVerify() { verifies_ = false; }
  // Before Open, for a repair: blocks that cannot be read count as damaged.
  void ReadAroundBadBlocks() { salvages_ = true; }
  // Of `.log`. Such a block reads as zeros, which a checksum does not notice if zeros were stored there.
  bool HasMetBadBlock() const;
  // Payloads up to this entry are never overwritten, so they may be mapped instead of copied.
  void MapThrough(uint64_t committed, Folios folios = Folios::kAny) {
    map_through_ = committed;
    folios_ = folios;
  }
  const std::string& path() const { return path_; }  // of the segment that was opened last
  // The row that covers the index.
  int ReadRow(uint64_t index, Row* out);
  // By its number in the segment. Those up to `end` are read along, as far as that is worth it.
  int ReadNumbered(uint64_t number, uint64_t end, Row* out);
  // Moves `*number` to the next sound row before `end`, and reads it.
  int ReadSound(uint64_t* number, uint64_t end, Row* out);
  // These find the row that covers the key, or else the first damaged one that may. FindOffset searches [*number, end).
  int FindIndex(uint64_t index, uint64_t* number);
  int FindOffset(int64_t offset, uint64_t end, uint64_t* number);
  // Entries of [from, end) as far as max_bytes and max_entries (0: no limit) go, at least one.
  int ReadEntries(uint64_t from, uint64_t end, uint64_t max_bytes, uint64_t max_entries, std::vector<Entry>* out);
  // The two steps of that: the rows, then their payloads in one read, as they lie back to back.
  int PlanRead(uint64_t from, uint64_t end, ReadPlan* plan);
  int ReadPlanned(const ReadPlan& plan, std::vector<Entry>* out);

 private:
  int LoadPlainRows(uint64_t number, uint64_t count);
  int ReadPlainRow(uint64_t number, uint64_t end, Row* out);
  int ReadPackedRow(uint64_t number, Row* out);
  int Find(const std::function<bool(const EntryMeta&)>& is_before, const std::function<bool(const EntryMeta&)>& covers,
           uint64_t end, uint64_t* number);

  std::string path_;
  bool verifies_ = true;
  bool salvages_ = false;
  uint64_t map_through_ = 0;
  Folios folios_ = Folios::kAny;
  uint64_t first_index_ = 0;
  uint64_t rows_ = 0;
  uint64_t skipped_ = 0;
  uint64_t latest_index_ = 0;  // of the row that was read last, which saves sequential reads a search
  uint64_t latest_number_ = 0;
  std::shared_ptr<const SalvagedFile> salvaged_log_;
  FilePtr log_;
  FilePtr rix_;
  std::vector<uint8_t> block_;  // rows from block_first_ on
  uint64_t block_first_ = 0;
  std::shared_ptr<const std::vector<uint64_t>> packed_;  // null: plain rows
  std::vector<Row> unpacked_;                            // of one packed block, from unpacked_first_ on
  uint64_t unpacked_first_ = 0;
};

}  // namespace chronik_log_wal
