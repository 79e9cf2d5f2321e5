// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/payload_reader.h"

#include <cstring>
#include <utility>

namespace chronik::records {

Result<PayloadReader> PayloadReader::Open(BatchView batch, size_t max_bytes) {
  PayloadReader reader;
  if (batch.codec() == Codec::kNone) {
    reader.window_ = batch.payload();
    return reader;
  }
  auto decoder = Decoder::Open(batch.codec(), batch.payload(), max_bytes);
  if (!decoder.ok()) return decoder.error();
  reader.decoder_ = *std::move(decoder);
  reader.max_bytes_ = max_bytes;
  return reader;
}

// The buffer grows with the bytes that arrive, so a length that lies costs no memory.
Status PayloadReader::Refill(size_t bytes) {
  constexpr size_t kBufferBytesMin = 1 << 20;
  while (window_.size() < bytes && decoder_ && !decoder_->ended()) {
    const size_t kept = window_.size();
    Bytes target = buffer_;
    uint8_t* begin = target.unsafe_mutable_data();
    if (kept == buffer_.size()) target = Bytes::Allocate(std::max(kBufferBytesMin, std::min(bytes, 2 * kept)), &begin);
    if (kept > 0 && window_.data() != begin) std::memmove(begin, window_.data(), kept);
    buffer_ = std::move(target);
    window_ = {begin, kept};
    const Result<size_t> read = decoder_->Read({begin + kept, buffer_.size() - kept});
    if (!read.ok()) return read.error();
    window_ = {begin, kept + *read};
    decoded_bytes_ += *read;
    if (decoded_bytes_ > max_bytes_) return TooLargeOnceDecompressed(max_bytes_);
  }
  return {};
}

}  // namespace chronik::records
