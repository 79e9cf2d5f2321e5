// SPDX-License-Identifier: Apache-2.0
// Deletes the beginning of a partition. The leader turns DeleteRecords and retention into a replicated log start; each
// replica records the segments, truncates its log, applies the local retention of a tiered topic and forgets idle
// producers.
// Shard thread only.
#pragma once

#include <cstdint>
#include <utility>

#include "kernel/partition/expiry_search.h"
#include "kernel/partition/partition_archive.h"
#include "kernel/partition/replica_set.h"
#include "kernel/records/producer_share.h"

namespace chronik::partition {

class Retention {
 public:
  Retention(PartitionContext& context, const ReplicaSet& replicas, PartitionArchive& archive,
            records::ProducerPool& producers)
      : context_(context),
        replica_(context.replica),
        replicas_(replicas),
        archive_(archive),
        producer_share_(producers),
        expiry_(context, archive),
        local_retention_timer_(context.executor) {}

  // Answers once a majority has decided it, or with what is known of it when leadership is lost. Like Kafka, it also
  // deletes the records of open transactions.
  void DeleteRecords(Offset before, Callback<model::DeleteRecordsOutcome> done) {
    Delete(before, false, std::move(done));
  }
  // If a transaction is open before that offset, it deletes up to the transaction and fails with kTimedOut.
  void DeleteDecided(Offset before, Callback<model::DeleteRecordsOutcome> done) {
    Delete(before, true, std::move(done));
  }
  // Called every so often: drops the segments that are older or more than is to be retained, if this replica leads. On
  // a disk that is almost full it drops single batches too.
  void Retain(bool disk_almost_full);
  // The part of that which is right whatever the configs say by now: it drops only what is deleted or archived.
  void FreeDeleted();
  // Applies the local retention of a tiered topic. With `all`, nothing that is archived stays on the disk.
  void CutOffArchived(bool all = false);
  // Truncates the log to its log start offset.
  void CutOff();
  bool NeedsCutOff() const {
    return cut_off_ < context_.state.log_start() && context_.state.log_start() >= replica_.first_offset();
  }
  // Call it when producers may have been added.
  void LimitProducers();
  void OnApplied(const log::Entry& entry);
  void OnLogStart();
  void OnSettings();
  // Call it when the log is replaced.
  void OnRestored();
  void Close();

 private:
  void Delete(Offset before, bool spares_open, Callback<model::DeleteRecordsOutcome> done);
  void MoveLogStart(Offset to, log::DoneCallback done);
  int64_t NowMs() const { return context_.AgreedNow().time_since_epoch().count(); }
  Offset ReleasedToTier() const;
  void NoteTierEnd();
  void DeleteDisabledTier();
  void RetainFrom(Offset start);
  void SetStorePolicy();
  void CutOffBefore(LogIndex first, Offset start);

  PartitionContext& context_;
  replica::Replica& replica_;
  const ReplicaSet& replicas_;
  PartitionArchive& archive_;
  records::ProducerShare producer_share_;
  ExpirySearch expiry_;
  Offset cut_off_{0};  // the log begins as late as this allows
  bool cutting_off_ = false;
  Timer local_retention_timer_;
};

}  // namespace chronik::partition
