// SPDX-License-Identifier: Apache-2.0
// A lane syncs a frame together with the payloads that it refers to, so after a crash the last frames may lack them.
// This class checks those payloads at a start. FORMAT.md, "Early references", has the rules.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "plugins/log_wal/store.h"
#include "plugins/log_wal/torn_write.h"

namespace chronik_log_wal {

class EarlyReferences {
 public:
  explicit EarlyReferences(Store& store) : store_(store) {}

  // Takes the records of a frame that may not have completed. It must be dropped unless `state` is sound.
  Failure Check(const std::vector<Record>& records, WriteState* state);
  // Writes the payloads of the frames that were kept again, and syncs them: they may be in the page cache only.
  Failure MakeDurable();
  // Whether a frame was kept although a payload of this group is damaged.
  bool HasDamage(uint64_t group) const { return damaged_groups_.contains(group); }

 private:
  struct Finding {
    WriteState state = WriteState::kSound;
    bool needs_repair = false;  // a payload has damage that proves its write, and so does not drop the frame
  };

  // Where one payload is.
  struct Range {
    std::string path;
    uint64_t position = 0;
    uint64_t size = 0;
  };

  int Inspect(const Record& record, std::vector<Range>* readable, Finding* finding);
  std::string PathOf(const Record& record) const;

  Store& store_;
  std::vector<Range> kept_;
  std::set<uint64_t> damaged_groups_;
};

}  // namespace chronik_log_wal
