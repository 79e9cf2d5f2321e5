// SPDX-License-Identifier: Apache-2.0
// The replicated state of a partition, which is a function of its log: the log start offset, the archive's manifest,
// the producers with their transactions, the share groups, a link's copy, a freeze, and its losses. Pure: replicas and
// the restore both build it by applying entries.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "kernel/archive/manifest.h"
#include "kernel/base/log_loss.h"
#include "kernel/log/entry.h"
#include "kernel/partition/entries/copy_state.h"
#include "kernel/partition/entries/progress_table.h"
#include "kernel/records/producer_state.h"

namespace chronik::partition {

class PartitionState {
 public:
  struct Changes {
    std::vector<uint64_t> dropped;  // nonces of chunks from before a recovery that have left the manifest
  };

  // For a log that is applied from `first_offset` on.
  explicit PartitionState(Offset first_offset, archive::Manifest manifest = {})
      : manifest_(std::move(manifest)), producers_end_(first_offset) {}

  // version:u8 = 1, the log start offset:i64le, the producers. Version 2, of a partition that has been archived, has
  // size:u32le and the manifest before the producers. Version 3 has the share groups, and then a state of version 1
  // or 2. Version 4 has a link's state, and then a state of an earlier version. Version 6 has the body of a kFreeze
  // entry, and then likewise. Version 7 has the losses, and then likewise. Pending batches are left out.
  Bytes Encode() const;
  static Result<PartitionState> Decode(ByteView checkpoint);

  // Takes each committed entry, in order. A batch stays pending until Commit. Fails if the entry cannot be read.
  Result<Changes> Apply(const log::Entry& entry, WallTime now);
  void Commit(Offset high_watermark) { producers_.Commit(high_watermark); }
  // A leader checks each batch against the uncommitted ones before it.
  void OnAppended(const records::BatchInfo& batch, Offset base_offset, WallTime now);
  void DropPending(Offset first_local);

  // The state from which a forced recovery applies the log again, from `next` on. With `last`, the manifest loses the
  // chunks behind that entry.
  PartitionState Rewound(Offset log_start, Offset next, std::optional<LogIndex> last) const;

  // As DeleteRecords and retention have decided it. The log may begin earlier, until it is truncated.
  Offset log_start() const { return log_start_; }
  // The first offset that clients can read, if the local log begins at `first_local`.
  Offset FirstReadable(Offset first_local) const {
    return std::max(log_start_,
                    manifest_.end.offset >= first_local ? std::min(manifest_.start, first_local) : first_local);
  }
  const archive::Manifest& manifest() const { return manifest_; }
  const records::ProducerStateTable& producers() const { return producers_; }
  const share::ProgressTable& shares() const { return shares_; }
  const std::optional<link::CopyState>& copy() const { return copy_; }
  // The newest attempt to delete the topic that has frozen this partition, or 0; see metadata/deletion_attempt.h.
  uint64_t frozen_for() const { return frozen_for_; }
  const LogLosses& losses() const { return losses_; }
  // Each replica forgets idle producers by itself.
  records::ProducerStateTable& mutable_producers() { return producers_; }

 private:
  Status ApplyBatch(const log::Entry& entry, WallTime now);
  Status ApplyFreeze(ByteView body);
  Status ApplyLink(const log::Entry& entry);
  Status ApplyLoss(const log::Entry& entry);
  Status ApplyLogStart(const log::Entry& entry);
  Result<Changes> ApplyArchive(const log::Entry& entry);

  Offset log_start_{0};
  archive::Manifest manifest_;
  records::ProducerStateTable producers_;
  share::ProgressTable shares_;
  std::optional<link::CopyState> copy_;
  uint64_t frozen_for_ = 0;
  LogLosses losses_;
  Offset producers_end_;  // batches below are in producers_, pending ones included
};

}  // namespace chronik::partition
