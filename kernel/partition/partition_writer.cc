// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/partition_writer.h"

#include <algorithm>
#include <format>
#include <string>
#include <vector>

#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/partition/linked_log.h"
#include "kernel/partition/stored_batch.h"
#include "kernel/records/assign.h"
#include "kernel/records/control.h"

namespace chronik::partition {
namespace {

using records::SequenceVerdict;

constexpr uint64_t kCacheExcessBytesMax = 4 << 20;

// Fewer uncommitted batches than a follower may lag by. Otherwise a burst would empty the ISR, and producers with
// acks=all would be refused.
WriteQueue::Limits WriteLimits(const replica::InSyncReplicas::Limits& in_sync) {
  WriteQueue::Limits limits;
  limits.batches = std::clamp<uint64_t>(in_sync.lag_max_entries / 2, 1, limits.batches);
  return limits;
}

int64_t Milliseconds(WallTime time) { return time.time_since_epoch().count(); }

// As Kafka's ReplicaManager has it: what an old client takes for final although it passes, it is told in a way that
// makes it try again.
Error ForProducer(const Error& error, const model::ProduceTransaction& transaction) {
  switch (error.code) {
    case ErrorCode::kProducerFenced: return {ErrorCode::kInvalidProducerEpoch, error.message};
    case ErrorCode::kTransactionAbortable:
      return {transaction.knows_abortable ? error.code : ErrorCode::kInvalidTransaction, error.message};
    case ErrorCode::kConcurrentTransactions:
      if (transaction.add) return error;
      [[fallthrough]];
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kTimedOut:
      return {ErrorCode::kNotEnoughReplicas,
              "the coordinator could not be asked about the transaction: " + error.message};
    default: return error;
  }
}

// Clients take the errors of a closing or failed replica for "not written", but a follower or the disk may have a batch
// that was appended. Only a sole replica whose store had no room for it knows that it is gone.
Error AfterAppend(const Error& error, bool alone) {
  return alone && error.code == ErrorCode::kNoSpace ? error : Error{ErrorCode::kTimedOut, error.message};
}

records::ValidationLimits LimitsOfTopic(const PartitionContext& context, bool zstd_allowed) {
  records::ValidationLimits limits;
  limits.max_message_bytes = static_cast<size_t>(context.settings.max_message_bytes);
  limits.max_decompressed_bytes = static_cast<size_t>(context.settings.max_decompressed_bytes);
  limits.allow_zstd = zstd_allowed;
  limits.require_keys = context.settings.compact;
  if (!context.settings.log_append_time) {
    limits.now = context.executor.WallNow();
    limits.timestamp_before_max_ms = context.settings.timestamp_before_max_ms;
    limits.timestamp_after_max_ms = context.settings.timestamp_after_max_ms;
  }
  return limits;
}

}  // namespace

PartitionWriter::PartitionWriter(PartitionContext& context, const ReplicaSet& replicas, const RefusedBatches& refused,
                                 const log::TailCache& cache, const replica::InSyncReplicas::Limits& in_sync,
                                 Duration leader_lease)
    : context_(context),
      replica_(context.replica),
      replicas_(replicas),
      refused_(refused),
      cache_(cache),
      writes_(WriteLimits(in_sync)),
      resume_timer_(context.executor),
      early_acks_(leader_lease) {}

model::ProduceOutcome PartitionWriter::Refusal(Error error) const {
  return {.error = std::move(error),
          .base_offset = Offset(-1),
          .log_start_offset = context_.log_start_offset(),
          .leader = replicas_.leader()};
}

model::ProduceOutcome PartitionWriter::Accepted(Offset base_offset, int64_t log_append_time_ms) const {
  return {.error = std::nullopt,
          .base_offset = base_offset,
          .log_append_time_ms = log_append_time_ms,
          .log_start_offset = context_.log_start_offset(),
          .leader = replicas_.leader()};
}

bool PartitionWriter::MemoryIsShort() const { return cache_.excess_bytes() > kCacheExcessBytesMax; }

bool PartitionWriter::HasWaitingBatches() const {
  return !writes_.empty() || !acks_.empty() || (gate_ && !gate_->empty()) || (held_ && !held_->empty());
}

// The writes run in a task of their own, not inside the replica's step that made room.
void PartitionWriter::ResumeWrites() {
  if (writes_.empty() || resume_timer_.pending()) return;
  resume_timer_.Start(Duration(0), [this] {
    while (WriteQueue::Write write = writes_.PopIfRoom(MemoryIsShort())) write(true);
  });
}

void PartitionWriter::Produce(Bytes records, model::Acks acks, bool zstd_allowed,
                              const model::ProduceTransaction& transaction, Callback<model::ProduceOutcome> done,
                              const std::shared_ptr<const model::Sender>& sender) {
  const bool behind_held = held_ && sender && held_->Holds(*sender);
  ClientBatch batch{std::move(records),
                    acks,
                    zstd_allowed,
                    transaction,
                    behind_held || context_.settings.validated ? sender : nullptr,
                    std::move(done)};
  if (!behind_held && TryProduce(batch, Duration(0))) return;
  if (!held_)
    held_ = std::make_unique<HeldBatches>(
        context_.executor, [this](ClientBatch& again, Duration waited) { return TryProduce(again, waited); });
  held_->Push(std::move(batch));
}

// False: the write rule has no verdict yet.
bool PartitionWriter::TryProduce(ClientBatch& batch, Duration waited) {
  if (const Status writable = CheckWritable(batch); !writable.ok()) {
    batch.done(Refusal(writable.error()));
    return true;
  }
  const bool ruled = context_.settings.validated && batch.sender;
  WriteRule::Verdict verdict;
  std::optional<records::RecordIterator> unpacked;
  const Result<records::BatchInfo> info = records::ValidateForProduce(
      batch.records, LimitsOfTopic(context_, batch.zstd_allowed), &verdict.bad_records, ruled ? &unpacked : nullptr);
  if ((ruled || !info.ok()) && AnswerIfStored(batch)) return true;
  if (!info.ok()) {
    verdict.refusal = info.error();
  } else if (ruled && rule_ == nullptr) {
    verdict.refusal = {ErrorCode::kPolicyViolation, "the topic names a validator, and this program has none"};
  } else if (ruled) {
    verdict = rule_->Check({context_, *batch.sender, batch.acks, waited, unpacked ? &*unpacked : nullptr});
  }
  if (verdict.wait) return false;
  if (verdict.refusal) {
    RefuseContents(batch, std::move(verdict));
  } else if (info->transactional) {
    ProduceInTransaction(std::move(batch.records), *info, batch.acks, batch.transaction, std::move(batch.done));
  } else if (!info->has_producer_id() || !AnswerKnown(*info, batch.acks, batch.done)) {
    Append(std::move(batch.records), *info, batch.acks, std::move(batch.done));
  }
  return true;
}

Status PartitionWriter::CheckWritable(const ClientBatch& batch) {
  CHRONIK_RETURN_IF_ERROR(replica_.writable());
  if (const Status open = CheckOpenToClients(context_, batch.records); !open.ok()) {
    ReplaceLostSeal(context_);
    return open;
  }
  // An awaited follower counts here only: the response still waits for enough copies.
  const auto in_sync = static_cast<int32_t>(replicas_.presumed_in_sync());
  if (batch.acks != model::Acks::kAll || in_sync >= context_.settings.min_insync_replicas) return {};
  return Error{ErrorCode::kNotEnoughReplicas,
               std::format("{} replicas are in sync, {} are demanded (min.insync.replicas)", in_sync,
                           context_.settings.min_insync_replicas)};
}

// The topic's limits, its validator or the time may have changed since the first copy was stored. A refusal would tell
// the producer that it was not.
bool PartitionWriter::AnswerIfStored(ClientBatch& batch) {
  const auto view = records::BatchView::Parse(batch.records);
  if (!view.ok() || !view->has_producer_id() || view->base_sequence() < 0 || view->last_offset_delta() < 0)
    return false;
  const auto check = producers().Check(view->producer_id(), view->producer_epoch(), view->base_sequence(),
                                       view->last_sequence(), view->is_transactional());
  if (!check.ok() || check->verdict == SequenceVerdict::kAccept) return false;
  if (view->size() != batch.records.size() || !view->crc_matches()) return false;
  AnswerWhenCommitted(check->base_offset, view->is_transactional() ? model::Acks::kAll : batch.acks,
                      std::move(batch.done));
  return true;
}

// A deposed leader does not know whether its successor has stored a producer's batch, so it must not refuse for good.
void PartitionWriter::RefuseContents(ClientBatch& batch, WriteRule::Verdict verdict) {
  model::ProduceOutcome refusal = Refusal(*std::move(verdict.refusal));
  refusal.bad_records = std::move(verdict.bad_records);
  const bool retriable = refusal.error->code == ErrorCode::kNotEnoughReplicas;
  if (retriable || replica_.Alone() || SentBatch::Of(batch.records).producer < ProducerId(0))
    return batch.done(std::move(refusal));
  // One request may have thousands of batches waiting here.
  constexpr size_t kKeptBadRecords = 16;
  refusal.bad_records.resize(std::min(refusal.bad_records.size(), kKeptBadRecords));
  refusal.bad_records.shrink_to_fit();
  replica_.ReadBarrier([this, refusal = std::move(refusal), done = std::move(batch.done)](const Status& leads) mutable {
    done(leads.ok() ? std::move(refusal) : Refusal({ErrorCode::kNotLeader, "this broker was deposed"}));
  });
}

// Whether a producer's batch is answered without appending it: out of order, or here already.
bool PartitionWriter::AnswerKnown(const records::BatchInfo& info, model::Acks acks,
                                  Callback<model::ProduceOutcome>& done) {
  if (CHRONIK_MUTANT(unknown_producers_begin_anywhere) && !producers().Knows(info.producer_id)) return false;
  auto check = producers().Check(info.producer_id, info.producer_epoch, info.base_sequence, info.last_sequence,
                                 info.transactional);
  if (!check.ok() && check.error().code == ErrorCode::kOutOfOrderSequence && MayHaveLaterBatches(info.producer_id))
    check = Error{ErrorCode::kUnknownProducer, check.error().message};
  const bool fits = check.ok() || (check.error().code != ErrorCode::kOutOfOrderSequence &&
                                   check.error().code != ErrorCode::kUnknownProducer);
  const SequenceGap gap = fits && producers().Knows(info.producer_id) ? SequenceGap::kNone : RefusedBefore(info);
  if (gap != SequenceGap::kNone) {
    const bool may_close = gap == SequenceGap::kMayClose;
    check = Error{may_close ? ErrorCode::kNotLeader : ErrorCode::kOutOfOrderSequence,
                  std::format("producer {} sent sequence {} after one that was refused", info.producer_id.value,
                              info.base_sequence)};
    if (may_close) {
      done(Refusal(check.error()));
      return true;
    }
  }
  if (!check.ok() && check.error().code == ErrorCode::kUnknownProducer) {
    // Either its earlier batches are still on their way, or the topic was created again. A client retries its oldest
    // unacknowledged batch first, so a retry of this one rules out the former (decision 26).
    if (refused_.IsRetryOfOldest(context_.ref.group, {info.producer_id, info.base_sequence, info.producer_epoch},
                                 context_.executor.Now()))
      return false;
    done(Refusal({ErrorCode::kNotLeader, check.error().message + "; retry, oldest batch first"}));
    return true;
  }
  if (!check.ok()) {
    if (!fits && gap != SequenceGap::kRefusedForGood && MayHaveOvertaken(info))
      check = Error{ErrorCode::kNotLeader, check.error().message + "; retry, oldest batch first"};
    RefuseSequence(check.error(), std::move(done));
    return true;
  }
  if (check->verdict == records::SequenceVerdict::kAccept) return false;
  AnswerWhenCommitted(check->base_offset, CHRONIK_MUTANT(retry_skips_min_insync_replicas) ? model::Acks::kLeader : acks,
                      std::move(done));
  return true;
}

// A replica that was filled from a compacted log has the live batches of an expired producer, but not its last ones.
bool PartitionWriter::MayHaveLaterBatches(ProducerId producer) const {
  return producers().Knows(producer) && producer <= producers().newest_forgotten() &&
         producers().NewestOffsetOf(producer) < context_.retention.forgotten_before;
}

// While the gap may close, both are to be sent again: at an error of sequence librdkafka gives up for good if it had
// sent the refused one before, to a leader that was lost.
SequenceGap PartitionWriter::RefusedBefore(const records::BatchInfo& info) const {
  return refused_.GapBefore(context_.ref.group, {info.producer_id, info.base_sequence, info.producer_epoch},
                            context_.executor.Now());
}

// The missing batch may have gone to another replica, so this one need not have heard of it.
bool PartitionWriter::MayHaveOvertaken(const records::BatchInfo& info) {
  return !replica_.Alone() && producers().Knows(info.producer_id) &&
         gaps_.MayClose(info.producer_id, producers().NewestOffsetOf(info.producer_id), context_.executor.Now());
}

// Producers take these errors for final. A leader that was deposed and does not know it misses what the producer sent
// to its successor, so it says so only once it is proven to lead.
void PartitionWriter::RefuseSequence(Error error, Callback<model::ProduceOutcome> done) {
  replica_.ReadBarrier([this, error = std::move(error), done = std::move(done)](const Status& leads) mutable {
    done(Refusal(leads.ok() ? std::move(error) : Error{ErrorCode::kNotLeader, "this broker was deposed"}));
  });
}

void PartitionWriter::ProduceInTransaction(Bytes records, const records::BatchInfo& info, model::Acks acks,
                                           const model::ProduceTransaction& transaction,
                                           Callback<model::ProduceOutcome> done) {
  if (!transaction.id || transaction.id->empty())
    return done(Refusal({ErrorCode::kInvalidTransaction, "a transactional batch without a transactional id"}));
  if (!gate_) return done(Refusal({ErrorCode::kInvalidTransaction, "nobody coordinates transactions here"}));
  if (acks == model::Acks::kLeader)
    acks = model::Acks::kAll;  // what is answered well must be there when the transaction commits
  const ProducerId producer = info.producer_id;
  const int16_t epoch = info.producer_epoch;
  const bool waits = gate_->Waits(producer);
  if (!waits) {
    if (!MayBegin(info, transaction, done) || AnswerKnown(info, acks, done)) return;
    if (producers().HasOpenTransaction(producer, epoch)) return Append(std::move(records), info, acks, std::move(done));
  }
  auto waiter = [this, records = std::move(records), info, acks, transaction, done = std::move(done)](
                    const Status& status, int16_t asked) mutable {
    if (!status.ok()) return done(Refusal(ForProducer(status.error(), transaction)));
    if (asked != info.producer_epoch)
      return ProduceInTransaction(std::move(records), info, acks, transaction, std::move(done));
    if (const Status writable = replica_.writable(); !writable.ok()) return done(Refusal(writable.error()));
    // A deletion or a failback may have begun while the coordinator was asked.
    if (const Status open = CheckOpenToClients(context_, records); !open.ok()) return done(Refusal(open.error()));
    if (!AnswerKnown(info, acks, done)) Append(std::move(records), info, acks, std::move(done));
  };
  if (waits) return gate_->Join(producer, std::move(waiter));
  gate_->Ask({*transaction.id, producer, epoch, context_.ref.topic, context_.ref.partition, transaction.add},
             std::move(waiter));
}

// The first batch of a transaction here. Those of a producer that is known, or behind one that was refused, are left to
// AnswerKnown. With V2 each transaction has an epoch of its own, and an epoch begins at 0.
bool PartitionWriter::MayBegin(const records::BatchInfo& info, const model::ProduceTransaction& transaction,
                               Callback<model::ProduceOutcome>& done) {
  if (producers().Knows(info.producer_id) || !transaction.add || info.base_sequence == 0) return true;
  if (RefusedBefore(info) != SequenceGap::kNone) return true;
  RefuseSequence({ErrorCode::kOutOfOrderSequence, std::format("producer {} begins a transaction with sequence {}",
                                                              info.producer_id.value, info.base_sequence)},
                 std::move(done));
  return false;
}

void PartitionWriter::VerifyTransaction(ProducerId producer, int16_t epoch,
                                        const model::ProduceTransaction& transaction, Callback<Status> done) {
  if (!gate_ || !transaction.id || transaction.id->empty())
    return done(Error{ErrorCode::kInvalidTransaction, "no transactional id, or nobody who coordinates transactions"});
  if (const auto check = producers().CheckMarker(producer, epoch, INT32_MAX, false); !check.ok())
    return done(check.error());
  if (producers().HasOpenTransaction(producer, epoch)) return done({});
  auto waiter = [this, producer, epoch, transaction, done = std::move(done)](const Status& status,
                                                                             int16_t asked) mutable {
    if (status.ok() && asked != epoch) return VerifyTransaction(producer, epoch, transaction, std::move(done));
    done(status);
  };
  if (gate_->Waits(producer)) return gate_->Join(producer, std::move(waiter));
  gate_->Ask({*transaction.id, producer, epoch, context_.ref.topic, context_.ref.partition, transaction.add},
             std::move(waiter));
}

void PartitionWriter::AppendForProducer(Bytes batch, Callback<model::ProduceOutcome> done) {
  if (const Status writable = replica_.writable(); !writable.ok()) return done(Refusal(writable.error()));
  const auto view = records::BatchView::Parse(batch);
  CHRONIK_CHECK(view.ok() && view->is_transactional() && !view->is_control()) << "no batch of a transaction";
  if (batch.size() > static_cast<size_t>(context_.settings.max_message_bytes))
    return done(Refusal({ErrorCode::kRecordTooLarge, std::format("a batch of {} bytes, max.message.bytes is {}",
                                                                 batch.size(), context_.settings.max_message_bytes)}));
  records::BatchInfo info;
  info.bytes = batch.size();
  info.record_count = view->record_count();
  info.transactional = true;
  info.producer_id = view->producer_id();
  info.producer_epoch = view->producer_epoch();
  info.max_timestamp = view->max_timestamp();
  Append(std::move(batch), info, model::Acks::kAll, std::move(done));
}

Result<records::SequenceCheck> PartitionWriter::CheckMarker(const model::TransactionMarker& marker) const {
  if (const Status writable = replica_.writable(); !writable.ok()) return writable.error();
  return producers().CheckMarker(marker.producer_id, marker.producer_epoch, marker.coordinator_epoch,
                                 marker.epoch_is_new);
}

// Kafka appends a marker also where nothing is open. Here it is appended then only if it brings an epoch, which keeps
// late batches of the transaction out; else it would change nothing for any reader, and a repeated one is not to be
// written twice.
void PartitionWriter::WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done) {
  auto answer = [done = std::move(done)](model::ProduceOutcome outcome) mutable { done(std::move(outcome.error)); };
  if (const Status writable = replica_.writable(); !writable.ok()) return answer(Refusal(writable.error()));
  // The transaction has no record here, and its marker would take an offset of the source. A topic that was left behind
  // also gets the markers of its successor.
  if (HasOnlyCopies(context_) ||
      (context_.settings.left_behind && context_.first_undecided_offset() == replica_.log_end_offset()))
    return replica_.ReadBarrier([this, answer = std::move(answer)](const Status& leads) mutable {
      answer(leads.ok() ? Accepted(Offset(-1), -1) : Refusal({ErrorCode::kNotLeader, "this broker was deposed"}));
    });
  const auto check = CheckMarker(marker);
  if (!check.ok()) return RefuseSequence(check.error(), std::move(answer));
  // Also of one that changes nothing here: what an earlier coordinator answers from now on is too late.
  if (gate_) gate_->OnMarker(marker.producer_id);
  if (check->verdict != SequenceVerdict::kAccept)
    return AnswerWhenCommitted(check->base_offset, model::Acks::kAll, std::move(answer));
  records::BatchInfo info;
  info.marker = records::EndMarker{marker.commit, marker.coordinator_epoch};
  info.record_count = 1;
  info.transactional = true;
  info.producer_id = marker.producer_id;
  info.producer_epoch = marker.producer_epoch;
  info.max_timestamp = context_.AgreedNow();
  Append(records::BuildEndMarker(marker.producer_id, marker.producer_epoch, *info.marker, info.max_timestamp), info,
         model::Acks::kAll, std::move(answer));
}

void PartitionWriter::Append(Bytes records, const records::BatchInfo& info, model::Acks acks,
                             Callback<model::ProduceOutcome> done) {
  // Markers stay as they are: followers read them.
  if (context_.settings.compression != metadata::CompressionType::kProducer && !info.marker) {
    auto stored = AsStored(std::move(records), context_.settings);
    if (!stored.ok()) return done(Refusal(stored.error()));
    records = *std::move(stored);
  }
  replica::Proposal proposal;
  proposal.offset_count = static_cast<uint32_t>(info.record_count);
  const WallTime now = context_.AgreedNow();
  // What says no time is as old as its entry: retention would take it for older than everything.
  proposal.max_timestamp = Milliseconds(info.max_timestamp < WallTime{} ? now : info.max_timestamp);
  int64_t log_append_time_ms = -1;
  if (context_.settings.log_append_time) {
    proposal.log_append_time = now;
    log_append_time_ms = Milliseconds(now);
  } else if (records::BatchView::Parse(records)->max_timestamp() != info.max_timestamp) {
    records::SetMaxTimestamp({records.unsafe_mutable_data(), records.size()}, info.max_timestamp);
  }
  const size_t bytes = records.size();
  proposal.body = std::move(records);

  const Offset base_offset = replica_.log_end_offset();
  const model::LogPlace place{base_offset, static_cast<int32_t>(replica_.soft_state().term.value)};
  // Shared by the ways out: refused at once, answered early, or answered when it is decided.
  const auto appended =
      std::make_shared<Appended>(Appended{std::move(done), acks, place, log_append_time_ms, context_.executor.Now()});
  const auto wait = CHRONIK_MUTANT(acks_before_commit) ? replica::WaitFor::kDurable : replica::WaitFor::kCommitted;
  const auto proposed = replica_.Propose(std::move(proposal), wait,
                                         [this, appended](const Status& status) { OnDecided(appended, status); });
  if (!proposed.ok()) return appended->Answer(Refusal(proposed.error()), context_.executor.Now());
  if (!replica_.Alone()) {
    appended->index = replica_.raft()->last_index();
    unsynced_.push_back(appended);
  }
  CHRONIK_CHECK(proposed->base_offset == base_offset)
      << "promised offset " << base_offset << ", got " << proposed->base_offset;
  context_.state.OnAppended(info, base_offset, now);
  writes_.OnAppended(bytes);
  context_.client_bytes += bytes;
  context_.produced_bytes += bytes;
  context_.traffic().produced_bytes += bytes;
  context_.traffic().produced_records += static_cast<uint64_t>(info.record_count);
}

void PartitionWriter::OnDecided(const std::shared_ptr<Appended>& batch, const Status& status) {
  const Instant now = context_.executor.Now();
  if (!status.ok()) {
    if (!batch->done) return context_.metrics.OnStrayBatch(StrayFate::kUnknown);
    model::ProduceOutcome refusal = Refusal(AfterAppend(status.error(), replica_.Alone()));
    refusal.in_doubt = batch->place;
    return batch->Answer(std::move(refusal), now);
  }
  early_acks_.OnCommitted(batch->begun, now - std::min(batch->durable, now));
  if (!batch->done) return;
  model::ProduceOutcome accepted = Accepted(batch->place.offset, batch->log_append_time_ms);
  if (batch->acks != model::Acks::kAll || CHRONIK_MUTANT(acks_before_commit))
    return batch->Answer(std::move(accepted), now);
  context_.metrics.OnCommitted(now - batch->begun);
  Acknowledge(std::move(accepted), [this, batch](model::ProduceOutcome outcome) {
    batch->Answer(std::move(outcome), context_.executor.Now());
  });
}

void PartitionWriter::Appended::Answer(model::ProduceOutcome outcome, Instant now) {
  outcome.disk = std::min(durable, now) - begun;
  outcome.replicas = now - begun - outcome.disk;
  std::exchange(done, nullptr)(std::move(outcome));
}

// In a task of its own: the answer may bring the client's next batch, and the replica is in the middle of a step.
void PartitionWriter::AnswerEarly(const std::shared_ptr<Appended>& batch) {
  context_.executor.Post([batch, accepted = Accepted(batch->place.offset, batch->log_append_time_ms)]() mutable {
    if (batch->done) batch->Answer(std::move(accepted), batch->durable);
  });
}

void PartitionWriter::OnDurable(LogIndex index) {
  if (unsynced_.empty()) return;
  const Instant now = context_.executor.Now();
  const bool early = early_acks_.Allowed(now) || CHRONIK_MUTANT(deposed_leader_acknowledges);
  while (!unsynced_.empty() && unsynced_.front()->index <= index) {
    const std::shared_ptr<Appended> batch = std::move(unsynced_.front());
    unsynced_.pop_front();
    batch->durable = now;
    if (early && batch->acks != model::Acks::kAll) AnswerEarly(batch);
  }
  unsynced_.ReleaseIfEmpty();
}

// What was appended already, and never is again; that first copy may still be lost.
void PartitionWriter::AnswerWhenCommitted(Offset base_offset, model::Acks acks, Callback<model::ProduceOutcome> done) {
  if (base_offset >= replica_.high_watermark()) return acks_.AwaitCommit({base_offset, acks, std::move(done)});
  if (acks == model::Acks::kAll) {
    done = [this, done = std::move(done)](model::ProduceOutcome outcome) mutable {
      Acknowledge(std::move(outcome), std::move(done));
    };
  }
  if (!context_.settings.log_append_time || replica_.closing()) return done(Accepted(base_offset, -1));
  // Only the log knows when it was appended.
  replica_.FindEntry(
      log::ReadBy::kOffset, base_offset.value,
      [this, base_offset, done = std::move(done)](const Result<std::optional<log::Entry>>& entry) mutable {
        const bool found = entry.ok() && *entry && (*entry)->meta.base_offset == base_offset;
        done(Accepted(base_offset, found ? (*entry)->max_timestamp : -1));
      });
}

// Every response to acks=all passes here once its batch is committed: that of a first copy, of a retry and of a marker.
// The log does not say which entry holds a retried batch, so the copies have to reach the newest applied one.
void PartitionWriter::Acknowledge(model::ProduceOutcome outcome, Callback<model::ProduceOutcome> done) {
  const raft::RaftGroup* const raft = replica_.raft();
  const size_t voters = raft != nullptr ? raft->configuration().voters.size() : 1;
  if (acks_.Acknowledge(replica_.applied().index, voters, min_copies(), std::move(outcome), std::move(done))) return;
  replica_.writable().ok() ? AnswerInSync() : acks_.FailCommitted();
}

void PartitionWriter::AnswerInSync() {
  acks_.Release(min_copies(), [this](LogIndex index) { return replicas_.CopiesOf(index); });
}

void PartitionWriter::OnHighWatermark(Offset high_watermark) {
  ResumeWrites();
  while (auto retry = acks_.PopCommitted(high_watermark))
    AnswerWhenCommitted(retry->base_offset, retry->acks, std::move(retry->done));
}

void PartitionWriter::OnPendingLost() {
  gaps_.Clear();
  early_acks_.OnLeadershipLost();
  unsynced_ = {};
  writes_.OnUncommittedLost();
  ResumeWrites();
  if (gate_) gate_->FailAll({ErrorCode::kNotLeader, "leadership changed before the transaction was found right"});
  FailAcks();
}

void PartitionWriter::FailAcks() {
  for (AckQueue::Retry& retry : acks_.TakeRetries())
    retry.done(Refusal({ErrorCode::kTimedOut, "the first copy may be lost; the outcome is unknown"}));
  acks_.FailCommitted();
}

void PartitionWriter::Close() {
  if (gate_) gate_->FailAll({ErrorCode::kNotLeader, "this partition is closing"});
  if (held_) held_->FailAll(Refusal({ErrorCode::kNotLeader, "this partition is closing"}));
  resume_timer_.Cancel();
  writes_.Close();
  FailAcks();
}

}  // namespace chronik::partition
