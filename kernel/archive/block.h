// SPDX-License-Identifier: Apache-2.0
// The inside of a chunk: blocks of entries that are compressed and checksummed one by one, and their index.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "kernel/archive/chunk.h"
#include "kernel/base/result.h"
#include "kernel/log/entry.h"
#include "kernel/records/batch.h"

namespace chronik::archive {

struct BlockInfo {
  LogIndex first;
  LogIndex last;
  Offset base_offset;
  Offset next_offset;
  int64_t max_timestamp = -1;
  uint64_t position = 0;  // in the object
  uint64_t stored_bytes = 0;
  uint64_t plain_bytes = 0;
  uint32_t crc = 0;  // of the stored bytes
  records::Codec codec = records::Codec::kNone;
};
using BlockIndex = std::vector<BlockInfo>;

// Selects the first block that reaches all three bounds.
struct BlockQuery {
  LogIndex index = {};
  Offset offset{-1};
  int64_t timestamp = -1;
};
std::optional<size_t> FindBlock(const BlockIndex& index, const BlockQuery& query);

// `entries` are consecutive, and at least one. A block that would shrink little is stored as it is.
Bytes EncodeBlock(std::span<const log::Entry> entries, records::Codec codec, BlockInfo* info);
Bytes EncodeBlockIndex(const BlockIndex& index);

// kCorrupt unless the bytes are those that were written; kUnsupportedVersion for a newer format.
Result<std::vector<log::Entry>> DecodeBlock(const Bytes& stored, const BlockInfo& info);
// Finds the block index of a chunk that no manifest describes, in the last bytes of its object. The description
// suffices to read its blocks.
Result<Chunk> DescribeChunk(ByteView end, uint64_t object_bytes, LogIndex first);
// Reads a chunk that no manifest describes, from its whole object. Its key tells `first`.
Result<std::vector<log::Entry>> DecodeChunk(const Bytes& object, LogIndex first);
Result<BlockIndex> DecodeBlockIndex(ByteView bytes, const Chunk& chunk);

}  // namespace chronik::archive
