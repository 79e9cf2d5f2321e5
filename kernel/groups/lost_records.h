// SPDX-License-Identifier: Apache-2.0
// Keeps groups from being ahead of a log that has become shorter. New records reuse the lost offsets, and a group would
// skip them.
//
// Each loss is applied once. Members that read the topic must join again, so that none commits its old position, and
// offsets beyond the loss are lowered. A record then says that the loss is applied: every later commit is of the new
// records, unless it comes from outside the group and has a leader epoch from before the loss.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/groups/core.h"
#include "kernel/groups/loss_record.h"
#include "kernel/groups/offset_requests.h"

namespace chronik::groups {

class LostRecords {
 public:
  LostRecords(Core& core, const Topics& topics, OffsetRequests& offsets)
      : core_(core), topics_(topics), offsets_(offsets) {}
  ~LostRecords();
  LostRecords(const LostRecords&) = delete;
  LostRecords& operator=(const LostRecords&) = delete;

  // Skips records of other kinds.
  Status Replay(ByteView key, std::optional<ByteView> value);

  bool HasApplied(const LogsShortened& request) const;
  void Apply(const LogsShortened& request);
  // Empty unless the commit has a position in lost records. It then has the end of those that were left instead.
  std::optional<OffsetCommit> Lowered(const OffsetCommit& request) const;
  // Writes all applied losses again, for a snapshot.
  void Renew();

  void Forget(const TopicId& deleted);
  bool HasOrphans() const;
  void DropOrphans();

 private:
  using Applied = std::vector<AppliedLossesRecord::Loss>;
  // By topic and partition, each with only the losses that are not applied yet.
  using NewLosses = std::map<std::string, std::map<int32_t, LogsShortened::Partition>>;

  NewLosses NotApplied(const LogsShortened& request) const;
  std::optional<Offset> EndBefore(const TopicId& topic, const OffsetCommit::Partition& position) const;
  void ApplyTo(Group& group, const NewLosses& losses);
  void LowerCommitted(Group& group, const NewLosses& losses);
  void LowerPending(Group& group, const NewLosses& losses);
  void NoteApplied(const NewLosses& losses);
  void EraseIf(const std::function<bool(const TopicId&)>& is_gone);
  void Emit(const AppliedLossesRecord& record);
  void Set(const AppliedLossesRecord& record);

  Core& core_;
  const Topics& topics_;
  OffsetRequests& offsets_;
  std::map<AppliedLossesRecord::Key, Applied> applied_;
};

}  // namespace chronik::groups
