// SPDX-License-Identifier: Apache-2.0
// The replicated state of a linked partition. Each kLink entry holds all of it; the position is the log's own end.
//
// entry := version:u8 = 1, flags:u8, offset:i64, epoch:i32, complete_at:i64, last_batch:u32
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"

namespace chronik::link {

inline constexpr size_t kCopyStateBytes = 26;

struct CopyState {
  Offset offset{0};           // of the entry
  int32_t epoch = -1;         // the source's leader epoch of the batches that follow
  WallTime complete_at = {};  // all that the source had at this time is copied, or else the copy began then
  bool forgets_producers = false;
  bool sealed = false;      // the copy has ended for good
  uint32_t last_batch = 0;  // its Fingerprint. Replicas take it from the batches, so entries have 0
  bool diverged = false;    // the source has lost records that the copy has
  friend bool operator==(const CopyState&, const CopyState&) = default;
};

// The source's producer ids may be in use here too, and their new batches must not be taken for duplicates.
inline CopyState SealAt(Offset offset) { return {.offset = offset, .forgets_producers = true, .sealed = true}; }

Bytes EncodeCopyState(const CopyState& state);
Result<CopyState> DecodeCopyState(ByteView bytes);

}  // namespace chronik::link
