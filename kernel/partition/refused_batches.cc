// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/refused_batches.h"

#include <algorithm>
#include <utility>

#include "kernel/records/batch.h"

namespace chronik::partition {
namespace {

bool MayComeAgain(ErrorCode why) {
  switch (why) {
    case ErrorCode::kNotLeader:
    case ErrorCode::kNotEnoughReplicas:
    case ErrorCode::kNotEnoughReplicasAfterAppend:
    case ErrorCode::kTimedOut:
    case ErrorCode::kOverloaded:
    case ErrorCode::kShuttingDown:
    case ErrorCode::kNoSpace:
    case ErrorCode::kCorrupt:
    case ErrorCode::kConfig:
    case ErrorCode::kPlugin:
    case ErrorCode::kInternal:
    case ErrorCode::kStorage: return true;
    default: return false;
  }
}

}  // namespace

SentBatch SentBatch::Of(ByteView records) {
  const auto batch = records::BatchView::Parse(records);
  if (!batch.ok() || !batch->has_producer_id()) return {};
  return {batch->producer_id(), batch->base_sequence(), batch->producer_epoch()};
}

void RefusedBatches::Note(GroupId group, const SentBatch& batch, ErrorCode why, Instant now) {
  if (batch.producer < ProducerId(0)) return;
  const Refused* const known = Find(group, batch, now);
  const Refused refused{batch.epoch, known == nullptr ? batch.sequence : std::min(known->lowest, batch.sequence),
                        MayComeAgain(why) ? batch.sequence : kFinal};
  if (young_.refused.size() >= kMax || now - young_.first > kRemembered) {
    old_ = std::exchange(young_, {});
    young_.first = now;
  }
  young_.last = now;
  young_.refused[{group, batch.producer}] = refused;
}

// The newest that is known of its producer, if it is of the same epoch.
const RefusedBatches::Refused* RefusedBatches::Find(GroupId group, const SentBatch& batch, Instant now) const {
  for (const Generation* generation : {&young_, &old_}) {
    if (generation->refused.empty() || now - generation->last > kRemembered) continue;
    const auto found = generation->refused.find({group, batch.producer});
    if (found != generation->refused.end()) return found->second.epoch == batch.epoch ? &found->second : nullptr;
  }
  return nullptr;
}

bool RefusedBatches::IsRetryOfOldest(GroupId group, const SentBatch& batch, Instant now) const {
  const Refused* const refused = Find(group, batch, now);
  return refused != nullptr && refused->lowest == batch.sequence && refused->newest != kFinal;
}

SequenceGap RefusedBatches::GapBefore(GroupId group, const SentBatch& batch, Instant now) const {
  const Refused* const refused = Find(group, batch, now);
  if (refused == nullptr || refused->lowest >= batch.sequence) return SequenceGap::kNone;
  if (refused->newest == kFinal) return SequenceGap::kRefusedForGood;
  return refused->newest < batch.sequence ? SequenceGap::kMayClose : SequenceGap::kStays;
}

}  // namespace chronik::partition
