// SPDX-License-Identifier: Apache-2.0
// Decides what the leader of a partition does next to keep its archive current. One job runs at a time, and the planner
// lives for one leadership. In order of priority:
//
//   Publish  copies the manifest to the sink after each change, for a restore
//   Sweep    deletes unused objects and notices missing ones; one precedes the first write, to find a fork
//   Upload   appends a chunk when enough is pending, or when the oldest pending record has waited max_delay
//   Trim     commits a new log start while no record is pending
//   Upload   replaces chunks that are missing, that tiering needs verified, or that compaction has made obsolete
//   Merge    copies chunks within the sink: small ones into one, or a missing one out of its substitute
//
// An idle partition causes one listing every check_interval.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "kernel/archive/backoff.h"
#include "kernel/archive/merge_policy.h"
#include "kernel/archive/options.h"
#include "kernel/archive/sweep.h"
#include "kernel/archive/sweep_schedule.h"
#include "kernel/archive/tiering.h"

namespace chronik::archive {

// The leader's replica, as the planner needs to know it.
struct LeaderLog {
  LocalLog local;
  Position applied;
  Offset start;  // the log start offset
  bool tiered = false;
  bool compacted = false;
  bool compacting = false;  // a pass is running
  bool disk_full = false;
  bool keeps_chunks = false;  // a restore may need records that compaction has removed; see horizon.h
  MergeLimits local_merges = {};
  MergeLimits tier_merges = {};
};

struct Upload {
  LogIndex first;
  LogIndex last;  // at most
  Offset start;   // for the Change, unless the entries hold a later log start
  uint64_t enough_bytes = UINT64_MAX;
  uint64_t enough_entries = 0;
  uint64_t max_bytes = UINT64_MAX;
  std::vector<LogIndex> boundaries = {};  // of a replacement: where the old chunks end, ascending
  bool read_back = false;

  // Whether the chunk is complete with entry `index`, which brings it to `bytes`.
  bool EndsWith(LogIndex index, uint64_t bytes) const;
};

class UploadPlanner {
 public:
  struct Idle {
    std::optional<Instant> until;
  };
  struct Publish {};
  struct SweepNow {
    bool deletes = false;  // only once delete_delay has passed
  };
  struct Trim {
    Change change;
  };
  struct Merge {
    std::vector<Chunk> chunks;
  };
  using Job = std::variant<Idle, Publish, SweepNow, Upload, Trim, Merge>;

  // `options` outlives the planner.
  UploadPlanner(const Options& options, const Manifest& manifest, const LeaderLog& log, Instant now);

  // A record batch was committed. Returns whether Next may have changed its answer.
  bool OnBatch(Offset base_offset, uint64_t bytes, Instant now);
  // A replica is loading the archive, and would get from the leader whatever is not in it. Returns as OnBatch does.
  bool OnBootstrap();

  // The pending records are not to wait, and neither is the listing that shows whether the rest is published.
  void Hurry(Instant now);
  bool published() const { return surveyed_ && !unpublished_ && !outdated_; }
  Job Next(const Manifest& manifest, const LeaderLog& log, Instant now);

  // The outcome of a job. `manifest` has the committed change.
  void OnCommitted(const Change& change, size_t chunks_before, const Manifest& manifest, Instant now);
  void OnPublished();
  void OnSwept(const Sweep& sweep, bool deletes, Instant begun);
  // An uploaded chunk has batches that compaction has changed, so it may lack tombstones of values in earlier chunks.
  // Returns whether it may be committed; if not, all chunks are replaced first.
  bool OnCompactedChunk(const Chunk& chunk, const Manifest& manifest, const LeaderLog& log);
  // A read has not found a chunk.
  void CheckSoon(Instant now);
  // A chunk has failed its checksum. It counts as missing while the local log can replace it.
  void OnDamaged(const Chunk& chunk, const Manifest& manifest, const LeaderLog& log);
  void OnSweepFailed(Instant now);
  // Uploads go on, and so do merges of later chunks: these may be in cold storage.
  void OnMergeFailed(const Chunk& last, Instant now);
  void OnFailed(Instant now);

  // Since when the oldest record that is not archived has been committed, as far as this leader knows.
  std::optional<Instant> pending_since() const;
  bool backing_off(Instant now) const { return now < backoff_.until(); }
  uint64_t pending_bytes() const { return pending_bytes_; }
  // Chunks that the sink lacks, and that no upload has replaced.
  size_t missing_chunks() const { return missing_.size(); }
  // Compaction has to pause: a tombstone that it dropped now could outlive its key in a chunk replaced before.
  bool rewriting() const { return rewrite_from_.has_value(); }

 private:
  // Batches from `offset` on were committed at `time` or later.
  struct Mark {
    Offset offset;
    Instant time;
  };

  Job NextWrite(const Manifest& manifest, const LeaderLog& log, Instant now);
  bool HasEnough() const;
  Upload Append(const Manifest& manifest, const LeaderLog& log);
  std::optional<Upload> Repair(const Manifest& manifest, const LeaderLog& log) const;
  std::span<const Chunk> NextMerge(const Manifest& manifest, const LeaderLog& log, Instant now) const;
  std::optional<Upload> Rewrite(const Manifest& manifest, const LeaderLog& log);

  const Options& options_;
  SweepSchedule sweeps_;
  Backoff backoff_;
  bool tiered_ = false;
  std::optional<Instant> check_at_;
  bool surveyed_ = false;  // the latest listing has shown no other branch
  bool forked_ = false;    // it has shown one
  bool outdated_ = false;
  bool unpublished_ = false;
  bool urgent_ = false;  // the pending records do not wait for more
  uint64_t pending_bytes_ = 0;
  uint64_t pending_entries_ = 0;
  std::vector<Mark> marks_;  // ascending; empty while nothing is pending
  uint64_t unmarked_bytes_ = 0;
  bool mark_next_ = true;
  LogIndex end_;  // of the manifest
  std::set<LogIndex> missing_;
  std::set<LogIndex> damaged_;  // the part of missing_ that a listing cannot find out
  LogIndex salvage_from_;
  LogIndex merge_failed_at_;
  Instant merge_retry_{};
  std::optional<LogIndex> rewrite_from_;
  bool must_rewrite_ = false;
  bool wrote_all_ = false;  // every local chunk comes from this leader's log
};

}  // namespace chronik::archive
