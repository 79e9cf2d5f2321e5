// SPDX-License-Identifier: Apache-2.0
// Goal: a frame that is split into pieces is assembled whole or not at all. Method: pieces are passed on, left out and
// forged.
#include "kernel/cluster/pieces.h"

#include <gtest/gtest.h>

#include <string>

#include "kernel/base/endian.h"

namespace chronik::cluster {
namespace {

ByteChain ChainOfSizes(const std::vector<size_t>& sizes) {
  ByteChain frame;
  for (const size_t size : sizes) {
    std::string part(size, '\0');
    for (size_t i = 0; i < size; ++i) part[i] = static_cast<char>((frame.size() + i) % 251);
    frame.Append(Bytes::Copy(part));
  }
  return frame;
}

// The frames that the pieces complete.
std::vector<Bytes> AssembleAll(PieceAssembler& assembler, const std::vector<ByteChain>& pieces) {
  std::vector<Bytes> frames;
  for (const ByteChain& piece : pieces) {
    EXPECT_TRUE(IsPiece(piece.Flatten()));
    const Result<Bytes> frame = assembler.Add(piece.Flatten());
    EXPECT_TRUE(frame.ok());
    if (frame.ok() && !frame->empty()) frames.push_back(*frame);
  }
  return frames;
}

TEST(Pieces, GiveTheFrameBackWhereverItsPartsEnd) {
  constexpr size_t kPiece = kPiecePayloadBytes;
  PieceAssembler assembler;
  for (const std::vector<size_t>& sizes : std::vector<std::vector<size_t>>{
           {1}, {kPiece}, {kPiece + 1}, {kPiece - 1, 1, kPiece}, {30, 3 * kPiece, 7, kPiece / 2}}) {
    const ByteChain frame = ChainOfSizes(sizes);
    const std::vector<ByteChain> pieces = SplitIntoPieces(frame);
    EXPECT_EQ(pieces.size(), (frame.size() + kPiece - 1) / kPiece);
    EXPECT_TRUE(AssembleAll(assembler, pieces) == std::vector{frame.Flatten()});
  }
}

TEST(Pieces, AFrameWithAMissingPieceIsDroppedAndTheNextOneArrives) {
  const ByteChain frame = ChainOfSizes({3 * kPiecePayloadBytes});
  for (ptrdiff_t missing = 0; missing < 3; ++missing) {
    PieceAssembler assembler;
    std::vector<ByteChain> pieces = SplitIntoPieces(frame);
    pieces.erase(pieces.begin() + missing);
    EXPECT_TRUE(AssembleAll(assembler, pieces).empty());
    EXPECT_TRUE(AssembleAll(assembler, SplitIntoPieces(frame)) == std::vector{frame.Flatten()});
  }
}

TEST(Pieces, APieceThatDoesNotFitItsFrameIsRefused) {
  const Bytes sound = SplitIntoPieces(ChainOfSizes({100})).front().Flatten();
  for (const auto& [frame_bytes, position] :
       std::vector<std::pair<uint64_t, uint64_t>>{{99, 0}, {100, 1}, {100, UINT64_MAX}, {kWholeFrameBytesMax + 1, 0}}) {
    Bytes forged = Bytes::Copy(sound.view());
    StoreLittle(forged.unsafe_mutable_data() + 2, frame_bytes);
    StoreLittle(forged.unsafe_mutable_data() + 10, position);
    EXPECT_FALSE(PieceAssembler().Add(forged).ok()) << frame_bytes << " " << position;
  }
  EXPECT_FALSE(PieceAssembler().Add(sound.view().first(10)).ok());
}

}  // namespace
}  // namespace chronik::cluster
