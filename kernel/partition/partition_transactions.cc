// SPDX-License-Identifier: Apache-2.0
// What a partition does of transactions: their batches, and the markers that end them (KIP-98, KIP-890).
#include <algorithm>
#include <utility>

#include "kernel/partition/partition.h"
#include "kernel/records/batch.h"
#include "kernel/records/control.h"

namespace chronik::partition {
namespace {

using records::SequenceVerdict;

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

}  // namespace

// --- batches

void Partition::ProduceInTransaction(Bytes records, const records::BatchInfo& info, model::Acks acks,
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
    if (producers_.HasOpenTransaction(producer, epoch)) return Append(std::move(records), info, acks, std::move(done));
  }
  auto waiter = [this, records = std::move(records), info, acks, transaction, done = std::move(done)](
                    const Status& status, int16_t asked) mutable {
    if (!status.ok()) return done(Refusal(ForProducer(status.error(), transaction)));
    if (asked != info.producer_epoch)
      return ProduceInTransaction(std::move(records), info, acks, transaction, std::move(done));
    if (const Status writable = replica_.writable(); !writable.ok()) return done(Refusal(writable.error()));
    if (!AnswerKnown(info, acks, done)) Append(std::move(records), info, acks, std::move(done));
  };
  if (waits) return gate_->Join(producer, std::move(waiter));
  gate_->Ask({*transaction.id, producer, epoch, ref_.topic, ref_.partition, transaction.add}, std::move(waiter));
}

// The first batch of a transaction here. Those of a producer that is known, or behind one that was refused, are left to
// AnswerKnown. With V2 each transaction has an epoch of its own, and an epoch begins at 0.
bool Partition::MayBegin(const records::BatchInfo& info, const model::ProduceTransaction& transaction,
                         Callback<model::ProduceOutcome>& done) {
  if (producers_.Knows(info.producer_id) || !transaction.add || info.base_sequence == 0) return true;
  if (RefusedBefore(info) != SequenceGap::kNone) return true;
  RefuseSequence(
      {ErrorCode::kOutOfOrderSequence, "producer " + std::to_string(info.producer_id.value) +
                                           " begins a transaction with sequence " + std::to_string(info.base_sequence)},
      std::move(done));
  return false;
}

void Partition::VerifyTransaction(ProducerId producer, int16_t epoch, const model::ProduceTransaction& transaction,
                                  Callback<Status> done) {
  if (!gate_ || !transaction.id || transaction.id->empty())
    return done(Error{ErrorCode::kInvalidTransaction, "no transactional id, or nobody who coordinates transactions"});
  if (const auto check = producers_.CheckMarker(producer, epoch, INT32_MAX, false); !check.ok())
    return done(check.error());
  if (producers_.HasOpenTransaction(producer, epoch)) return done({});
  auto waiter = [this, producer, epoch, transaction, done = std::move(done)](const Status& status,
                                                                             int16_t asked) mutable {
    if (status.ok() && asked != epoch) return VerifyTransaction(producer, epoch, transaction, std::move(done));
    done(status);
  };
  if (gate_->Waits(producer)) return gate_->Join(producer, std::move(waiter));
  gate_->Ask({*transaction.id, producer, epoch, ref_.topic, ref_.partition, transaction.add}, std::move(waiter));
}

void Partition::AppendForProducer(Bytes batch, Callback<model::ProduceOutcome> done) {
  if (const Status writable = replica_.writable(); !writable.ok()) return done(Refusal(writable.error()));
  const auto view = records::BatchView::Parse(batch);
  CHRONIK_CHECK(view.ok() && view->is_transactional() && !view->is_control()) << "no batch of a transaction";
  if (batch.size() > static_cast<size_t>(settings_.max_message_bytes))
    return done(Refusal({ErrorCode::kRecordTooLarge, "a batch of " + std::to_string(batch.size()) + " bytes"}));
  records::BatchInfo info;
  info.bytes = batch.size();
  info.record_count = view->record_count();
  info.transactional = true;
  info.producer_id = view->producer_id();
  info.producer_epoch = view->producer_epoch();
  info.max_timestamp = view->max_timestamp();
  Append(std::move(batch), info, model::Acks::kAll, std::move(done));
}

// --- markers

Result<records::SequenceCheck> Partition::CheckMarker(const model::TransactionMarker& marker) const {
  if (const Status writable = replica_.writable(); !writable.ok()) return writable.error();
  return producers_.CheckMarker(marker.producer_id, marker.producer_epoch, marker.coordinator_epoch,
                                marker.epoch_is_new);
}

// Kafka appends a marker also where nothing is open. Here it is appended then only if it brings an epoch, which keeps
// late batches of the transaction out; else it would change nothing for any reader, and a repeated one is not to be
// written twice.
void Partition::WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done) {
  auto answer = [done = std::move(done)](model::ProduceOutcome outcome) mutable { done(std::move(outcome.error)); };
  if (const Status writable = replica_.writable(); !writable.ok()) return answer(Refusal(writable.error()));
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
  info.max_timestamp = executor_.WallNow();
  Append(records::BuildEndMarker(marker.producer_id, marker.producer_epoch, *info.marker, info.max_timestamp), info,
         model::Acks::kAll, std::move(answer));
}

// What was appended already, and never is again; that first copy may still be lost.
void Partition::AnswerWhenCommitted(Offset base_offset, model::Acks acks, Callback<model::ProduceOutcome> done) {
  if (base_offset >= replica_.high_watermark()) {
    const auto at = std::upper_bound(duplicates_.begin(), duplicates_.end(), base_offset,
                                     [](Offset o, const PendingDuplicate& d) { return o < d.base_offset; });
    duplicates_.insert(at, {base_offset, acks, std::move(done)});
    return;
  }
  if (acks == model::Acks::kAll) {
    done = [this, done = std::move(done)](model::ProduceOutcome outcome) mutable {
      Acknowledge(std::move(outcome), std::move(done));
    };
  }
  if (!settings_.log_append_time || replica_.closing()) return done(Accepted(base_offset, -1));
  // Only the log knows when it was appended.
  replica_.FindEntry(
      log::ReadBy::kOffset, base_offset.value,
      [this, base_offset, done = std::move(done)](const Result<std::optional<log::Entry>>& entry) mutable {
        const bool found = entry.ok() && *entry && (*entry)->meta.base_offset == base_offset;
        done(Accepted(base_offset, found ? (*entry)->max_timestamp : -1));
      });
}

}  // namespace chronik::partition
