// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/block_upload.h"

#include <random>

#include <chronik/sdk/base64.h>

namespace chronik_snapshot_azure {

void BlockUpload::PutWhole(std::span<const std::byte> body, const std::stop_token& stop) {
  client_.Put(key_, body, stop);
}

void BlockUpload::Begin(const std::stop_token&) {
  constexpr size_t kNonceBytes = 16;
  std::random_device random;
  while (nonce_.size() < kNonceBytes) nonce_ += static_cast<char>(random());
}

void BlockUpload::PutPart(size_t index, std::span<const std::byte> body, const std::stop_token& stop) {
  client_.PutBlock(key_, BlockId(index), body, stop);
}

void BlockUpload::Complete(size_t parts, const chronik::sdk::ObjectDigest&, const std::stop_token& stop) {
  std::vector<std::string> ids;
  for (size_t index = 0; index < parts; ++index) ids.push_back(BlockId(index));
  client_.PutBlockList(key_, ids, stop);
}

// Azure requires one length for all ids of a blob.
std::string BlockUpload::BlockId(size_t index) const {
  static_assert(chronik_sink_common::kPartsMax <= UINT16_MAX);
  return chronik::sdk::EncodeBase64(nonce_ + static_cast<char>(index >> 8) + static_cast<char>(index));
}

}  // namespace chronik_snapshot_azure
