// SPDX-License-Identifier: Apache-2.0
// Segments that were rewritten and do not grow any more, packed. Log compaction leaves entries without records,
// of 61 bytes each, beside a row of 64. Here payloads as small as that stand beside their rows, and rows are
// compressed in blocks: such an entry takes about 12 bytes. See FORMAT.md.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "plugins/log_wal/file_system.h"
#include "plugins/log_wal/segment.h"

namespace chronik_log_wal {

inline constexpr uint64_t kPackedRows = 512;  // of a block; the last one may have fewer
inline constexpr size_t kBesideBytes = 64;    // larger payloads are in `.log`

// Writes such a segment, from its first entry to its last, in the place of `old`.
class PackedWriter {
 public:
  PackedWriter(const Segment& old, std::vector<chr_log_term> terms) : old_(old), old_terms_(std::move(terms)) {}
  int Open(FileSystem& fs, const Segment& segment);  // which has no rows yet
  // One without an index stands for `span` entries that are damaged, and stay so.
  int Add(const std::vector<Entry>& entries);
  int Finish(Segment* out);  // not synced yet

 private:
  void AddRow(const Entry& entry);
  void NoteDamaged(uint32_t span);
  void PackBlock();
  int WriteBlocks();

  const Segment& old_;
  const std::vector<chr_log_term> old_terms_;
  FilePtr log_;
  FilePtr rix_;
  Segment segment_;
  std::vector<chr_log_term> terms_;
  std::vector<uint64_t> blocks_;  // where each begins, and where the last one ends
  ByteWriter packed_;             // not written yet
  ByteWriter rows_;               // of the next block
  uint64_t rows_position_ = 0;    // payload bytes in front of them
  uint64_t rows_stored_at_ = 0;   // their payloads, in `.log`
  uint64_t stored_bytes_ = 0;     // the size of `.log`
  uint8_t beside_[kBesideBytes] = {};
};

// By the first eight bytes of a `.rix`: no index of a row is as large.
bool IsPacked(uint64_t first_word);
// The whole segment as its end describes it; without rows if that is damaged. `out` has its path and first index.
int LoadPacked(File& rix, uint64_t rix_bytes, uint64_t log_file_bytes, Segment* out, std::vector<chr_log_term>* terms);
// For a segment whose end is damaged: finds its blocks by reading them all. Sets `blocks`, and `rows` or an upper
// bound.
int FindBlocks(File& rix, uint64_t rix_bytes, Segment* out);
// EBADMSG: it is damaged.
int ReadBlock(File& rix, const std::vector<uint64_t>& blocks, uint64_t block, std::vector<Row>* out);

}  // namespace chronik_log_wal
