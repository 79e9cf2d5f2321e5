// SPDX-License-Identifier: Apache-2.0
// Objects in a container of Azure Blob Storage, with the same names and bytes as in the other sinks.
#pragma once

#include <memory>
#include <string>

#include <chronik/sdk/blocking_sink.h>

#include "plugins/sink_common/part_senders.h"
#include "plugins/snapshot_azure/blob_client.h"
#include "plugins/snapshot_azure/options.h"

namespace chronik_snapshot_azure {

class AzureStore final : public chronik::sdk::ObjectStore {
 public:
  explicit AzureStore(chronik::sdk::Host& host) : host_(host), client_(host), senders_(host) {}
  static void Validate(chronik::sdk::Host& host) { ValidateOptions(host); }

  Limits GetLimits() const override { return chronik_sink_common::LimitsOf(host_); }
  void Open() override {}
  std::unique_ptr<chronik::sdk::ObjectWriter> Put(const std::string& key, uint64_t size_hint,
                                                  std::stop_token stop) override;
  std::unique_ptr<chronik::sdk::ObjectReader> Get(const std::string& key, uint64_t offset, uint64_t size,
                                                  std::stop_token stop) override;
  void List(const std::string& prefix, const Each& each, std::stop_token stop) override;
  void Remove(const std::string& key, std::stop_token stop) override { client_.Remove(key, stop); }

 private:
  const chronik::sdk::Host& host_;
  BlobClient client_;
  chronik_sink_common::PartSenders senders_;
};

}  // namespace chronik_snapshot_azure
