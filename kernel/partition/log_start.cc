// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/log_start.h"

#include <cstdint>
#include <format>
#include <string>

#include "kernel/base/endian.h"

namespace chronik::partition {
namespace {

constexpr uint8_t kVersion = 1;

}  // namespace

Bytes EncodeLogStart(Offset offset) {
  uint8_t* out = nullptr;
  Bytes body = Bytes::Allocate(kLogStartBytes, &out);
  out[0] = kVersion;
  StoreLittle(out + 1, offset.value);
  return body;
}

Result<Offset> DecodeLogStart(ByteView body) {
  if (body.empty()) return Error{ErrorCode::kCorrupt, "an empty log start"};
  if (body[0] != kVersion)
    return Error{ErrorCode::kUnsupportedVersion, std::format("log start of version {}", body[0])};
  if (body.size() != kLogStartBytes) return Error{ErrorCode::kCorrupt, "a log start of the wrong size"};
  const Offset offset(LoadLittle<int64_t>(body.data() + 1));
  if (offset < Offset(0)) return Error{ErrorCode::kCorrupt, "a negative log start"};
  return offset;
}

}  // namespace chronik::partition
