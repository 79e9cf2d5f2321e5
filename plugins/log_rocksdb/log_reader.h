// SPDX-License-Identifier: Apache-2.0
// Reads one log as it is when the reader is made. It blocks, and throws sdk::Error.
#pragma once

#include <rocksdb/snapshot.h>

#include <functional>

#include "database.h"

namespace chronik_log_rocksdb {

std::vector<uint64_t> StoredGroups(const Database& database);

class LogReader {
 public:
  LogReader(const Database& database, uint64_t group);

  // An empty log if the group has never been written.
  Log Load() const;
  LogState State() const;
  // Returns the header of the entry or gap that covers `index`.
  Header At(uint64_t index) const;
  // Returns the first index of that entry or gap.
  uint64_t StartOf(uint64_t index) const;
  void Payload(uint64_t index, const Header& header, rocksdb::PinnableSlice& payload) const;
  // Calls `each` for the entries and gaps that overlap [begin, end) until it returns false.
  void Scan(uint64_t begin, uint64_t end, const std::function<bool(uint64_t, const Header&)>& each) const;
  chr_log_slice Read(const sdk::Host& host, const chr_log_read& what) const;
  sdk::Buffer Checkpoint(const sdk::Host& host) const;

 private:
  bool Get(rocksdb::ColumnFamilyHandle* family, Kind kind, uint64_t index, rocksdb::PinnableSlice& value) const;
  uint64_t Find(const LogState& state, const chr_log_read& what, uint64_t end) const;
  sdk::Error Missing(uint64_t index) const;

  const Database& database_;
  const uint64_t group_;
  rocksdb::ManagedSnapshot snapshot_;
  rocksdb::ReadOptions options_;
};

}  // namespace chronik_log_rocksdb
