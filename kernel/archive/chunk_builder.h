// SPDX-License-Identifier: Apache-2.0
// Turns entries into the bytes of a chunk, one block at a time.
#pragma once

#include <span>

#include "kernel/archive/block.h"

namespace chronik::archive {

class ChunkBuilder {
 public:
  ChunkBuilder(records::Codec codec, Term uploaded_in, uint64_t nonce);

  // Both return the next bytes of the object. `entries` follow those of the call before.
  Bytes AddBlock(std::span<const log::Entry> entries);
  Bytes Finish();

  // Complete after Finish.
  const Chunk& chunk() const { return chunk_; }
  uint32_t object_crc() const { return object_crc_; }

 private:
  Bytes Emit(Bytes bytes);

  const records::Codec codec_;
  Chunk chunk_;
  BlockIndex index_;
  uint32_t object_crc_ = 0;
};

}  // namespace chronik::archive
