// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/linked_log.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "kernel/metadata/link.h"
#include "kernel/partition/log_start.h"
#include "kernel/partition/refused_batches.h"

namespace chronik::partition {
namespace {

replica::Proposal ToProposal(link::Entry entry, PartitionContext& partition) {
  replica::Proposal proposal;
  if (const auto* const state = std::get_if<link::CopyState>(&entry)) {
    proposal.kind = raft::EntryKind::kLink;
    proposal.body = link::EncodeCopyState(*state);
  } else if (const auto* const start = std::get_if<link::LogStart>(&entry)) {
    proposal.kind = raft::EntryKind::kLogStart;
    proposal.body = EncodeLogStart(start->offset);
  } else {
    proposal.body = std::get<Bytes>(std::move(entry));
    const records::BatchView batch = *records::BatchView::Parse(proposal.body);
    proposal.offset_count = static_cast<uint32_t>(batch.last_offset_delta()) + 1;
    // As for a producer, records without a time are as old as their entry.
    const bool timeless = batch.record_count() > 0 && batch.max_timestamp() < WallTime();
    proposal.max_timestamp =
        (timeless ? partition.executor.WallNow() : batch.max_timestamp()).time_since_epoch().count();
    partition.client_bytes += batch.size();
    partition.produced_bytes += batch.size();
    partition.traffic().produced_bytes += batch.size();
    partition.traffic().produced_records += static_cast<uint64_t>(batch.record_count());
  }
  return proposal;
}

std::vector<std::pair<ProducerId, int16_t>> OpenTransactionsOf(const PartitionContext& partition) {
  std::vector<std::pair<ProducerId, int16_t>> open;
  for (const auto& producer : partition.state.producers().Describe()) {
    if (producer.open_since) open.emplace_back(producer.producer_id, producer.epoch);
  }
  return open;
}

bool IsFrozen(const PartitionContext& partition) {
  if (IsFrozenByLog(partition)) return true;
  return partition.frozen_until != Instant::min() && partition.executor.Now() < partition.frozen_until;
}

Error BeingDeleted() { return {ErrorCode::kNotLeader, "the topic is being deleted, or its last nodes stop"}; }

}  // namespace

Result<link::LocalLog> DescribeLinked(const PartitionContext& partition) {
  CHRONIK_RETURN_IF_ERROR(partition.replica.writable());
  if (IsFrozen(partition)) return BeingDeleted();
  const Offset end = partition.replica.high_watermark();
  if (partition.replica.log_end_offset() != end)
    return Error{ErrorCode::kNotEnoughReplicas, "its last records are not committed"};
  link::LocalLog log{partition.log_start_offset(), partition.first_undecided_offset(), end, partition.state.copy(),
                     partition.settings};
  // Listing all producers is too costly for each fetch.
  if (log.stable < end && log.state && log.state->kept) log.open_transactions = OpenTransactionsOf(partition);
  return log;
}

void AppendLinked(PartitionContext& partition, std::vector<link::Entry> entries, Callback<Status> done) {
  if (entries.empty()) return done({});
  // A full disk takes what ends the copying, and the source's log start, which frees space.
  const auto* const state = std::get_if<link::CopyState>(&entries.front());
  const bool ends = state != nullptr && (state->sealed || state->diverged || (state->kept && entries.size() == 1));
  if (const Status room = partition.replica.CheckRoom(); !room.ok() && !ends) {
    std::erase_if(entries, [&](const link::Entry& entry) { return !std::holds_alternative<link::LogStart>(entry); });
    const Offset start =
        entries.empty() ? Offset(0)
                        : std::min(std::get<link::LogStart>(entries.front()).offset, partition.last_stable_offset());
    if (start <= partition.log_start_offset()) return done(room);
    entries = {link::LogStart{start}};
  }
  const auto shared = std::make_shared<Callback<Status>>(std::move(done));
  for (link::Entry& entry : entries) {
    const auto wait = &entry == &entries.back() ? replica::WaitFor::kCommitted : replica::WaitFor::kNothing;
    const auto proposed = partition.replica.Propose(ToProposal(std::move(entry), partition), wait,
                                                    [shared](const Status& status) { (*shared)(status); });
    if (!proposed.ok()) return (*shared)(proposed.error());
  }
}

// A promoted topic lacks a seal only if a forced recovery has lost it.
void SealIfDue(PartitionContext& partition, Callback<Status> done, bool stores_cut) {
  using enum metadata::LinkPhase;
  const auto log = DescribeLinked(partition);
  if (!log.ok() || log->sealed() ||
      (log->settings.link != kSealing && (log->settings.link != kPromoted || !log->state)))
    return done(StatusOf(log));
  Seal(partition, std::move(done), stores_cut);
}

void Seal(PartitionContext& partition, Callback<Status> done, bool stores_cut) {
  const Offset end = partition.replica.high_watermark();
  link::CopyState before = partition.state.copy().value_or(link::CopyState());
  before.offset = end;
  before.forgets_producers = false;
  const uint32_t last_batch = std::exchange(before.last_batch, 0);
  if (stores_cut && !before.cut) before.cut = metadata::Cut{partition.last_stable_offset(), end, last_batch};

  std::vector<link::Entry> entries =
      link::AbortMarkers({.open_transactions = OpenTransactionsOf(partition)}, partition.executor.WallNow());
  link::CopyState seal = link::SealAt(end + std::ssize(entries));
  seal.cut = before.cut;
  // The next leader must not take the markers for the source's.
  if (seal.cut && !entries.empty()) entries.emplace(entries.begin(), before);
  entries.emplace_back(seal);
  AppendLinked(partition, std::move(entries), std::move(done));
}

void ReplaceLostSeal(PartitionContext& partition) {
  if (partition.settings.link == metadata::LinkPhase::kPromoted) SealIfDue(partition, [](const Status&) {}, false);
}

bool IsFrozenByLog(const PartitionContext& partition) {
  return partition.state.frozen_for() > partition.settings.abandoned_deletion;
}

Status CheckOpenToClients(const PartitionContext& partition, ByteView batch) {
  const std::optional<link::CopyState>& copy = partition.state.copy();
  if (partition.settings.left_behind)
    return Error{ErrorCode::kPolicyViolation,
                 "topic '" + partition.topic + "' is read-only, because a failback has left it behind"};
  if (partition.settings.restoring && !(copy && copy->sealed))
    return Error{ErrorCode::kNotLeader, "topic '" + partition.topic + "' is read-only until its restore has ended"};
  if (IsCopied(partition.settings.link) && !(copy && copy->sealed))
    return Error{ErrorCode::kPolicyViolation,
                 "a link copies topic '" + partition.topic + "'; it is read-only until `chronikctl link promote`"};
  if (IsReadOnly(partition.settings.link) || HasOnlyCopies(partition))
    return Error{ErrorCode::kNotLeader, "the topic is being promoted"};
  if (!IsFrozen(partition)) return {};
  const SentBatch sent = SentBatch::Of(batch);
  return partition.state.producers().HasOpenTransaction(sent.producer, sent.epoch) ? Status() : BeingDeleted();
}

bool HasOnlyCopies(const PartitionContext& partition) {
  const std::optional<link::CopyState>& copy = partition.state.copy();
  return copy ? !copy->sealed : IsReadOnly(partition.settings.link) && partition.replica.high_watermark() == Offset(0);
}

}  // namespace chronik::partition
