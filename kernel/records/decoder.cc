// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/decoder.h"

#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <format>
#include <limits>
#include <string>

#include "kernel/records/compression.h"
#include "kernel/records/snappy_framing.h"

namespace chronik::records {
namespace {

Error MalformedData(Codec codec) {
  return Error{ErrorCode::kInvalidRecord, "malformed " + std::string(CodecName(codec)) + " data"};
}

class GzipDecoder final : public Decoder {
 public:
  ~GzipDecoder() override { inflateEnd(&stream_); }

  bool Start(ByteView in) {
    if (inflateInit2(&stream_, kGzipWindow) != Z_OK) return false;
    stream_.next_in = const_cast<Bytef*>(in.data());  // zlib reads only
    stream_.avail_in = static_cast<uInt>(in.size());
    return true;
  }

  Result<size_t> Read(MutableByteView room) override {
    const auto offered = static_cast<uInt>(std::min<size_t>(room.size(), std::numeric_limits<uInt>::max()));
    stream_.next_out = room.data();
    stream_.avail_out = offered;
    int result = inflate(&stream_, Z_NO_FLUSH);
    if (result == Z_STREAM_END) {
      ended_ = stream_.avail_in == 0;
      result = ended_ ? Z_OK : inflateReset(&stream_);
    }
    // Room was offered, so no progress (Z_BUF_ERROR) means that the input ended too early.
    if (result != Z_OK) return MalformedData(Codec::kGzip);
    return size_t{offered - stream_.avail_out};
  }

 private:
  z_stream stream_{};
};

class Lz4Decoder final : public Decoder {
 public:
  ~Lz4Decoder() override { LZ4F_freeDecompressionContext(context_); }

  bool Start(ByteView in) {
    in_ = in;
    return LZ4F_isError(LZ4F_createDecompressionContext(&context_, LZ4F_VERSION)) == 0;
  }

  Result<size_t> Read(MutableByteView room) override {
    size_t produced = room.size();
    size_t consumed = in_.size();
    const size_t hint = LZ4F_decompress(context_, room.data(), &produced, in_.data(), &consumed, nullptr);
    if (LZ4F_isError(hint) != 0) return MalformedData(Codec::kLz4);
    in_ = in_.subspan(consumed);
    ended_ = in_.empty() && hint == 0;
    if (!ended_ && produced == 0 && consumed == 0) return MalformedData(Codec::kLz4);  // cut short
    return produced;
  }

 private:
  LZ4F_dctx* context_ = nullptr;
  ByteView in_;
};

class ZstdDecoder final : public Decoder {
 public:
  ~ZstdDecoder() override { ZSTD_freeDCtx(context_); }

  bool Start(ByteView in) {
    // Frames that ask for a larger window are refused. Every client's encoder stays within this default of zstd.
    constexpr int kMaxWindowLog = 27;
    in_ = {in.data(), in.size(), 0};
    context_ = ZSTD_createDCtx();
    return context_ != nullptr &&
           ZSTD_isError(ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, kMaxWindowLog)) == 0;
  }

  Result<size_t> Read(MutableByteView room) override {
    ZSTD_outBuffer output{room.data(), room.size(), 0};
    const size_t consumed_before = in_.pos;
    const size_t hint = ZSTD_decompressStream(context_, &output, &in_);
    if (ZSTD_isError(hint) != 0) return MalformedData(Codec::kZstd);
    ended_ = hint == 0 && in_.pos == in_.size;
    if (!ended_ && output.pos == 0 && in_.pos == consumed_before) return MalformedData(Codec::kZstd);  // cut short
    return output.pos;
  }

 private:
  ZSTD_DCtx* context_ = nullptr;
  ZSTD_inBuffer in_{};
};

template <class Kind>
Result<std::unique_ptr<Decoder>> StartDecoder(Codec codec, ByteView compressed) {
  auto decoder = std::make_unique<Kind>();
  if (!decoder->Start(compressed))
    return Error{ErrorCode::kInternal, "the " + std::string(CodecName(codec)) + " decoder did not start"};
  return std::unique_ptr<Decoder>(std::move(decoder));
}

}  // namespace

Result<std::unique_ptr<Decoder>> Decoder::Open(Codec codec, ByteView compressed, size_t max_block_bytes) {
  // A batch length is an int32, and zlib counts in 32 bits.
  if (compressed.size() > static_cast<size_t>(std::numeric_limits<int32_t>::max())) return MalformedData(codec);
  switch (codec) {
    case Codec::kGzip: return StartDecoder<GzipDecoder>(codec, compressed);
    case Codec::kSnappy: return OpenSnappyDecoder(compressed, max_block_bytes);
    case Codec::kLz4: return StartDecoder<Lz4Decoder>(codec, compressed);
    case Codec::kZstd: return StartDecoder<ZstdDecoder>(codec, compressed);
    case Codec::kNone: break;
  }
  return Error{ErrorCode::kUnsupportedCompression, std::format("compression codec {}", static_cast<int>(codec))};
}

Error TooLargeOnceDecompressed(size_t max_bytes) {
  return Error{ErrorCode::kRecordTooLarge, std::format("more than {} bytes once decompressed", max_bytes)};
}

}  // namespace chronik::records
