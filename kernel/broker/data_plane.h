// SPDX-License-Identifier: Apache-2.0
// Reads and writes the records of partitions, on whichever shards own them. See broker.h for the threading rules.
#pragma once

#include <vector>

#include "kernel/base/async.h"
#include "kernel/model/data_requests.h"
#include "kernel/model/reports.h"

namespace chronik::broker {

class DataPlane {
 public:
  virtual ~DataPlane() = default;

  // A partition with too much uncommitted data makes the request wait, in arrival order; its timeout starts after that.
  // Acks::kNone works like kLeader, so that memory stays accounted for, but has no timeout.
  virtual void Produce(model::ProduceRequest request, Callback<std::vector<model::ProduceOutcome>> done) = 0;
  // Waits until min_bytes are there, no more fits into max_bytes, an item has an error or diverges, or max_wait has
  // passed. The limits are used up in the order of the items; the first batch is returned even if it exceeds them
  // (KIP-74).
  virtual void Fetch(model::FetchRequest request, Callback<std::vector<model::FetchOutcome>> done) = 0;
  virtual void ListOffsets(std::vector<model::ListOffsetItem> items,
                           Callback<std::vector<model::ListOffsetOutcome>> done) = 0;
  virtual void OffsetForLeaderEpoch(std::vector<model::EpochQuery> items,
                                    Callback<std::vector<model::EpochOutcome>> done) = 0;
  // Calls back once the new log start offsets are committed.
  virtual void DeleteRecords(std::vector<model::DeleteRecordsItem> items,
                             Callback<std::vector<model::DeleteRecordsOutcome>> done) = 0;
  virtual void DescribeProducers(std::vector<model::PartitionRef> partitions,
                                 Callback<std::vector<model::ProducersOutcome>> done) = 0;
};

}  // namespace chronik::broker
