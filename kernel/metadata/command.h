// SPDX-License-Identifier: Apache-2.0
// Commands of the `__meta` Raft group: what may change the cluster's metadata, and how that is written in the log.
// Encoding: u16 format version, u16 command type, fields; little-endian, strings and lists length-prefixed. The numbers
// never change; a format that this build does not know is refused, never skipped.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "kernel/base/bytes.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/metadata/archive_lease.h"
#include "kernel/metadata/client_commands.h"
#include "kernel/metadata/cluster_version.h"
#include "kernel/metadata/kept_topic.h"
#include "kernel/metadata/move_cause.h"
#include "kernel/metadata/replication_mode.h"

namespace chronik::metadata {

using ConfigMap = std::map<std::string, std::string>;  // explicitly set values only

inline constexpr size_t kMaxPartitionsPerCommand = 100000;
inline constexpr size_t kMaxPartitionsPerTopic = 1000000;
inline constexpr uint64_t kMaxGroupId = uint64_t{1} << 62;
inline constexpr size_t kMaxReplicas = 64;  // of one partition
inline constexpr size_t kMaxConfigsPerTopic = 256;
inline constexpr size_t kMaxConfigValueBytes = 32768;
inline constexpr size_t kMaxHostBytes = 255;      // also rack, datacenter, cluster id and created_by
inline constexpr size_t kMaxListeners = 16;       // of one broker
inline constexpr size_t kMaxStorageClasses = 64;  // of one broker
inline constexpr int32_t kMaxProducerIdsPerBlock = 1000000;

// The replicas of one new partition; the first is the preferred leader.
struct PartitionAssignment {
  PartitionId partition;
  // 0: Apply() takes the next free id, so that two commands under way cannot collide. Otherwise it must never have been
  // used: not below MetadataImage::next_group_id(), and not far above it.
  GroupId group;
  std::vector<NodeId> replicas;
  friend bool operator==(const PartitionAssignment&, const PartitionAssignment&) = default;
};

// Adds a broker or replaces what is known of it. Which life of the node this is (ids.h: ReplicaId) follows from its
// incarnation, a number drawn when its data directory was made:
//   with a generation   it has taken part as that one; refused if another data directory took the node's place
//   without             it has promised nothing yet and gets a new one, or the one that it got for the same incarnation
struct RegisterBroker {
  NodeId node;
  uint64_t incarnation = 0;
  std::optional<uint32_t> generation;
  std::string host;  // of the Kafka listener, as clients shall see it
  uint16_t port = 0;
  std::string rack;         // empty: none
  std::string rpc_address;  // "host:port" for other nodes; empty: it has none
  friend bool operator==(const RegisterBroker&, const RegisterBroker&) = default;
};

struct CreateTopic {
  std::string name;
  TopicId id;                                   // random, made by the proposer
  std::vector<PartitionAssignment> partitions;  // numbers 0 .. n-1 in order
  ConfigMap configs;                            // the proposer has checked them: CheckTopicConfigs
  std::string created_by;                       // principal, for the audit
  friend bool operator==(const CreateTopic&, const CreateTopic&) = default;
};

struct DeleteTopic {
  TopicId id;
  friend bool operator==(const DeleteTopic&, const DeleteTopic&) = default;
};

struct AddPartitions {
  TopicId id;
  std::vector<PartitionAssignment> partitions;  // numbers continue those of the topic, in order
  friend bool operator==(const AddPartitions&, const AddPartitions&) = default;
};

// Items of a config that is a list, separated by commas.
struct ListConfigChange {
  std::string name;
  std::string items;
  bool remove = false;  // them from the list; else those that it does not have are added at its end
  std::string unset;    // what the list is taken for if the topic does not set it
  friend bool operator==(const ListConfigChange&, const ListConfigChange&) = default;
};

// Changes, not a result: two under way at once both count.
struct SetTopicConfigs {
  TopicId id;
  ConfigMap set;                             // the proposer has checked them
  std::vector<std::string> remove;           // back to the default; a name that is not set is fine
  std::vector<ListConfigChange> lists = {};  // after the others
  bool replace = false;                      // what is not named in `set` goes back to its default
  friend bool operator==(const SetTopicConfigs&, const SetTopicConfigs&) = default;
};

// A block of producer ids for one broker; Apply() says which.
struct AllocateProducerIds {
  NodeId node;
  int32_t count = 0;  // 1 .. kMaxProducerIdsPerBlock
  friend bool operator==(const AllocateProducerIds&, const AllocateProducerIds&) = default;
};

// Once in a cluster's life; repeating the same id is fine.
struct SetClusterId {
  std::string cluster_id;
  std::vector<NodeId> founders;                   // the first voters of the metadata group, ascending
  ClusterVersion version = kFirstClusterVersion;  // at which the cluster begins
  friend bool operator==(const SetClusterId&, const SetClusterId&) = default;
};

struct Reassignment {
  PartitionId partition;
  std::vector<NodeId> replicas;  // all of them, the preferred leader first; none: a move is called off
  friend bool operator==(const Reassignment&, const Reassignment&) = default;
};

// Partitions move to other brokers (KIP-455). Those that leave keep their replicas until FinishReassignment; moving
// back is another reassignment. From cluster version 2 on only operators use this command, and it pins the partitions.
struct ReassignPartitions {
  TopicId id;
  std::vector<Reassignment> partitions;
  friend bool operator==(const ReassignPartitions&, const ReassignPartitions&) = default;
};

// The group's configuration names these replicas only: who is not among them drops its data.
struct FinishReassignment {
  TopicId id;
  Reassignment reached;
  uint32_t move = 0;  // Partition::moves of the one that has ended; 0 in logs from before it was kept
  friend bool operator==(const FinishReassignment&, const FinishReassignment&) = default;
};

// The broker gets no new partitions, and those that it has are to move away; or not so any more.
struct SetBrokerLeaving {
  NodeId node;
  bool leaving = true;
  NodeId successor = {};  // votes on the metadata in its place (MetadataSuccessor); 0: Apply() takes the lowest id
  friend bool operator==(const SetBrokerLeaving&, const SetBrokerLeaving&) = default;
};

// A leaving broker without partitions is gone for good: its data directory cannot take part again.
struct RetireBroker {
  NodeId node;
  friend bool operator==(const RetireBroker&, const RetireBroker&) = default;
};

// The next so many ids of groups and of producers are never given out: whoever recovered the metadata without its
// newest entries (kernel/raft/recover.cc) does not know which of them those gave.
struct SkipIds {
  uint32_t count = 0;
  friend bool operator==(const SkipIds&, const SkipIds&) = default;
};

// Raises the cluster version. It is refused if a broker has registered that the proposer did not check.
struct SetClusterVersion {
  ClusterVersion version = kFirstClusterVersion;
  std::vector<ReplicaId> checked;  // the brokers that support it
  friend bool operator==(const SetClusterVersion&, const SetClusterVersion&) = default;
};

// The configs of one broker that can change while it runs.
struct SetBrokerConfigs {
  NodeId node;    // 0: the defaults of all brokers
  ConfigMap set;  // the proposer has checked them
  std::vector<std::string> remove;
  bool replace = false;  // what is not named in `set` is removed
  friend bool operator==(const SetBrokerConfigs&, const SetBrokerConfigs&) = default;
};

struct PlannedMove {
  Reassignment to;
  uint32_t after = 0;  // Partition::moves of the image that it was planned on
  MoveCause cause = MoveCause::kReplicaCount;
  friend bool operator==(const PlannedMove&, const PlannedMove&) = default;
};

// Reassignments that a planner chose. All are refused if one was planned on an outdated image. A new order of the same
// replicas takes effect at once.
struct MovePartitions {
  TopicId id;
  std::vector<PlannedMove> moves;
  friend bool operator==(const MovePartitions&, const MovePartitions&) = default;
};

// Leaves the partitions of a topic to the balancer again.
struct UnpinTopic {
  TopicId id;
  friend bool operator==(const UnpinTopic&, const UnpinTopic&) = default;
};

struct SetBrokerMaintenance {
  NodeId node;
  bool maintenance = true;
  friend bool operator==(const SetBrokerMaintenance&, const SetBrokerMaintenance&) = default;
};

struct SetBalancerPaused {
  bool paused = true;
  friend bool operator==(const SetBalancerPaused&, const SetBalancerPaused&) = default;
};

// A Kafka listener, as clients shall see it.
struct Endpoint {
  std::string listener;
  std::string host;
  uint16_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

struct SetBrokerListeners {
  NodeId node;
  std::vector<Endpoint> listeners;  // see Broker::listeners
  friend bool operator==(const SetBrokerListeners&, const SetBrokerListeners&) = default;
};

// Applies all of the commands, or none.
struct ChangeClients {
  std::vector<ClientCommand> commands;
  friend bool operator==(const ChangeClients&, const ChangeClients&) = default;
};

// What a broker's configuration says. Its datacenter is fixed once the cluster is stretched.
struct SetBrokerDatacenter {
  NodeId node;
  std::string datacenter;
  ReplicationMode wanted_mode = ReplicationMode::kAsync;
  friend bool operator==(const SetBrokerDatacenter&, const SetBrokerDatacenter&) = default;
};

// Makes placement obey the datacenters, or changes the mode. `primary` counts only the first time.
struct StretchCluster {
  std::string primary;
  ReplicationMode mode = ReplicationMode::kAsync;
  friend bool operator==(const StretchCluster&, const StretchCluster&) = default;
};

// A planned switch, or with `given_up` a failover, which takes their votes from those brokers at once.
struct SetPrimaryDatacenter {
  std::string primary;
  std::vector<ReplicaId> given_up;
  friend bool operator==(const SetPrimaryDatacenter&, const SetPrimaryDatacenter&) = default;
};

// In a stretched cluster the metadata's leader chooses the voters.
struct SetMetadataVoters {
  std::vector<NodeId> voters;  // ascending
  friend bool operator==(const SetMetadataVoters&, const SetMetadataVoters&) = default;
};

struct RenewArchiveLease {
  uint64_t epoch = 0;
  TermFloor floor = {};  // of a take-over; else zero
  friend bool operator==(const RenewArchiveLease&, const RenewArchiveLease&) = default;
};

// The capabilities that all stores of one class on a broker share.
struct StorageClass {
  std::string name;
  uint64_t entry_bytes_max = 0;
  bool compacts = false;
  bool available = false;  // one of them takes new replicas
  friend bool operator==(const StorageClass&, const StorageClass&) = default;
};

struct SetBrokerStorage {
  NodeId node;
  std::vector<StorageClass> classes;  // without the default class
  friend bool operator==(const SetBrokerStorage&, const SetBrokerStorage&) = default;
};

// Gives up replicas whose store is lost. The node stays assigned, and joins each group as a new member.
struct RenewReplicas {
  TopicId id;
  std::map<PartitionId, ReplicaId> members;  // one that has ended already is skipped
  friend bool operator==(const RenewReplicas&, const RenewReplicas&) = default;
};

using Command =
    std::variant<RegisterBroker, CreateTopic, DeleteTopic, AddPartitions, SetTopicConfigs, AllocateProducerIds,
                 SetClusterId, ReassignPartitions, FinishReassignment, SetBrokerLeaving, RetireBroker, SkipIds,
                 SetClusterVersion, SetBrokerConfigs, MovePartitions, UnpinTopic, SetBrokerMaintenance,
                 SetBalancerPaused, SetBrokerListeners, ChangeClients, SetBrokerDatacenter, StretchCluster,
                 SetPrimaryDatacenter, SetMetadataVoters, RenewArchiveLease, SetBrokerStorage, RenewReplicas,
                 DeleteAndKeepTopic, PurgeTopic>;

// Whether the command may be proposed at this cluster version. See RequireVersion.
Status CheckVersion(const Command& command, ClusterVersion current);

// A command beyond the bounds above still encodes; Apply() and DecodeCommand() refuse it.
Bytes EncodeCommand(const Command& command);

// kUnsupportedVersion: a newer format or command. kCorrupt: anything malformed, cut short or followed by more bytes. A
// replica that meets either in a committed entry must stop applying: it cannot know what the others now hold.
Result<Command> DecodeCommand(ByteView bytes);

}  // namespace chronik::metadata
