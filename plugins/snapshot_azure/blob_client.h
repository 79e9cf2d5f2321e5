// SPDX-License-Identifier: Apache-2.0
// The requests of Azure Blob Storage that a sink needs, with retries. A failure is an Error that names the container,
// the operation and Azure's code. Thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "plugins/sink_common/checksum.h"
#include "plugins/sink_common/connection_pool.h"
#include "plugins/sink_common/listing.h"
#include "plugins/sink_common/ranged_get.h"
#include "plugins/sink_common/retrier.h"
#include "plugins/snapshot_azure/authorizer.h"

namespace chronik_snapshot_azure {

class BlobClient {
 public:
  explicit BlobClient(const chronik::sdk::Host& host);

  // See RangeReader::GetRange.
  chronik_sink_common::Range Get(const std::string& key, uint64_t offset, std::span<std::byte> into,
                                 const std::string& etag, const std::stop_token& stop);
  void Put(const std::string& key, std::span<const std::byte> body, const std::stop_token& stop);
  void PutBlock(const std::string& key, const std::string& id, std::span<const std::byte> body,
                const std::stop_token& stop);
  void PutBlockList(const std::string& key, const std::vector<std::string>& ids, const std::stop_token& stop);
  // Succeeds for a missing blob too.
  void Remove(const std::string& key, const std::stop_token& stop);
  void List(const std::string& prefix, chronik_sink_common::Listing* listing, const std::stop_token& stop);

 private:
  struct Call {
    const char* operation;
    std::string key;
    int success;  // the HTTP status
    chronik_sink_common::HttpRequest request = {};
    // Returns the reason why a successful response is incomplete, or an empty string.
    std::function<std::string(const chronik_sink_common::HttpResponse&)> defect = {};
    bool token_rejected = false;  // an access token is replaced once
  };

  Call NewCall(const char* operation, const char* method, const std::string& key, int success) const;
  Call NewPut(const char* operation, const std::string& key, std::span<const std::byte> body) const;
  chronik_sink_common::HttpResponse Do(Call call, const std::stop_token& stop);
  std::optional<chronik_sink_common::Failure> Attempt(Call& call, const std::stop_token& stop,
                                                      chronik_sink_common::HttpResponse* response);

  const std::string name_;  // "azure://account/container"
  const std::string container_url_;
  const std::string prefix_;
  const std::string encryption_scope_;
  const chronik_sink_common::ChecksumKind checksum_;
  Authorizer authorizer_;
  chronik_sink_common::ConnectionPool connections_;
  const chronik_sink_common::Retrier retrier_;
};

}  // namespace chronik_snapshot_azure
