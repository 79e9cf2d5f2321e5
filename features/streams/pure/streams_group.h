// SPDX-License-Identifier: Apache-2.0
// The state of one streams group. Its epoch rises with each change of members, topics or configs. The target
// assignment is computed for an epoch, and each member moves to it with its own heartbeats.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "features/streams/pure/layout.h"
#include "features/streams/pure/reconcile.h"
#include "features/streams/pure/records.h"
#include "kernel/groups/core.h"

namespace chronik::streams {

size_t BytesOf(const std::string& id, const Member& member);

struct Session {
  Instant end;
  std::optional<Instant> revocation_end;
  TaskOffsets offsets;
  TaskOffsets end_offsets;
  bool may_lack_tasks = true;  // its tasks changed within its epoch, and it has not reported them since
};

// The part of a group's state that is not stored. A new coordinator learns it from the heartbeats.
struct Runtime {
  std::map<std::string, Session> sessions = {};  // by member
  Instant initial_delay_end = {};
  std::optional<Instant> assigned_at = {};
  std::optional<std::string> shutdown_requested_by = {};
  int32_t endpoint_epoch = 0;  // changes with the result of PartitionsByEndpoint
  size_t offset_bytes = 0;     // of the sessions
  size_t reserved_bytes = 0;   // for assignments; it stays while tasks move, so that a move never lacks memory
};

class StreamsGroup final : public groups::FeatureGroup {
 public:
  explicit StreamsGroup(std::string name) : name_(std::move(name)) {}

  // Null if `group` is null or of another type.
  static StreamsGroup* Of(const groups::Group* group);

  // Compaction may leave the records in any order, so none depends on another.
  void Apply(const Record& record);

  const GroupValue& value() const { return value_; }
  int32_t target_epoch() const { return target_epoch_; }
  const std::optional<Topology>& topology() const { return topology_; }
  const std::map<std::string, Member>& members() const { return members_; }
  // These two are empty for an unknown member.
  const Tasks& TargetOf(const std::string& member) const;
  const CurrentAssignment& CurrentOf(const std::string& member) const;
  // The id of the member with this instance id, or null.
  const std::string* HolderOf(const std::optional<std::string>& instance) const;
  // A task has one active copy, and a process has one copy of any role, because the copies would share a directory.
  bool IsFreeFor(const std::string& member, const Task& task, Role role) const;
  size_t AssignmentBytes() const { return std::max(task_bytes_, runtime.reserved_bytes); }

  // The group must have a topology. The result is kept until one of its topics changes.
  const Result<Layout>& LayoutIn(const groups::Topics& topics);
  int64_t layout_hash() const { return layout_hash_; }

  std::string_view TypeName() const override;
  std::string_view StateName() const override;
  bool HasMembers() const override { return !members_.empty(); }
  groups::Client ClientOf(const std::string& member) const override;
  size_t Bytes() const override { return topology_bytes_ + member_bytes_ + runtime.offset_bytes + AssignmentBytes(); }
  bool IsSubscribedTo(const std::string& topic) const override { return HasMembers() && readers_.contains(topic); }
  std::set<std::string> SubscribedTopics() const override;
  std::vector<groups::EncodedRecord> Records() const override;
  groups::GroupError CheckCommit(const groups::OffsetCommit& request) const override;
  groups::GroupError CheckFetch(const std::string& member, int32_t epoch) const override;

  Runtime runtime;

 private:
  void Set(const GroupRecord& record) { value_ = record.value.value_or(GroupValue()); }
  void Set(const TargetEpochRecord& record) { target_epoch_ = record.value.value_or(kFirstEpoch); }
  void Set(const TopologyRecord& record);
  void Set(const MemberRecord& record);
  void Set(const TargetRecord& record);
  void Set(const CurrentRecord& record);
  bool HasRunSince(const CurrentAssignment& current, const std::string& topic, int32_t partition, int32_t epoch) const;

  const std::string name_;
  GroupValue value_;
  int32_t target_epoch_ = kFirstEpoch;
  std::optional<Topology> topology_;
  std::map<std::string, Member> members_;
  std::map<std::string, Tasks> targets_;
  std::map<std::string, CurrentAssignment> currents_;

  // Derived from the records.
  std::map<std::string, std::string> static_members_;         // by instance id
  std::map<std::string, std::set<std::string>> readers_;      // the subtopologies that read each topic
  std::map<Task, std::map<std::string_view, Role>> holders_;  // the keys of `currents_` that have or revoke each task
  size_t topology_bytes_ = 0;
  size_t member_bytes_ = 0;
  size_t task_bytes_ = 0;

  std::optional<Result<Layout>> layout_;
  int64_t layout_hash_ = 0;
  int64_t layout_version_ = 0;  // Topics::Version
};

}  // namespace chronik::streams
