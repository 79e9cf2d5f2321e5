// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/backlogs.h"

#include <algorithm>
#include <ranges>

#include "kernel/base/invariant.h"

namespace chronik::share {

Backlogs::Backlogs(std::span<const Backlog> stored) {
  for (const Backlog& backlog : stored) lines_.emplace(backlog.key, Line{backlog, backlog.first});
}

const Backlog* Backlogs::Find(Key key) const {
  const auto found = lines_.find(key);
  return found != lines_.end() ? &found->second.backlog : nullptr;
}

std::vector<Key> Backlogs::keys() const {
  const auto keys = std::views::keys(lines_);
  return {keys.begin(), keys.end()};
}

void Backlogs::Append(Key key, Offset offset) {
  Line& line = lines_.try_emplace(key, Backlog{key, offset, offset}, offset).first->second;
  CHRONIK_CHECK(offset >= line.backlog.end) << "offset " << offset << " joins a backlog out of order";
  if (line.listed_end == line.backlog.end && line.has_room()) {
    line.listed.push_back(offset);
    line.listed_end = offset + 1;
  }
  line.backlog.end = offset + 1;
  ++line.backlog.records;
}

std::optional<Offset> Backlogs::TakeFirst(Key key) {
  Line& line = lines_.at(key);
  if (line.listed.empty()) return std::nullopt;
  const Offset first = line.listed.front();
  line.listed.erase(line.listed.begin());
  // A change of share.isolation.level can uncover records that were not counted.
  line.backlog.records = std::max<int64_t>(line.backlog.records - 1, 0);
  Trim(line);
  if (line.backlog.first == line.backlog.end) lines_.erase(key);
  return first;
}

void Backlogs::Scan(Offset from, std::span<const KeyedRecord> records, Offset end) {
  const auto is_served = [from](const Line& line) { return line.listed_end >= from && line.has_room(); };
  for (const auto& [offset, key] : records) {
    const auto found = key ? lines_.find(*key) : lines_.end();
    if (found == lines_.end()) continue;
    Line& line = found->second;
    if (!is_served(line) || offset < line.listed_end || offset >= line.backlog.end) continue;
    line.listed.push_back(offset);
    line.listed_end = offset + 1;
  }
  for (Line& line : lines_ | std::views::values) {
    if (is_served(line)) line.listed_end = std::clamp(end, line.listed_end, line.backlog.end);
    Trim(line);
  }
  EraseEmpty();
}

void Backlogs::OnLogStart(Offset log_start) {
  for (Line& line : lines_ | std::views::values) {
    if (line.backlog.first >= log_start) continue;
    const size_t deleted = std::erase_if(line.listed, [log_start](Offset offset) { return offset < log_start; });
    const int64_t counted = std::min(static_cast<int64_t>(deleted), line.backlog.records);
    line.backlog.records -= counted;
    given_up_ += static_cast<uint64_t>(counted);
    line.listed_end = std::clamp(log_start, line.listed_end, line.backlog.end);
    changed_ = true;
    Trim(line);
  }
  EraseEmpty();
}

// Moves the first offset to the first record that may exist. The keys of deleted records cannot be read any more, so
// those that were not listed are given up only once the rest of the range is too short for them.
void Backlogs::Trim(Line& line) {
  Backlog& backlog = line.backlog;
  backlog.first = line.listed.empty() ? line.listed_end : line.listed.front();
  const int64_t missing = backlog.records - (std::ssize(line.listed) + (backlog.end - line.listed_end));
  if (missing <= 0) return;
  backlog.records -= missing;
  given_up_ += static_cast<uint64_t>(missing);
  changed_ = true;
}

void Backlogs::EraseEmpty() {
  const auto is_empty = [](const auto& entry) { return entry.second.backlog.first == entry.second.backlog.end; };
  changed_ |= std::erase_if(lines_, is_empty) > 0;
}

void Backlogs::AddTo(Progress& progress) const {
  progress.given_up += given_up_;
  Offset start = progress.start;
  for (const Line& line : lines_ | std::views::values) {
    progress.backlogs.push_back(line.backlog);
    start = std::min(start, line.backlog.first);
  }
  if (start == progress.start) return;
  if (progress.runs.empty() || progress.runs.front().state != State::kDone)
    progress.runs.insert(progress.runs.begin(), {start, progress.start, State::kDone});
  progress.start = progress.runs.front().first = start;
}

size_t Backlogs::bytes() const {
  constexpr size_t kNodeBytes = sizeof(Line) + 64;
  size_t bytes = 0;
  for (const Line& line : lines_ | std::views::values) bytes += kNodeBytes + line.listed.capacity() * sizeof(Offset);
  return bytes;
}

}  // namespace chronik::share
