// SPDX-License-Identifier: Apache-2.0
#include "plugins/snapshot_azure/azure_store.h"

#include "plugins/sink_common/part_writer.h"
#include "plugins/sink_common/range_reader.h"
#include "plugins/snapshot_azure/block_upload.h"

namespace chronik_snapshot_azure {

std::unique_ptr<chronik::sdk::ObjectWriter> AzureStore::Put(const std::string& key, uint64_t, std::stop_token stop) {
  const auto part_bytes = static_cast<size_t>(host_.GetInt("part_bytes"));
  return std::make_unique<chronik_sink_common::PartWriter>(std::make_unique<BlockUpload>(client_, key), senders_, key,
                                                           part_bytes, stop);
}

std::unique_ptr<chronik::sdk::ObjectReader> AzureStore::Get(const std::string& key, uint64_t offset, uint64_t size,
                                                            std::stop_token stop) {
  const auto get = [this, key, stop](uint64_t at, std::span<std::byte> into, const std::string& etag) {
    return client_.Get(key, at, into, etag, stop);
  };
  const auto read_bytes = static_cast<size_t>(host_.GetInt("read_bytes"));
  return std::make_unique<chronik_sink_common::RangeReader>(host_, get, key, offset, size, read_bytes);
}

void AzureStore::List(const std::string& prefix, const Each& each, std::stop_token stop) {
  chronik_sink_common::Listing listing(each);
  client_.List(prefix, &listing, stop);
  listing.Finish();
}

}  // namespace chronik_snapshot_azure
