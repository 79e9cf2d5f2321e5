// SPDX-License-Identifier: Apache-2.0
// What a group coordinator is asked, and what it answers: Kafka's group APIs without their wire format. kernel/api maps
// the one to the other; where an answer differs by request version, the request says which version.
#pragma once

#include <any>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/log_loss.h"
#include "kernel/groups/error.h"
#include "kernel/groups/record.h"
#include "kernel/groups/share_types.h"

namespace chronik::groups {

struct Client {
  std::string id;
  std::string host;
};

// ---- classic groups ----

struct JoinGroup {
  std::string group;
  std::string member;  // empty: a new one
  std::optional<std::string> instance;
  Client client;
  Milliseconds session_timeout{0};
  Milliseconds rebalance_timeout{0};  // version 0 has none: the session timeout
  std::string protocol_type;
  std::vector<Protocol> protocols;        // the preferred one first
  bool knows_member_id_required = false;  // version 4 and up: learns its id before it joins (KIP-394)
  bool knows_skip_assignment = false;     // version 9 and up (KIP-814)
  std::string reason = {};                // KIP-800
};
struct JoinedMember {
  std::string id;
  std::optional<std::string> instance;
  std::string metadata;
  friend bool operator==(const JoinedMember&, const JoinedMember&) = default;
};
struct JoinGroupReply {
  GroupError error = GroupError::kNone;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string leader;
  bool skip_assignment = false;
  std::string member;
  std::vector<JoinedMember> members;  // for the leader only
};

struct SyncGroup {
  std::string group;
  std::string member;
  std::optional<std::string> instance;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;  // version 5 and up, as is the next one: checked if there
  std::optional<std::string> protocol;
  struct Assignment {
    std::string member;
    std::string assignment;
  };
  std::vector<Assignment> assignments;  // of the leader only
};
struct SyncGroupReply {
  GroupError error = GroupError::kNone;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string assignment;
};

struct Heartbeat {
  std::string group;
  std::string member;
  std::optional<std::string> instance;
  int32_t generation = -1;
};
struct HeartbeatReply {
  GroupError error = GroupError::kNone;
};

struct LeaveGroup {
  std::string group;
  struct Member {
    std::string id;  // empty: whoever has this instance
    std::optional<std::string> instance;
    std::string reason = {};  // KIP-800
  };
  std::vector<Member> members;  // before version 3: one
};
struct LeaveGroupReply {
  GroupError error = GroupError::kNone;  // of the whole request
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    GroupError error = GroupError::kNone;  // before version 3 this is the request's
  };
  std::vector<Member> members;
};

// ---- offsets ----

struct OffsetCommit {
  std::string group;
  std::string member;  // empty, with generation -1: a consumer without a group, or an admin
  std::optional<std::string> instance;
  int32_t generation = -1;  // of a consumer group: the member's epoch
  int16_t version = 10;
  std::optional<Milliseconds> retention;  // versions 2-4 only
  struct Partition {
    int32_t partition = 0;
    int64_t offset = -1;
    int32_t leader_epoch = -1;
    std::optional<std::string> metadata;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
    std::optional<TopicId> id = {};  // what has this name now
  };
  std::vector<Topic> topics;
  bool copied = false;  // by a link
};
// Part of a transaction: stays pending until its end (EndTransaction).
struct TxnOffsetCommit {
  OffsetCommit commit;  // member and generation are checked if given: versions 3 and up
  ProducerId producer_id;
  int16_t producer_epoch = -1;
  std::string transactional_id;
  bool add_partition = false;       // version 5: this partition joins the transaction (KIP-890)
  bool knows_group_errors = false;  // kGroupIdNotFound and kStaleMemberEpoch
};
struct PartitionResult {
  std::string topic;
  int32_t partition = 0;
  GroupError error = GroupError::kNone;
};
struct OffsetCommitReply {                  // also of TxnOffsetCommit
  std::vector<PartitionResult> partitions;  // in the order asked
};

// WriteTxnMarkers for this partition of `__consumer_offsets`.
struct EndTransaction {
  ProducerId producer_id;
  int16_t producer_epoch = -1;
  int32_t coordinator_epoch = 0;
  bool commit = false;
};
struct EndTransactionReply {
  GroupError error = GroupError::kNone;
};

struct OffsetFetch {
  std::string group;
  std::optional<std::string> member;  // version 9 and up, of consumer groups
  int32_t member_epoch = -1;
  bool require_stable = false;
  struct Topic {
    std::string name;
    std::vector<int32_t> partitions;
    std::optional<TopicId> id = {};  // version 10 and up: what was committed for another topic does not count
  };
  std::optional<std::vector<Topic>> topics;  // nullopt: all that there are
  bool with_subscribed = false;  // then also the partitions without an offset of the topics that members subscribe to
};
struct OffsetFetchReply {
  GroupError error = GroupError::kNone;
  struct Partition {
    std::string topic;
    int32_t partition = 0;
    int64_t offset = -1;
    int32_t leader_epoch = -1;
    std::string metadata;
    GroupError error = GroupError::kNone;
    uint64_t missed = 0;  // CommittedOffset::missed
  };
  std::vector<Partition> partitions;  // in the order asked
};

struct OffsetDelete {
  std::string group;
  struct Topic {
    std::string name;
    std::vector<int32_t> partitions;
  };
  std::vector<Topic> topics;
};
struct OffsetDeleteReply {
  GroupError error = GroupError::kNone;
  std::vector<PartitionResult> partitions;
};

// ---- groups of both kinds ----

struct DeleteGroups {
  std::vector<std::string> groups;
};
struct DeleteGroupsReply {
  struct Group {
    std::string id;
    GroupError error = GroupError::kNone;
  };
  std::vector<Group> groups;
};

inline constexpr std::array<std::string_view, 7> kGroupStates = {
    "Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Assigning", "Reconciling", "NotReady"};
inline constexpr std::array<std::string_view, 4> kGroupTypes = {"classic", "consumer", "share", "streams"};

// Every coordinator gets a copy.
struct ListGroups {
  std::optional<std::set<std::string_view>> states = {};  // of kGroupStates; nullopt: any
  std::optional<std::set<std::string_view>> types = {};   // of kGroupTypes
};
struct ListGroupsReply {
  GroupError error = GroupError::kNone;
  struct Group {
    std::string id;
    std::string protocol_type;
    std::string state;
    std::string type;
  };
  std::vector<Group> groups;
};

// Classic groups only.
struct DescribeGroups {
  std::vector<std::string> groups;
};
struct DescribeGroupsReply {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::string client_id;
    std::string client_host;
    std::string metadata;
    std::string assignment;
  };
  struct Group {
    GroupError error = GroupError::kNone;  // kGroupIdNotFound: versions before 6 say none and state "Dead"
    std::string id;
    std::string state;
    std::string protocol_type;
    std::string protocol;
    std::vector<Member> members;
  };
  std::vector<Group> groups;
};

// ---- consumer groups (KIP-848) ----

// The topics that a member may describe, by the ACLs of one Topics::Version().
struct TopicFilter {
  std::function<bool(const std::string&)> admits;
  int64_t version = 0;
  size_t rights = 0;  // changes when the member's rights do without a new version, as by a token with other groups
};

struct ConsumerGroupHeartbeat {
  std::string group;
  std::string member;  // empty only in version 0, when it joins
  int32_t epoch = 0;   // 0: joins; -1: leaves; -2: a static member that leaves for a while
  std::optional<std::string> instance;
  std::optional<std::string> rack;
  Client client;
  std::optional<Milliseconds> rebalance_timeout;  // what is not given has not changed since the last time
  std::optional<std::vector<std::string>> topics;
  std::optional<std::string> topic_pattern;  // empty: no longer by pattern
  std::optional<std::string> assignor;
  std::optional<std::vector<TopicPartitions>> owned;
  // The group's configs, if it has any; else the coordinator's options apply.
  std::optional<Milliseconds> heartbeat_interval = {};
  std::shared_ptr<const TopicFilter> filter = {};  // for its pattern, with Options::filter_patterns
  Milliseconds assignment_interval{0};             // least time between two target assignments
};
struct ConsumerGroupHeartbeatReply {
  GroupError error = GroupError::kNone;
  std::string message;  // for humans, with an error
  std::string member;
  int32_t epoch = 0;
  Milliseconds heartbeat_interval{0};
  std::optional<std::vector<TopicPartitions>> assignment;  // nullopt: as it was
};

struct ConsumerGroupDescribe {
  std::vector<std::string> groups;
};
struct NamedPartitions {
  TopicId topic;
  std::string name;  // empty: the topic is gone
  std::vector<int32_t> partitions;
};
struct ConsumerGroupDescribeReply {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::optional<std::string> rack;
    int32_t epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> topics;
    std::optional<std::string> topic_pattern;
    std::vector<NamedPartitions> assignment;
    std::vector<NamedPartitions> target;
    bool classic = false;  // speaks the classic protocol
  };
  struct Group {
    GroupError error = GroupError::kNone;
    std::string id;
    std::string state;
    int32_t epoch = 0;
    int32_t assignment_epoch = 0;
    std::string assignor;
    std::vector<Member> members;
  };
  std::vector<Group> groups;
};

// ---- share groups (KIP-932) ----

// The response is a ConsumerGroupHeartbeatReply.
struct ShareGroupHeartbeat {
  std::string group;
  std::string member;
  int32_t epoch = 0;                                    // 0: joins; -1: leaves
  std::optional<std::vector<std::string>> topics = {};  // nullopt: as before
  std::optional<std::string> rack = {};
  Client client = {};
  Milliseconds session_timeout{45000};
  Milliseconds heartbeat_interval{5000};
  Milliseconds assignment_interval{0};  // least time between two placements of the members
};

// The response is a ConsumerGroupDescribeReply.
struct ShareGroupDescribe {
  std::string group;
};

// The coordinator responds with the group's orders. Its driver sends them, adds the reports, and steps SharesReported.
struct ShareOffsets {
  std::string group;
  Milliseconds patience{5000};  // with the partitions' leaders
};

struct ShareOffsetsReply {
  GroupError error = GroupError::kNone;
  ShareOffsets request = {};
  struct Partition {
    std::string topic;
    TopicId topic_id;
    int32_t partition = 0;
    share::Order order = {};
    share::Report report = {};
  };
  std::vector<Partition> partitions = {};  // ascending
};

struct SharesReported {
  std::string group;
  std::vector<ShareOffsetsReply::Partition> partitions;
};

// The response to these two is an OffsetDeleteReply; it lists the topics of a deletion that the group does not have.
struct AlterShareOffsets {
  std::string group;
  std::map<std::pair<std::string, int32_t>, Offset> starts = {};
};

struct DeleteShareOffsets {
  std::string group;
  std::set<std::string> topics = {};
};

// ---- groups of other types (group_type.h) ----

struct FeatureRequest {
  std::string_view type;  // GroupType::name
  std::any body;
};
struct FeatureReply {
  GroupError error = GroupError::kNone;  // the coordinator's own, such as kNotCoordinator; then there is no body
  std::any body = {};
  size_t bytes = 0;  // of the body, if it can be large
};

// ---- what the broker itself tells ----

// The offsets that a link has read at its source; see copied_offset.h.
struct CopyOffsets {
  std::string group;
  bool share = false;
  WallTime marks_since = {};  // an earlier commit may be the link's, though it lacks CommittedOffset::copied
  struct Partition {
    std::string topic;
    TopicId topic_id;
    int32_t partition = 0;
    int64_t offset = 0;
    std::string metadata = {};
    bool capped = false;  // the source's offset is higher, but beyond the copy's end
    friend bool operator==(const Partition&, const Partition&) = default;
  };
  std::vector<Partition> partitions = {};
};
struct CopyOffsetsReply {
  GroupError error = GroupError::kNone;
  uint32_t own = 0;     // partitions whose offset has passed to this cluster
  uint32_t behind = 0;  // those of them that the source is ahead of
};

// What was committed for the topic goes.
struct TopicDeleted {
  std::string name;
  TopicId id;
};

// What was committed, before this coordinator began, for topics that are no more, goes. Topics (coordinator.h) must be
// at least as new as when the last of it was committed.
struct DropOrphans {};

// The losses of partitions, as far as this node knows them; see lost_records.h. Repeating one has no effect.
struct LogsShortened {
  struct Partition {
    std::string topic;
    TopicId topic_id;
    int32_t partition = 0;
    int32_t leader_epoch = -1;  // the present one
    LogLosses losses;
  };
  std::vector<Partition> partitions;
};

// A portion of what is known is written anew. Repeated, each time once the last is committed, until Output::renewed
// says that no record before the first portion is needed any more, but for those of transactions that were open then:
// a group that rebalances, or an offset in a transaction, may have to wait.
struct Renew {
  bool begins = true;  // the first portion
};

// Time has passed; see Coordinator::next_deadline().
struct Tick {};

using Request = std::variant<Tick, JoinGroup, SyncGroup, Heartbeat, LeaveGroup, OffsetCommit, TxnOffsetCommit,
                             EndTransaction, OffsetFetch, OffsetDelete, DeleteGroups, ListGroups, DescribeGroups,
                             ConsumerGroupHeartbeat, ConsumerGroupDescribe, TopicDeleted, DropOrphans, Renew,
                             ShareGroupHeartbeat, ShareGroupDescribe, ShareOffsets, SharesReported, AlterShareOffsets,
                             DeleteShareOffsets, CopyOffsets, FeatureRequest, LogsShortened>;

using Response = std::variant<JoinGroupReply, SyncGroupReply, HeartbeatReply, LeaveGroupReply, OffsetCommitReply,
                              EndTransactionReply, OffsetFetchReply, OffsetDeleteReply, DeleteGroupsReply,
                              ListGroupsReply, DescribeGroupsReply, ConsumerGroupHeartbeatReply,
                              ConsumerGroupDescribeReply, ShareOffsetsReply, CopyOffsetsReply, FeatureReply>;

// The same kind of answer, saying that it failed: for a response whose records were not committed.
Response Failed(const Response& response, GroupError error);
// The answer to a request that no coordinator took. Tick, TopicDeleted, DropOrphans, LogsShortened and Renew have none;
// what is given for them is of no use.
Response Refused(const Request& request, GroupError error);

}  // namespace chronik::groups
