// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/freeze.h"

#include <format>
#include <string>

#include "kernel/base/wire.h"

namespace chronik::partition {
namespace {

constexpr uint8_t kVersion = 1;

}  // namespace

Bytes EncodeFreeze(uint64_t attempt) {
  WireWriter out;
  out.Put(kVersion);
  out.Put(attempt);
  return Bytes::Copy(out.bytes());
}

Result<uint64_t> DecodeFreeze(ByteView body) {
  WireReader in(body);
  if (const auto version = in.Take<uint8_t>(); in.ok() && version != kVersion)
    return Error{ErrorCode::kUnsupportedVersion, std::format("a freeze of version {}", version)};
  const auto attempt = in.Take<uint64_t>();
  if (!in.done() || attempt == 0 || attempt > INT64_MAX) return Error{ErrorCode::kCorrupt, "a malformed freeze"};
  return attempt;
}

}  // namespace chronik::partition
