// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/snappy_framing.h"

#include <snappy.h>

#include <algorithm>
#include <array>
#include <string>

#include "kernel/base/endian.h"

namespace chronik::records {
namespace {

constexpr std::array<uint8_t, 8> kXerialMagic{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
constexpr size_t kXerialHeaderBytes = kXerialMagic.size() + 2 * sizeof(int32_t);
constexpr int32_t kXerialVersion = 1;
constexpr size_t kXerialBlockBytes = 32u << 10;
// No element of the format gives more than 64 bytes for 3, so a larger claim is a lie and costs no memory.
constexpr size_t kMaxRatio = 22;

const char* Chars(ByteView bytes) { return reinterpret_cast<const char*>(bytes.data()); }

Error Malformed() { return Error{ErrorCode::kInvalidRecord, "malformed snappy data"}; }

class SnappyDecoder final : public Decoder {
 public:
  SnappyDecoder(ByteView blocks, bool framed, size_t max_block_bytes)
      : rest_(blocks), framed_(framed), max_block_bytes_(max_block_bytes) {
    ended_ = framed && blocks.empty();
  }

  Result<size_t> Read(MutableByteView room) override {
    const Result<size_t> read = unread_.empty() ? ReadBlock(room) : ReadBuffered(room);
    ended_ = unread_.empty() && rest_.empty();
    return read;
  }

 private:
  // A block that does not fit into `room` is buffered.
  Result<size_t> ReadBlock(MutableByteView room) {
    size_t size = rest_.size();
    if (framed_) {
      if (rest_.size() < sizeof(int32_t)) return Malformed();
      size = LoadBig<uint32_t>(rest_.data());
      rest_ = rest_.subspan(sizeof(int32_t));
      if (size > rest_.size()) return Malformed();
    }
    const ByteView block = rest_.first(size);
    rest_ = rest_.subspan(size);
    size_t length = 0;
    if (!snappy::GetUncompressedLength(Chars(block), block.size(), &length)) return Malformed();
    if (length > max_block_bytes_) return TooLargeOnceDecompressed(max_block_bytes_);
    if (length > block.size() * kMaxRatio) return Malformed();
    uint8_t* target = room.data();
    if (length > room.size()) unread_ = Bytes::Allocate(length, &target);
    if (!snappy::RawUncompress(Chars(block), block.size(), reinterpret_cast<char*>(target))) return Malformed();
    return unread_.empty() ? length : ReadBuffered(room);
  }

  size_t ReadBuffered(MutableByteView room) {
    const size_t bytes = std::min(room.size(), unread_.size());
    std::copy_n(unread_.data(), bytes, room.data());
    unread_ = bytes == unread_.size() ? Bytes() : unread_.Slice(bytes, unread_.size() - bytes);
    return bytes;
  }

  ByteView rest_;
  const bool framed_;
  const size_t max_block_bytes_;
  Bytes unread_;
};

bool HasXerialMagic(ByteView bytes) {
  return bytes.size() >= kXerialHeaderBytes && std::equal(kXerialMagic.begin(), kXerialMagic.end(), bytes.begin());
}

}  // namespace

Result<std::unique_ptr<Decoder>> OpenSnappyDecoder(ByteView compressed, size_t max_block_bytes) {
  const bool framed = HasXerialMagic(compressed);
  // Versions above 1 do not exist; snappy-java itself only looks at the oldest compatible one.
  if (framed && LoadBig<int32_t>(compressed.data() + kXerialMagic.size() + sizeof(int32_t)) > kXerialVersion)
    return Malformed();
  const ByteView blocks = compressed.subspan(framed ? kXerialHeaderBytes : 0);
  return std::unique_ptr<Decoder>(std::make_unique<SnappyDecoder>(blocks, framed, max_block_bytes));
}

std::vector<uint8_t> SnappyCompressRaw(ByteView plain) {
  std::vector<uint8_t> out(snappy::MaxCompressedLength(plain.size()));
  size_t length = 0;
  snappy::RawCompress(Chars(plain), plain.size(), reinterpret_cast<char*>(out.data()), &length);
  out.resize(length);
  return out;
}

std::vector<uint8_t> SnappyCompressXerial(ByteView plain) {
  std::vector<uint8_t> out;
  AppendSnappyXerial(plain, out);
  return out;
}

void AppendSnappyXerial(ByteView plain, std::vector<uint8_t>& out) {
  if (out.empty()) {
    out.resize(kXerialHeaderBytes);
    std::copy(kXerialMagic.begin(), kXerialMagic.end(), out.begin());
    StoreBig<int32_t>(out.data() + kXerialMagic.size(), kXerialVersion);
    StoreBig<int32_t>(out.data() + kXerialMagic.size() + sizeof(int32_t), kXerialVersion);
  }
  for (size_t at = 0; at < plain.size(); at += kXerialBlockBytes) {
    const std::vector<uint8_t> block =
        SnappyCompressRaw(plain.subspan(at, std::min(kXerialBlockBytes, plain.size() - at)));
    const size_t length_at = out.size();
    out.resize(length_at + sizeof(int32_t));
    StoreBig<uint32_t>(out.data() + length_at, static_cast<uint32_t>(block.size()));
    out.insert(out.end(), block.begin(), block.end());
  }
}

}  // namespace chronik::records
