// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/compression.h"

#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "kernel/base/endian.h"
#include "kernel/records/capped_output.h"
#include "kernel/records/decoder.h"
#include "kernel/records/snappy_framing.h"

namespace chronik::records {
namespace {

Error CompressionFailed(Codec codec) {
  return Error{ErrorCode::kInternal, std::string(CodecName(codec)) + " compression failed"};
}

Result<std::vector<uint8_t>> GzipCompress(ByteView plain, int level) {
  z_stream stream{};
  if (deflateInit2(&stream, level, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY) != Z_OK) {
    return CompressionFailed(Codec::kGzip);
  }
  const std::unique_ptr<z_stream, int (*)(z_stream*)> closer(&stream, &deflateEnd);
  std::vector<uint8_t> out(deflateBound(&stream, plain.size()));
  stream.next_in = const_cast<Bytef*>(plain.data());  // zlib reads only
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = out.data();
  stream.avail_out = static_cast<uInt>(out.size());
  if (deflate(&stream, Z_FINISH) != Z_STREAM_END) return CompressionFailed(Codec::kGzip);
  out.resize(stream.total_out);
  return out;
}

Result<std::vector<uint8_t>> Lz4Compress(ByteView plain, int level) {
  LZ4F_preferences_t preferences = LZ4F_INIT_PREFERENCES;
  preferences.compressionLevel = level;
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;  // see IsOneLz4Frame
  std::vector<uint8_t> out(LZ4F_compressFrameBound(plain.size(), &preferences));
  const size_t size = LZ4F_compressFrame(out.data(), out.size(), plain.data(), plain.size(), &preferences);
  if (LZ4F_isError(size) != 0) return CompressionFailed(Codec::kLz4);
  out.resize(size);
  return out;
}

Result<std::vector<uint8_t>> ZstdCompress(ByteView plain, int level) {
  std::vector<uint8_t> out(ZSTD_compressBound(plain.size()));
  const size_t size = ZSTD_compress(out.data(), out.size(), plain.data(), plain.size(), level);
  if (ZSTD_isError(size) != 0) return CompressionFailed(Codec::kZstd);
  out.resize(size);
  return out;
}

}  // namespace

Result<Bytes> Decompress(Codec codec, ByteView compressed, size_t max_bytes) {
  if (codec == Codec::kNone) {
    if (compressed.size() > max_bytes) return TooLargeOnceDecompressed(max_bytes);
    return Bytes::Copy(compressed);
  }
  const auto decoder = Decoder::Open(codec, compressed, max_bytes);
  if (!decoder.ok()) return decoder.error();
  CappedOutput out(compressed.size(), max_bytes);
  while (!(*decoder)->ended()) {
    const Result<size_t> read = (*decoder)->Read(out.Room());
    if (!read.ok()) return read.error();
    out.Use(*read);
    if (out.over()) return TooLargeOnceDecompressed(max_bytes);
  }
  return std::move(out).Take();
}

// https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md
bool IsOneLz4Frame(ByteView compressed) {
  constexpr size_t kHeaderBytes = 7;  // without the content's size
  if (compressed.size() < kHeaderBytes || LoadLittle<uint32_t>(compressed.data()) != 0x184D2204) return false;
  const uint8_t flags = compressed[4];
  if ((flags & 0x23) != 0x20) return false;  // independent blocks; a reserved bit; a dictionary
  const size_t block_checksum = (flags & 0x10) != 0 ? 4 : 0;
  const size_t content_checksum = (flags & 0x04) != 0 ? 4 : 0;
  size_t at = kHeaderBytes + ((flags & 0x08) != 0 ? 8 : 0);
  while (at + 4 <= compressed.size()) {
    const auto block = LoadLittle<uint32_t>(compressed.data() + at);
    at += 4;
    if (block == 0) return at + content_checksum == compressed.size();
    const uint32_t size = block & 0x7fffffff;  // the highest bit: it is not compressed
    if (size == 0) return false;               // Java takes that for the end, too
    at += size + block_checksum;
  }
  return false;
}

Result<std::vector<uint8_t>> Compress(Codec codec, ByteView plain, SnappyFraming snappy, std::optional<int> level) {
  if (plain.size() > static_cast<size_t>(std::numeric_limits<int32_t>::max())) return CompressionFailed(codec);
  switch (codec) {
    case Codec::kNone: return std::vector<uint8_t>(plain.begin(), plain.end());
    case Codec::kGzip: return GzipCompress(plain, level.value_or(Z_DEFAULT_COMPRESSION));
    case Codec::kSnappy: return snappy == SnappyFraming::kRaw ? SnappyCompressRaw(plain) : SnappyCompressXerial(plain);
    case Codec::kLz4: return Lz4Compress(plain, level.value_or(0));
    case Codec::kZstd: return ZstdCompress(plain, level.value_or(ZSTD_CLEVEL_DEFAULT));
  }
  return Error{ErrorCode::kUnsupportedCompression, "unknown compression codec"};
}

}  // namespace chronik::records
