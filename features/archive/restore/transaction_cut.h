// SPDX-License-Identifier: Apache-2.0
// Chooses the point at which a restore ends the transactions. Pure.
//
// Partitions are uploaded independently, so the archive may have a commit marker in one and lack it in another. The
// coordinators' logs tell which partitions a transaction has. The cut lies before the first commit that is not known to
// be whole, and the restore aborts every transaction that was decided from then on. That includes whole ones, because
// they may have read its records, or have moved a group beyond its input.
//
// A marker names only its producer and epoch, which one transaction shares with the next before KIP-890. The markers of
// a partition are therefore matched with the decisions in order, and by time where a log has lost its beginning.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/txn/record.h"

namespace chronik::restore {

struct ArchivedMarker {
  Offset offset;
  ProducerId producer;
  int16_t epoch = 0;
  bool commit = false;
  WallTime time;
  bool inherited = false;  // from before a restore or a recovery, so the coordinators may not know it
};

// The archive of one partition, from the time that the cut looks at.
struct ArchivedTail {
  std::vector<ArchivedMarker> markers = {};
  bool from_first_offset = true;
  bool all_deleted = false;              // it has had records, and none is left
  WallTime newest_record = {};           // by the producers' timestamps
  std::optional<WallTime> written = {};  // of its manifest
};

struct CutLimits {
  WallTime whole_until = {};  // transactions that had ended by then are not examined
  WallTime image_written = {};
  std::chrono::milliseconds upload_lag{};  // the longest that a sound cluster has
  WallTime horizon = WallTime::max();      // after it, uploads may have had any lag
};

struct Cut {
  std::optional<WallTime> time;                           // empty if every commit is whole
  std::map<txn::PartitionName, std::set<Offset>> undone;  // the commit markers that become abort markers
};

class TransactionCut {
 public:
  // Takes the records of each partition of __transaction_state in order.
  void AddRecord(PartitionId coordinator, WallTime time, const txn::Record& record);
  WallTime newest_record() const;

  // `tails` has every partition of the restored topics.
  Cut Find(const std::map<txn::PartitionName, ArchivedTail>& tails, const CutLimits& limits) const;

  struct Commit {
    int16_t epoch = 0;
    WallTime decided;
    std::optional<WallTime> completed;  // all its markers were written
  };

  struct Producer {
    PartitionId coordinator;
    std::vector<Commit> commits = {};
    std::map<txn::PartitionName, std::vector<size_t>> commits_in = {};  // indexes of `commits`
    std::optional<WallTime> unknown_until = {};  // the log has lost the transactions that ended by then
    int16_t last_epoch = 0;
    WallTime last_change = {};
  };

 private:
  std::map<ProducerId, Producer> producers_;
  std::map<std::string, ProducerId> committing_;  // by transactional id
  std::map<PartitionId, WallTime> newest_;        // by coordinator
};

}  // namespace chronik::restore
