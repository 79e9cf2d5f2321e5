// SPDX-License-Identifier: Apache-2.0
// Describes a segment at a start, from its first row, its last row, and a bisection for each change of term. Damage to
// other rows is found when they are read. FORMAT.md, "Loading a segment", says why the rows can be believed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "plugins/log_wal/segment.h"

namespace chronik_log_wal {

// Entries that are known to be of one term. Between two runs there are only damaged rows.
struct TermRun {
  chr_log_term begin;
  uint64_t last_index;
};

struct SegmentFiles {
  bool has_index = false;
  uint32_t generation = 0;
  friend auto operator<=>(const SegmentFiles&, const SegmentFiles&) = default;

  // A copy gets its `.rix` last. Without one it counts only if no other segment has its first entry.
  bool MayBeUnfinished() const { return !has_index && generation > 0; }
};
// For each first index among the file names: the newest generation with a `.rix`, or else with a `.log`.
std::map<uint64_t, SegmentFiles> FindSegments(const std::vector<std::string>& names, uint64_t incarnation);

class SegmentLoader {
 public:
  // `segment` has its path, first index, generation and journaled rows. Its runs are appended to `runs`.
  SegmentLoader(FileSystem& fs, Segment& segment, std::vector<TermRun>& runs)
      : fs_(fs), segment_(segment), runs_(runs) {}

  // Before Open: rows count even if `.log` is missing or ends before their payloads.
  void CountLostPayloads() { counts_lost_payloads_ = true; }
  // Reads the end of a packed segment, which tells what it has absorbed. An errno, as for Load.
  int Open();
  // After Open: the segment is packed, and its blocks had to be found without the table at its end.
  bool lacks_packed_end() const { return segment_.blocks && segment_.rows == 0; }
  // Takes the entries below `end`. An offset of the segment is -1 if the row at that side is damaged.
  int Load(uint64_t end);
  // After Load: the files go on behind the entries that it has taken.
  bool has_leftovers() const;

 private:
  int ShortenPacked(uint64_t end);
  int Probe(uint64_t number, Row* out);
  int Bisect(const std::function<bool(const EntryMeta&)>& is_before, uint64_t high, uint64_t* low);
  int LoadRows(uint64_t end);
  int FindTerms(const Row& last);
  int AddDamagedRows(uint64_t stored_rows, uint64_t end);
  void AddJournaledRows(uint64_t end);

  FileSystem& fs_;
  Segment& segment_;
  std::vector<TermRun>& runs_;
  FilePtr rix_;
  uint64_t log_file_bytes_ = 0;
  uint64_t stored_rows_ = 0;
  bool is_shortened_ = false;  // a packed segment
  bool counts_lost_payloads_ = false;
  std::vector<chr_log_term> packed_terms_;
  std::vector<Row> block_;  // of a packed segment whose end is damaged
  uint64_t block_number_ = UINT64_MAX;
};

}  // namespace chronik_log_wal
