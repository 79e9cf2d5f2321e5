// SPDX-License-Identifier: Apache-2.0
// Where the partitions of one shard end, and the fetches that wait there. Other shards use it under a lock, so a Fetch
// wakes this shard only for records or an error. A partition is listed from its first Fetch until its role changes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <unordered_map>
#include <vector>

#include "kernel/model/data_requests.h"
#include "kernel/partition/data_watcher.h"

namespace chronik::partition {

// Thread-safe.
class PublishedEnds {
 public:
  struct End {
    model::LeaderInfo leader;
    Offset log_start_offset;
    Offset high_watermark;
    Offset last_stable_offset;
    bool leads = false;
    bool current = false;  // false: fetches may wait here, but only the partition can answer them
  };
  // The items of one Fetch that are on this shard.
  struct Selection {
    uint64_t fetch_id;  // unique on the node; unlike an address, it orders wake-ups alike in each run of a simulation
    std::span<const model::FetchItem> items;
    std::span<const size_t> indexes;  // into `items` and the outcomes
  };

  // For the partition. Publish wakes those whose end has moved, Withdraw all, and Outdate nobody.
  void Publish(GroupId group, const End& end);
  void Outdate(GroupId group);
  void Withdraw(GroupId group);

  // Sets the outcomes of the items that have nothing to read. Returns the indexes of the others.
  std::vector<size_t> AnswerCaughtUp(const Selection& selection, std::span<model::FetchOutcome> outcomes) const;
  // `watcher` is told when a partition has more than `seen`, or its role changes. False: that has happened already.
  // Unwatch has to follow in either case.
  bool Watch(const Selection& selection, std::span<const model::FetchOutcome> seen,
             const std::shared_ptr<DataWatcher>& watcher);
  void Unwatch(const Selection& selection);

 private:
  using Watchers = std::map<uint64_t, std::shared_ptr<DataWatcher>>;  // by fetch id
  struct Row {
    Watchers& WatchersFor(const model::FetchItem& item) {
      return item.read_committed ? of_stable_offset : of_high_watermark;
    }

    End end;
    Watchers of_high_watermark;
    Watchers of_stable_offset;
  };

  static void Wake(const Row& row);

  mutable std::mutex mutex_;
  std::unordered_map<GroupId, Row> rows_;
};

}  // namespace chronik::partition
