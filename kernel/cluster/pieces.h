// SPDX-License-Identifier: Apache-2.0
// A frame that is too large for the transport travels in pieces, to peers whose hello offers version 2.
//
// Piece: u8 version (2), u8 kind, u64 size of the whole frame, u64 position of this piece in it, payload. The pieces of
// a frame are consecutive in their lane, so a receiver assembles one frame per peer and lane at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"

namespace chronik::cluster {

inline constexpr uint8_t kPiecesVersion = 2;
inline constexpr size_t kPiecePayloadBytes = 1 << 20;  // every transport carries 2 MiB
inline constexpr size_t kWholeFrameBytesMax = (size_t{1} << 30) + kPiecePayloadBytes;

// The pieces share the frame's memory.
std::vector<ByteChain> SplitIntoPieces(const ByteChain& frame);
bool IsPiece(ByteView frame);

class PieceAssembler {
 public:
  // Returns the whole frame after its last piece, and empty bytes before. A frame with a missing piece is dropped, as
  // the network might drop it. kCorrupt: the piece is malformed.
  Result<Bytes> Add(ByteView piece);

 private:
  Bytes frame_;
  size_t filled_ = 0;
};

}  // namespace chronik::cluster
