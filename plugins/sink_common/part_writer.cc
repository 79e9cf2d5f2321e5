// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/part_writer.h"

#include <algorithm>
#include <format>
#include <utility>

namespace chronik_sink_common {

using chronik::sdk::Error;
using chronik::sdk::ObjectTrailer;

PartWriter::PartWriter(std::unique_ptr<Upload> upload, PartSenders& senders, std::string key, size_t part_bytes,
                       const std::stop_token& stop)
    : upload_(std::move(upload)),
      senders_(senders),
      key_(std::move(key)),
      part_bytes_(part_bytes),
      forward_stop_(stop, [this] { stop_.request_stop(); }) {}

PartWriter::~PartWriter() {
  stop_.request_stop();
  for (const std::future<PartResult>& part : in_flight_) {
    if (part.valid()) part.wait();
  }
}

void PartWriter::Write(std::span<const std::byte> bytes) {
  digest_.Add(bytes);
  Append(bytes);
}

void PartWriter::Commit(uint64_t size, uint32_t crc32c) {
  if (size != digest_.size() || crc32c != digest_.crc32c()) {
    throw Error(CHR_E_CORRUPT,
                std::format("{}: {} bytes arrived, and they are not the {} with the checksum of the commit", key_,
                            digest_.size(), size));
  }
  const ObjectTrailer::Bytes trailer = ObjectTrailer::Encode(digest_);
  if (parts_ == 0) {
    part_.insert(part_.end(), trailer.begin(), trailer.end());
    return upload_->PutWhole(part_, stop_.get_token());
  }
  // The trailer is split like data: Cloudflare R2 rejects a last part that is larger than the others.
  Append(trailer);
  SendPart();
  while (!in_flight_.empty()) AwaitOldestPart();
  upload_->Complete(parts_, digest_, stop_.get_token());
}

// Sends a full part only once more bytes follow, so that the last part is never empty.
void PartWriter::Append(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    if (part_.size() == part_bytes_) {
      SendPart();
      part_.reserve(part_bytes_);
    }
    const size_t fits = std::min(bytes.size(), part_bytes_ - part_.size());
    part_.insert(part_.end(), bytes.begin(), bytes.begin() + static_cast<ptrdiff_t>(fits));
    bytes = bytes.subspan(fits);
  }
}

void PartWriter::SendPart() {
  if (parts_ == kPartsMax) {
    throw Error(CHR_E_RANGE, key_ + " is too large: raise part_bytes, of which there may be 10000");
  }
  if (parts_ == 0) upload_->Begin(stop_.get_token());
  // The entry exists first, so that a failed allocation cannot leave a part that the destructor does not wait for.
  std::future<PartResult>& sent = in_flight_.emplace_back();
  sent = senders_.Run(
      [this, index = parts_++, body = std::exchange(part_, {})] { upload_->PutPart(index, body, stop_.get_token()); });
  while (!in_flight_.empty() && in_flight_.front().wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
    AwaitOldestPart();
  }
}

void PartWriter::AwaitOldestPart() {
  const PartResult result = in_flight_.front().get();
  in_flight_.pop_front();
  if (result.status < 0) throw Error(result.status, result.error.message);
}

}  // namespace chronik_sink_common
