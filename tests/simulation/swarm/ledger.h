// SPDX-License-Identifier: Apache-2.0
// The swarm's oracle. It knows what clients have sent and been told, and judges every read by that:
//   - a record has one offset, and an offset one record;
//   - an acknowledged record is readable until retention, compaction or a deletion takes it;
//   - an offset stays in range until its retention is due, even if compaction has taken its record;
//   - retention deletes whole segments;
//   - a deleted key stays deleted;
//   - a transaction is visible as a whole or not at all, with its group offset.
//   - a share group skips no record, gets none again that it has settled, and has a letter for each that it rejects.
// A ledger is a value, so that a run can go back to an earlier one when an operator accepts a loss.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "kernel/base/clock.h"
#include "kernel/base/result.h"
#include "kernel/model/partition_ref.h"

namespace chronik::sim::swarm {

inline constexpr int64_t kRetentionBytes = 6000;
inline constexpr std::chrono::milliseconds kRetentionTime{4000};
inline constexpr std::chrono::milliseconds kSegmentTime{1000};  // the least segment.ms

inline bool IsRejected(uint64_t number) { return number % 7 == 0; }

inline std::string LetterOf(const std::string& topic, PartitionId partition, Offset offset) {
  return topic + " " + std::to_string(partition.value) + " " + std::to_string(offset.value) + " ";
}

// One read_committed pass over a replica.
struct Scan {
  Offset start;
  Offset end;
  std::map<Offset, uint64_t> records = {};  // their numbers
  std::map<Offset, Offset> aborted = {};    // the records that were skipped, with their markers
  std::optional<Offset> archive_end = {};   // of a restored partition
  Term term = {};                           // of the replica, at the end
};

class Ledger {
 public:
  enum class Outcome : uint8_t { kNotCommitted, kUnknown, kCommitted };

  struct Record {
    uint64_t key = 0;
    bool tombstone = false;
    uint64_t transaction = 0;  // 0: none
    Instant sent;
    std::optional<Offset> offset = {};  // once it was acknowledged or read
    std::optional<Instant> acked = {};
  };

  struct Partition {
    model::PartitionRef ref;
    std::string topic;
    std::map<uint64_t, Record> records = {};  // by number
    std::map<Offset, uint64_t> log = {};
    // The deletions that an operator has ever asked for, even with an unknown outcome.
    bool compacted = false;
    bool expires_by_size = false;
    bool expires_by_age = false;
    bool deletes_tier = false;
    bool other_steps = false;  // retention.exact, or a tier
    Offset deleted_before{0};
    Offset start{0};             // of the last scan
    Term term = {};              // likewise
    Term term_before_step = {};  // of the last scan that had another start
    // The share group's accepts and rejects.
    std::set<Offset> attempted = {};
    std::map<Offset, Instant> settled = {};  // when that was answered
  };

  struct Circumstances {
    bool wrong_clocks = false;    // any record may look old
    bool archive_paused = false;  // compaction has run ahead of the archive
    bool scarce_space = false;    // retention may not wait for whole segments
    bool late_segments = false;   // the first segment may begin in the middle of the log
  };

  explicit Ledger(Circumstances circumstances) : circumstances_(circumstances) {}

  Status Place(GroupId group, uint64_t number, Offset offset);
  Status Check(GroupId group, const Scan& scan, Instant now);
  // The offsets of values whose keys the scan shows as live, although it has passed their tombstones.
  std::set<Offset> Resurrected(GroupId group, const Scan& scan) const;
  Offset AckedEnd(GroupId group) const;
  // The share group got the record for a request that it had sent at `asked`.
  Status Deliver(GroupId group, uint64_t number, Offset offset, Instant asked);
  // The share group is done with the offsets of `done`. `letters` are as LetterOf gives them; null if some may be on
  // their way.
  Status CheckQueue(GroupId group, const Scan& done, const std::set<std::string>* letters) const;
  Status Decide(uint64_t transaction, Outcome outcome);
  // Notes whether a restored cluster shows one part of a transaction. It must show all parts or none.
  Status NoteRestored(uint64_t transaction, bool visible);

  std::map<GroupId, Partition> partitions;  // of the topics that live
  std::map<uint64_t, Outcome> transactions;
  std::map<uint64_t, bool> restored_transactions;  // whether they are visible after the latest restore
  int64_t acked_group_offset = -1;
  bool has_queues = false;

 private:
  Outcome OutcomeOf(const Record& record) const;
  bool MayBeCompacted(const Partition& partition, const Record& record, const Scan& scan) const;
  bool IsOld(const Record& record, Instant now) const;
  bool IsDue(const Partition& partition, Offset offset, Offset start, Instant now) const;
  Status CheckStart(const Partition& partition, const Scan& scan, Instant now) const;
  Status CheckRestored(const Partition& partition, const Scan& scan);
  Status CheckStep(const Partition& partition, const Scan& scan) const;

  Circumstances circumstances_;
};

}  // namespace chronik::sim::swarm
