// SPDX-License-Identifier: Apache-2.0
// Makes manual compactions copy the live payloads out of chosen blob files, which RocksDB then deletes. RocksDB's own
// garbage collection can only take the oldest files, whatever their share of garbage.
#pragma once

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <memory>
#include <set>
#include <utility>

namespace chronik_log_rocksdb {

class BlobMover final : public rocksdb::CompactionFilterFactory {
 public:
  struct Source {
    rocksdb::DB* db = nullptr;
    rocksdb::ColumnFamilyHandle* family = nullptr;
    std::set<uint64_t> files;  // by number
  };

  // Must not overlap a manual compaction.
  void Choose(Source source) { source_ = std::move(source); }

  const char* Name() const override { return "chronik.BlobMover"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  Source source_;
};

}  // namespace chronik_log_rocksdb
