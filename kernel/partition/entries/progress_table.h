// SPDX-License-Identifier: Apache-2.0
// The share groups of one partition, as a function of the kShare entries in its log.
//
// An update holds a group's whole progress, and names the group by the index of the entry that started it. It usually
// takes about ten bytes, and one that a reset has overtaken has no effect (decision 57). A large progress is updated
// only now and then. Changes follow that update, and have no effect on any other.
//
//   entry := 1 name epoch:u64 progress        start, with a limit of 100 groups; only in old logs
//          | 2 id:varint progress             update
//          | 3 name epoch:u64                 delete
//          | 4 name epoch:u64 progress        start
//          | 5 id:varint snapshot:varint change     from cluster version 6 on; see progress_change.h
//   table := count:u32 (name epoch:u64 id:u64 size:u32 progress)*
#pragma once

#include <string>
#include <vector>

#include "kernel/base/wire.h"
#include "kernel/partition/entries/progress.h"

namespace chronik::share {

inline constexpr size_t kGroupsPerPartitionMax = 1000;
inline constexpr int64_t kLocksPerPartitionMax = 1'000'000;  // of all groups, so that a checkpoint stays below 16 MiB

class ProgressTable {
 public:
  struct Row {
    std::string group;
    uint64_t epoch = 0;
    LogIndex id;
    std::string encoded;    // followers never need more
    uint64_t snapshot = 0;  // that of `encoded`

    Progress progress() const { return *DecodeProgress(AsBytes(encoded)); }
  };

  // A start has no effect unless its epoch is higher than the group's, nor beyond kGroupsPerPartitionMax.
  static Bytes StartEntry(const std::string& group, uint64_t epoch, const Progress& progress);
  static Bytes UpdateEntry(LogIndex id, const Progress& progress);
  static Bytes ChangeEntry(LogIndex id, const Progress& before, const Progress& after);
  static Bytes DeleteEntry(const std::string& group, uint64_t epoch);
  Status Apply(LogIndex index, ByteView entry);
  // Whether an applied entry is an update or a change on which the present progress of its group does not build.
  bool IsReplaced(ByteView entry) const;

  // For a log that is applied again from `next` on, and whose later offsets may get other records.
  void Rewind(Offset next);

  const Row* Find(const std::string& group) const;
  const std::vector<Row>& rows() const { return rows_; }
  size_t size() const { return rows_.size(); }
  // Whether the log has had a kShare entry. Such entries outlive their groups, so an empty table is stored too.
  bool used() const { return used_; }

  void Encode(WireWriter& out) const;
  Status Decode(WireReader& in);

 private:
  Status ApplyChangeEntry(WireReader& in);

  std::vector<Row> rows_;
  bool used_ = false;
};

}  // namespace chronik::share
