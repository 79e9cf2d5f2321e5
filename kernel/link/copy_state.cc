// SPDX-License-Identifier: Apache-2.0
#include "kernel/link/copy_state.h"

#include <chrono>

#include "kernel/base/wire.h"

namespace chronik::link {
namespace {

constexpr uint8_t kCopyStateVersion = 1;
constexpr uint8_t kForgetsFlag = 1;
constexpr uint8_t kSealedFlag = 2;
constexpr uint8_t kDivergedFlag = 4;

}  // namespace

Bytes EncodeCopyState(const CopyState& state) {
  WireWriter out;
  out.Put(kCopyStateVersion);
  out.Put(static_cast<uint8_t>((state.forgets_producers ? kForgetsFlag : 0) | (state.sealed ? kSealedFlag : 0) |
                               (state.diverged ? kDivergedFlag : 0)));
  out.Put(state.offset);
  out.Put(state.epoch);
  out.Put(state.complete_at.time_since_epoch().count());
  out.Put(state.last_batch);
  return Bytes::Copy(out.bytes());
}

Result<CopyState> DecodeCopyState(ByteView bytes) {
  WireReader in(bytes);
  if (const auto version = in.Take<uint8_t>(); version != kCopyStateVersion)
    return Error{ErrorCode::kUnsupportedVersion, "a link entry has the unknown version " + std::to_string(version)};
  const auto flags = in.Take<uint8_t>();
  const CopyState state{
      in.TakeId<Offset>(),         in.Take<int32_t>(),         WallTime(std::chrono::milliseconds(in.Take<int64_t>())),
      (flags & kForgetsFlag) != 0, (flags & kSealedFlag) != 0, in.Take<uint32_t>(),
      (flags & kDivergedFlag) != 0};
  if (!in.done()) return Error{ErrorCode::kCorrupt, "a link entry is malformed"};
  return state;
}

}  // namespace chronik::link
