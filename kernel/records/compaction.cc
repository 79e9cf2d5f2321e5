// SPDX-License-Identifier: Apache-2.0
#include "kernel/records/compaction.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/base/invariant.h"
#include "kernel/records/compression.h"
#include "kernel/records/encoder.h"
#include "kernel/records/record_scanner.h"
#include "kernel/records/varint.h"

namespace chronik::records {
namespace {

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

// Takes the next record, which has been scanned before. Writes it to `kept`, if given, with its timestamp as a delta
// from a base that is `base_shift_ms` later.
Status PassRecord(PayloadReader& payload, Encoder* kept, int64_t base_shift_ms, std::vector<uint8_t>& scratch) {
  CHRONIK_RETURN_IF_ERROR(payload.Fill(2 * kVarlongBytesMax + 1));
  ByteView body = payload.window();
  int64_t length = 0;
  int64_t delta = 0;
  CHRONIK_CHECK(TakeVarlong(&body, &length) && !body.empty()) << "a scanned record has no length";
  ByteView tail = body.subspan(1);  // record attributes: unused in v2
  CHRONIK_CHECK(TakeVarlong(&tail, &delta)) << "a scanned record has no timestamp";
  const size_t tail_bytes = static_cast<size_t>(length) - (body.size() - tail.size());
  payload.Consume(payload.window().size() - tail.size());
  if (kept == nullptr) return payload.Skip(tail_bytes);

  scratch.assign(1, 0);
  // Wraps as the sum that a reader computes does.
  PutVarlong(&scratch, static_cast<int64_t>(static_cast<uint64_t>(delta) - static_cast<uint64_t>(base_shift_ms)));
  const size_t head_bytes = scratch.size();
  PutVarlong(&scratch, static_cast<int64_t>(head_bytes + tail_bytes));
  CHRONIK_RETURN_IF_ERROR(kept->Write(ByteView(scratch).subspan(head_bytes)));
  CHRONIK_RETURN_IF_ERROR(kept->Write(ByteView(scratch).first(head_bytes)));
  return payload.Pass(tail_bytes, [kept](ByteView piece) { return kept->Write(piece); });
}

bool HasHorizon(const BatchView& batch) { return (batch.attributes() & kDeleteHorizonBit) != 0; }

// What a look at all records says of a batch.
struct Verdict {
  std::vector<bool> keeps;  // by position
  int32_t kept = 0;
  bool keeps_tombstones = false;
  WallTime max_timestamp = kNoTimestamp;
};

struct KeyedRecord {
  std::optional<KeyHash> key;
  Offset offset;
  WallTime timestamp;
  bool tombstone = false;
  bool key_too_large = false;  // to be hashed, so the record stays
};

// Visits the records in order. It hashes several keys ahead, so that their cache misses in the map overlap.
template <class Visit>
Status ForEachKey(const BatchView& batch, size_t max_decompressed_bytes, const OffsetMap& map, Visit visit) {
  auto it = RecordScanner::Open(batch, {.batch_bytes = max_decompressed_bytes, .held_bytes = kHeldBytesMax});
  if (!it.ok()) return it.error();
  std::array<KeyedRecord, 16> ahead;
  for (size_t count = ahead.size(); count == ahead.size();) {
    for (count = 0; count < ahead.size(); ++count) {
      const auto more = it->Next();
      if (!more.ok()) return more.error();
      if (!*more) break;
      const RecordView& record = it->record();
      ahead[count] = {std::nullopt, it->offset(), it->timestamp(), !record.value && !it->lacks_key(), it->lacks_key()};
      if (record.key && !it->lacks_key()) ahead[count].key = map.Prepare(*record.key);
    }
    std::for_each_n(ahead.begin(), count, visit);
  }
  return {};
}

Result<Verdict> Judge(const BatchView& batch, const CompactionRules& rules) {
  const bool tombstones_go = !rules.keeps_tombstones && HasHorizon(batch) && batch.base_timestamp() < rules.now;
  Verdict out;
  const auto judge = [&](const KeyedRecord& record) {
    const bool keeps =
        record.key_too_large || (record.key && !(record.tombstone && tombstones_go) &&
                                 rules.newest.Find(*record.key).value_or(record.offset) <= record.offset);
    out.keeps.push_back(keeps);
    if (!keeps) return;
    ++out.kept;
    out.keeps_tombstones = out.keeps_tombstones || record.tombstone;
    out.max_timestamp = std::max(out.max_timestamp, record.timestamp);
  };
  CHRONIK_RETURN_IF_ERROR(ForEachKey(batch, rules.max_decompressed_bytes, rules.newest, judge));
  return out;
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
  auto plain = PayloadReader::Open(batch, rules.max_decompressed_bytes);
  if (!plain.ok()) return plain.error();
  const int64_t base_shift_ms = base.time_since_epoch().count() - batch.base_timestamp().time_since_epoch().count();
  // The producer may have compressed far better than the default level does.
  Encoder kept(batch.codec(), std::nullopt, 2 * std::max(kHeldBytesMax, batch.size()));
  std::vector<uint8_t> scratch;
  for (const bool keeps : verdict.keeps)
    CHRONIK_RETURN_IF_ERROR(PassRecord(*plain, keeps ? &kept : nullptr, base_shift_ms, scratch));
  const auto payload = std::move(kept).Finish();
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
    : slot_count_(std::clamp<size_t>(budget_bytes / sizeof(Slot), 4, UINT32_MAX)),
      slots_(static_cast<Slot*>(std::calloc(slot_count_, sizeof(Slot))), &std::free),
      room_(slot_count_ * 4 / 5),
      seed_(seed) {
  if (!slots_) throw std::bad_alloc();
}

KeyHash OffsetMap::Prepare(ByteView key) const {
  const KeyHash hash = HashKey(key, seed_);
  __builtin_prefetch(&slots_[HomeOf(hash)]);
  return hash;
}

size_t OffsetMap::SlotOf(const KeyHash& key) const {
  for (size_t at = HomeOf(key);; at = at + 1 == slot_count_ ? 0 : at + 1) {
    const Slot& slot = slots_[at];
    if (slot.distance == 0 || (slot.low == key.low && slot.high == static_cast<uint32_t>(key.high))) return at;
  }
}

bool OffsetMap::Put(const KeyHash& key, Offset offset) {
  if (size_ == 0) base_ = offset - 1;
  CHRONIK_CHECK(offset > base_) << "offset " << offset << " of a key comes after " << base_ + 1;
  Slot& slot = slots_[SlotOf(key)];
  if (!Reaches(offset) || (slot.distance == 0 && size_ == room_)) return false;
  if (slot.distance == 0) ++size_;
  slot = {key.low, static_cast<uint32_t>(key.high), std::max(slot.distance, static_cast<uint32_t>(offset - base_))};
  return true;
}

std::optional<Offset> OffsetMap::Find(const KeyHash& key) const {
  const Slot& slot = slots_[SlotOf(key)];
  return slot.distance == 0 ? std::nullopt : std::optional(base_ + slot.distance);
}

Result<bool> AddKeys(const BatchView& batch, size_t max_decompressed_bytes, OffsetMap* map) {
  if (batch.is_control()) return true;
  if (static_cast<size_t>(std::max(batch.record_count(), 0)) > map->room() || !map->Reaches(batch.last_offset()))
    return false;
  CHRONIK_RETURN_IF_ERROR(ForEachKey(batch, max_decompressed_bytes, *map, [map](const KeyedRecord& record) {
    if (record.key) CHRONIK_CHECK(map->Put(*record.key, record.offset)) << "a batch with more records";
  }));
  return true;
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

Bytes WithTransactional(const BatchView& batch, bool transactional) {
  Bytes bytes = Bytes::Copy(batch.bytes());
  uint8_t* const out = bytes.unsafe_mutable_data();
  const int attributes = (batch.attributes() & ~kTransactionalBit) | (transactional ? kTransactionalBit : 0);
  StoreBig<uint16_t>(out + kAttributesAt, static_cast<uint16_t>(attributes));
  StoreBig<uint32_t>(out + kCrcAt, Crc32c(bytes.view().subspan(kAttributesAt)));
  return bytes;
}

Bytes BuildEmptyBatch(int32_t offsets) {
  std::array<uint8_t, kBatchHeaderBytes> header{};
  header.fill(0xFF);  // no timestamps and no producer
  StoreBig<int64_t>(&header[kBaseOffsetAt], 0);
  StoreBig<int32_t>(&header[kBatchLengthAt], kBatchHeaderBytes - kBatchLengthOverhead);
  header[kMagicAt] = kMagicV2;
  StoreBig<uint16_t>(&header[kAttributesAt], 0);
  StoreBig<int32_t>(&header[kLastOffsetDeltaAt], offsets - 1);
  StoreBig<int32_t>(&header[kRecordCountAt], 0);
  StoreBig<uint32_t>(&header[kCrcAt], Crc32c(ByteView(header).subspan(kAttributesAt)));
  return Bytes::Copy(ByteView(header));
}

}  // namespace chronik::records
