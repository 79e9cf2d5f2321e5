// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/send_pieces.h"

#include <algorithm>
#include <utility>

namespace chronik::server {
namespace {

bool Continues(const SendPiece& piece, const std::optional<FileLocation>& next) {
  if (!piece.file) return !next;
  return next == FileLocation{piece.file->fd, piece.file->position + piece.size};
}

void AppendPiece(std::vector<SendPiece>& pieces, SendPiece piece) {
  if (piece.size == 0) return;
  if (piece.size < kSendfileBytesMin) piece.file.reset();
  if (pieces.empty() || pieces.back().file || piece.file) return pieces.push_back(std::move(piece));
  pieces.back().parts.insert(pieces.back().parts.end(), piece.parts.begin(), piece.parts.end());
  pieces.back().size += piece.size;
}

}  // namespace

std::vector<SendPiece> SplitForSending(const ByteChain& response, size_t sent, bool from_files) {
  std::vector<SendPiece> pieces;
  SendPiece piece;
  for (const Bytes& part : response.parts()) {
    const size_t skipped = std::min(sent, part.size());
    sent -= skipped;
    if (skipped == part.size()) continue;
    std::optional<FileLocation> file = from_files ? LocationOf(part) : std::nullopt;
    if (file) file->position += skipped;
    if (!Continues(piece, file)) AppendPiece(pieces, std::exchange(piece, {.parts = {}, .size = 0, .file = file}));
    piece.parts.emplace_back(part.data() + skipped, part.size() - skipped);
    piece.size += part.size() - skipped;
  }
  AppendPiece(pieces, std::move(piece));
  return pieces;
}

}  // namespace chronik::server
