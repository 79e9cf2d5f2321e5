// SPDX-License-Identifier: Apache-2.0
#include "plugins/log_wal/frame_salvage.h"

#include <algorithm>
#include <utility>

#include "plugins/log_wal/flipped_bit.h"

namespace chronik_log_wal {
namespace {

uint32_t ChecksumOf(const Buffer& body, const BodyLayout::Payload& payload) {
  return Crc32c(body.data() + payload.position, payload.size);
}

bool HasSoundPayloads(const Buffer& body, const BodyLayout& layout) {
  return std::ranges::all_of(layout.payloads, [&](const auto& p) { return ChecksumOf(body, p) == p.crc; });
}

// The bit of the body that `meta_crc` points to. That checksum leaves the payloads out.
std::optional<Bit> FlippedBitOfMeta(const FrameHeader& header, const BodyLayout& layout) {
  size_t meta_bytes = header.body_bytes;
  for (const BodyLayout::Payload& payload : layout.payloads) meta_bytes -= payload.size;
  std::optional<Bit> bit = FindFlippedBit(meta_bytes, layout.meta_crc, header.meta_crc);
  if (!bit) return std::nullopt;
  for (const BodyLayout::Payload& payload : layout.payloads) {
    if (payload.position <= bit->byte) bit->byte += payload.size;
  }
  return bit;
}

// A wrong type, flag, count or size shifts all that follows, so the checksum cannot point to it. But the parser soon
// fails then, or finds a wrong payload: the word is among the last that it has read by that time.
std::vector<size_t> SuspectWords(const Buffer& body, const BodyLayout& layout) {
  constexpr size_t kWordsMax = 12;
  const auto wrong = std::ranges::find_if(layout.payloads, [&](const auto& p) { return ChecksumOf(body, p) != p.crc; });
  std::vector<size_t> words = layout.shape_words;
  if (wrong != layout.payloads.end()) std::erase_if(words, [&](size_t word) { return word >= wrong->position; });
  words.erase(words.begin(), words.end() - static_cast<ptrdiff_t>(std::min(words.size(), kWordsMax)));
  const auto number = static_cast<size_t>(wrong - layout.payloads.begin());
  if (number < layout.size_words.size()) words.push_back(layout.size_words[number]);
  return words;
}

// Flips one of the bits that may be wrong, if that makes every checksum of the body hold.
bool CorrectMeta(const FrameHeader& header, Buffer& body, const BodyLayout& layout) {
  std::vector<Bit> suspects;
  if (const auto bit = layout.is_complete ? FlippedBitOfMeta(header, layout) : std::nullopt) suspects.push_back(*bit);
  for (const size_t word : SuspectWords(body, layout)) {
    for (size_t bit = 0; bit < 32 && word + bit / 8 < body.size(); ++bit)
      suspects.push_back({word + bit / 8, static_cast<uint8_t>(1U << bit % 8)});
  }
  for (const Bit& bit : suspects) {
    body.writable()[bit.byte] ^= bit.mask;
    const BodyLayout changed = ParseFrameBody(header, body);
    if (changed.Matches(header) && HasSoundPayloads(body, changed)) return true;
    body.writable()[bit.byte] ^= bit.mask;
  }
  return false;
}

// Returns whether the payload stays damaged.
bool SalvagePayload(Buffer& body, const BodyLayout::Payload& payload, Salvage* salvage) {
  const uint32_t found = ChecksumOf(body, payload);
  if (found == payload.crc) return false;
  const std::optional<Bit> bit = FindFlippedBit(payload.size, found, payload.crc);
  if (bit && payload.size <= kCorrectedPayloadBytesMax) {
    body.writable()[payload.position + bit->byte] ^= bit->mask;
    ++salvage->corrected_bits;
    return false;
  }
  ++salvage->damaged_payloads;
  salvage->may_be_torn |=
      !bit || TearExplains({body.data(), body.size()}, kFrameHeaderBytes, payload.position + bit->byte);
  return true;
}

}  // namespace

std::optional<Salvage> SalvageFrameBody(const FrameHeader& header, Buffer& body) {
  Salvage salvage;
  BodyLayout layout = ParseFrameBody(header, body);
  if (!layout.Matches(header)) {
    if (!CorrectMeta(header, body, layout)) return std::nullopt;
    ++salvage.corrected_bits;
    layout = ParseFrameBody(header, body);
  }
  auto payload = layout.payloads.begin();
  for (Record& record : layout.records) {
    if (record.type == RecordType::kCheckpoint) record.blob_is_damaged = SalvagePayload(body, *payload++, &salvage);
    if (record.type != RecordType::kAppend) continue;
    for (Entry& entry : record.entries) entry.is_damaged = SalvagePayload(body, *payload++, &salvage);
  }
  salvage.records = std::move(layout.records);
  return salvage;
}

}  // namespace chronik_log_wal
