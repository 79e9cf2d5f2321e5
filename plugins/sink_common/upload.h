// SPDX-License-Identifier: Apache-2.0
// The requests with which a cloud stores one object: either PutWhole, or Begin, PutPart for each part, and Complete.
#pragma once

#include <span>
#include <stop_token>

#include <chronik/sdk/object_trailer.h>

namespace chronik_sink_common {

inline constexpr size_t kPartsMax = 10'000;  // the limit of S3, which is the lowest

// All members throw Error. An upload that is destroyed before it is complete leaves the stored object as it was.
class Upload {
 public:
  virtual ~Upload() = default;

  virtual void PutWhole(std::span<const std::byte> body, const std::stop_token& stop) = 0;

  virtual void Begin(const std::stop_token& stop) = 0;
  // `index` starts at 0. Calls overlap and end in any order.
  virtual void PutPart(size_t index, std::span<const std::byte> body, const std::stop_token& stop) = 0;
  // `digest` covers the data without the trailer.
  virtual void Complete(size_t parts, const chronik::sdk::ObjectDigest& digest, const std::stop_token& stop) = 0;
};

}  // namespace chronik_sink_common
