// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/encoder.h"

#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <format>
#include <memory>
#include <string>
#include <utility>

#include "kernel/records/compression.h"
#include "kernel/records/snappy_framing.h"

namespace chronik::records {
namespace {

using Output = std::vector<uint8_t>;
using Stream = UniqueFunction<bool(ByteView plain, bool last, Output& out)>;

constexpr size_t kStreamedBytes = 1 << 20;  // the input of one step
constexpr size_t kOutputStepBytes = 64 << 10;

MutableByteView Extend(Output& out, size_t bytes) {
  out.resize(out.size() + bytes);
  return MutableByteView(out).last(bytes);
}

Stream GzipStream(int level) {
  const std::shared_ptr<z_stream> stream(new z_stream{}, [](z_stream* ended) {
    deflateEnd(ended);
    delete ended;
  });
  if (deflateInit2(stream.get(), level, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY) != Z_OK) return nullptr;
  return [stream](ByteView plain, bool last, Output& out) {
    stream->next_in = const_cast<Bytef*>(plain.data());  // zlib reads only
    stream->avail_in = static_cast<uInt>(plain.size());
    for (;;) {
      stream->next_out = Extend(out, kOutputStepBytes).data();
      stream->avail_out = kOutputStepBytes;
      const int result = deflate(stream.get(), last ? Z_FINISH : Z_NO_FLUSH);
      out.resize(out.size() - stream->avail_out);
      if (result == Z_STREAM_ERROR) return false;
      if (last ? result == Z_STREAM_END : stream->avail_in == 0) return true;
    }
  };
}

Stream Lz4Stream(int level) {
  LZ4F_cctx* raw = nullptr;
  if (LZ4F_isError(LZ4F_createCompressionContext(&raw, LZ4F_VERSION)) != 0) return nullptr;
  const std::shared_ptr<LZ4F_cctx> context(raw, &LZ4F_freeCompressionContext);
  LZ4F_preferences_t preferences = LZ4F_INIT_PREFERENCES;
  preferences.compressionLevel = level;
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;  // see IsOneLz4Frame
  return [context, preferences](ByteView plain, bool last, Output& out) {
    const bool first = out.empty();
    MutableByteView room = Extend(out, LZ4F_HEADER_SIZE_MAX + LZ4F_compressBound(plain.size(), &preferences));
    const auto wrote = [&room](size_t result) {
      if (LZ4F_isError(result) == 0) room = room.subspan(result);
      return LZ4F_isError(result) == 0;
    };
    const bool written =
        (!first || wrote(LZ4F_compressBegin(context.get(), room.data(), room.size(), &preferences))) &&
        wrote(LZ4F_compressUpdate(context.get(), room.data(), room.size(), plain.data(), plain.size(), nullptr)) &&
        (!last || wrote(LZ4F_compressEnd(context.get(), room.data(), room.size(), nullptr)));
    out.resize(out.size() - room.size());
    return written;
  };
}

Stream ZstdStream(int level) {
  const std::shared_ptr<ZSTD_CCtx> context(ZSTD_createCCtx(), &ZSTD_freeCCtx);
  if (!context || ZSTD_isError(ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, level)) != 0)
    return nullptr;
  return [context](ByteView plain, bool last, Output& out) {
    ZSTD_inBuffer input{plain.data(), plain.size(), 0};
    for (;;) {
      ZSTD_outBuffer output{Extend(out, kOutputStepBytes).data(), kOutputStepBytes, 0};
      const size_t left = ZSTD_compressStream2(context.get(), &output, &input, last ? ZSTD_e_end : ZSTD_e_continue);
      out.resize(out.size() - (output.size - output.pos));
      if (ZSTD_isError(left) != 0) return false;
      if (last ? left == 0 : input.pos == input.size) return true;
    }
  };
}

// Returns null if the library does not start.
Stream OpenStream(Codec codec, std::optional<int> level) {
  switch (codec) {
    case Codec::kGzip: return GzipStream(level.value_or(Z_DEFAULT_COMPRESSION));
    case Codec::kLz4: return Lz4Stream(level.value_or(0));
    case Codec::kZstd: return ZstdStream(level.value_or(ZSTD_CLEVEL_DEFAULT));
    case Codec::kSnappy:
      return [](ByteView plain, bool /*last*/, Output& out) {
        AppendSnappyXerial(plain, out);
        return true;
      };
    case Codec::kNone: break;
  }
  return [](ByteView plain, bool /*last*/, Output& out) {
    out.insert(out.end(), plain.begin(), plain.end());
    return true;
  };
}

}  // namespace

Status Encoder::Write(ByteView plain) {
  while (!plain.empty()) {
    const size_t room = (stream_ ? kStreamedBytes : kHeldBytesMax) - plain_.size();
    const ByteView piece = plain.first(std::min(room, plain.size()));
    plain_.insert(plain_.end(), piece.begin(), piece.end());
    plain = plain.subspan(piece.size());
    if (!plain.empty()) CHRONIK_RETURN_IF_ERROR(Flush(false));
  }
  return {};
}

Result<std::vector<uint8_t>> Encoder::Finish() && {
  CHRONIK_RETURN_IF_ERROR(Flush(true));
  return std::move(out_);
}

Status Encoder::Flush(bool last) {
  if (last && !stream_) {
    auto whole = Compress(codec_, plain_, SnappyFraming::kXerial, level_);
    if (!whole.ok()) return whole.error();
    out_ = *std::move(whole);
  } else {
    if (!stream_) stream_ = OpenStream(codec_, level_);
    if (!stream_ || !stream_(plain_, last, out_))
      return Error{ErrorCode::kInternal, std::string(CodecName(codec_)) + " compression failed"};
  }
  plain_.clear();
  if (out_.size() <= max_bytes_) return {};
  return Error{ErrorCode::kRecordTooLarge,
               std::format("a record batch of more than {} bytes with the codec {}", max_bytes_, CodecName(codec_))};
}

}  // namespace chronik::records
