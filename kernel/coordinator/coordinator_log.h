// SPDX-License-Identifier: Apache-2.0
// Reads what a coordinator's partition holds, for a coordinator that begins there: all batches in order, also those
// that are not committed yet when it begins, as an earlier coordinator appended them and they may still become it.
// Compaction may have taken batches out, or records out of batches, also all of them.
//
// Shard thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "kernel/base/clock.h"
#include "kernel/base/function.h"
#include "kernel/base/result.h"
#include "kernel/coordinator/partition_log.h"
#include "kernel/records/batch.h"
#include "kernel/records/control.h"
#include "kernel/records/record.h"

namespace chronik::coordinator {

// What hears of the batches. Where there can be no transactions, nobody needs to hear of their ends.
struct CoordinatorReplay {
  UniqueFunction<Status(const records::BatchView&, const records::RecordView&)> on_record;
  UniqueFunction<void(const records::BatchView&, const records::EndMarker&)> on_marker = nullptr;
};

// Whole batches, in order. `*next`: the offset behind the last one that was replayed.
Status ReplayBatches(ByteView batches, CoordinatorReplay& replay, Offset* next);

class CoordinatorLog final : public std::enable_shared_from_this<CoordinatorLog> {
 public:
  // `partition` outlives it until Cancel.
  CoordinatorLog(Executor& executor, PartitionLog partition, CoordinatorReplay replay, Callback<Status> done)
      : executor_(executor), partition_(partition), replay_(std::move(replay)), done_(std::move(done)) {}

  // `done` runs once, never inside the call, unless it is cancelled: with an error if the partition cannot be read, and
  // never will. `again`: an append failed; the next one may fail likewise, so it begins after a pause.
  void Start(bool again);
  void Cancel();

 private:
  void Begin();
  void ReadMore();
  void OnRead(const model::FetchOutcome& read);
  void Finish(Status status);

  Executor& executor_;
  PartitionLog partition_;
  CoordinatorReplay replay_;
  Callback<Status> done_;
  bool cancelled_ = false;
  Offset next_{0};  // to be read
  Offset end_{0};   // of what is to be read
  Executor::TimerId timer_ = 0;
};

}  // namespace chronik::coordinator
