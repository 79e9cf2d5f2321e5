// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_s3/s3_upload.h"

namespace chronik_snapshot_s3 {

using chronik::sdk::Error;
using chronik::sdk::ObjectDigest;
using chronik::sdk::ObjectTrailer;

S3Upload::~S3Upload() {
  if (!id_.empty()) client_.AbortUpload(key_, id_);
}

void S3Upload::PutWhole(std::span<const std::byte> body, const std::stop_token& stop) { client_.Put(key_, body, stop); }

void S3Upload::Begin(const std::stop_token& stop) { id_ = client_.BeginUpload(key_, stop); }

void S3Upload::PutPart(size_t index, std::span<const std::byte> body, const std::stop_token& stop) {
  S3Client::Part part = client_.PutPart(key_, id_, index + 1, body, stop);
  const std::scoped_lock lock(mutex_);
  if (parts_.size() <= index) parts_.resize(index + 1);
  parts_[index] = std::move(part);
}

void S3Upload::Complete(size_t, const ObjectDigest& digest, const std::stop_token& stop) {
  if (!client_.CompleteUpload(key_, id_, parts_, stop) && !IsStored(digest, stop)) {
    throw Error(CHR_E_IO, key_ + ": the server has lost the upload");
  }
  id_.clear();
}

// The trailer is enough to compare, because it has the size and the checksum of all data.
bool S3Upload::IsStored(const ObjectDigest& digest, const std::stop_token& stop) {
  ObjectTrailer::Bytes stored{};
  try {
    const auto range = client_.Get(key_, digest.size(), stored, "", stop);
    return stored == ObjectTrailer::Encode(digest) && range.object_bytes == digest.size() + stored.size();
  } catch (const Error& error) {
    if (error.status() == CHR_E_NOT_FOUND || error.status() == CHR_E_RANGE) return false;
    throw;
  }
}

}  // namespace chronik_snapshot_s3
