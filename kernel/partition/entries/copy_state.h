// SPDX-License-Identifier: Apache-2.0
// The replicated state of a linked partition. Each kLink entry holds all of it; the position is the log's own end.
//
// entry := version:u8, flags:u8, offset:i64, epoch:i32, complete_at:i64, last_batch:u32 [kept] [cut] [missed]
// kept  := before:i64, since:i64, release:i64
// cut   := stable:i64, end:i64, last_batch:u32
// missed := offsets:i64, before:i64, release:i64
// The version is 3 with `missed`, which needs cluster version 6; 2 with another of these parts; and otherwise 1.
#pragma once

#include <optional>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/metadata/link_cut.h"

namespace chronik::link {

// The source has deleted these offsets while the link was not watching. It may have lost the records before that, so
// the log start does not follow the source's until an operator or retention.ms releases them.
struct Kept {
  Offset before{0};
  WallTime since = {};
  int64_t release = 0;  // Link::releases at that time
  friend bool operator==(const Kept&, const Kept&) = default;
};

// The source has deleted these offsets before the link could copy them. That is reported until an operator accepts it.
struct Missed {
  int64_t offsets = 0;
  Offset before{0};     // the end of the last gap
  int64_t release = 0;  // Link::releases at that time
  friend bool operator==(const Missed&, const Missed&) = default;
};

struct CopyState {
  Offset offset{0};           // of the entry
  int32_t epoch = -1;         // the source's leader epoch of the batches that follow
  WallTime complete_at = {};  // all that the source had at this time is copied, or else the copy began then
  bool forgets_producers = false;
  bool sealed = false;      // the copy has ended for good
  uint32_t last_batch = 0;  // its Fingerprint. Replicas take it from the batches, so entries have 0
  bool diverged = false;    // the source has lost records that the copy has
  std::optional<Kept> kept = {};
  std::optional<metadata::Cut> cut = {};  // nothing more is copied, though the seal may still be missing
  std::optional<Missed> missed = {};      // an entry without it leaves the replicas' as it is
  friend bool operator==(const CopyState&, const CopyState&) = default;
};

// The source's producer ids may be in use here too, and their new batches must not be taken for duplicates.
inline CopyState SealAt(Offset offset) { return {.offset = offset, .forgets_producers = true, .sealed = true}; }

Bytes EncodeCopyState(const CopyState& state);
Result<CopyState> DecodeCopyState(ByteView bytes);
Result<CopyState> TakeCopyState(WireReader& in);

}  // namespace chronik::link
