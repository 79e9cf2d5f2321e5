// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/compaction.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/base/invariant.h"
#include "kernel/records/compression.h"
#include "kernel/records/record.h"
#include "kernel/records/varint.h"

namespace chronik::records {
namespace {

// Beyond that a time might overflow, here or at a reader, and would lie in the past.
constexpr std::chrono::hours kForEver{24 * 365 * 1000};

class SipState {
 public:
  explicit SipState(const KeyHash& seed)
      : v0_(0x736f6d6570736575u ^ seed.low),
        v1_(0x646f72616e646f6du ^ seed.high ^ 0xee),
        v2_(0x6c7967656e657261u ^ seed.low),
        v3_(0x7465646279746573u ^ seed.high) {}

  void Take(uint64_t word) {
    v3_ ^= word;
    Rounds(2);
    v0_ ^= word;
  }
  KeyHash Finish() {
    KeyHash out;
    v2_ ^= 0xee;
    Rounds(4);
    out.low = v0_ ^ v1_ ^ v2_ ^ v3_;
    v1_ ^= 0xdd;
    Rounds(4);
    out.high = v0_ ^ v1_ ^ v2_ ^ v3_;
    return out;
  }

 private:
  void Rounds(int count) {
    for (int i = 0; i < count; ++i) {
      v0_ += v1_;
      v1_ = std::rotl(v1_, 13) ^ v0_;
      v0_ = std::rotl(v0_, 32);
      v2_ += v3_;
      v3_ = std::rotl(v3_, 16) ^ v2_;
      v0_ += v3_;
      v3_ = std::rotl(v3_, 21) ^ v0_;
      v2_ += v1_;
      v1_ = std::rotl(v1_, 17) ^ v2_;
      v2_ = std::rotl(v2_, 32);
    }
  }

  uint64_t v0_;
  uint64_t v1_;
  uint64_t v2_;
  uint64_t v3_;
};

// The records that stay, with deltas from another base timestamp.
class KeptRecords {
 public:
  explicit KeptRecords(int64_t base_shift_ms) : base_shift_ms_(base_shift_ms) {}

  void Add(const RecordView& record) {
    body_.assign(1, 0);  // record attributes: unused in v2
    // Wraps as the sum that a reader computes does.
    PutVarlong(&body_, static_cast<int64_t>(static_cast<uint64_t>(record.timestamp_delta) -
                                            static_cast<uint64_t>(base_shift_ms_)));
    PutVarlong(&body_, record.offset_delta);
    PutNullable(record.key);
    PutNullable(record.value);
    PutVarlong(&body_, record.header_count);
    body_.insert(body_.end(), record.raw_headers.begin(), record.raw_headers.end());
    PutVarlong(&out_, static_cast<int64_t>(body_.size()));
    out_.insert(out_.end(), body_.begin(), body_.end());
  }
  const std::vector<uint8_t>& bytes() const { return out_; }

 private:
  void PutNullable(const std::optional<ByteView>& bytes) {
    PutVarlong(&body_, bytes ? static_cast<int64_t>(bytes->size()) : -1);
    if (bytes) body_.insert(body_.end(), bytes->begin(), bytes->end());
  }

  const int64_t base_shift_ms_;
  std::vector<uint8_t> body_;
  std::vector<uint8_t> out_;
};

bool HasHorizon(const BatchView& batch) { return (batch.attributes() & kDeleteHorizonBit) != 0; }

// What a look at all records says of a batch.
struct Verdict {
  std::vector<bool> keeps;  // by position
  int32_t kept = 0;
  bool keeps_tombstones = false;
  WallTime max_timestamp = kNoTimestamp;
};

Result<Verdict> Judge(const BatchView& batch, const CompactionRules& rules) {
  auto it = RecordIterator::Open(batch, rules.max_decompressed_bytes);
  if (!it.ok()) return it.error();
  const bool tombstones_go = !rules.keeps_tombstones && HasHorizon(batch) && batch.base_timestamp() < rules.now;
  Verdict out;
  for (;;) {
    const auto more = it->Next();
    if (!more.ok()) return more.error();
    if (!*more) return out;
    const RecordView& record = it->record();
    const bool tombstone = !record.value;
    bool keeps = record.key.has_value() && !(tombstone && tombstones_go);
    if (keeps) {
      const auto newest = rules.newest.Find(*record.key);
      keeps = !newest || *newest <= it->offset();
    }
    out.keeps.push_back(keeps);
    if (!keeps) continue;
    ++out.kept;
    out.keeps_tombstones = out.keeps_tombstones || tombstone;
    out.max_timestamp = std::max(out.max_timestamp, it->timestamp());
  }
}

Bytes Rewrite(const BatchView& batch, const Verdict& verdict, uint16_t attributes, WallTime base_timestamp,
              ByteView payload) {
  uint8_t* out = nullptr;
  Bytes bytes = Bytes::Allocate(kBatchHeaderBytes + payload.size(), &out);
  std::memcpy(out, batch.bytes().data(), kBatchHeaderBytes);
  std::copy(payload.begin(), payload.end(), out + kBatchHeaderBytes);
  StoreBig<int32_t>(out + kBatchLengthAt, static_cast<int32_t>(bytes.size() - kBatchLengthOverhead));
  StoreBig<uint16_t>(out + kAttributesAt, attributes);
  StoreBig<int64_t>(out + kBaseTimestampAt, base_timestamp.time_since_epoch().count());
  StoreBig<int64_t>(out + kMaxTimestampAt, verdict.max_timestamp.time_since_epoch().count());
  StoreBig<int32_t>(out + kRecordCountAt, verdict.kept);
  StoreBig<uint32_t>(out + kCrcAt, Crc32c(bytes.view().subspan(kAttributesAt)));
  return bytes;
}

Result<Bytes> Remake(const BatchView& batch, const Verdict& verdict, std::optional<WallTime> horizon,
                     const CompactionRules& rules) {
  auto attributes = static_cast<uint16_t>(batch.attributes() & ~kDeleteHorizonBit);
  if (horizon) attributes |= kDeleteHorizonBit;
  // Nothing is left to decompress: as a batch of no codec it needs no payload at all.
  if (verdict.kept == 0)
    return Rewrite(batch, verdict, static_cast<uint16_t>(attributes & ~kCodecMask), batch.base_timestamp(), {});
  const WallTime base = horizon.value_or(batch.base_timestamp());
  auto it = RecordIterator::Open(batch, rules.max_decompressed_bytes);
  if (!it.ok()) return it.error();
  KeptRecords kept(base.time_since_epoch().count() - batch.base_timestamp().time_since_epoch().count());
  for (const bool keeps : verdict.keeps) {
    const auto more = it->Next();
    if (!more.ok()) return more.error();
    if (keeps) kept.Add(it->record());
  }
  const auto payload = Compress(batch.codec(), kept.bytes());
  if (!payload.ok()) return payload.error();
  return Rewrite(batch, verdict, attributes, base, *payload);
}

}  // namespace

KeyHash HashKey(ByteView key, const KeyHash& seed) {
  SipState state(seed);
  const uint8_t* at = key.data();
  for (size_t left = key.size(); left >= 8; left -= 8, at += 8) state.Take(LoadLittle<uint64_t>(at));
  uint64_t last = uint64_t{key.size()} << 56;
  for (size_t i = 0; i < key.size() % 8; ++i) last |= uint64_t{at[i]} << (8 * i);
  state.Take(last);
  return state.Finish();
}

OffsetMap::OffsetMap(size_t budget_bytes, KeyHash seed)
    : slots_(std::bit_floor(std::max<size_t>(budget_bytes / sizeof(Slot), 4))),
      room_(slots_.size() / 4 * 3),
      seed_(seed) {}

size_t OffsetMap::SlotOf(const KeyHash& key) const {
  size_t at = key.low & (slots_.size() - 1);
  while (slots_[at].offset >= 0 && slots_[at].key != key) at = (at + 1) & (slots_.size() - 1);
  return at;
}

bool OffsetMap::Put(ByteView key, Offset offset) {
  CHRONIK_CHECK(offset >= Offset(0)) << "offset " << offset << " of a key";
  const KeyHash hash = HashKey(key, seed_);
  Slot& slot = slots_[SlotOf(hash)];
  if (slot.offset < 0) {
    if (size_ == room_) return false;
    ++size_;
    slot.key = hash;
  }
  slot.offset = std::max(slot.offset, offset.value);
  return true;
}

std::optional<Offset> OffsetMap::Find(ByteView key) const {
  const Slot& slot = slots_[SlotOf(HashKey(key, seed_))];
  return slot.offset < 0 ? std::nullopt : std::optional(Offset(slot.offset));
}

Result<bool> AddKeys(const BatchView& batch, size_t max_decompressed_bytes, OffsetMap* map) {
  if (batch.is_control()) return true;
  if (static_cast<size_t>(std::max(batch.record_count(), 0)) > map->room()) return false;
  auto it = RecordIterator::Open(batch, max_decompressed_bytes);
  if (!it.ok()) return it.error();
  for (;;) {
    const auto more = it->Next();
    if (!more.ok()) return more.error();
    if (!*more) return true;
    if (it->record().key) CHRONIK_CHECK(map->Put(*it->record().key, it->offset())) << "a batch with more records";
  }
}

Result<CompactedBatch> CompactBatch(const BatchView& batch, const CompactionRules& rules) {
  CompactedBatch out;
  out.max_timestamp = batch.max_timestamp();
  out.records = batch.record_count();
  if (batch.is_control() || batch.record_count() == 0) return out;
  Result<Verdict> verdict = rules.aborted ? Result<Verdict>(Verdict{}) : Judge(batch, rules);
  if (!verdict.ok()) return verdict.error();
  out.removed = batch.record_count() - verdict->kept;
  if (verdict->keeps_tombstones) {
    const auto retention = std::min<std::chrono::milliseconds>(rules.delete_retention, kForEver);
    out.delete_horizon = HasHorizon(batch) ? batch.base_timestamp() : rules.now + retention;
  }
  const bool gets_horizon = verdict->keeps_tombstones && !HasHorizon(batch);
  if (out.removed == 0 && !gets_horizon) return out;
  auto remade = Remake(batch, *verdict, out.delete_horizon, rules);
  if (!remade.ok()) return remade.error();
  out.batch = *std::move(remade);
  out.max_timestamp = verdict->max_timestamp;
  out.records = verdict->kept;
  return out;
}

}  // namespace chronik::records
