// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/recompress.h"

#include <algorithm>
#include <cstring>
#include <limits>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/records/encoder.h"
#include "kernel/records/payload_reader.h"
#include "kernel/records/validate.h"

namespace chronik::records {
namespace {

// The highest levels that take some 50 ms for so many bytes of text.
struct Levels {
  size_t bytes;
  int gzip;
  int lz4;
  int zstd;
};
constexpr Levels kQuickLevels[] = {
    {64 << 10, 9, 17, 22}, {192 << 10, 9, 17, 15}, {448 << 10, 7, 9, 12}, {1100 << 10, 7, 9, 8}, {4 << 20, 1, 3, 3},
};
constexpr Levels kQuickest{0, 1, 1, 1};

std::optional<int> QuickLevel(Codec codec, std::optional<int> level, size_t bytes) {
  if (!level) return level;
  const auto* const fits = std::ranges::find_if(kQuickLevels, [bytes](const Levels& l) { return bytes <= l.bytes; });
  const Levels& highest = fits == std::end(kQuickLevels) ? kQuickest : *fits;
  return std::min(*level, codec == Codec::kGzip ? highest.gzip : codec == Codec::kLz4 ? highest.lz4 : highest.zstd);
}

Result<std::vector<uint8_t>> Reencode(BatchView batch, Codec codec, std::optional<int> level, size_t max_bytes) {
  auto plain = PayloadReader::Open(batch, kStoredDecompressedBytesMax);
  if (!plain.ok()) return plain.error();
  CHRONIK_RETURN_IF_ERROR(plain->Fill(std::rbegin(kQuickLevels)->bytes + 1));
  Encoder encoder(codec, QuickLevel(codec, level, plain->window().size()), max_bytes);
  while (!plain->window().empty()) {
    CHRONIK_RETURN_IF_ERROR(encoder.Write(plain->window()));
    plain->Consume(plain->window().size());
    CHRONIK_RETURN_IF_ERROR(plain->Fill(1));
  }
  return std::move(encoder).Finish();
}

}  // namespace

Result<Bytes> Recompress(BatchView batch, Codec codec, std::optional<int> level, size_t max_bytes) {
  const auto payload = Reencode(batch, codec, level, max_bytes);
  if (!payload.ok()) return payload.error();
  if (payload->size() > std::numeric_limits<int32_t>::max() - kBatchHeaderBytes)
    return Error{ErrorCode::kRecordTooLarge, "too large for a batch once its codec is changed"};
  uint8_t* out = nullptr;
  Bytes changed = Bytes::Allocate(kBatchHeaderBytes + payload->size(), &out);
  std::memcpy(out, batch.bytes().data(), kBatchHeaderBytes);
  std::memcpy(out + kBatchHeaderBytes, payload->data(), payload->size());
  StoreBig<int32_t>(out + kBatchLengthAt, static_cast<int32_t>(changed.size() - kBatchLengthOverhead));
  const auto attributes = static_cast<uint16_t>((batch.attributes() & ~kCodecMask) | static_cast<uint16_t>(codec));
  StoreBig<uint16_t>(out + kAttributesAt, attributes);
  StoreBig<uint32_t>(out + kCrcAt, Crc32c(changed.view().subspan(kAttributesAt)));
  return changed;
}

}  // namespace chronik::records
