// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_state.h"

#include <set>

#include "kernel/archive/sweep.h"
#include "kernel/base/async.h"
#include "kernel/base/mutation.h"
#include "kernel/base/wire.h"
#include "kernel/partition/entries/copied_log.h"
#include "kernel/partition/entries/freeze.h"
#include "kernel/partition/entries/loss.h"
#include "kernel/partition/gap_planner.h"
#include "kernel/partition/log_start.h"

namespace chronik::partition {
namespace {

constexpr uint8_t kVersionWithManifest = 2;
constexpr uint8_t kVersionWithShares = 3;
constexpr uint8_t kVersionWithCopy = 4;
constexpr uint8_t kVersionWithFreeze = 6;  // retention_state.cc has 5
constexpr uint8_t kVersionWithLosses = 7;

}  // namespace

Bytes PartitionState::Encode() const {
  WireWriter out;
  if (!losses_.empty()) {
    out.Put(kVersionWithLosses);
    PutLosses(out, losses_);
  }
  if (frozen_for_ > 0) {
    out.Put(kVersionWithFreeze);
    out.PutRaw(EncodeFreeze(frozen_for_));
  }
  if (copy_) {
    out.Put(kVersionWithCopy);
    out.PutRaw(link::EncodeCopyState(*copy_));
  }
  if (shares_.used()) {
    out.Put(kVersionWithShares);
    shares_.Encode(out);
  }
  if (manifest_.version == 0) {
    out.PutRaw(EncodeLogStart(log_start_));
  } else {
    out.Put(kVersionWithManifest);
    out.Put(log_start_);
    out.Put(archive::EncodeManifest(manifest_).text());
  }
  out.PutRaw(producers_.Encode());
  return Bytes::Copy(out.bytes());
}

Result<PartitionState> PartitionState::Decode(ByteView checkpoint) {
  PartitionState state(Offset(0));
  if (WireReader head(checkpoint); head.Take<uint8_t>() == kVersionWithLosses) {
    state.losses_ = TakeLosses(head);
    if (!head.ok()) return Error{ErrorCode::kCorrupt, "the losses of a checkpoint are malformed"};
    checkpoint = checkpoint.last(head.left());
  }
  if (WireReader head(checkpoint); head.Take<uint8_t>() == kVersionWithFreeze) {
    CHRONIK_RETURN_IF_ERROR(state.ApplyFreeze(head.TakeRaw(kFreezeBytes)));
    checkpoint = checkpoint.last(head.left());
  }
  if (WireReader head(checkpoint); head.Take<uint8_t>() == kVersionWithCopy) {
    const auto copy = link::TakeCopyState(head);
    if (!copy.ok()) return copy.error();
    state.copy_ = *copy;
    checkpoint = checkpoint.last(head.left());
  }
  if (WireReader head(checkpoint); head.Take<uint8_t>() == kVersionWithShares) {
    CHRONIK_RETURN_IF_ERROR(state.shares_.Decode(head));
    checkpoint = checkpoint.last(head.left());
  }
  WireReader in(checkpoint);
  if (in.Take<uint8_t>() != kVersionWithManifest)
    CHRONIK_RETURN_IF_ERROR(StatusOf(DecodeLogStart(checkpoint.first(std::min(kLogStartBytes, checkpoint.size())))));
  state.log_start_ = in.TakeId<Offset>();
  if (checkpoint[0] == kVersionWithManifest) {
    auto manifest = archive::DecodeManifest(in.TakeRaw(in.Take<uint32_t>()));
    if (!manifest.ok()) return manifest.error();
    state.manifest_ = *std::move(manifest);
  }
  if (state.log_start_ < Offset(0)) return Error{ErrorCode::kCorrupt, "a negative log start"};
  auto producers = records::ProducerStateTable::Decode(in.TakeRaw(in.left()));
  if (!producers.ok()) return producers.error();
  state.producers_ = *std::move(producers);
  state.producers_end_ = state.producers_.committed_end();
  return state;
}

Result<PartitionState::Changes> PartitionState::Apply(const log::Entry& entry, WallTime now) {
  const raft::EntryKind kind = entry.meta.kind;
  // An internal entry may truncate the log, and that checkpoint must include the batches applied just before.
  if (kind != raft::EntryKind::kData) producers_.Commit(entry.meta.base_offset);
  if (kind == raft::EntryKind::kArchive) return ApplyArchive(entry);
  if (kind == raft::EntryKind::kShare) CHRONIK_RETURN_IF_ERROR(shares_.Apply(entry.meta.index, entry.body));
  if (kind == raft::EntryKind::kFreeze) CHRONIK_RETURN_IF_ERROR(ApplyFreeze(entry.body));
  if (kind == raft::EntryKind::kLink) CHRONIK_RETURN_IF_ERROR(ApplyLink(entry));
  if (kind == raft::EntryKind::kLoss) CHRONIK_RETURN_IF_ERROR(ApplyLoss(entry));
  if (kind == raft::EntryKind::kLogStart) CHRONIK_RETURN_IF_ERROR(ApplyLogStart(entry));
  if (kind == raft::EntryKind::kData) CHRONIK_RETURN_IF_ERROR(ApplyBatch(entry, now));
  if (kind == raft::EntryKind::kGap) {
    producers_.NoteForgotten(ForgottenIn(entry));
    if (copy_ && !copy_->sealed) copy_->last_batch = 0;
  }
  return Changes{};
}

Status PartitionState::ApplyBatch(const log::Entry& entry, WallTime now) {
  if (entry.meta.base_offset < producers_end_) return {};  // OnAppended had it
  const auto batch = records::BatchView::Parse(entry.body);
  if (!batch.ok()) return batch.error();
  if (copy_ && !copy_->sealed) copy_->last_batch = link::Fingerprint(*batch);
  if (batch->has_producer_id() && !CHRONIK_MUTANT(batches_of_other_leaders_are_unknown)) {
    auto known = records::ToProducerBatch(*batch, now);
    if (!known.ok()) return known.error();
    if (CHRONIK_MUTANT(follower_takes_abort_for_commit) && known->is_marker())
      known->kind = records::BatchKind::kCommit;
    if (CHRONIK_MUTANT(follower_takes_commit_for_abort) && known->is_marker()) known->kind = records::BatchKind::kAbort;
    producers_.AppendPending(*known);
  }
  producers_end_ = entry.meta.next_offset();
  return {};
}

// The order of an earlier attempt may arrive late.
Status PartitionState::ApplyFreeze(ByteView body) {
  const auto attempt = DecodeFreeze(body);
  if (!attempt.ok()) return attempt.error();
  frozen_for_ = std::max(frozen_for_, *attempt);
  return {};
}

// A repeated seal must not forget the producers that have written since the first.
Status PartitionState::ApplyLink(const log::Entry& entry) {
  const auto copy = link::DecodeCopyState(entry.body);
  if (!copy.ok()) return copy.error();
  if (copy_ && copy_->sealed) return {};
  const link::CopyState before = copy_.value_or(link::CopyState());
  copy_ = *copy;
  copy_->last_batch = before.last_batch;
  if (!copy_->missed) copy_->missed = before.missed;
  if (copy->forgets_producers && !CHRONIK_MUTANT(promotion_keeps_copied_producers))
    producers_ = producers_.OnlyAbortedBefore(entry.meta.base_offset);
  return {};
}

Status PartitionState::ApplyLoss(const log::Entry& entry) {
  const auto loss = DecodeLoss(entry.body);
  if (!loss.ok()) return loss.error();
  AddLoss(losses_, *loss);
  return {};
}

// The new start was committed before its entry was proposed.
Status PartitionState::ApplyLogStart(const log::Entry& entry) {
  const auto offset = DecodeLogStart(entry.body);
  if (!offset.ok()) return offset.error();
  if (*offset > entry.meta.base_offset) return Error{ErrorCode::kCorrupt, "a log start beyond the end of the log"};
  log_start_ = std::max(log_start_, *offset);
  producers_.TrimTransactions(log_start_);
  return {};
}

Result<PartitionState::Changes> PartitionState::ApplyArchive(const log::Entry& entry) {
  const auto change = archive::DecodeChange(entry.body);
  if (!change.ok()) return change.error();
  if (change->end.index >= entry.meta.index) return Changes{};
  std::set<uint64_t> old;
  for (const archive::Chunk& chunk : manifest_.chunks) {
    if (archive::IsRecoveryBetween(chunk.uploaded_in, entry.meta.term)) old.insert(chunk.nonce);
  }
  manifest_.Apply(*change, entry.meta.term);
  for (const archive::Chunk& chunk : manifest_.chunks) old.erase(chunk.nonce);
  return Changes{{old.begin(), old.end()}};
}

void PartitionState::OnAppended(const records::BatchInfo& batch, Offset base_offset, WallTime now) {
  if (batch.has_producer_id()) producers_.AppendPending(records::ToProducerBatch(batch, base_offset, now));
  producers_end_ = base_offset + batch.record_count;
}

void PartitionState::DropPending(Offset first_local) {
  producers_.DropPending();
  producers_end_ = std::min(producers_end_, std::max(producers_.committed_end(), first_local));
}

PartitionState PartitionState::Rewound(Offset log_start, Offset next, std::optional<LogIndex> last) const {
  PartitionState state(next, manifest_);
  if (last) state.manifest_.TruncateAfter(*last);
  state.log_start_ = log_start;
  state.producers_ = producers_.OnlyAbortedBefore(next);
  state.producers_.TrimTransactions(log_start);
  state.shares_ = shares_;
  state.shares_.Rewind(next);
  state.frozen_for_ = frozen_for_;
  state.losses_ = losses_;
  state.copy_ = copy_;
  if (copy_ && copy_->offset > next)
    state.copy_ = {.offset = next,
                   .complete_at = copy_->complete_at,
                   .diverged = copy_->diverged,
                   .kept = copy_->kept,
                   .missed = copy_->missed};
  if (state.copy_) state.copy_->last_batch = 0;
  return state;
}

}  // namespace chronik::partition
