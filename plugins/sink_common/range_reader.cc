// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/range_reader.h"

#include <algorithm>
#include <format>

namespace chronik_sink_common {

using chronik::sdk::Buffer;
using chronik::sdk::Error;
using chronik::sdk::ObjectTrailer;

RangeReader::RangeReader(const chronik::sdk::Host& host, GetRange get, std::string key, uint64_t offset, uint64_t size,
                         size_t read_bytes)
    : host_(host),
      get_(std::move(get)),
      key_(std::move(key)),
      read_bytes_(read_bytes),
      at_(offset),
      whole_(offset == 0) {
  Fetch(size == 0 ? read_bytes_ : std::min<uint64_t>(size, read_bytes_));
  if (object_bytes_ < ObjectTrailer::kSize) throw Error(CHR_E_CORRUPT, key_ + " is too short for an object");
  const uint64_t data_bytes = object_bytes_ - ObjectTrailer::kSize;
  if (offset > data_bytes) throw Error(CHR_E_RANGE, std::format("{} has {} bytes", key_, data_bytes));
  end_ = size == 0 || size > data_bytes - offset ? data_bytes : offset + size;
  whole_ = offset == 0 && end_ == data_bytes;
  if (whole_ && end_ == 0) Verify();
}

Buffer RangeReader::Read(uint64_t max_bytes) {
  if (at_ == window_begin_ + window_.size()) Fetch(std::min<uint64_t>(read_bytes_, end_ - at_));
  const size_t skip = static_cast<size_t>(at_ - window_begin_);
  const uint64_t count = std::min({max_bytes, end_ - at_, window_.size() - skip});
  const chr_buf view = window_.View();
  Buffer part = Buffer::Retain({window_.data() + skip, static_cast<size_t>(count), view.owner});
  at_ += count;
  if (whole_) {
    digest_.Add(part.bytes());
    if (AtEnd()) Verify();
  }
  return part;
}

void RangeReader::Fetch(uint64_t count) {
  window_ = Buffer();
  // A read of the whole object needs the trailer. Requesting it with the data saves a round trip.
  auto memory = host_.Allocate(static_cast<size_t>(count) + (whole_ ? ObjectTrailer::kSize : 0));
  const auto range = get_(at_, {memory.data(), memory.size()}, etag_);
  if (range.bytes == 0) throw Error(CHR_E_IO, key_ + ": an empty range");
  etag_ = range.etag;
  object_bytes_ = range.object_bytes;
  window_begin_ = at_;
  const Buffer all = std::move(memory).Freeze();
  window_ = Buffer::Retain({all.data(), std::min<size_t>(range.bytes, count), all.View().owner});
  if (range.bytes >= ObjectTrailer::kSize && at_ + range.bytes == object_bytes_) {
    std::copy_n(all.data() + range.bytes - ObjectTrailer::kSize, ObjectTrailer::kSize, trailer_.begin());
    trailer_bytes_ = ObjectTrailer::kSize;
  }
}

void RangeReader::Verify() {
  // Runs only if the server returned a shorter range than requested.
  while (trailer_bytes_ < ObjectTrailer::kSize) {
    const auto missing = std::span(trailer_).subspan(trailer_bytes_);
    trailer_bytes_ += get_(end_ + trailer_bytes_, missing, etag_).bytes;
  }
  if (ObjectTrailer::Decode(trailer_) != digest_) throw Error(CHR_E_CORRUPT, key_ + " fails its checksum");
}

}  // namespace chronik_sink_common
