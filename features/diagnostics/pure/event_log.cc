// SPDX-License-Identifier: Apache-2.0
#include "features/diagnostics/pure/event_log.h"

#include <algorithm>
#include <functional>

#include "kernel/base/invariant.h"

namespace chronik::diagnostics {

EventLog::Key EventLog::KeyOf(const Event& event) {
  return {event.kind.name, std::string_view(event.subject).substr(0, kSubjectBytesMax),
          std::string_view(event.text).substr(0, kTextBytesMax)};
}

bool EventLog::Add(const Event& event, WallTime time, Instant now) {
  CHRONIK_CHECK(capacity_ > 0) << "an event log without room";
  Room& room = rooms_[event.kind.about];
  if (const auto known = room.by_key.find(KeyOf(event)); known != room.by_key.end()) {
    room.entries.splice(room.entries.begin(), room.entries, known->second);
  } else {
    if (room.entries.size() == capacity_) {
      room.by_key.erase(KeyOf(room.entries.back().event));
      room.entries.pop_back();
    }
    room.entries.push_front(
        {{event.kind, event.subject.substr(0, kSubjectBytesMax), event.text.substr(0, kTextBytesMax)}, time, time});
    room.by_key.emplace(KeyOf(room.entries.front().event), room.entries.begin());
  }
  CHRONIK_CHECK(room.by_key.size() == room.entries.size()) << "an event has no key, or a key no event";
  Entry& entry = room.entries.front();
  entry.last = time;
  entry.order = ++order_;
  ++entry.count;

  if (now >= room.window_end) {
    room.window_end = now + kLineWindow;
    room.lines = 0;
  }
  if (now < entry.quiet_until || room.lines == kLinesPerWindow) return false;
  entry.quiet_until = now + kLineWindow;
  ++room.lines;
  return true;
}

std::vector<EventLog::Entry> EventLog::List(const Filter& filter) const {
  std::vector<Entry> found;
  for (const auto& [about, room] : rooms_) {
    if (!filter.about.empty() && about != filter.about) continue;
    const size_t enough = found.size() + filter.limit;
    for (const Entry& entry : room.entries) {
      if (found.size() == enough) break;
      if (entry.event.subject.starts_with(filter.subject_prefix)) found.push_back(entry);
    }
  }
  std::ranges::sort(found, std::greater(), &Entry::order);
  found.resize(std::min(found.size(), filter.limit));
  return found;
}

}  // namespace chronik::diagnostics
