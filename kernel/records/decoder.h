// SPDX-License-Identifier: Apache-2.0
// Decompresses a batch payload piece by piece.
#pragma once

#include <cstddef>
#include <memory>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"

namespace chronik::records {

class Decoder {
 public:
  // `codec` is not kNone, and `compressed` outlives the decoder. `max_block_bytes` limits a block of snappy, which can
  // only be decompressed whole. Errors, also of Read, as Decompress (compression.h).
  static Result<std::unique_ptr<Decoder>> Open(Codec codec, ByteView compressed, size_t max_block_bytes);
  virtual ~Decoder() = default;

  // Writes the next bytes to `room`, which is not empty, and returns their number. That may be 0 before the end.
  virtual Result<size_t> Read(MutableByteView room) = 0;
  bool ended() const { return ended_; }

 protected:
  bool ended_ = false;
};

Error TooLargeOnceDecompressed(size_t max_bytes);

}  // namespace chronik::records
