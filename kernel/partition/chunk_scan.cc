// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/chunk_scan.h"

#include <algorithm>
#include <format>

#include "kernel/base/async.h"

namespace chronik::partition {

void ChunkScan::Next(uint64_t bytes, log::ReadCallback done) {
  const auto chunk = std::ranges::partition_point(chunks_, [this](const archive::Chunk& each) {
    return each.last < query_.index || each.next_offset <= query_.offset;
  });
  if (bytes == 0 || chunk == chunks_.end()) return done(std::exchange(entries_, {}));
  auto add = [this, bytes, end = chunk->next_offset, done = std::move(done)](const Result<sink::Block>& block) mutable {
    if (!block.ok())
      return done(
          Error{block.error().code, std::format("the chunk before offset {}: {}", end.value, block.error().message)});
    if (!*block) return done(Error{ErrorCode::kCorrupt, "a chunk lacks entries that the manifest names"});
    for (const log::Entry& entry : **block) {
      bytes -= std::min(bytes, sizeof entry + entry.body.size());
      entries_.push_back(entry);
    }
    query_.index = entries_.back().meta.index + 1;
    Next(bytes, std::move(done));
  };
  shard_.Read({shard_.Locate(group_, *chunk), query_, true,
               sink::LocateAhead(shard_.cluster_id(), group_, {chunk + 1, chunks_.end()})},
              AnswerOn<Result<sink::Block>>(shard_.client().executor(), Guard(std::move(add))));
}

}  // namespace chronik::partition
