// SPDX-License-Identifier: Apache-2.0
// Writes an object and its trailer: with one request if it fits a part, and otherwise in parts that overlap.
#pragma once

#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include <chronik/sdk/blocking_sink.h>

#include "plugins/sink_common/part_senders.h"
#include "plugins/sink_common/upload.h"

namespace chronik_sink_common {

class PartWriter final : public chronik::sdk::ObjectWriter {
 public:
  PartWriter(std::unique_ptr<Upload> upload, PartSenders& senders, std::string key, size_t part_bytes,
             const std::stop_token& stop);
  // Cancels the parts in flight and waits for them.
  ~PartWriter() override;

  // The failure of a part may be thrown by a later Write, or by Commit.
  void Write(std::span<const std::byte> bytes) override;
  void Commit(uint64_t size, uint32_t crc32c) override;

 private:
  void Append(std::span<const std::byte> bytes);
  void SendPart();
  void AwaitOldestPart();

  const std::unique_ptr<Upload> upload_;
  PartSenders& senders_;
  const std::string key_;
  const size_t part_bytes_;
  std::stop_source stop_;
  const std::stop_callback<std::function<void()>> forward_stop_;
  chronik::sdk::ObjectDigest digest_;
  std::vector<std::byte> part_;
  size_t parts_ = 0;  // handed to the senders
  std::deque<std::future<PartResult>> in_flight_;
};

}  // namespace chronik_sink_common
