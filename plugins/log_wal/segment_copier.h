// SPDX-License-Identifier: Apache-2.0
// Writes the entries of consecutive segments to a new one, with replacements. The checksums are copied unverified, so
// that a damaged payload stays known to be.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "plugins/log_wal/packed.h"

namespace chronik_log_wal {

struct CopyPlan {
  std::vector<SegmentPtr> sources;
  uint64_t first_index = 0;  // of the copy
  int64_t first_offset = 0;
  std::vector<Entry> replacements = {};  // ascending, and within the sources
  bool packs = false;
  // A repair may not have been given all damaged rows, and keeps the others as such. Any other copy fails at them,
  // because the old files are more than it could have. Needs `packs`.
  bool repairs = false;
};

class SegmentCopier {
 public:
  // `copy` has no rows yet. `terms` are those of the first source.
  SegmentCopier(FileSystem& fs, UnsyncedFiles& unsynced, const CopyPlan& plan, std::vector<chr_log_term> terms,
                Segment& copy);

  // An errno. EINVAL: a replacement does not fit its entry. The files are not synced yet.
  int Run();

 private:
  int Copy(const Segment& source);
  int CopyEntry(Entry entry);
  int CopyDamaged(const Segment& source);
  bool IsReplaced() const { return !replacements_.empty() && replacements_.front().meta.first_index() <= next_; }
  void AddReplacement();
  void Add(Entry entry);
  int Flush();

  FileSystem& fs_;
  UnsyncedFiles& unsynced_;
  const CopyPlan& plan_;
  Segment& copy_;
  std::optional<PackedWriter> packed_;
  SegmentReader reader_;
  std::span<const Entry> replacements_;  // that are left
  uint64_t next_;
  int64_t next_offset_;
  std::vector<Entry> unwritten_;
};

}  // namespace chronik_log_wal
