// SPDX-License-Identifier: Apache-2.0
// The four codecs of record batches, with a hard cap on what decompression may produce.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"

namespace chronik::records {

// The most that a node holds in memory of one decompressed batch. It streams a larger one (record_scanner.h).
inline constexpr size_t kHeldBytesMax = 64 << 20;
inline constexpr int kGzipWindow = 15 + 16;  // zlib's largest window; +16: gzip wrapper

// Decompresses a whole batch payload. gzip members, lz4 frames and zstd frames may follow one another; snappy may be
// raw or in xerial framing (what Java clients write). Memory grows from a MiB with what is produced, never beyond
// `max_bytes` plus the codec's own window. Errors: kRecordTooLarge if the output would exceed `max_bytes`;
// kInvalidRecord if the stream is malformed, cut short or followed by other bytes. kNone copies.
Result<Bytes> Decompress(Codec codec, ByteView compressed, size_t max_bytes);

// Whether lz4 data is one frame of independent blocks, without a dictionary: Java clients read nothing else.
bool IsOneLz4Frame(ByteView compressed);

enum class SnappyFraming { kXerial, kRaw };

// `level` as Kafka's topic configs have it, for gzip, lz4 and zstd; none: the library's default. kInternal if the
// library fails.
Result<std::vector<uint8_t>> Compress(Codec codec, ByteView plain, SnappyFraming snappy = SnappyFraming::kXerial,
                                      std::optional<int> level = std::nullopt);

}  // namespace chronik::records
