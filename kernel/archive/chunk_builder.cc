// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/chunk_builder.h"

#include <algorithm>
#include <utility>

#include "kernel/base/crc32c.h"

namespace chronik::archive {
namespace {

bool IsTransactional(const log::Entry& entry) {
  if (entry.meta.kind != raft::EntryKind::kData) return false;
  const auto batch = records::BatchView::Parse(entry.body);
  return batch.ok() && batch->is_transactional();
}

}  // namespace

ChunkBuilder::ChunkBuilder(records::Codec codec, Term uploaded_in, uint64_t nonce) : codec_(codec) {
  chunk_.uploaded_in = uploaded_in;
  chunk_.nonce = nonce;
}

Bytes ChunkBuilder::AddBlock(std::span<const log::Entry> entries) {
  BlockInfo block;
  block.position = chunk_.object_bytes;
  Bytes stored = EncodeBlock(entries, codec_, &block);
  if (index_.empty()) {
    chunk_.first = block.first;
    chunk_.first_term = entries.front().meta.term;
    chunk_.base_offset = block.base_offset;
  }
  index_.push_back(block);
  chunk_.last = block.last;
  chunk_.last_term = entries.back().meta.term;
  chunk_.next_offset = block.next_offset;
  chunk_.max_timestamp = std::max(chunk_.max_timestamp, block.max_timestamp);
  for (const log::Entry& entry : entries) {
    chunk_.log_bytes += entry.body.size();
    if (entry.meta.kind != raft::EntryKind::kData) chunk_.internal_bytes += entry.body.size();
  }
  chunk_.transactional = chunk_.transactional || std::ranges::any_of(entries, IsTransactional);
  return Emit(std::move(stored));
}

Bytes ChunkBuilder::Finish() {
  Bytes index = EncodeBlockIndex(index_);
  chunk_.index_bytes = static_cast<uint32_t>(index.size());
  chunk_.index_crc = Crc32c(index);
  return Emit(std::move(index));
}

Bytes ChunkBuilder::Emit(Bytes bytes) {
  chunk_.object_bytes += bytes.size();
  object_crc_ = Crc32c(bytes, object_crc_);
  return bytes;
}

}  // namespace chronik::archive
