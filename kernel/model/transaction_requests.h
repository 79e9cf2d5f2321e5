// SPDX-License-Identifier: Apache-2.0
// Requests between a transaction coordinator and the leaders of a transaction's partitions.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/base/ids.h"
#include "kernel/model/partition_ref.h"

namespace chronik::model {

// By a partition's leader, before the first batch of a transaction is appended there: does this transaction exist, with
// this epoch, and has it this partition?
struct TransactionQuestion {
  std::string transactional_id;
  ProducerId producer_id;
  int16_t producer_epoch = -1;
  TopicId topic;
  PartitionId partition;
  // Of a client that speaks transactions V2 (Produce >= 12, TxnOffsetCommit >= 5): the partition is added if it is not
  // there. Else it is refused then.
  bool add = false;
};

// By the coordinator, for one partition. It is repeated until it is answered well; one that was written already is
// answered well again and not written twice.
struct TransactionMarker {
  PartitionRef partition;
  ProducerId producer_id;
  int16_t producer_epoch = -1;  // of the marker: with transactions V2 one more than that of the batches
  int32_t coordinator_epoch =
      0;  // the leader epoch of the coordinator: an older one is fenced (kTransactionCoordinatorFenced)
  bool commit = false;
  // The epoch was made for this marker: what has it belongs to a later transaction, which this one does not end. So it
  // is with transactions V2. With V1 the epoch cannot tell (KIP-890).
  bool epoch_is_new = false;
};

}  // namespace chronik::model
