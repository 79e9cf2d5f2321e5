// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/torn_write.h"

#include <algorithm>

#include "plugins/log_wal/mutation.h"

namespace chronik_log_wal {
namespace {

WriteState TornIf(bool is_explained) {
  if (CHRONIK_MUTANT(damage_passes_for_a_torn_write)) return WriteState::kTorn;
  return is_explained && !CHRONIK_MUTANT(torn_write_passes_for_damage) ? WriteState::kTorn : WriteState::kDamaged;
}

// Whether some sector has only zeros of `bytes`, which lie at `position` in their file.
bool HasBlankSector(std::span<const uint8_t> bytes, uint64_t position) {
  while (!bytes.empty()) {
    const size_t size = std::min<size_t>(bytes.size(), kSectorBytes - (position % kSectorBytes));
    if (std::ranges::all_of(bytes.first(size), [](uint8_t byte) { return byte == 0; })) return true;
    bytes = bytes.subspan(size);
    position += size;
  }
  return false;
}

// Whether a sector with bytes [begin, end) of the body may be old. That of the header is not, as the header is valid.
bool MayLackSector(const FileHeader& file, const Buffer& body, size_t begin, size_t end) {
  const size_t first = std::max((kFrameHeaderBytes + begin) / kSectorBytes, size_t{1}) * kSectorBytes;
  const size_t last = (kFrameHeaderBytes + end + kSectorBytes - 1) / kSectorBytes * kSectorBytes;
  if (first >= last) return false;
  const size_t size = std::min(last, kFrameHeaderBytes + body.size()) - first;
  return file.is_recycled || HasBlankSector({body.data() + first - kFrameHeaderBytes, size}, first);
}

}  // namespace

WriteState JudgeHeader(const FileHeader& file, std::span<const uint8_t> sector) {
  return TornIf(file.is_recycled ? !IsDamagedFrameHeader(sector.data(), file.file_id) : HasBlankSector(sector, 0));
}

WriteState JudgeBody(const FileHeader& file, const FrameHeader& header, const Buffer& body) {
  const BodyLayout layout = ParseFrameBody(header, body);
  if (!layout.Matches(header)) return TornIf(MayLackSector(file, body, 0, body.size()));
  return TornIf(std::ranges::all_of(layout.payloads, [&](const BodyLayout::Payload& payload) {
    return Crc32c(body.data() + payload.position, payload.size) == payload.crc ||
           MayLackSector(file, body, payload.position, payload.position + payload.size);
  }));
}

WriteState JudgePayload(std::span<const uint8_t> payload, uint64_t position) {
  return TornIf(HasBlankSector(payload, position));
}

}  // namespace chronik_log_wal
