// SPDX-License-Identifier: Apache-2.0
// Log compaction of one replica (cleanup.policy=compact): what of its log no pass has seen yet, whether that is worth
// one, and the pass itself. Every replica compacts its own log; all end with the newest record of each key.
//
// A pass learns the newest offset of every key since the last pass, as far as they fit into memory, and then takes out
// of everything before that point what is older (kernel/records/compaction.h). It works in slices and rests between
// them, so that the shard serves its clients meanwhile.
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
#include "kernel/partition/partition_archive.h"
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

  // `name`: of the partition, for the log. The others are the partition's own and need not be constructed yet.
  LogCompaction(Executor& executor, std::string name, replica::Replica& replica,
                const records::ProducerStateTable& producers, const metadata::TopicSettings& settings,
                const PartitionArchive& archive);

  void Applied(const log::Entry& entry);
  void OnStatus(ReplicaId from, const replica::CompactionStatus& status);
  // Some of the log was replaced by a peer's.
  void StartOver();

  // 0: nothing to do now. Else more is more urgent; it is Kafka's dirty ratio, or above 1 if max.compaction.lag.ms is
  // over. After a start it has the log looked at first, and the next call knows.
  double Urgency();
  // One at a time. `done` runs once, possibly inside the call.
  void Run(Memory memory, Task done);
  bool running() const { return pass_ != nullptr; }
  // No pass begins meanwhile.
  void SetPaused(bool paused) { paused_ = paused; }
  // Before the replica closes. A pass that is under way ends.
  void Stop();

 private:
  // A batch with tombstones, and when they may go.
  struct Tombstones {
    WallTime due;
    LogIndex index;
    friend auto operator<=>(const Tombstones&, const Tombstones&) = default;
  };
  struct Pass {
    Memory memory;
    Task done;
    WallTime now;                            // when it began
    LogIndex next;                           // to be read
    LogIndex end;                            // of what is compacted, once that is known
    uint64_t new_bytes = 0;                  // that no earlier pass saw
    std::optional<records::OffsetMap> keys;  // newest offset of each
    std::vector<log::Entry> rewritten;       // not handed to the log yet
    uint64_t rewritten_bytes = 0;
    uint64_t removed = 0;  // records
    uint64_t freed_bytes = 0;
    uint64_t hollow_bytes = 0;  // of batches that lost all records: they stay, and there is nothing to gain from them
    LogIndex keeps_tombstones_from;
    std::optional<Tombstones> next_tombstones;  // the earliest of those that stay
  };
  using Entries = Result<std::vector<log::Entry>>;

  replica::CompactionStatus OwnStatus() const;
  LogIndex FirstKeptTombstone();
  bool TombstonesCanGo(WallTime now);
  void NoteArchivedTransactions();
  void BeginWith(const log::Entry& oldest);
  void FindOldest();
  uint64_t NewBytes() const { return first_ ? bytes_ : replica_.log_bytes(); }
  void Read(void (LogCompaction::*take)(const std::vector<log::Entry>&));
  void Rest(Instant since, void (LogCompaction::*next)());
  void LearnKeys() { Read(&LogCompaction::AddKeysOf); }
  void AddKeysOf(const std::vector<log::Entry>& entries);
  bool AddKeysOf(const log::Entry& entry);
  void Compact() { Read(&LogCompaction::CompactAll); }
  void CompactAll(const std::vector<log::Entry>& entries);
  Status CompactOne(const log::Entry& entry);
  void HandOver();

  void Finish(const Status& status);

  Executor& executor_;
  const std::string name_;
  replica::Replica& replica_;
  const records::ProducerStateTable& producers_;
  const metadata::TopicSettings& settings_;
  const PartitionArchive& archive_;

  // Entries below were compacted. None: nothing is remembered over a restart.
  std::optional<LogIndex> first_;
  uint64_t bytes_ = 0;                         // of record batches from there on, about
  std::optional<WallTime> since_;              // when the first of them came; none: not looked up yet
  std::optional<Tombstones> next_tombstones_;  // among what was compacted
  TombstoneHorizon horizon_;
  LogIndex wanted_;         // another replica waits until the entries before it are compacted here
  Offset archived_stable_;  // the transactions before it have their markers in the archive
  Offset sampled_stable_;   // the last stable offset when the high watermark was sampled_end_
  Offset sampled_end_;
  uint64_t hollow_bytes_ = 0;  // among what was compacted, about
  int failures_ = 0;           // in a row
  Instant again_{};            // not before
  bool paused_ = false;
  bool unreadable_ = false;  // a batch is none, here and on every replica

  std::unique_ptr<Pass> pass_;  // under way
  bool ended_ = false;          // what the pass under way finds does not count any more
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::partition
