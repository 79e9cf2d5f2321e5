// SPDX-License-Identifier: Apache-2.0
// Reports on the cluster, its partitions and the local disk, for operators and admin clients.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/metadata/cluster_version.h"
#include "kernel/model/condition.h"
#include "kernel/model/datacenters.h"
#include "kernel/model/node_status.h"
#include "kernel/model/partition_ref.h"
#include "kernel/raft/types.h"

namespace chronik::model {

struct DiskSpace {
  int64_t total_bytes = -1;  // -1: not known
  int64_t usable_bytes = -1;
  uint64_t volume = 0;  // equal for directories that share their space; 0: not known
  int used_inodes_percent = 0;
};

// One who holds the cluster's metadata, as its leader sees it.
struct QuorumMember {
  NodeId node;
  LogIndex match;
  bool votes = false;
  int64_t caught_up_ms = -1;  // when it last was heard of, since the epoch; -1: not within an election timeout
};

struct QuorumReport {
  LeaderInfo leader;
  LogIndex commit_index;
  std::vector<QuorumMember> members;  // ascending
};

struct MemberReport {
  NodeId id;
  std::string host;  // as advertised to clients; empty: it has not registered yet
  uint16_t port = 0;
  std::string rack;
  bool founder = false;
  bool alive = false;                            // this broker itself, or one that it is connected to
  std::optional<uint64_t> incarnation;           // if known here
  uint32_t generation = 0;                       // of its life, see ReplicaId
  bool leaving = false;                          // it is being decommissioned
  std::string rpc_address = {};                  // where other nodes reach it, "host:port"; empty: not known here
  std::string other_cluster = {};                // its cluster id, if that is not this node's
  bool other_directory = false;                  // it is connected with another data directory than the registered one
  bool ready = true;                             // see NodeStatus
  bool stuck = false;                            // one of its shards does not respond
  std::vector<NodeId> unreachable = {};          // the brokers that it is not connected to
  metadata::ClusterVersion highest_version = 0;  // that it supports; 0 unless it is alive
  bool maintenance = false;
  std::optional<ArchiveCondition> archive = {};  // empty unless it is alive and archives
  std::string datacenter = {};
  bool given_up = false;  // by a failover
  bool store_works = true;
  std::vector<Finding> findings = {};
  std::vector<std::string> other_settings =
      {};                     // the keys of the cluster's settings in which it differs from this node
  std::string software = {};  // empty: not known
  uint64_t disk_bytes = 0;    // 0: not known
  uint64_t disk_used_bytes = 0;
};

struct ClusterReport {
  std::string cluster_id;  // empty: not formed yet
  NodeId self;
  bool serving = false;    // has joined
  NodeId metadata_leader;  // 0: none known
  Term metadata_term;      // of the `__meta` group
  uint64_t metadata_version = 0;
  std::vector<NodeId> metadata_voters;       // who decides on it now, whoever shall
  std::vector<NodeId> metadata_next_voters;  // while they change: who has to agree, too
  std::vector<NodeId> metadata_lost_voters;  // voters whose node has come back with another generation
  bool metadata_voters_as_planned = true;    // they are those that the metadata names
  bool metadata_reconfiguring = false;       // a change of voters is not committed yet
  bool metadata_confirmed = true;            // false if Admin::DescribeConfirmedCluster could not catch up
  size_t drain_blocked = 0;                  // partitions of leaving brokers that cannot be moved
  std::vector<MemberReport> members;         // ascending id
  metadata::ClusterVersion cluster_version = metadata::kNewestClusterVersion;
  std::string upgrade_blocked;  // why the newest version cannot be finalized now; empty if it can, or has been
  bool balancer_paused = false;
  size_t default_replication_factor = 1;
  bool has_sink = false;  // this broker has a snapshot sink
  DatacentersReport datacenters;

  std::vector<health::Condition> feature_conditions;  // the rows that the features of this node add
};

// A follower as the leader of its partition sees it.
struct FollowerReport {
  NodeId node;
  LogIndex match;                // has everything up to here, durably
  uint64_t lag_entries = 0;      // behind the leader's last one
  bool recently_active = false;  // answered within an election timeout
  bool learner = false;
};

// What the replica on this broker says.
struct ReplicaReport {
  raft::Role role = raft::Role::kFollower;
  Term term;
  LogIndex first_index;
  LogIndex last_index;
  LogIndex commit_index;
  LogIndex applied_index;
  Offset log_start_offset;
  Offset high_watermark;
  Offset log_end_offset;
  bool failed = false;                    // its disk, or it returned damaged data
  bool writes_refused = false;            // it takes no records until its log store does
  bool disk_full = false;                 // likewise, as there is no room
  std::vector<FollowerReport> followers;  // of a leader
  Offset local_start_offset = {};         // the records before it are read from the archive
  Offset archived_offset = {};            // the records before it are in the archive, unless they are deleted
  uint64_t archived_chunks = 0;
  uint64_t archived_bytes = 0;
  bool tier_unreadable = false;
  uint64_t local_bytes = 0;
  uint64_t produced_bytes = 0;  // by clients of this node, since it opened the replica
  uint64_t fetched_bytes = 0;
};

struct PartitionReport {
  std::string topic;
  TopicId topic_id;
  PartitionId partition;
  GroupId group;
  std::vector<NodeId> replicas;  // the first is the preferred leader; while it moves: where to
  std::vector<NodeId> previous;  // while it moves: who had it before, and has it still; else empty
  LeaderInfo leader;             // leader 0: none known
  std::vector<NodeId> in_sync;   // as the leader said last; empty: not known
  int32_t min_in_sync = 1;
  int32_t wanted_in_sync = 1;          // see planner::MinInSync
  std::optional<ReplicaReport> local;  // if this broker has a replica and its shard answered
  bool stuck = false;                  // it has one, and its shard did not answer
  bool reconfiguring = false;          // see LeaderClaim
  bool move_stalled = false;           // likewise
  std::map<NodeId, ReplicaFault> remote_faults;
  std::vector<NodeId> learners;  // of `replicas` and of `previous`: those that do not vote
  std::vector<NodeId> previous_learners;
};

struct TopicLag {
  std::string topic;
  uint64_t records = 0;  // summed over the partitions with a committed offset and a leader
  bool complete = true;  // false if a partition's leader did not tell its high watermark, or `uncommitted` is not 0
  // Only share groups have these counts.
  uint64_t locks = 0;
  uint64_t redelivered = 0;
  uint64_t given_up = 0;
  // The records of subscribed partitions without a committed offset. Only the coordinator's own report has this count.
  uint64_t uncommitted = 0;
  // The records that were deleted before the group had committed them: those that it has skipped, and those between its
  // offsets and the log starts. Other nodes learn of them from cluster version 6 on.
  uint64_t missed = 0;
  friend bool operator==(const TopicLag&, const TopicLag&) = default;
};

struct GroupReport {
  std::string id;
  std::string type;
  std::string state;
  NodeId coordinator;
  std::vector<TopicLag> topics;  // ascending by name
  friend bool operator==(const GroupReport&, const GroupReport&) = default;
};

struct GroupsReport {
  std::vector<GroupReport> groups;  // ascending by id
  bool complete = true;             // false if a coordinator is missing, or has more groups than it reports
  friend bool operator==(const GroupsReport&, const GroupsReport&) = default;
};

}  // namespace chronik::model
