// SPDX-License-Identifier: Apache-2.0
// The records of streams groups in `__consumer_offsets`, in Kafka's formats, all with value version 0. They are written
// from cluster version 5 on. See kernel/groups/record.h for the rules that all records share.
//
//   key 17  the group's epoch     key 20  the epoch of the target assignment     key 22  a member's current assignment
//   key 19  a member              key 21  a member's target assignment           key 23  the topology
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "features/streams/pure/tasks.h"
#include "features/streams/pure/topology.h"
#include "kernel/base/result.h"
#include "kernel/groups/request.h"

namespace chronik::streams {

using Endpoint = protocol::StreamsGroupHeartbeatRequest::Endpoint;
using Tags = std::map<std::string, std::string>;

inline constexpr int32_t kFirstEpoch = 1;  // of a group before its first member, as in Kafka
inline constexpr int32_t kNotValidated = -1;

struct GroupValue {
  int32_t epoch = kFirstEpoch;
  int64_t metadata_hash = 0;                         // HashOfTopics
  int32_t validated_topology_epoch = kNotValidated;  // set while the layout is ready
  Tags assignment_configs = {};                      // those that the assignor reads
  // The layout has been ready, and the group has not stopped with all its internal topics since. So a missing one was
  // deleted under the application, and not by its reset. This is a tagged field of ours.
  bool has_run = false;
  friend bool operator==(const GroupValue&, const GroupValue&) = default;
};

struct Member {
  std::optional<std::string> instance = {};
  std::optional<std::string> rack = {};
  std::string client_id = {};
  std::string client_host = {};
  std::chrono::milliseconds rebalance_timeout{-1};
  int32_t topology_epoch = 0;
  std::string process = {};  // the members of a process share its state directory
  std::optional<Endpoint> endpoint = {};
  Tags tags = {};
  friend bool operator==(const Member&, const Member&) = default;
};

// The numbers are Kafka's.
enum class MemberState : int8_t { kStable = 1, kUnrevokedTasks = 2, kUnreleasedTasks = 3 };

struct CurrentAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = 0;
  MemberState state = MemberState::kStable;
  Tasks assigned = {};
  Tasks revoking = {};
  std::map<Task, int32_t> active_since = {};  // the epoch at which each active task of both sets was assigned
  friend bool operator==(const CurrentAssignment&, const CurrentAssignment&) = default;
};

template <int16_t Kind, class Value>
struct RecordOfGroup {
  static constexpr int16_t kKind = Kind;
  std::optional<Value> value;  // nullopt: a tombstone
  friend bool operator==(const RecordOfGroup&, const RecordOfGroup&) = default;
};

template <int16_t Kind, class Value>
struct RecordOfMember {
  static constexpr int16_t kKind = Kind;
  std::string member;
  std::optional<Value> value;
  friend bool operator==(const RecordOfMember&, const RecordOfMember&) = default;
};

using GroupRecord = RecordOfGroup<17, GroupValue>;
using MemberRecord = RecordOfMember<19, Member>;
using TargetEpochRecord = RecordOfGroup<20, int32_t>;
using TargetRecord = RecordOfMember<21, Tasks>;
using CurrentRecord = RecordOfMember<22, CurrentAssignment>;
using TopologyRecord = RecordOfGroup<23, Topology>;

using Record = std::variant<GroupRecord, MemberRecord, TargetEpochRecord, TargetRecord, CurrentRecord, TopologyRecord>;

struct DecodedRecord {
  std::string group;
  Record record;
};

groups::EncodedRecord EncodeRecord(const std::string& group, const Record& record);
// nullopt: a record of another kind. The errors are those of groups::DecodeRecord.
Result<std::optional<DecodedRecord>> DecodeRecord(ByteView key, std::optional<ByteView> value);

}  // namespace chronik::streams
