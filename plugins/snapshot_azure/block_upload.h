// SPDX-License-Identifier: Apache-2.0
// Stores one object as a block blob. An abort sends no request: the only way to drop blocks would also delete the
// stored blob, and Azure drops uncommitted ones after a week.
#pragma once

#include <string>

#include "plugins/sink_common/upload.h"
#include "plugins/snapshot_azure/blob_client.h"

namespace chronik_snapshot_azure {

class BlockUpload final : public chronik_sink_common::Upload {
 public:
  BlockUpload(BlobClient& client, std::string key) : client_(client), key_(std::move(key)) {}

  void PutWhole(std::span<const std::byte> body, const std::stop_token& stop) override;
  void Begin(const std::stop_token& stop) override;
  void PutPart(size_t index, std::span<const std::byte> body, const std::stop_token& stop) override;
  void Complete(size_t parts, const chronik::sdk::ObjectDigest& digest, const std::stop_token& stop) override;

 private:
  std::string BlockId(size_t index) const;

  BlobClient& client_;
  const std::string key_;
  std::string nonce_;  // keeps two writers of one name from committing each other's blocks
};

}  // namespace chronik_snapshot_azure
