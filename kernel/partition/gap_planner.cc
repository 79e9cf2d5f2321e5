// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/gap_planner.h"

#include <algorithm>

#include "kernel/base/wire.h"
#include "kernel/log/gap.h"

namespace chronik::partition {
namespace {

// Consumers get a gap as one empty batch, whose offset delta has 31 bits.
bool CanExtend(const raft::EntryMeta& gap, const raft::EntryMeta& next) {
  return next.first_index() == gap.index + 1 && next.term == gap.term &&
         next.index - gap.first_index() < log::kGapSpanMax && next.next_offset() - gap.base_offset <= INT32_MAX;
}

}  // namespace

ProducerId ForgottenIn(const log::Entry& gap) {
  WireReader in(gap.body);
  const auto id = in.TakeId<ProducerId>();
  return in.ok() ? id : records::kNoProducerId;
}

bool GapPlanner::CanRemove(const log::Entry& entry) {
  if (entry.meta.is_gap()) return entry.meta.index < limits_.batches_before;
  if (entry.meta.next_offset() >= limits_.log_end) return false;
  if (entry.meta.kind == raft::EntryKind::kShare && shares_.IsReplaced(entry.body)) {
    if (entry.meta.index < limits_.batches_before) return true;
    ++leftovers_.empty_batches;
  }
  if (entry.meta.kind != raft::EntryKind::kData) return false;
  const auto batch = records::BatchView::Parse(entry.body);
  if (!batch.ok() || (batch->record_count() > 0 && !batch->is_control())) return false;
  if (producers_.Remembers(batch->producer_id(), entry.meta.base_offset)) {
    ++leftovers_.remembered;
    return false;
  }
  if (entry.meta.index < (batch->is_control() ? limits_.markers_before : limits_.batches_before)) return true;
  ++(batch->is_control() ? leftovers_.markers : leftovers_.empty_batches);
  return false;
}

bool GapPlanner::Add(const log::Entry& entry, std::vector<log::Entry>& out) {
  if (entry.meta.index < limits_.batches_before) decided_before_ = entry.meta.next_offset();
  const bool removes = CanRemove(entry);
  if (gap_ && !(removes && CanExtend(*gap_, entry.meta))) EndGap(out);
  if (!removes) return false;
  forgotten_ = std::max(forgotten_, entry.meta.is_gap() ? ForgottenIn(entry) : producers_.newest_forgotten());
  is_new_ = gap_ || !entry.meta.is_gap();
  if (!gap_) gap_ = entry.meta;
  gap_->EndAt(entry.meta.index, entry.meta.next_offset());
  return true;
}

void GapPlanner::EndGap(std::vector<log::Entry>& out) {
  if (gap_ && is_new_) {
    WireWriter body;
    body.Put(forgotten_);
    gap_->kind = raft::EntryKind::kGap;
    gap_->bytes = static_cast<uint32_t>(body.bytes().size());
    out.push_back({*gap_, -1, Bytes::Copy(body.bytes())});
  }
  gap_.reset();
}

}  // namespace chronik::partition
