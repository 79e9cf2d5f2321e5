// SPDX-License-Identifier: Apache-2.0
// Describes a chunk: an immutable object in the sink that holds consecutive committed entries of one partition.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/base/ids.h"
#include "kernel/base/wire.h"

namespace chronik::archive {

struct Chunk {
  LogIndex first;
  LogIndex last;
  Term first_term;
  Term last_term;
  Offset base_offset;
  Offset next_offset;
  int64_t max_timestamp = -1;
  uint64_t log_bytes = 0;  // of the entries' bodies
  uint64_t object_bytes = 0;
  // The block index ends the object. Its checksum covers the checksums of the blocks, and so identifies the content.
  uint32_t index_bytes = 0;
  uint32_t index_crc = 0;
  Term uploaded_in;
  uint64_t nonce = 0;          // makes the key unique
  bool transactional = false;  // it has transactional batches or markers
  bool verified = false;       // it was read back in full, so replicas may drop their copies
  // The topic was compacted at its upload. Local logs may then lack tombstones whose values this chunk or an earlier
  // one still has, so no reader may begin in those chunks and continue in a log.
  bool compactable = false;
  std::string origin;           // the cluster that owns the object, after a restore; empty: this cluster
  uint64_t internal_bytes = 0;  // the part of log_bytes that is not record batches; 0 before cluster version 4
  friend bool operator==(const Chunk&, const Chunk&) = default;
};

// The key of a merged chunk has to tell that, because such a chunk can reach from before a fork into one branch.
inline constexpr uint64_t kMergedNonceBits = uint64_t{0xffff} << 48;
inline bool IsMerged(uint64_t nonce) { return nonce >= kMergedNonceBits; }

void PutChunk(WireWriter& out, const Chunk& chunk);
// Fails `in` if the description contradicts itself.
Chunk TakeChunk(WireReader& in);

// Timestamps are -1 or more.
void PutTimestamp(WireWriter& out, int64_t timestamp);
int64_t TakeTimestamp(WireReader& in);
// Fails `in` if the offset is out of range.
Offset TakeOffset(WireReader& in);

}  // namespace chronik::archive
