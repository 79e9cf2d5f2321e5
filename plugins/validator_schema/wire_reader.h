// SPDX-License-Identifier: Apache-2.0
// Reads the varints and byte strings of Avro and Protobuf. A malformed one fails the walk.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <chronik/sdk/varint.h>

#include "walk.h"

namespace chronik_validator_schema {

class WireReader {
 public:
  WireReader(std::string_view bytes, const Walk& walk) : rest_(bytes), walk_(walk) {}

  std::string_view rest() const { return rest_; }

  std::string_view Take(uint64_t size) {
    walk_.Require(size <= rest_.size(), "is cut short");
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  uint64_t Varint() {
    const std::optional<uint64_t> number = chronik::sdk::TakeVarint(rest_);
    if (!number) walk_.Fail("is cut short, or has a malformed number");
    return *number;
  }
  int64_t Zigzag() { return chronik::sdk::FromZigzag(Varint()); }

 private:
  std::string_view rest_;
  const Walk& walk_;
};

}  // namespace chronik_validator_schema
