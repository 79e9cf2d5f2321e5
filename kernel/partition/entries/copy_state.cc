// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/entries/copy_state.h"

#include <chrono>
#include <format>

#include "kernel/base/wire.h"

namespace chronik::link {
namespace {

constexpr uint8_t kCopyStateVersion = 1;
constexpr uint8_t kLongCopyStateVersion = 2;
constexpr uint8_t kCopyStateVersionWithMissed = 3;
constexpr uint8_t kForgetsFlag = 1;
constexpr uint8_t kSealedFlag = 2;
constexpr uint8_t kDivergedFlag = 4;
constexpr uint8_t kKeptFlag = 8;
constexpr uint8_t kCutFlag = 16;

uint8_t VersionOf(const CopyState& state) {
  if (state.missed) return kCopyStateVersionWithMissed;
  return state.kept || state.cut ? kLongCopyStateVersion : kCopyStateVersion;
}

WallTime TakeCopyTime(WireReader& in) { return WallTime(std::chrono::milliseconds(in.Take<int64_t>())); }

}  // namespace

Bytes EncodeCopyState(const CopyState& state) {
  WireWriter out;
  out.Put(VersionOf(state));
  out.Put(static_cast<uint8_t>((state.forgets_producers ? kForgetsFlag : 0) | (state.sealed ? kSealedFlag : 0) |
                               (state.diverged ? kDivergedFlag : 0) | (state.kept ? kKeptFlag : 0) |
                               (state.cut ? kCutFlag : 0)));
  out.Put(state.offset);
  out.Put(state.epoch);
  out.Put(state.complete_at.time_since_epoch().count());
  out.Put(state.last_batch);
  if (state.kept) {
    out.Put(state.kept->before);
    out.Put(state.kept->since.time_since_epoch().count());
    out.Put(state.kept->release);
  }
  if (state.cut) metadata::PutCut(&out, *state.cut);
  if (state.missed) {
    out.Put(state.missed->offsets);
    out.Put(state.missed->before);
    out.Put(state.missed->release);
  }
  return Bytes::Copy(out.bytes());
}

Result<CopyState> DecodeCopyState(ByteView bytes) {
  WireReader in(bytes);
  auto state = TakeCopyState(in);
  if (state.ok() && !in.done()) return Error{ErrorCode::kCorrupt, "a link entry is too long"};
  return state;
}

Result<CopyState> TakeCopyState(WireReader& in) {
  const auto version = in.Take<uint8_t>();
  if (version < kCopyStateVersion || version > kCopyStateVersionWithMissed)
    return Error{ErrorCode::kUnsupportedVersion, std::format("a link entry has the unknown version {}", version)};
  const auto flags = in.Take<uint8_t>();
  CopyState state{in.TakeId<Offset>(),         in.Take<int32_t>(),         TakeCopyTime(in),
                  (flags & kForgetsFlag) != 0, (flags & kSealedFlag) != 0, in.Take<uint32_t>(),
                  (flags & kDivergedFlag) != 0};
  if ((flags & kKeptFlag) != 0) state.kept = Kept{in.TakeId<Offset>(), TakeCopyTime(in), in.Take<int64_t>()};
  if ((flags & kCutFlag) != 0) state.cut = metadata::TakeCut(&in);
  if (version == kCopyStateVersionWithMissed)
    state.missed = Missed{in.Take<int64_t>(), in.TakeId<Offset>(), in.Take<int64_t>()};
  if (!in.ok()) return Error{ErrorCode::kCorrupt, "a link entry is malformed"};
  return state;
}

}  // namespace chronik::link
