// SPDX-License-Identifier: Apache-2.0
// Stores one object with PutObject or a multipart upload.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "plugins/sink_common/upload.h"
#include "plugins/snapshot_s3/s3_client.h"

namespace chronik_snapshot_s3 {

class S3Upload final : public chronik_sink_common::Upload {
 public:
  S3Upload(S3Client& client, std::string key) : client_(client), key_(std::move(key)) {}
  ~S3Upload() override;

  void PutWhole(std::span<const std::byte> body, const std::stop_token& stop) override;
  void Begin(const std::stop_token& stop) override;
  void PutPart(size_t index, std::span<const std::byte> body, const std::stop_token& stop) override;
  void Complete(size_t parts, const chronik::sdk::ObjectDigest& digest, const std::stop_token& stop) override;

 private:
  bool IsStored(const chronik::sdk::ObjectDigest& digest, const std::stop_token& stop);

  S3Client& client_;
  const std::string key_;
  std::string id_;    // empty unless a multipart upload is in progress
  std::mutex mutex_;  // guards parts_ while parts are in flight
  std::vector<S3Client::Part> parts_;
};

}  // namespace chronik_snapshot_s3
