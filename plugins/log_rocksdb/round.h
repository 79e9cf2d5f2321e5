// SPDX-License-Identifier: Apache-2.0
// The operations that share one write and one sync.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "database.h"
#include "group.h"

namespace chronik_log_rocksdb {

class Round {
 public:
  explicit Round(Database& database) : database_(database), room_(database.RoomForRecords()) {}

  // False if it has to wait for the next round.
  bool Takes(const Operation& operation) const;
  void Add(Operation operation);
  // Afterwards each operation has its result, and logs() has those that have changed.
  void Commit();

  std::vector<Operation>& operations() { return operations_; }
  std::map<Group*, Log>& logs() { return logs_; }
  uint64_t garbage_bytes() const { return garbage_bytes_; }

 private:
  void Stage(Operation& operation);

  Database& database_;
  const uint64_t room_;
  rocksdb::WriteBatch batch_;
  std::vector<Operation> operations_;
  std::map<Group*, Log> logs_;
  std::set<Group*> failed_;
  uint64_t garbage_bytes_ = 0;
};

}  // namespace chronik_log_rocksdb
