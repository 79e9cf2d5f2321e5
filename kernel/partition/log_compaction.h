// SPDX-License-Identifier: Apache-2.0
// Log compaction of one replica (cleanup.policy=compact): what of its log no pass has seen yet, whether that is worth
// one, and the pass itself. Every replica compacts its own log; all end with the newest record of each key.
//
// A pass learns the newest offset of every key since the last pass, as far as they fit into memory, and then takes out
// of everything before that point what is older (kernel/records/compaction.h). It works in slices and rests between
// them, so that the shard serves its clients meanwhile. Entries without records become gaps (gap_planner.h).
//
// Shard thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/log/entry.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/partition/compaction_progress.h"
#include "kernel/partition/partition_archive.h"
#include "kernel/partition/segments.h"
#include "kernel/partition/tombstone_horizon.h"
#include "kernel/records/compaction.h"
#include "kernel/records/producer_state.h"
#include "kernel/replica/replica.h"

namespace chronik::partition {

class LogCompaction {
 public:
  struct Memory {
    records::KeyHash seed;   // random, new for every pass
    uint64_t map_bytes = 0;  // for keys
    Duration backoff{};      // after a pass that found nothing to do
  };

  // The replica need not be constructed yet.
  LogCompaction(PartitionContext& context, const PartitionArchive& archive);

  // The replica's local state.
  Bytes EncodeProgress() const;
  void RestoreProgress(ByteView state);

  void Applied(const log::Entry& entry);
  void OnStatus(ReplicaId from, const replica::CompactionStatus& status);
  // Some of the log was replaced by a peer's.
  void StartOver();

  // 0: nothing to do now. Else more is more urgent; it is Kafka's dirty ratio, or above 1 if max.compaction.lag.ms is
  // over. After a start it has the log looked at first, and the next call knows.
  double Urgency();
  // The memory that the pass which Urgency has found due could use.
  uint64_t MapBytes() const;
  // One at a time. `done` runs once, possibly inside the call.
  void Run(Memory memory, Task done);
  bool running() const { return pass_ != nullptr; }
  // No pass begins meanwhile.
  void SetPaused(bool paused) { paused_ = paused; }
  // Before the replica closes. A pass that is under way ends.
  void Stop();

 private:
  struct Pass {
    Memory memory;
    Task done;
    WallTime now;   // when it began
    LogIndex next;  // to be read
    LogIndex end;   // of what is compacted; an upper bound until the keys are learnt
    Offset end_offset;
    uint64_t new_bytes = 0;                  // that no earlier pass saw
    uint64_t dirty_bytes = 0;                // when it began
    std::optional<WallTime> left_since;      // when the first entry that it leaves for the next pass came
    std::optional<records::OffsetMap> keys;  // newest offset of each
    std::optional<Segments> segments;        // of the new records; empty if the pass is overdue
    std::optional<GapPlanner> gaps;          // once it rewrites
    bool clears = false;                     // transactional flags
    std::vector<log::Entry> rewritten;       // not handed to the log yet
    uint64_t rewritten_bytes = 0;
    uint64_t removed = 0;  // records
    uint64_t freed_bytes = 0;
    uint64_t appends = 0;  // of the store, at the last rest
    LogIndex keeps_tombstones_from;
    std::optional<CompactionProgress::Expiry> tombstones;  // the earliest of those that stay
  };
  using Entries = Result<std::vector<log::Entry>>;

  bool FormsGaps() const;
  replica::CompactionStatus OwnStatus() const;
  void AskOthers(LogIndex wanted);
  LogIndex FirstKeptTombstone();
  LogIndex SettledEverywhere();
  bool TombstonesCanGo(WallTime now);
  bool LeftoversCanGo();
  void SaveProgress();
  void NoteArchivedTransactions();
  void BeginWith(const log::Entry& oldest);
  void FindOldest();
  void Read(void (LogCompaction::*take)(const std::vector<log::Entry>&));
  void Rest(Instant since, void (LogCompaction::*next)());
  void LearnKeys() { Read(&LogCompaction::AddKeysOf); }
  void AddKeysOf(const std::vector<log::Entry>& entries);
  bool AddKeysOf(const log::Entry& entry);
  bool BeginsOpenSegment(const log::Entry& entry);
  bool IsOpenSegment(WallTime first_timestamp, uint64_t bytes, WallTime now) const;
  bool BeginRewriting();
  void Compact() { Read(&LogCompaction::CompactAll); }
  void CompactAll(const std::vector<log::Entry>& entries);
  Result<bool> CompactOne(log::Entry& entry);
  bool RemoveRecords(const records::BatchView& batch, log::Entry& entry);
  void HandOver();

  void Advance(const Pass& pass);
  void Finish(const Status& status);

  const PartitionContext& context_;
  Executor& executor_;
  const std::string name_;
  replica::Replica& replica_;
  records::ProducerStateTable& producers_;
  const share::ProgressTable& shares_;
  const metadata::TopicSettings& settings_;
  const PartitionArchive& archive_;
  const bool internal_;

  CompactionProgress progress_;
  LogIndex settled_;      // progress_.compacted as the durable checkpoint has it, if cleared
  bool unsaved_ = false;  // a pass has ended since that checkpoint
  LogIndex goal_;         // the end of the pass that Urgency has found due
  bool overdue_ = false;  // by max.compaction.lag.ms
  WallTime last_pass_;
  WallTime first_seen_;  // when the oldest record was appended or found, if there was no progress to go on from
  TombstoneHorizon horizon_;
  LogIndex wanted_;         // another replica waits until the entries before it are compacted here
  Offset archived_stable_;  // the transactions before it have their markers in the archives of all their partitions
  Offset sampled_stable_;   // the last stable offset when the high watermark was sampled_end_
  Offset sampled_end_;
  WallTime sampled_at_;
  int failures_ = 0;  // in a row
  Instant again_{};   // not before
  bool paused_ = false;
  bool unreadable_ = false;  // a batch is none, here and on every replica

  std::unique_ptr<Pass> pass_;  // under way
  bool ended_ = false;          // what the pass under way finds does not count any more
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::partition
