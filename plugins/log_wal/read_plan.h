// SPDX-License-Identifier: Apache-2.0
// The rows of one read from a segment, as one range of `.log` and the checksums within it. Rows that the host allows to
// be joined become one entry (LS-45), so that nothing is allocated or counted for each of them. Does no I/O.
#pragma once

#include <cstdint>
#include <vector>

#include "plugins/log_wal/segment.h"

namespace chronik_log_wal {

class ReadPlan {
 public:
  struct Limits {
    uint64_t max_bytes = 0;
    uint64_t max_rows = 0;        // 0: no limit
    uint32_t join_bytes_min = 0;  // 0: nothing is joined
  };

  // These bound the memory of a read that has a large byte limit and small entries.
  static constexpr uint64_t kEntriesMax = 4096;
  static constexpr uint64_t kRowsMax = 65536;

  explicit ReadPlan(Limits limits);

  // Takes the next row of the segment, unless the limits forbid it. The first one always fits.
  bool Add(const Row& row);

  uint64_t rows_max() const { return limits_.max_rows; }
  bool empty() const { return pieces_.empty(); }
  const EntryMeta& last() const { return pieces_.back().meta; }
  uint64_t bytes() const { return bytes_; }
  // The range of `.log`. It is less than bytes() if payloads stand beside their rows.
  uint64_t stored_at() const { return pieces_.front().stored_at; }
  uint64_t stored_bytes() const { return stored_bytes_; }

  // `stored` is the content of that range.
  bool MatchesChecksums(const uint8_t* stored, bool mapped) const;
  // `all` has bytes() bytes and begins with that range. The payloads beside rows are copied behind it.
  void AppendEntries(Buffer all, std::vector<Entry>* out) const;

 private:
  struct Checksum {
    uint32_t size;
    uint32_t crc;
  };

  bool MayJoin(const Row& row) const;
  bool JoinsLast(const EntryMeta& next) const;

  Limits limits_;
  std::vector<Row> pieces_;          // one for each entry of the result
  std::vector<Checksum> checksums_;  // one for each payload in `.log`
  bool last_may_join_ = false;
  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
  uint64_t stored_bytes_ = 0;
};

}  // namespace chronik_log_wal
