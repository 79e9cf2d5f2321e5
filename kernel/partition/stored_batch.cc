// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/stored_batch.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "kernel/records/batch.h"
#include "kernel/records/recompress.h"

namespace chronik::partition {
namespace {

using metadata::CompressionType;
using records::Codec;

Codec CodecOf(const metadata::TopicSettings& settings, Codec sent) {
  switch (settings.compression) {
    case CompressionType::kProducer: return sent;
    case CompressionType::kUncompressed: return Codec::kNone;
    case CompressionType::kGzip: return Codec::kGzip;
    case CompressionType::kSnappy: return Codec::kSnappy;
    case CompressionType::kLz4: return Codec::kLz4;
    case CompressionType::kZstd: return Codec::kZstd;
  }
  return sent;
}

std::optional<int> LevelOf(const metadata::TopicSettings& settings, Codec codec) {
  switch (codec) {
    case Codec::kNone:
    case Codec::kSnappy: return std::nullopt;
    case Codec::kGzip: return settings.gzip_level;
    case Codec::kLz4: return settings.lz4_level;
    case Codec::kZstd: return settings.zstd_level;
  }
  return std::nullopt;
}

}  // namespace

Result<Bytes> AsStored(Bytes batch, const metadata::TopicSettings& settings) {
  const auto view = records::BatchView::Parse(batch);
  if (!view.ok()) return view.error();
  const Codec codec = CodecOf(settings, view->codec());
  if (codec == view->codec()) return batch;
  const size_t max_bytes = std::max(records::kHeldBytesMax, static_cast<size_t>(settings.max_message_bytes));
  auto stored = records::Recompress(*view, codec, LevelOf(settings, codec), max_bytes);
  if (stored.ok() && stored->size() > static_cast<size_t>(settings.max_message_bytes)) {
    return Error{ErrorCode::kRecordTooLarge, "record batch of " + std::to_string(stored->size()) +
                                                 " bytes as compression.type stores it, max.message.bytes is " +
                                                 std::to_string(settings.max_message_bytes)};
  }
  return stored;
}

}  // namespace chronik::partition
