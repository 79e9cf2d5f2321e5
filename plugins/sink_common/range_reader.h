// SPDX-License-Identifier: Apache-2.0
// Reads an object in ranges of one version, and verifies the trailer if it reads all of the object.
#pragma once

#include <functional>
#include <string>

#include <chronik/sdk/blocking_sink.h>
#include <chronik/sdk/object_trailer.h>

#include "plugins/sink_common/ranged_get.h"

namespace chronik_sink_common {

class RangeReader final : public chronik::sdk::ObjectReader {
 public:
  // Fills `into` from `offset`, as far as the object goes. `etag` is empty in the first call.
  using GetRange = std::function<Range(uint64_t offset, std::span<std::byte> into, const std::string& etag)>;

  // Requests the first range. A `size` of 0 reads to the end.
  RangeReader(const chronik::sdk::Host& host, GetRange get, std::string key, uint64_t offset, uint64_t size,
              size_t read_bytes);

  bool AtEnd() const override { return at_ == end_; }
  chronik::sdk::Buffer Read(uint64_t max_bytes) override;

 private:
  // Replaces the window with the bytes from at_ on.
  void Fetch(uint64_t count);
  void Verify();

  const chronik::sdk::Host& host_;
  const GetRange get_;
  const std::string key_;
  const size_t read_bytes_;
  uint64_t at_;
  uint64_t end_ = 0;
  bool whole_;        // until the first response: whether the read may cover the whole object
  std::string etag_;  // every range is of the version that the first was of
  uint64_t object_bytes_ = 0;
  uint64_t window_begin_ = 0;
  chronik::sdk::Buffer window_;
  chronik::sdk::ObjectTrailer::Bytes trailer_{};
  size_t trailer_bytes_ = 0;  // received so far
  chronik::sdk::ObjectDigest digest_;
};

}  // namespace chronik_sink_common
