// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/command.h"

#include <string>
#include <utility>

#include <algorithm>
#include "kernel/metadata/client_wire.h"
#include "kernel/metadata/command_wire.h"
#include "kernel/metadata/deletion_attempt.h"
#include "kernel/metadata/long_names.h"
#include "kernel/metadata/topic_name.h"

namespace chronik::metadata {
namespace {

constexpr uint16_t kFormat = 1;  // of what a command begins with

// Stored in logs: numbers are never reused.
enum class CommandType : uint16_t {
  kRegisterBroker = 1,
  kCreateTopic = 2,
  kDeleteTopic = 3,
  kAddPartitions = 4,
  kSetTopicConfigs = 5,
  kAllocateProducerIds = 6,
  kSetClusterId = 7,
  kReassignPartitions = 8,
  kFinishReassignment = 9,
  kSetBrokerLeaving = 10,
  kRetireBroker = 11,
  kSkipIds = 12,
  kSetClusterVersion = 13,
  kSetBrokerConfigs = 14,
  kMovePartitions = 15,
  kUnpinTopic = 16,
  kSetBrokerMaintenance = 17,
  kSetBalancerPaused = 18,
  kSetBrokerListeners = 19,
  kChangeClients = 20,
  kSetBrokerDatacenter = 21,
  kStretchCluster = 22,
  kSetPrimaryDatacenter = 23,
  kSetMetadataVoters = 24,
  kRenewArchiveLease = 25,
  kSetBrokerStorage = 26,
  kRenewReplicas = 27,
  kDeleteAndKeepTopic = 28,
  kPurgeTopic = 29,
  kDeleteFrozenTopic = 30,  // DeleteAndKeepTopic, and then its attempt
};

constexpr size_t kMinStringBytes = sizeof(uint32_t);
constexpr size_t kMinPartitionBytes = sizeof(int32_t) + sizeof(uint64_t) + sizeof(uint32_t);

void PutPartitions(WireWriter* out, const std::vector<PartitionAssignment>& partitions) {
  out->PutCount(partitions.size());
  for (const PartitionAssignment& partition : partitions) {
    out->Put(partition.partition);
    out->Put(partition.group);
    PutReplicas(out, partition.replicas);
  }
}

std::vector<PartitionAssignment> TakePartitions(WireReader* in) {
  std::vector<PartitionAssignment> partitions(in->TakeCount(kMaxPartitionsPerCommand, kMinPartitionBytes));
  for (PartitionAssignment& partition : partitions) {
    partition.partition = in->TakeId<PartitionId>();
    partition.group = in->TakeId<GroupId>();
    partition.replicas = TakeReplicas(in);
  }
  return partitions;
}

void PutMembers(WireWriter* out, const std::vector<ReplicaId>& members) {
  out->PutCount(members.size());
  for (const ReplicaId member : members) out->Put(member.value);
}

std::vector<ReplicaId> TakeMembers(WireReader* in) {
  std::vector<ReplicaId> members(in->TakeCount(in->left(), sizeof(uint64_t)));
  for (ReplicaId& member : members) member = ReplicaId(in->Take<uint64_t>());
  return members;
}

// One overload a command; the matching Take follows.
struct FieldWriter {
  WireWriter* out;

  void Head(CommandType type) const {
    out->Put(kFormat);
    out->Put(static_cast<uint16_t>(type));
  }
  void operator()(const RegisterBroker& c) const {
    Head(CommandType::kRegisterBroker);
    out->Put(c.node);
    out->Put(c.incarnation);
    out->Put(static_cast<uint8_t>(c.generation ? 1 : 0));
    if (c.generation) out->Put(*c.generation);
    out->Put(c.host);
    out->Put(c.port);
    out->Put(c.rack);
    out->Put(c.rpc_address);
  }
  void operator()(const CreateTopic& c) const {
    Head(CommandType::kCreateTopic);
    out->Put(c.name);
    out->Put(c.id);
    PutPartitions(out, c.partitions);
    PutConfigs(out, c.configs);
    out->Put(c.created_by);
  }
  void operator()(const DeleteTopic& c) const {
    Head(CommandType::kDeleteTopic);
    out->Put(c.id);
  }
  void operator()(const AddPartitions& c) const {
    Head(CommandType::kAddPartitions);
    out->Put(c.id);
    PutPartitions(out, c.partitions);
  }
  void operator()(const SetTopicConfigs& c) const {
    Head(CommandType::kSetTopicConfigs);
    out->Put(c.id);
    PutConfigs(out, c.set);
    out->PutCount(c.remove.size());
    for (const std::string& name : c.remove) out->Put(name);
    out->PutCount(c.lists.size());
    for (const ListConfigChange& change : c.lists) {
      out->Put(change.name);
      out->Put(change.items);
      out->Put(static_cast<uint8_t>(change.remove ? 1 : 0));
      out->Put(change.unset);
    }
    out->Put(static_cast<uint8_t>(c.replace ? 1 : 0));
  }
  void operator()(const AllocateProducerIds& c) const {
    Head(CommandType::kAllocateProducerIds);
    out->Put(c.node);
    out->Put(c.count);
  }
  void operator()(const SetClusterId& c) const {
    Head(CommandType::kSetClusterId);
    out->Put(c.cluster_id);
    PutReplicas(out, c.founders);
    if (c.version != kFirstClusterVersion) out->Put(c.version);
  }
  void operator()(const ReassignPartitions& c) const {
    Head(CommandType::kReassignPartitions);
    out->Put(c.id);
    out->PutCount(c.partitions.size());
    for (const Reassignment& reassignment : c.partitions) Put(reassignment);
  }
  void operator()(const FinishReassignment& c) const {
    Head(CommandType::kFinishReassignment);
    out->Put(c.id);
    Put(c.reached);
    if (c.move != 0) out->Put(c.move);
  }
  void operator()(const SetBrokerLeaving& c) const {
    Head(CommandType::kSetBrokerLeaving);
    out->Put(c.node);
    out->Put(static_cast<uint8_t>(c.leaving ? 1 : 0));
    if (c.successor != NodeId{}) out->Put(c.successor);
  }
  void operator()(const RetireBroker& c) const {
    Head(CommandType::kRetireBroker);
    out->Put(c.node);
  }
  void operator()(const SkipIds& c) const {
    Head(CommandType::kSkipIds);
    out->Put(c.count);
  }
  void operator()(const SetClusterVersion& c) const {
    Head(CommandType::kSetClusterVersion);
    out->Put(c.version);
    PutMembers(out, c.checked);
  }
  void operator()(const SetBrokerConfigs& c) const {
    Head(CommandType::kSetBrokerConfigs);
    out->Put(c.node);
    PutConfigs(out, c.set);
    out->PutCount(c.remove.size());
    for (const std::string& name : c.remove) out->Put(name);
    out->Put(static_cast<uint8_t>(c.replace));
  }
  void operator()(const MovePartitions& c) const {
    Head(CommandType::kMovePartitions);
    out->Put(c.id);
    out->PutCount(c.moves.size());
    for (const PlannedMove& move : c.moves) {
      Put(move.to);
      out->Put(move.after);
      out->Put(static_cast<uint8_t>(move.cause));
    }
  }
  void operator()(const UnpinTopic& c) const {
    Head(CommandType::kUnpinTopic);
    out->Put(c.id);
  }
  void operator()(const SetBrokerMaintenance& c) const {
    Head(CommandType::kSetBrokerMaintenance);
    out->Put(c.node);
    out->Put(static_cast<uint8_t>(c.maintenance));
  }
  void operator()(const SetBalancerPaused& c) const {
    Head(CommandType::kSetBalancerPaused);
    out->Put(static_cast<uint8_t>(c.paused));
  }
  void operator()(const SetBrokerListeners& c) const {
    Head(CommandType::kSetBrokerListeners);
    out->Put(c.node);
    PutEndpoints(out, c.listeners);
  }
  void operator()(const ChangeClients& c) const {
    Head(CommandType::kChangeClients);
    for (const ClientCommand& command : c.commands) PutClientCommand(out, command);
  }
  void operator()(const SetBrokerDatacenter& c) const {
    Head(CommandType::kSetBrokerDatacenter);
    out->Put(c.node);
    out->Put(c.datacenter);
    out->Put(static_cast<uint8_t>(c.wanted_mode));
  }
  void operator()(const StretchCluster& c) const {
    Head(CommandType::kStretchCluster);
    out->Put(c.primary);
    out->Put(static_cast<uint8_t>(c.mode));
  }
  void operator()(const SetPrimaryDatacenter& c) const {
    Head(CommandType::kSetPrimaryDatacenter);
    out->Put(c.primary);
    PutMembers(out, c.given_up);
  }
  void operator()(const SetMetadataVoters& c) const {
    Head(CommandType::kSetMetadataVoters);
    PutReplicas(out, c.voters);
  }
  void operator()(const RenewArchiveLease& c) const {
    Head(CommandType::kRenewArchiveLease);
    out->Put(c.epoch);
    out->Put(c.floor.term);
    out->Put(c.floor.next_group);
  }
  void operator()(const SetBrokerStorage& c) const {
    Head(CommandType::kSetBrokerStorage);
    out->Put(c.node);
    PutStorageClasses(out, c.classes);
  }
  void operator()(const RenewReplicas& c) const {
    Head(CommandType::kRenewReplicas);
    out->Put(c.id);
    for (const auto& [partition, member] : c.members) {
      out->Put(partition);
      out->Put(member.value);
    }
  }
  void operator()(const DeleteAndKeepTopic& c) const {
    Head(c.attempt == 0 ? CommandType::kDeleteAndKeepTopic : CommandType::kDeleteFrozenTopic);
    PutDeleteAndKeepTopic(out, c);
  }
  void operator()(const PurgeTopic& c) const {
    Head(CommandType::kPurgeTopic);
    out->Put(c.id);
  }
  void Put(const Reassignment& reassignment) const {
    out->Put(reassignment.partition);
    PutReplicas(out, reassignment.replicas);
  }
};

Reassignment TakeReassignment(WireReader* in) {
  Reassignment reassignment;
  reassignment.partition = in->TakeId<PartitionId>();
  reassignment.replicas = TakeReplicas(in);
  return reassignment;
}

ReassignPartitions TakeReassignPartitions(WireReader* in) {
  ReassignPartitions c;
  c.id = in->TakeTopicId();
  c.partitions.resize(in->TakeCount(kMaxPartitionsPerCommand, sizeof(int32_t) + sizeof(uint32_t)));
  for (Reassignment& reassignment : c.partitions) reassignment = TakeReassignment(in);
  return c;
}

FinishReassignment TakeFinishReassignment(WireReader* in) {
  FinishReassignment c;
  c.id = in->TakeTopicId();
  c.reached = TakeReassignment(in);
  if (in->left() == 0) return c;
  c.move = in->Take<uint32_t>();
  if (c.move == 0) in->Fail();  // the encoder leaves it out
  return c;
}

MovePartitions TakeMovePartitions(WireReader* in) {
  MovePartitions c;
  c.id = in->TakeTopicId();
  c.moves.resize(in->TakeCount(kMaxPartitionsPerCommand, 3 * sizeof(uint32_t)));
  for (PlannedMove& move : c.moves) move = {TakeReassignment(in), in->Take<uint32_t>(), TakeMoveCause(in)};
  return c;
}

SetBrokerLeaving TakeSetBrokerLeaving(WireReader* in) {
  SetBrokerLeaving c;
  c.node = in->TakeId<NodeId>();
  c.leaving = TakeBool(in);
  if (in->left() == 0) return c;
  c.successor = in->TakeId<NodeId>();
  if (c.successor == NodeId{}) in->Fail();  // the encoder leaves it out
  return c;
}

RegisterBroker TakeRegisterBroker(WireReader* in) {
  RegisterBroker c;
  c.node = in->TakeId<NodeId>();
  c.incarnation = in->Take<uint64_t>();
  if (const auto known = in->Take<uint8_t>(); known == 1) {
    c.generation = in->Take<uint32_t>();
  } else if (known != 0) {
    in->Fail();
  }
  c.host = in->TakeString(kMaxHostBytes);
  c.port = in->Take<uint16_t>();
  c.rack = in->TakeString(kMaxHostBytes);
  c.rpc_address = in->TakeString(kMaxHostBytes);
  return c;
}

CreateTopic TakeCreateTopic(WireReader* in) {
  CreateTopic c;
  c.name = in->TakeString(kMaxTopicNameBytes);
  c.id = in->TakeTopicId();
  c.partitions = TakePartitions(in);
  c.configs = TakeConfigs(in);
  c.created_by = in->TakeString(kMaxHostBytes);
  return c;
}

AddPartitions TakeAddPartitions(WireReader* in) {
  AddPartitions c;
  c.id = in->TakeTopicId();
  c.partitions = TakePartitions(in);
  return c;
}

SetTopicConfigs TakeSetTopicConfigs(WireReader* in) {
  SetTopicConfigs c;
  c.id = in->TakeTopicId();
  c.set = TakeConfigs(in);
  c.remove.resize(in->TakeCount(kMaxConfigsPerTopic, kMinStringBytes));
  for (std::string& name : c.remove) name = in->TakeString(kMaxTopicNameBytes);
  c.lists.resize(in->TakeCount(kMaxConfigsPerTopic, 3 * kMinStringBytes + 1));
  for (ListConfigChange& change : c.lists) {
    change.name = in->TakeString(kMaxTopicNameBytes);
    change.items = in->TakeString(kMaxConfigValueBytes);
    change.remove = TakeBool(in);
    change.unset = in->TakeString(kMaxConfigValueBytes);
  }
  c.replace = TakeBool(in);
  return c;
}

AllocateProducerIds TakeAllocateProducerIds(WireReader* in) {
  AllocateProducerIds c;
  c.node = in->TakeId<NodeId>();
  c.count = in->Take<int32_t>();
  return c;
}

SetClusterId TakeSetClusterId(WireReader* in) {
  SetClusterId c;
  c.cluster_id = in->TakeString(kMaxHostBytes);
  c.founders = TakeReplicas(in);
  if (in->left() == 0) return c;
  c.version = in->Take<ClusterVersion>();
  if (c.version <= kFirstClusterVersion) in->Fail();
  return c;
}

SetBrokerConfigs TakeSetBrokerConfigs(WireReader* in) {
  SetBrokerConfigs c;
  c.node = in->TakeId<NodeId>();
  c.set = TakeConfigs(in);
  c.remove.resize(in->TakeCount(kMaxConfigsPerTopic, kMinStringBytes));
  for (std::string& name : c.remove) name = in->TakeString(kMaxTopicNameBytes);
  c.replace = TakeBool(in);
  return c;
}

SetClusterVersion TakeSetClusterVersion(WireReader* in) {
  SetClusterVersion c;
  c.version = in->Take<ClusterVersion>();
  c.checked = TakeMembers(in);
  return c;
}

RenewReplicas TakeRenewReplicas(WireReader* in) {
  RenewReplicas c{in->TakeTopicId(), {}};
  while (in->ok() && in->left() > 0) {
    const auto partition = in->TakeId<PartitionId>();
    if (!c.members.empty() && partition <= c.members.rbegin()->first) in->Fail();
    c.members[partition] = ReplicaId(in->Take<uint64_t>());
  }
  return c;
}

ChangeClients TakeChangeClients(WireReader* in) {
  ChangeClients c;
  while (in->ok() && in->left() > 0) c.commands.push_back(TakeClientCommand(in));
  return c;
}

}  // namespace

bool TakeBool(WireReader* in) {
  const auto value = in->Take<uint8_t>();
  if (value > 1) in->Fail();
  return value == 1;
}

MoveCause TakeMoveCause(WireReader* in) {
  const auto cause = static_cast<MoveCause>(in->Take<uint8_t>());
  if (cause > MoveCause::kLeaderTraffic) in->Fail();
  return cause;
}

ReplicationMode TakeReplicationMode(WireReader* in) {
  return TakeBool(in) ? ReplicationMode::kSync : ReplicationMode::kAsync;
}

void PutConfigs(WireWriter* out, const ConfigMap& configs) {
  out->PutCount(configs.size());
  for (const auto& [name, value] : configs) {
    out->Put(name);
    out->Put(value);
  }
}

ConfigMap TakeConfigs(WireReader* in) {
  ConfigMap configs;
  for (size_t left = in->TakeCount(kMaxConfigsPerTopic, 2 * kMinStringBytes); left > 0 && in->ok(); --left) {
    std::string name = in->TakeString(kMaxTopicNameBytes);
    std::string value = in->TakeString(kMaxConfigValueBytes);
    if (!configs.empty() && name <= configs.rbegin()->first) in->Fail();
    configs.emplace_hint(configs.end(), std::move(name), std::move(value));
  }
  return configs;
}

void PutReplicas(WireWriter* out, const std::vector<NodeId>& replicas) {
  out->PutCount(replicas.size());
  for (const NodeId replica : replicas) out->Put(replica);
}

std::vector<NodeId> TakeReplicas(WireReader* in) {
  std::vector<NodeId> replicas(in->TakeCount(kMaxReplicas, sizeof(NodeId::Rep)));
  for (NodeId& replica : replicas) replica = in->TakeId<NodeId>();
  return replicas;
}

void PutEndpoints(WireWriter* out, const std::vector<Endpoint>& endpoints) {
  out->PutCount(endpoints.size());
  for (const Endpoint& endpoint : endpoints) {
    out->Put(endpoint.listener);
    out->Put(endpoint.host);
    out->Put(endpoint.port);
  }
}

std::vector<Endpoint> TakeEndpoints(WireReader* in) {
  std::vector<Endpoint> endpoints(in->TakeCount(kMaxListeners, 2 * kMinStringBytes));
  for (Endpoint& endpoint : endpoints)
    endpoint = {in->TakeString(kMaxHostBytes), in->TakeString(kMaxHostBytes), in->Take<uint16_t>()};
  return endpoints;
}

void PutStorageClasses(WireWriter* out, const std::vector<StorageClass>& classes) {
  out->PutCount(classes.size());
  for (const StorageClass& one : classes) {
    out->Put(one.name);
    out->Put(one.entry_bytes_max);
    out->Put(static_cast<uint8_t>(one.compacts));
    out->Put(static_cast<uint8_t>(one.available));
  }
}

std::vector<StorageClass> TakeStorageClasses(WireReader* in) {
  std::vector<StorageClass> classes(in->TakeCount(kMaxStorageClasses, kMinStringBytes));
  for (StorageClass& one : classes)
    one = {in->TakeString(kMaxHostBytes), in->Take<uint64_t>(), TakeBool(in), TakeBool(in)};
  return classes;
}

Status CheckVersion(const Command& command, ClusterVersion current) {
  const auto require = [current](const char* feature) {
    return RequireVersion(current, kSelfManagingVersion, feature);
  };
  if (std::holds_alternative<SetBrokerConfigs>(command)) return require("a broker config that changes while it runs");
  if (std::holds_alternative<SetBrokerMaintenance>(command)) return require("maintenance mode");
  const auto* const moves = std::get_if<MovePartitions>(&command);
  if (moves != nullptr && std::ranges::count(moves->moves, MoveCause::kLeaderTraffic, &PlannedMove::cause) != 0)
    return RequireVersion(current, kPlacementVersion, "balancing by traffic");
  if (moves != nullptr || std::holds_alternative<UnpinTopic>(command) ||
      std::holds_alternative<SetBalancerPaused>(command))
    return require("the balancer");
  if (std::holds_alternative<SetBrokerListeners>(command))
    return RequireVersion(current, kSelfManagingVersion, "broker.listeners");
  if (const auto* const clients = std::get_if<ChangeClients>(&command)) {
    CHRONIK_RETURN_IF_ERROR(
        RequireVersion(current, kSelfManagingVersion, "a change of users, ACLs, quotas or group configs"));
    if (HasLongName(clients->commands))
      CHRONIK_RETURN_IF_ERROR(RequireVersion(current, kLongNamesVersion, "a long name"));
    return CheckLongNames(clients->commands);
  }
  if (std::holds_alternative<SetBrokerDatacenter>(command) || std::holds_alternative<StretchCluster>(command) ||
      std::holds_alternative<SetPrimaryDatacenter>(command) || std::holds_alternative<SetMetadataVoters>(command))
    return RequireVersion(current, kSelfManagingVersion, "cluster.datacenters");
  if (std::holds_alternative<SetBrokerStorage>(command) || std::holds_alternative<RenewReplicas>(command))
    return RequireVersion(current, kStoresVersion, "[[stores]]");
  if (std::holds_alternative<RenewArchiveLease>(command))
    return RequireVersion(current, kArchiveLeaseVersion, "taking over the archive");
  if (const auto* const deletion = std::get_if<DeleteAndKeepTopic>(&command); deletion && deletion->attempt > 0)
    return RequireVersion(current, kDeletionAttemptVersion, "deleting a frozen topic");
  if (std::holds_alternative<DeleteAndKeepTopic>(command) || std::holds_alternative<PurgeTopic>(command))
    return RequireVersion(current, kKeptTopicVersion, "archive.keep_deleted");
  return {};
}

Bytes EncodeCommand(const Command& command) {
  WireWriter out;
  std::visit(FieldWriter{&out}, command);
  return Bytes::Copy(out.bytes());
}

Result<Command> DecodeCommand(ByteView bytes) {
  WireReader in(bytes);
  const auto version = in.Take<uint16_t>();
  const auto type = in.Take<uint16_t>();
  if (in.ok() && version != kFormat) {
    return Error{ErrorCode::kUnsupportedVersion, "metadata command of format " + std::to_string(version)};
  }
  Command command;
  switch (static_cast<CommandType>(type)) {
    case CommandType::kRegisterBroker: command = TakeRegisterBroker(&in); break;
    case CommandType::kCreateTopic: command = TakeCreateTopic(&in); break;
    case CommandType::kDeleteTopic: command = DeleteTopic{in.TakeTopicId()}; break;
    case CommandType::kAddPartitions: command = TakeAddPartitions(&in); break;
    case CommandType::kSetTopicConfigs: command = TakeSetTopicConfigs(&in); break;
    case CommandType::kAllocateProducerIds: command = TakeAllocateProducerIds(&in); break;
    case CommandType::kSetClusterId: command = TakeSetClusterId(&in); break;
    case CommandType::kReassignPartitions: command = TakeReassignPartitions(&in); break;
    case CommandType::kFinishReassignment: command = TakeFinishReassignment(&in); break;
    case CommandType::kSetBrokerLeaving: command = TakeSetBrokerLeaving(&in); break;
    case CommandType::kRetireBroker: command = RetireBroker{in.TakeId<NodeId>()}; break;
    case CommandType::kSkipIds: command = SkipIds{in.Take<uint32_t>()}; break;
    case CommandType::kSetClusterVersion: command = TakeSetClusterVersion(&in); break;
    case CommandType::kSetBrokerConfigs: command = TakeSetBrokerConfigs(&in); break;
    case CommandType::kMovePartitions: command = TakeMovePartitions(&in); break;
    case CommandType::kUnpinTopic: command = UnpinTopic{in.TakeTopicId()}; break;
    case CommandType::kSetBrokerMaintenance: command = SetBrokerMaintenance{in.TakeId<NodeId>(), TakeBool(&in)}; break;
    case CommandType::kSetBalancerPaused: command = SetBalancerPaused{TakeBool(&in)}; break;
    case CommandType::kSetBrokerListeners: command = SetBrokerListeners{in.TakeId<NodeId>(), TakeEndpoints(&in)}; break;
    case CommandType::kChangeClients: command = TakeChangeClients(&in); break;
    case CommandType::kSetBrokerDatacenter:
      command = SetBrokerDatacenter{in.TakeId<NodeId>(), in.TakeString(kMaxHostBytes), TakeReplicationMode(&in)};
      break;
    case CommandType::kStretchCluster:
      command = StretchCluster{in.TakeString(kMaxHostBytes), TakeReplicationMode(&in)};
      break;
    case CommandType::kSetPrimaryDatacenter:
      command = SetPrimaryDatacenter{in.TakeString(kMaxHostBytes), TakeMembers(&in)};
      break;
    case CommandType::kSetMetadataVoters: command = SetMetadataVoters{TakeReplicas(&in)}; break;
    case CommandType::kRenewArchiveLease:
      command = RenewArchiveLease{in.Take<uint64_t>(), {in.TakeId<Term>(), in.TakeId<GroupId>()}};
      break;
    case CommandType::kSetBrokerStorage:
      command = SetBrokerStorage{in.TakeId<NodeId>(), TakeStorageClasses(&in)};
      break;
    case CommandType::kRenewReplicas: command = TakeRenewReplicas(&in); break;
    case CommandType::kDeleteAndKeepTopic: command = TakeDeleteAndKeepTopic(&in); break;
    case CommandType::kDeleteFrozenTopic: command = TakeDeleteFrozenTopic(&in); break;
    case CommandType::kPurgeTopic: command = PurgeTopic{in.TakeTopicId()}; break;
    default:
      if (!in.ok()) break;
      return Error{ErrorCode::kUnsupportedVersion, "metadata command of type " + std::to_string(type)};
  }
  if (!in.done()) return Error{ErrorCode::kCorrupt, "malformed metadata command of type " + std::to_string(type)};
  return command;
}

}  // namespace chronik::metadata
