// SPDX-License-Identifier: Apache-2.0
// The records that wait behind an earlier one of their key. Pure.
//
// The log is each key's queue, so a backlog of any length is a range of offsets and a count. Only its first few offsets
// are listed in memory. When they are used up, a scan of the log finds the next ones.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "kernel/partition/entries/progress.h"

namespace chronik::share {

// The hash of a record's key. Two keys with one hash only wait for each other.
using Key = uint64_t;

struct KeyedRecord {
  Offset offset;
  std::optional<Key> key = {};  // a record without one waits for no other
};

class Backlogs {
 public:
  static constexpr size_t kListedMax = 128;  // offsets of one key

  explicit Backlogs(std::span<const Backlog> stored);

  const Backlog* Find(Key key) const;
  std::vector<Key> keys() const;

  // Every record of a key that has a backlog must be appended, in order.
  void Append(Key key, Offset offset);
  // Removes the first record. No value: a scan must find it, from the backlog's first offset on.
  std::optional<Offset> TakeFirst(Key key);
  // `records` are all the deliverable ones from `from` to `end`. One scan serves every backlog that it reaches.
  void Scan(Offset from, std::span<const KeyedRecord> records, Offset end);
  void OnLogStart(Offset log_start);

  // Completes the progress of a Delivery, in which the waiting records are done. Its start then lies before them.
  void AddTo(Progress& progress) const;
  // Whether records have turned out to be gone since the last call.
  bool TakeChanged() { return std::exchange(changed_, false); }
  size_t bytes() const;

 private:
  struct Line {
    Backlog backlog;
    Offset listed_end;
    std::vector<Offset> listed = {};  // all records of the backlog before listed_end

    bool has_room() const { return listed.size() < kListedMax; }
  };

  void Trim(Line& line);
  void EraseEmpty();

  std::map<Key, Line> lines_;
  uint64_t given_up_ = 0;  // since the construction
  bool changed_ = false;
};

}  // namespace chronik::share
