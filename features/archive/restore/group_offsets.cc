// SPDX-License-Identifier: Apache-2.0
#include "features/archive/restore/group_offsets.h"

#include "kernel/base/async.h"
#include "kernel/records/builder.h"
#include "kernel/records/control.h"
#include "kernel/records/record.h"
#include "kernel/records/validate.h"

namespace chronik::restore {

Status GroupOffsets::Replay(const records::BatchView& batch) {
  if (batch.is_control()) return ReplayMarker(batch);
  auto records = records::RecordIterator::Open(batch, records::kStoredDecompressedBytesMax);
  if (!records.ok()) return records.error();
  for (;;) {
    const auto more = records->Next();
    if (!more.ok() || !*more) return StatusOf(more);
    const auto decoded = groups::DecodeRecord(records->record().key.value_or(ByteView()), records->record().value);
    if (!decoded.ok()) return decoded.error();
    const auto* const offset = *decoded ? std::get_if<groups::OffsetRecord>(&**decoded) : nullptr;
    if (offset == nullptr) continue;
    Commit commit{records->offset(), *offset};
    batch.is_transactional() ? in_transaction_[batch.producer_id()].push_back(std::move(commit))
                             : Take(std::move(commit));
  }
}

Status GroupOffsets::ReplayMarker(const records::BatchView& batch) {
  if (batch.record_count() == 0) return {};
  const auto marker = records::ParseEndMarker(batch);
  if (!marker.ok()) return marker.error();
  const auto ended = in_transaction_.extract(batch.producer_id());
  if (!ended) return {};
  for (Commit& commit : ended.mapped()) {
    if (undone_.contains(batch.base_offset())) {
      last_undone_[commit.record.key] = commit.record;
    } else if (marker->commit) {
      Take(std::move(commit));
    }
  }
  return {};
}

void GroupOffsets::Take(Commit commit) {
  const groups::OffsetKey key = commit.record.key;
  Commit& known = committed_.try_emplace(key, Commit{Offset(0), {key, std::nullopt}}).first->second;
  if (const auto undone = last_undone_.find(key); undone != last_undone_.end() && undone->second == commit.record) {
    copied_.insert(key);
  } else if (known.position <= commit.position) {
    known = std::move(commit);
    copied_.erase(key);
  }
}

std::vector<Bytes> GroupOffsets::Corrections(WallTime now) const {
  std::vector<Bytes> batches;
  for (const auto& [key, commit] : committed_) {
    const auto end = ends_.find({key.topic, key.partition});
    const bool beyond = end != ends_.end() && commit.record.value && commit.record.value->offset > end->second.value;
    if (!beyond && !copied_.contains(key)) continue;
    groups::OffsetRecord record = commit.record;
    if (beyond) {
      record.value->offset = end->second.value;
      record.value->leader_epoch = -1;
    }
    const groups::EncodedRecord encoded = groups::EncodeRecord(record);
    const auto value = encoded.value ? std::optional(AsBytes(*encoded.value)) : std::nullopt;
    batches.push_back(records::BatchBuilder().Add(now, AsBytes(encoded.key), value).Build());
  }
  return batches;
}

}  // namespace chronik::restore
