// SPDX-License-Identifier: Apache-2.0
#include "kernel/cluster/pieces.h"

#include <algorithm>
#include <cstring>
#include <format>
#include <string>
#include <utility>

#include "kernel/base/wire.h"
#include "kernel/cluster/message_wire.h"

namespace chronik::cluster {
namespace {

ByteChain BeginPiece(uint64_t frame_bytes, uint64_t position) {
  WireWriter header;
  header.Put(kPiecesVersion);
  header.Put(static_cast<uint8_t>(FrameKind::kPiece));
  header.Put(frame_bytes);
  header.Put(position);
  ByteChain piece;
  piece.Append(Bytes::Copy(header.bytes()));
  return piece;
}

}  // namespace

std::vector<ByteChain> SplitIntoPieces(const ByteChain& frame) {
  std::vector<ByteChain> pieces;
  size_t position = 0;
  for (const Bytes& part : frame.parts()) {
    for (size_t taken = 0; taken < part.size();) {
      const size_t in_piece = position % kPiecePayloadBytes;
      if (in_piece == 0) pieces.push_back(BeginPiece(frame.size(), position));
      const size_t bytes = std::min(part.size() - taken, kPiecePayloadBytes - in_piece);
      pieces.back().Append(part.Slice(taken, bytes));
      taken += bytes;
      position += bytes;
    }
  }
  return pieces;
}

bool IsPiece(ByteView frame) {
  return frame.size() >= 2 && frame[0] == kPiecesVersion && frame[1] == static_cast<uint8_t>(FrameKind::kPiece);
}

Result<Bytes> PieceAssembler::Add(ByteView piece) {
  WireReader in(piece);
  in.Take<uint16_t>();
  const auto frame_bytes = in.Take<uint64_t>();
  const auto position = in.Take<uint64_t>();
  const ByteView payload = in.TakeRaw(in.left());
  if (!in.ok() || payload.empty() || frame_bytes > kWholeFrameBytesMax || position > frame_bytes ||
      payload.size() > frame_bytes - position) {
    return Error{ErrorCode::kCorrupt, std::format("a piece of {} bytes at position {} of a frame of {}", payload.size(),
                                                  position, frame_bytes)};
  }
  if (position == 0) {
    uint8_t* ignored = nullptr;
    frame_ = Bytes::Allocate(frame_bytes, &ignored);
    filled_ = 0;
  }
  if (frame_bytes != frame_.size() || position != filled_) {
    frame_ = Bytes();
    return Bytes();
  }
  std::memcpy(frame_.unsafe_mutable_data() + filled_, payload.data(), payload.size());
  filled_ += payload.size();
  return filled_ == frame_.size() ? std::exchange(frame_, Bytes()) : Bytes();
}

}  // namespace chronik::cluster
