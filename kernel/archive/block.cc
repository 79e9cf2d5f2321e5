// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/block.h"

#include <algorithm>
#include <format>
#include <string>
#include <utility>

#include "kernel/base/crc32c.h"
#include "kernel/log/gap.h"
#include "kernel/records/compression.h"

namespace chronik::archive {
namespace {

constexpr uint32_t kIndexMagic = 0x49414843;  // "CHAI"
constexpr uint8_t kChunkFormat = 1;
constexpr Offset kUnknownOffset{-1};  // the base offset of a chunk without a description
constexpr size_t kIndexRowBytesMin = 10;
constexpr size_t kSampleBytes = 16 << 10;
constexpr int kCompressionLevel = 1;  // the fastest of both codecs: producers share the cores

// Empty if that saves less than an eighth.
std::optional<std::vector<uint8_t>> Shrink(ByteView plain, records::Codec codec) {
  auto packed = records::Compress(codec, plain, records::SnappyFraming::kRaw, kCompressionLevel);
  if (!packed.ok() || packed->size() > plain.size() / 8 * 7) return std::nullopt;
  return *std::move(packed);
}

// Many producers compress their batches. A sample tells so for a fraction of the work.
bool MayShrink(ByteView plain, records::Codec codec) {
  if (codec == records::Codec::kNone) return false;
  return plain.size() < 4 * kSampleBytes || Shrink(plain.subspan(plain.size() / 2, kSampleBytes), codec).has_value();
}

Bytes Concatenate(std::span<const log::Entry> entries) {
  WireWriter headers;
  for (const log::Entry& entry : entries) {
    headers.Put(static_cast<uint8_t>(entry.meta.kind));
    headers.PutVarint(entry.meta.term.value);
    headers.PutVarint(entry.meta.offset_count);
    headers.PutVarint(entry.body.size());
    PutTimestamp(headers, entry.max_timestamp);
    if (entry.meta.is_gap()) headers.PutVarint(entry.meta.skipped);
  }
  ByteChain chain;
  chain.Append(Bytes::Copy(headers.bytes()));
  for (const log::Entry& entry : entries) chain.Append(entry.body);
  return chain.Flatten();
}

Result<std::vector<log::Entry>> Split(const Bytes& plain, const BlockInfo& info) {
  const Error malformed{ErrorCode::kCorrupt, "a block is malformed"};
  const uint64_t count = info.last - info.first + 1;
  WireReader in(plain);
  std::vector<log::Entry> entries;
  entries.reserve(std::min(count, plain.size() / records::kBatchHeaderBytes));
  LogIndex index = info.first;
  Offset offset = info.base_offset;
  while (index - info.first < count) {
    log::Entry& entry = entries.emplace_back();
    entry.meta.kind = static_cast<raft::EntryKind>(in.Take<uint8_t>());
    entry.meta.term = Term(in.TakeVarint());
    entry.meta.base_offset = offset;
    entry.meta.offset_count = static_cast<uint32_t>(in.TakeVarint());
    entry.meta.bytes = static_cast<uint32_t>(in.TakeVarint());
    entry.max_timestamp = TakeTimestamp(in);
    const uint64_t skipped = entry.meta.is_gap() ? in.TakeVarint() : 0;
    if (!in.ok() || skipped >= log::kGapSpanMax || skipped > info.last - index) return malformed;
    entry.meta.skipped = static_cast<uint32_t>(skipped);
    entry.meta.index = index + skipped;
    index = entry.meta.index + 1;
    offset = entry.meta.next_offset();
  }
  for (log::Entry& entry : entries) {
    const size_t position = plain.size() - in.left();
    if (!in.TakeRaw(entry.meta.bytes).empty()) entry.body = plain.Slice(position, entry.meta.bytes);
  }
  if (!in.done() || (offset != info.next_offset && info.base_offset != kUnknownOffset)) return malformed;
  for (log::Entry& entry : entries) entry.meta.base_offset.value += info.next_offset.value - offset.value;
  return entries;
}

}  // namespace

std::optional<size_t> FindBlock(const BlockIndex& index, const BlockQuery& query) {
  const auto found = std::ranges::find_if(index, [&query](const BlockInfo& block) {
    return block.last >= query.index && block.next_offset > query.offset && block.max_timestamp >= query.timestamp;
  });
  return found == index.end() ? std::nullopt : std::optional<size_t>(found - index.begin());
}

Bytes EncodeBlock(std::span<const log::Entry> entries, records::Codec codec, BlockInfo* info) {
  info->first = entries.front().meta.first_index();
  info->last = entries.back().meta.index;
  info->base_offset = entries.front().meta.base_offset;
  info->next_offset = entries.back().meta.next_offset();
  for (const log::Entry& entry : entries) info->max_timestamp = std::max(info->max_timestamp, entry.max_timestamp);
  Bytes stored = Concatenate(entries);
  info->plain_bytes = stored.size();
  if (const auto packed = MayShrink(stored, codec) ? Shrink(stored, codec) : std::nullopt) {
    stored = Bytes::Copy(*packed);
    info->codec = codec;
  }
  info->stored_bytes = stored.size();
  info->crc = Crc32c(stored);
  return stored;
}

Result<std::vector<log::Entry>> DecodeBlock(const Bytes& stored, const BlockInfo& info) {
  if (stored.size() != info.stored_bytes || Crc32c(stored) != info.crc)
    return Error{ErrorCode::kCorrupt, std::format("the block at byte {} fails its checksum", info.position)};
  if (info.codec == records::Codec::kNone) return Split(stored, info);
  const auto plain = records::Decompress(info.codec, stored, info.plain_bytes);
  if (!plain.ok()) return Error{ErrorCode::kCorrupt, plain.error().message};
  return Split(*plain, info);
}

Bytes EncodeBlockIndex(const BlockIndex& index) {
  WireWriter out;
  out.Put(kIndexMagic);
  out.Put(kChunkFormat);
  out.PutCount(index.size());
  for (const BlockInfo& block : index) {
    out.PutVarint(block.last.value);
    out.PutVarint(static_cast<uint64_t>(block.next_offset.value));
    PutTimestamp(out, block.max_timestamp);
    out.PutVarint(block.stored_bytes);
    out.PutVarint(block.plain_bytes);
    out.Put(block.crc);
    out.Put(static_cast<uint8_t>(block.codec));
  }
  return Bytes::Copy(out.bytes());
}

Result<BlockIndex> DecodeBlockIndex(ByteView bytes, const Chunk& chunk) {
  const Error damaged{ErrorCode::kCorrupt, "the block index is not the one that the manifest describes"};
  WireReader in(bytes);
  if (bytes.size() != chunk.index_bytes || Crc32c(bytes) != chunk.index_crc || in.Take<uint32_t>() != kIndexMagic)
    return damaged;
  if (const auto format = in.Take<uint8_t>(); format != kChunkFormat)
    return Error{ErrorCode::kUnsupportedVersion, std::format("the chunk has format {}", format)};
  BlockIndex index(in.TakeCount(SIZE_MAX, kIndexRowBytesMin));
  BlockInfo previous{.first = {}, .last = chunk.first - 1, .base_offset = {}, .next_offset = chunk.base_offset};
  for (BlockInfo& block : index) {
    block.first = previous.last + 1;
    block.last = LogIndex(in.TakeVarint());
    block.base_offset = previous.next_offset;
    block.next_offset = TakeOffset(in);
    block.max_timestamp = TakeTimestamp(in);
    block.position = previous.position + previous.stored_bytes;
    block.stored_bytes = in.TakeVarint();
    block.plain_bytes = in.TakeVarint();
    block.crc = in.Take<uint32_t>();
    block.codec = static_cast<records::Codec>(in.Take<uint8_t>());
    const bool sized =
        0 < block.stored_bytes && block.stored_bytes <= block.plain_bytes && block.plain_bytes < INT32_MAX;
    if (!sized || block.last < block.first || block.next_offset < block.base_offset) return damaged;
    previous = block;
  }
  const bool complete = (chunk.base_offset == kUnknownOffset ||
                         (previous.last == chunk.last && previous.next_offset == chunk.next_offset)) &&
                        previous.position + previous.stored_bytes + chunk.index_bytes == chunk.object_bytes;
  if (!in.done() || !complete) return damaged;
  return index;
}

// The index has no length, so it is searched from the end. Only the true one accounts for all bytes of the object.
Result<Chunk> DescribeChunk(ByteView end, uint64_t object_bytes, LogIndex first) {
  Chunk chunk;
  chunk.first = first;
  chunk.base_offset = kUnknownOffset;
  chunk.object_bytes = object_bytes;
  for (chunk.index_bytes = sizeof kIndexMagic; chunk.index_bytes < end.size(); ++chunk.index_bytes) {
    const ByteView tail = end.last(chunk.index_bytes);
    if (LoadLittle<uint32_t>(tail.data()) != kIndexMagic) continue;
    chunk.index_crc = Crc32c(tail);
    const auto index = DecodeBlockIndex(tail, chunk);
    if (!index.ok() || index->empty()) continue;
    chunk.last = index->back().last;
    return chunk;
  }
  return Error{ErrorCode::kCorrupt, "the chunk has no block index"};
}

Result<std::vector<log::Entry>> DecodeChunk(const Bytes& object, LogIndex first) {
  const auto chunk = DescribeChunk(object, object.size(), first);
  const auto index = chunk.ok() ? DecodeBlockIndex(object.view().last(chunk->index_bytes), *chunk) : chunk.error();
  if (!index.ok()) return index.error();
  std::vector<log::Entry> entries;
  for (const BlockInfo& block : *index) {
    auto more = DecodeBlock(object.Slice(block.position, block.stored_bytes), block);
    if (!more.ok()) return more;
    entries.insert(entries.end(), more->begin(), more->end());
  }
  return entries;
}

}  // namespace chronik::archive
