// SPDX-License-Identifier: Apache-2.0
// The recent events of a node. Each kind of subject has its own room, so a flood of refused clients does not push out a
// rebalance, and an event that repeats takes one entry. Pure.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/event.h"

namespace chronik::diagnostics {

class EventLog {
 public:
  static constexpr size_t kSubjectBytesMax = 300;
  static constexpr size_t kTextBytesMax = 700;
  static constexpr size_t kEntryBytes = kSubjectBytesMax + kTextBytesMax + 250;
  static constexpr int kLinesPerWindow = 50;  // for each kind of subject
  static constexpr std::chrono::seconds kLineWindow{10};

  struct Entry {
    Event event;
    WallTime first;
    WallTime last;
    uint64_t count = 0;
    uint64_t order = 0;  // of the last repetition, among all
    Instant quiet_until = Instant::min();
  };
  // An empty field matches all.
  struct Filter {
    std::string about = {};
    std::string subject_prefix = {};
    size_t limit = 100;
  };

  explicit EventLog(size_t entries_per_kind) : capacity_(entries_per_kind) {}

  // Returns whether the event deserves a line in the node's log.
  bool Add(const Event& event, WallTime time, Instant now);
  // The newest first.
  std::vector<Entry> List(const Filter& filter) const;

 private:
  using Key = std::tuple<std::string_view, std::string_view, std::string_view>;
  struct Room {
    std::list<Entry> entries;                          // the newest first
    std::map<Key, std::list<Entry>::iterator> by_key;  // the keys point into the entries
    Instant window_end = Instant::min();
    int lines = 0;
  };

  static Key KeyOf(const Event& event);

  const size_t capacity_;
  std::map<std::string_view, Room> rooms_;
  uint64_t order_ = 0;
};

}  // namespace chronik::diagnostics
