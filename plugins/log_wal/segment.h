// SPDX-License-Identifier: Apache-2.0
// A run of entries of one group in two files: `.log`, the payloads back to back (byte-exact Kafka batches), and `.rix`,
// one fixed-width row an entry (or packed rows: packed.h). See FORMAT.md. Rows beyond `rows` do not count, whatever is
// on disk.
#pragma once

#include <chronik/log_store.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/format.h"
#include "plugins/log_wal/unsynced_files.h"

namespace chronik_log_wal {

inline constexpr size_t kRowBytes = 64;

struct Row {
  EntryMeta meta;
  uint64_t position = 0;   // so many payload bytes are in front of it
  uint64_t stored_at = 0;  // its payload, in .log
  Buffer beside;           // the payload, if it is here instead (packed.h)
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
  int64_t first_offset = 0;
  int64_t next_offset = 0;
  int64_t max_timestamp = -1;
  uint64_t log_bytes = 0;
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

  uint64_t last_index() const { return first_index + rows - 1; }
};
using SegmentPtr = std::shared_ptr<Segment>;

std::string SegmentPath(const std::string& directory, uint64_t incarnation, uint64_t first_index,
                        uint32_t generation = 0);
// What a file name says; false if it is none of ours.
bool ParseSegmentName(const std::string& name, uint64_t* incarnation, uint64_t* first_index, uint32_t* generation);

// One more row, behind the last.
void Extend(Segment& segment, const Row& row, std::vector<chr_log_term>* terms = nullptr);

// Reads the rows below `end`, until the first that is not whole, in order, or backed by `.log`; gives a description,
// and where each term begins. Its next_offset is -1 if it ends in a damaged block of packed rows.
int LoadSegment(FileSystem& fs, const std::string& path, uint64_t first_index, uint64_t end, Segment* out,
                std::vector<chr_log_term>* terms, std::shared_ptr<const JournaledRows> journaled = nullptr);
// Writes the segment's journaled rows to `.rix`, and syncs it.
int RestoreRows(FileSystem& fs, const Segment& segment);

void EncodeRow(const Row& row, ByteWriter& out);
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
// How many payload bytes lie in front of an entry. EBADMSG as below.
int ReadPosition(FileSystem& fs, const Segment& segment, uint64_t index, uint64_t* position);

// EBADMSG: what was read is wrong, or missing. Any other errno is the file system's.
class SegmentReader {
 public:
  int Open(FileSystem& fs, const Segment& segment);
  // Of payloads: for copies, which keep the checksums, so that what is damaged stays known to be.
  void DoNotVerify() { verifies_ = false; }
  // Payloads up to this entry are never overwritten, so they may be mapped instead of copied.
  void MapThrough(uint64_t committed) { map_through_ = committed; }
  const std::string& path() const { return path_; }  // of the segment that was opened last
  // Those up to `end` are read along, as far as that is worth it, for calls that ask for them next.
  int ReadRow(uint64_t index, uint64_t end, Row* out);
  // Entries of [from, end) as far as max_bytes and max_entries (0: no limit) go, at least one.
  int ReadEntries(uint64_t from, uint64_t end, uint64_t max_bytes, uint64_t max_entries, std::vector<Entry>* out);

 private:
  int ReadPackedRow(uint64_t index, Row* out);

  std::string path_;
  bool verifies_ = true;
  uint64_t map_through_ = 0;
  uint64_t first_index_ = 0;
  FilePtr log_;
  FilePtr rix_;
  std::vector<uint8_t> block_;  // rows from block_first_ on
  uint64_t block_first_ = 0;
  std::shared_ptr<const std::vector<uint64_t>> packed_;  // null: plain rows
  std::vector<Row> unpacked_;                            // of one packed block, from unpacked_first_ on
  uint64_t unpacked_first_ = 0;
};

}  // namespace chronik_log_wal
