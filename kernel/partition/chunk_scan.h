// SPDX-License-Identifier: Apache-2.0
// Reads the entries of consecutive chunks in order, across their ends. Shard thread only.
#pragma once

#include <utility>
#include <vector>

#include "kernel/partition/shard_archive.h"

namespace chronik::partition {

// Destroying it drops the callback.
class ChunkScan final : public Cancellable {
 public:
  // Begins with the block that holds the offset `from`; without one, with the first entry.
  ChunkScan(ShardArchive& shard, GroupId group, std::vector<archive::Chunk> chunks, Offset from = Offset(-1))
      : shard_(shard), group_(group), chunks_(std::move(chunks)), query_{.offset = from} {}

  // Reads whole blocks until it has `bytes`. Empty at the end, and only then `done` runs inside the call.
  void Next(uint64_t bytes, log::ReadCallback done);
  // The entry behind the last block that was read; 0 before the first.
  LogIndex next_index() const { return query_.index; }

 private:
  ShardArchive& shard_;
  const GroupId group_;
  const std::vector<archive::Chunk> chunks_;
  archive::BlockQuery query_;  // for the next block
  std::vector<log::Entry> entries_;
};

}  // namespace chronik::partition
