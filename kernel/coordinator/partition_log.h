// SPDX-License-Identifier: Apache-2.0
// All that a coordinator may do with its partition. Shard thread only; callbacks may run inside the calls.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "kernel/partition/partition.h"

namespace chronik::coordinator {

// A handle, valid until the partition closes.
class PartitionLog {
 public:
  explicit PartitionLog(partition::Partition& partition) : partition_(&partition) {}

  const model::PartitionRef& ref() const { return partition_->context().ref; }
  int32_t max_message_bytes() const { return partition_->context().settings.max_message_bytes; }
  std::chrono::milliseconds delete_retention() const {
    return std::chrono::milliseconds(partition_->context().settings.delete_retention_ms);
  }
  WallTime AgreedNow() const { return partition_->context().AgreedNow(); }
  bool is_ready() const { return partition_->replica().is_ready(); }
  bool writes_refused() const { return partition_->replica().writes_refused(); }
  Term term() const { return partition_->replica().soft_state().term; }
  uint64_t log_bytes() const { return partition_->replica().log_bytes(); }
  Offset log_start_offset() const { return partition_->context().log_start_offset(); }
  Offset last_stable_offset() const { return partition_->context().last_stable_offset(); }
  Offset log_end_offset() const { return partition_->replica().log_end_offset(); }

  // Calls back with OK once a majority has confirmed this leader. ConfirmRead spares a sole replica that.
  void ProveLeadership(Callback<Status> done) const { partition_->replica().ReadBarrier(std::move(done)); }
  void ConfirmRead(Callback<Status> done) const { partition_->reader().ConfirmRead(std::move(done)); }

  // See PartitionWriter and Retention. Appends wait as those with acks=all do.
  void Append(Bytes batch, Callback<model::ProduceOutcome> done) const {
    partition_->writer().Produce(std::move(batch), model::Acks::kAll, true, {}, std::move(done));
  }
  void AppendForProducer(Bytes batch, Callback<model::ProduceOutcome> done) const {
    partition_->writer().AppendForProducer(std::move(batch), std::move(done));
  }
  void VerifyTransaction(ProducerId producer, int16_t epoch, const model::ProduceTransaction& transaction,
                         Callback<Status> done) const {
    partition_->writer().VerifyTransaction(producer, epoch, transaction, std::move(done));
  }
  Result<records::SequenceCheck> CheckMarker(const model::TransactionMarker& marker) const {
    return partition_->writer().CheckMarker(marker);
  }
  void WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done) const {
    partition_->writer().WriteMarker(marker, std::move(done));
  }
  void DeleteRecords(Offset before, Callback<model::DeleteRecordsOutcome> done) const {
    partition_->retention().DeleteDecided(before, std::move(done));
  }

  // Committed batches from `from` on: at least one, if there is any.
  void Read(Offset from, uint32_t max_bytes, Callback<model::FetchOutcome> done) const {
    model::FetchItem item;
    item.partition = ref();
    item.offset = from;
    item.max_bytes = max_bytes;
    model::FetchOutcome read;
    if (partition_->reader().Fetch(item, {max_bytes}, read)) return done(std::move(read));
    partition_->reader().FetchCold(item, {max_bytes}, {}, std::move(read), std::move(done));
  }

 private:
  partition::Partition* partition_;
};

}  // namespace chronik::coordinator
