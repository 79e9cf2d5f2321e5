// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/s3_store.h"

#include <chronik/sdk/object_trailer.h>

#include "plugins/sink_common/range_reader.h"

namespace chronik_snapshot_s3 {
namespace {

using chronik::sdk::Error;
using chronik::sdk::Host;
using chronik::sdk::ObjectDigest;
using chronik::sdk::ObjectReader;
using chronik::sdk::ObjectTrailer;
using chronik::sdk::ObjectWriter;

constexpr size_t kPartsMax = 10'000;  // S3's limit

class S3Writer final : public ObjectWriter {
 public:
  S3Writer(S3Client& client, std::string key, size_t part_bytes, std::stop_token stop)
      : client_(client), key_(std::move(key)), part_bytes_(part_bytes), stop_(std::move(stop)) {}
  ~S3Writer() override {
    if (!upload_.empty()) client_.AbortUpload(key_, upload_);
  }

  void Write(std::span<const std::byte> bytes) override {
    digest_.Add(bytes);
    Append(bytes);
  }

  void Commit(uint64_t size, uint32_t crc32c) override {
    if (size != digest_.size() || crc32c != digest_.crc32c()) {
      throw Error(CHR_E_CORRUPT, key_ + ": " + std::to_string(digest_.size()) +
                                     " bytes arrived, and they are not the " + std::to_string(size) +
                                     " with the checksum of the commit");
    }
    const ObjectTrailer::Bytes trailer = ObjectTrailer::Encode(digest_);
    if (upload_.empty()) {
      part_.insert(part_.end(), trailer.begin(), trailer.end());
      return client_.Put(key_, part_, stop_);
    }
    // The trailer is split like data: Cloudflare R2 rejects a last part that is larger than the others.
    Append(trailer);
    SendPart();
    if (!client_.CompleteUpload(key_, upload_, sent_parts_, stop_) && !IsThere(trailer)) {
      throw Error(CHR_E_IO, key_ + ": the server has lost the upload");
    }
    upload_.clear();
  }

 private:
  // Sends a full part only once more bytes follow, so that the last part is never empty.
  void Append(std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
      if (part_.size() == part_bytes_) SendPart();
      const size_t fits = std::min(bytes.size(), part_bytes_ - part_.size());
      part_.insert(part_.end(), bytes.begin(), bytes.begin() + static_cast<ptrdiff_t>(fits));
      bytes = bytes.subspan(fits);
    }
  }
  void SendPart() {
    if (sent_parts_.size() == kPartsMax) {
      throw Error(CHR_E_RANGE, key_ + " is too large: raise part_bytes, of which there may be 10000");
    }
    if (upload_.empty()) upload_ = client_.BeginUpload(key_, stop_);
    sent_parts_.push_back(client_.PutPart(key_, upload_, sent_parts_.size() + 1, part_, stop_));
    part_.clear();
  }
  // Does the object end as ours does? Its trailer has the size and checksum of all of it.
  bool IsThere(const ObjectTrailer::Bytes& trailer) {
    ObjectTrailer::Bytes stored{};
    try {
      const auto range = client_.Get(key_, digest_.size(), stored, "", stop_);
      return stored == trailer && range.object_bytes == digest_.size() + trailer.size();
    } catch (const Error& e) {
      if (e.status() == CHR_E_NOT_FOUND || e.status() == CHR_E_RANGE) return false;
      throw;
    }
  }

  S3Client& client_;
  const std::string key_;
  const size_t part_bytes_;
  const std::stop_token stop_;
  ObjectDigest digest_;
  std::vector<std::byte> part_;
  std::string upload_;  // empty: none has begun, or it is complete
  std::vector<S3Client::Part> sent_parts_;
};

}  // namespace

S3Store::S3Store(Host& host)
    : host_(host),
      part_bytes_(static_cast<size_t>(host.GetInt("part_bytes"))),
      read_bytes_(static_cast<size_t>(host.GetInt("read_bytes"))),
      client_(host) {}

S3Store::Limits S3Store::GetLimits() const {
  return {.threads = static_cast<size_t>(host_.GetInt("threads")),
          .open_puts = static_cast<size_t>(host_.GetInt("open_puts")),
          .object_bytes = part_bytes_ * kPartsMax - ObjectTrailer::kSize,
          .read_bytes = read_bytes_};
}

void S3Store::CleanUp(std::stop_token stop) {
  const std::chrono::nanoseconds age(host_.GetInt("abandoned_after"));
  const size_t aborted = client_.AbortAbandoned(std::chrono::duration_cast<std::chrono::seconds>(age), stop);
  if (aborted > 0) host_.Info("ended " + std::to_string(aborted) + " abandoned uploads");
}

std::unique_ptr<ObjectWriter> S3Store::Put(const std::string& key, uint64_t, std::stop_token stop) {
  return std::make_unique<S3Writer>(client_, key, part_bytes_, std::move(stop));
}

std::unique_ptr<ObjectReader> S3Store::Get(const std::string& key, uint64_t offset, uint64_t size,
                                           std::stop_token stop) {
  const auto get = [this, key, stop](uint64_t at, std::span<std::byte> into, const std::string& etag) {
    return client_.Get(key, at, into, etag, stop);
  };
  return std::make_unique<chronik_sink_common::RangeReader>(host_, get, key, offset, size, read_bytes_);
}

void S3Store::List(const std::string& prefix, const Each& each, std::stop_token stop) {
  chronik_sink_common::Listing listing(each);
  client_.List(prefix, [&listing](const S3Client::Object& object) { listing.Add(object); }, stop);
  listing.Finish();
}

void S3Store::RemoveInBulk(std::span<const std::string> keys, const std::stop_token& stop) {
  constexpr size_t kKeysPerRequestMax = 1000;  // S3's limit
  while (!keys.empty()) {
    const auto some = keys.first(std::min(keys.size(), kKeysPerRequestMax));
    keys = keys.subspan(some.size());
    if (some.size() > 1 && client_.TryRemoveAll(some, stop)) continue;
    for (const std::string& key : some) client_.Remove(key, stop);
  }
}

void S3Store::Remove(const std::string& key, std::stop_token stop) { client_.Remove(key, stop); }

}  // namespace chronik_snapshot_s3
