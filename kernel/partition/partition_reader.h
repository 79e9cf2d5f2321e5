// SPDX-License-Identifier: Apache-2.0
// What a partition tells consumers: records from the cache, the log store or the archive, offsets, and where leader
// epochs end. Aborted transactions come from one index for both tiers, because only the log start offset trims that.
// Shard thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "kernel/partition/partition_archive.h"
#include "kernel/partition/published_ends.h"
#include "kernel/partition/replica_set.h"

namespace chronik::partition {

class PartitionReader {
 public:
  PartitionReader(PartitionContext& context, const ReplicaSet& replicas, PartitionArchive& archive)
      : context_(context), replica_(context.replica), replicas_(replicas), archive_(archive) {}

  // Committed data is served while another replica leads, too (KIP-392).
  void ServeFollowerReads() { follower_reads_ = true; }

  // Committed batches from item.offset on. False: they are not in memory, or the offset is above the end; `out` has the
  // rest, and FetchCold, called at once, completes it.
  bool Fetch(model::FetchItem item, replica::DataLimit limit, model::FetchOutcome& out);
  void FetchCold(model::FetchItem item, replica::DataLimit limit, SinkWait wait, model::FetchOutcome out,
                 Callback<model::FetchOutcome> done);
  void ListOffset(const model::ListOffsetItem& item, Callback<model::ListOffsetOutcome> done);
  model::EpochOutcome OffsetForLeaderEpoch(const model::EpochQuery& query) const;

  // Calls `done` with OK if the state that was read before this call was current, or with kNotLeader. A sole replica
  // has no successor, so it needs no proof and can be read on a full disk.
  void ConfirmRead(Callback<Status> done);
  Status CheckReadable(int32_t current_leader_epoch, bool as_follower = false) const;
  Offset EndFor(bool read_committed) const {
    return read_committed ? context_.last_stable_offset() : replica_.high_watermark();
  }

  // `watcher` is told once when the high watermark, for `read_committed` the last stable offset, passes `offset` or the
  // role changes. False: it has passed already.
  bool Watch(Offset offset, bool read_committed, std::shared_ptr<DataWatcher> watcher);
  void Unwatch(const DataWatcher* watcher) { watchers_.erase(watcher); }
  void OnHighWatermark(Offset high_watermark);
  void WakeAllWatchers();

  // After a Fetch without an error: keeps the partition's end in `ends` until WakeAllWatchers.
  void PublishIn(PublishedEnds& ends);
  // Before the state changes. A client that is told of the change must not find the old end through another shard.
  void OutdatePublished();

 private:
  struct Watching {
    Offset offset;
    bool read_committed;
    std::shared_ptr<DataWatcher> watcher;
  };

  Status CheckEpoch(int32_t current_leader_epoch) const;
  bool FollowsALeader() const;
  model::EpochEnd EndOfEpoch(int32_t epoch) const;
  int32_t EpochAt(Offset offset) const;
  Error OutOfRange(Offset offset) const;
  void FillIn(const model::FetchItem& item, Offset end, replica::DataRead read, model::FetchOutcome& out) const;
  void ReadBatches(Offset from, replica::DataLimit limit, SinkWait wait, Callback<Result<replica::DataRead>> done);
  void ReadArchivedBatches(Offset from, replica::DataLimit limit, SinkWait wait,
                           Callback<Result<replica::DataRead>> done);
  model::ListOffsetOutcome OffsetWithEpoch(Offset offset) const;

  PartitionContext& context_;
  replica::Replica& replica_;
  const ReplicaSet& replicas_;
  PartitionArchive& archive_;
  std::map<const DataWatcher*, Watching> watchers_;
  PublishedEnds* published_in_ = nullptr;
  bool published_is_current_ = false;
  bool follower_reads_ = false;
};

}  // namespace chronik::partition
