// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/retention_state.h"

#include <cstdint>

#include "kernel/archive/chunk.h"
#include "kernel/base/wire.h"

namespace chronik::partition {
namespace {

constexpr uint8_t kVersionWithRetention = 5;
constexpr uint8_t kVersionWithHiddenOffsets = 8;  // partition_state.cc has 6 and 7

}  // namespace

Bytes PrependRetentionState(const RetentionState& retention, Bytes checkpoint) {
  const bool has_gap = retention.forgotten_before != Offset(0);
  if (retention.segments.empty() && retention.tier_end == Offset(0) && !has_gap) return checkpoint;
  WireWriter out;
  out.Put(kVersionWithRetention);
  out.PutVarint(static_cast<uint64_t>(retention.tier_end.value));
  out.Put(uint8_t{0});
  out.PutVarint(static_cast<uint64_t>(retention.forgotten_before.value));
  retention.segments.Encode(out);
  out.PutRaw(checkpoint.view());
  return Bytes::Copy(out.bytes());
}

Bytes PrependHiddenOffsets(const records::HiddenOffsets& hidden, Bytes checkpoint) {
  if (hidden.empty()) return checkpoint;
  WireWriter out;
  out.Put(kVersionWithHiddenOffsets);
  hidden.Encode(out);
  out.PutRaw(checkpoint.view());
  return Bytes::Copy(out.bytes());
}

Result<RetentionState> TakeRetentionState(ByteView& checkpoint) {
  RetentionState retention;
  if (WireReader head(checkpoint); head.Take<uint8_t>() == kVersionWithHiddenOffsets) {
    retention.hidden = records::HiddenOffsets::Decode(head);
    if (!head.ok()) return Error{ErrorCode::kCorrupt, "a checkpoint with invalid hidden offsets"};
    checkpoint = checkpoint.last(head.left());
  }
  WireReader in(checkpoint);
  if (in.Take<uint8_t>() != kVersionWithRetention) return retention;
  retention.tier_end = archive::TakeOffset(in);
  static_cast<void>(in.Take<uint8_t>());  // release 0.5.0 may have set it
  retention.forgotten_before = archive::TakeOffset(in);
  retention.segments = Segments::Decode(in);
  if (!in.ok()) return Error{ErrorCode::kCorrupt, "a checkpoint with invalid segments"};
  checkpoint = checkpoint.last(in.left());
  return retention;
}

}  // namespace chronik::partition
