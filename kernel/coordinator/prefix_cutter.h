// SPDX-License-Identifier: Apache-2.0
// Deletes the part of a coordinator's log that a snapshot (log_renewal.h) has replaced. It waits first, so that a lag
// monitor that is a little behind gets every record.
//
// Shard thread only.
#pragma once

#include <chrono>
#include <optional>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/timer.h"
#include "kernel/coordinator/partition_log.h"

namespace chronik::coordinator {

class PrefixCutter {
 public:
  static constexpr std::chrono::seconds kDelay{10};

  // `partition` outlives the last Cancel.
  PrefixCutter(Executor& executor, PartitionLog partition) : partition_(partition), timer_(executor) {}

  // An earlier prefix that still waits goes now, so the log holds at most two snapshots and what follows them.
  void CutLater(Offset before) {
    const std::optional<Offset> earlier = std::exchange(waiting_, before);
    timer_.Start(kDelay, [this] { Cut(*std::exchange(waiting_, std::nullopt)); });
    if (earlier) Cut(*earlier);
  }
  // The coordinator is gone. The next one finds a long log, and writes a snapshot of its own.
  void Cancel() {
    timer_.Cancel();
    waiting_.reset();
  }

 private:
  // After a failure, the prefix goes with that of the next snapshot.
  void Cut(Offset before) const {
    partition_.DeleteRecords(before, [before](const model::DeleteRecordsOutcome& outcome) {
      if (outcome.error)
        CHRONIK_LOG(kWarn) << "a coordinator's log is not cut off at offset " << before << ": " << *outcome.error;
    });
  }

  PartitionLog partition_;
  std::optional<Offset> waiting_;
  Timer timer_;
};

}  // namespace chronik::coordinator
