// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/chunk.h"

namespace chronik::archive {
namespace {

constexpr uint8_t kTransactionalFlag = 1;
constexpr uint8_t kVerifiedFlag = 2;
constexpr uint8_t kCompactableFlag = 4;
constexpr uint8_t kInternalBytesFlag = 8;
constexpr size_t kOriginBytesMax = 255;

}  // namespace

void PutTimestamp(WireWriter& out, int64_t timestamp) { out.PutVarint(static_cast<uint64_t>(timestamp) + 1); }
int64_t TakeTimestamp(WireReader& in) { return static_cast<int64_t>(in.TakeVarint() - 1); }

Offset TakeOffset(WireReader& in) {
  const uint64_t offset = in.TakeVarint();
  if (offset <= INT64_MAX / 2) return Offset(static_cast<int64_t>(offset));
  in.Fail();
  return {};
}

void PutChunk(WireWriter& out, const Chunk& chunk) {
  for (const uint64_t number : {chunk.first.value, chunk.last.value, chunk.first_term.value, chunk.last_term.value,
                                chunk.uploaded_in.value, chunk.log_bytes, chunk.object_bytes})
    out.PutVarint(number);
  out.PutVarint(static_cast<uint64_t>(chunk.base_offset.value));
  out.PutVarint(static_cast<uint64_t>(chunk.next_offset.value));
  PutTimestamp(out, chunk.max_timestamp);
  out.Put(chunk.index_bytes);
  out.Put(chunk.index_crc);
  out.Put(chunk.nonce);
  out.Put(static_cast<uint8_t>((chunk.transactional ? kTransactionalFlag : 0) | (chunk.verified ? kVerifiedFlag : 0) |
                               (chunk.compactable ? kCompactableFlag : 0) |
                               (chunk.internal_bytes > 0 ? kInternalBytesFlag : 0)));
  out.Put(chunk.origin);
  if (chunk.internal_bytes > 0) out.PutVarint(chunk.internal_bytes);
}

Chunk TakeChunk(WireReader& in) {
  Chunk chunk;
  for (uint64_t* number : {&chunk.first.value, &chunk.last.value, &chunk.first_term.value, &chunk.last_term.value,
                           &chunk.uploaded_in.value, &chunk.log_bytes, &chunk.object_bytes})
    *number = in.TakeVarint();
  chunk.base_offset = TakeOffset(in);
  chunk.next_offset = TakeOffset(in);
  chunk.max_timestamp = TakeTimestamp(in);
  chunk.index_bytes = in.Take<uint32_t>();
  chunk.index_crc = in.Take<uint32_t>();
  chunk.nonce = in.Take<uint64_t>();
  const auto flags = in.Take<uint8_t>();
  chunk.transactional = (flags & kTransactionalFlag) != 0;
  chunk.verified = (flags & kVerifiedFlag) != 0;
  chunk.compactable = (flags & kCompactableFlag) != 0;
  chunk.origin = in.TakeString(kOriginBytesMax);
  if ((flags & kInternalBytesFlag) != 0) chunk.internal_bytes = in.TakeVarint();
  if (chunk.internal_bytes > chunk.log_bytes) in.Fail();
  const bool ordered = LogIndex{} < chunk.first && chunk.first <= chunk.last && chunk.last.value < INT64_MAX &&
                       chunk.first_term <= chunk.last_term && chunk.base_offset <= chunk.next_offset;
  if (!ordered || chunk.index_bytes == 0 || chunk.index_bytes >= chunk.object_bytes) in.Fail();
  return chunk;
}

}  // namespace chronik::archive
