// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/published_ends.h"

#include <algorithm>

namespace chronik::partition {
namespace {

Offset VisibleEnd(const model::FetchItem& item, const auto& offsets) {
  return item.read_committed ? offsets.last_stable_offset : offsets.high_watermark;
}

// True only where PartitionReader::Fetch would give neither records, nor an error, nor a diverging epoch.
bool IsCaughtUp(const model::FetchItem& item, const PublishedEnds::End& end) {
  if (!end.current || (item.leader_only && !end.leads)) return false;
  if (item.current_leader_epoch >= 0 && item.current_leader_epoch != end.leader.epoch) return false;
  if (item.last_fetched_epoch >= 0 && (!end.leads || item.last_fetched_epoch != end.leader.epoch)) return false;
  return item.offset >= std::max(end.log_start_offset, VisibleEnd(item, end)) && item.offset <= end.high_watermark;
}

}  // namespace

// Outside the lock, which a woken shard needs at once.
void PublishedEnds::Wake(const Row& row) {
  for (const auto& [id, watcher] : row.of_high_watermark) watcher->OnData();
  for (const auto& [id, watcher] : row.of_stable_offset) watcher->OnData();
}

void PublishedEnds::Publish(GroupId group, const End& end) {
  Row woken;
  {
    const std::scoped_lock lock(mutex_);
    Row& row = rows_[group];
    if (end.high_watermark != row.end.high_watermark) woken.of_high_watermark.swap(row.of_high_watermark);
    if (end.last_stable_offset != row.end.last_stable_offset) woken.of_stable_offset.swap(row.of_stable_offset);
    row.end = end;
  }
  Wake(woken);
}

void PublishedEnds::Outdate(GroupId group) {
  const std::scoped_lock lock(mutex_);
  rows_.at(group).end.current = false;
}

void PublishedEnds::Withdraw(GroupId group) {
  std::unique_lock lock(mutex_);
  const auto withdrawn = rows_.extract(group);
  lock.unlock();
  if (withdrawn) Wake(withdrawn.mapped());
}

std::vector<size_t> PublishedEnds::AnswerCaughtUp(const Selection& selection,
                                                  std::span<model::FetchOutcome> outcomes) const {
  std::vector<size_t> others;
  const std::scoped_lock lock(mutex_);
  for (const size_t i : selection.indexes) {
    const auto row = rows_.find(selection.items[i].partition.group);
    if (row == rows_.end() || !IsCaughtUp(selection.items[i], row->second.end)) {
      others.push_back(i);
      continue;
    }
    const End& end = row->second.end;
    outcomes[i].leader = end.leader;
    outcomes[i].log_start_offset = end.log_start_offset;
    outcomes[i].high_watermark = end.high_watermark;
    outcomes[i].last_stable_offset = end.last_stable_offset;
  }
  return others;
}

// One lock covers the comparison and the registration, so no Publish falls between them.
bool PublishedEnds::Watch(const Selection& selection, std::span<const model::FetchOutcome> seen,
                          const std::shared_ptr<DataWatcher>& watcher) {
  const std::scoped_lock lock(mutex_);
  return std::ranges::all_of(selection.indexes, [&](size_t i) {
    const model::FetchItem& item = selection.items[i];
    const auto row = rows_.find(item.partition.group);
    if (row == rows_.end()) return false;
    const End& end = row->second.end;
    if (end.leader.epoch != seen[i].leader.epoch || VisibleEnd(item, end) > VisibleEnd(item, seen[i])) return false;
    row->second.WatchersFor(item).try_emplace(selection.fetch_id, watcher);
    return true;
  });
}

void PublishedEnds::Unwatch(const Selection& selection) {
  const std::scoped_lock lock(mutex_);
  for (const size_t i : selection.indexes) {
    const model::FetchItem& item = selection.items[i];
    if (const auto row = rows_.find(item.partition.group); row != rows_.end())
      row->second.WatchersFor(item).erase(selection.fetch_id);
  }
}

}  // namespace chronik::partition
