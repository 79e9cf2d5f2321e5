// SPDX-License-Identifier: Apache-2.0
// Log compaction of one partition: which offset is the newest of each key, and what is left of a batch when older
// records of its keys are taken out (Kafka's cleaner; tombstones by KIP-534).
//
//   OffsetMap map(budget, seed);                         // 1. of the part that was never compacted, oldest batch first
//   while (AddKeys(batch, &map) says so) ...             //    as far as it fits
//   CompactBatch(batch, {map, now, delete_retention})    // 2. of every batch below the end of what the map has seen
//
// A batch keeps its base offset, last offset delta, producer fields and codec; a record keeps its offset. A batch that
// loses all records stays as a header, so that readers get past it and the sequence of its producer is not forgotten.
// Only what is below the last stable offset may be compacted: batches of committed transactions are like any other,
// those of aborted ones lose all records and are not for AddKeys. Control batches are left alone here; see
// partition/gap_planner.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"

namespace chronik::records {

// Beyond that a time might overflow, here or at a reader, and would lie in the past.
inline constexpr std::chrono::hours kForEver{24 * 365 * 1000};

// Two keys with one hash would cost a record, so it is keyed: nobody can look for such keys.
struct KeyHash {
  uint64_t low = 0;
  uint64_t high = 0;
  friend bool operator==(const KeyHash&, const KeyHash&) = default;
};
// SipHash-2-4 with 128 bits of output (Aumasson and Bernstein, 2012).
KeyHash HashKey(ByteView key, const KeyHash& seed);

// The newest offset of each key, in bounded memory: open addressing over slots of 16 bytes, filled up to 4/5.
class OffsetMap {
 public:
  // `seed`: random, new for every pass.
  OffsetMap(size_t budget_bytes, KeyHash seed);
  static uint64_t BytesFor(uint64_t keys) { return (std::min<uint64_t>(keys, UINT32_MAX) * 5 / 4 + 5) * sizeof(Slot); }

  // Hashes the key, and starts loading its slot.
  KeyHash Prepare(ByteView key) const;
  // Later offsets come later. False: the key is new and there is no room, or the map does not reach the offset.
  bool Put(const KeyHash& key, Offset offset);
  bool Put(ByteView key, Offset offset) { return Put(Prepare(key), offset); }
  std::optional<Offset> Find(const KeyHash& key) const;
  std::optional<Offset> Find(ByteView key) const { return Find(Prepare(key)); }
  bool Reaches(Offset offset) const { return size_ == 0 || offset - base_ <= int64_t{UINT32_MAX}; }
  size_t size() const { return size_; }
  size_t room() const { return room_ - size_; }  // so many new keys fit
  size_t bytes() const { return slot_count_ * sizeof(Slot); }

 private:
  // Holds 96 bits of the hash. The other 32 choose where the search begins.
  struct Slot {
    uint64_t low;
    uint32_t high;
    uint32_t distance;  // of the offset from base_; 0: the slot is free
  };
  size_t HomeOf(const KeyHash& key) const { return (key.high >> 32) * slot_count_ >> 32; }
  size_t SlotOf(const KeyHash& key) const;

  size_t slot_count_;
  std::unique_ptr<Slot[], void (*)(void*)> slots_;  // from calloc, so that unused pages cost nothing
  Offset base_;
  size_t room_;
  size_t size_ = 0;
  const KeyHash seed_;
};

// Puts all keys of the batch into the map, or none: false if the map might not take them.
Result<bool> AddKeys(const BatchView& batch, size_t max_decompressed_bytes, OffsetMap* map);

struct CompactionRules {
  const OffsetMap& newest;
  WallTime now;
  std::chrono::milliseconds delete_retention{0};
  bool aborted = false;  // the batch is part of a transaction that was
  size_t max_decompressed_bytes = 64 << 20;
  bool keeps_tombstones = false;  // also past their horizon
};

struct CompactedBatch {
  Bytes batch;  // empty: it stays as it is
  WallTime max_timestamp = kNoTimestamp;
  int32_t records = 0;
  int32_t removed = 0;
  // When a tombstone in it may go, so that the next pass need not wait for new records.
  std::optional<WallTime> delete_horizon;
};

// A record goes if the map knows a newer one of its key, if it has no key, or if it is a tombstone whose horizon, set
// by the first pass that met it, has passed. Errors as RecordIterator.
Result<CompactedBatch> CompactBatch(const BatchView& batch, const CompactionRules& rules);

// A copy of the batch with that value of its transactional flag.
Bytes WithTransactional(const BatchView& batch, bool transactional);
// A batch without records that spans `offsets`.
Bytes BuildEmptyBatch(int32_t offsets);

}  // namespace chronik::records
