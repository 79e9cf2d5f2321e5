// SPDX-License-Identifier: Apache-2.0
#include "kernel/metadata/apply.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/mutation.h"
#include "kernel/metadata/datacenters.h"
#include "kernel/metadata/deletion_attempt.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/metadata/image_editor.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/long_names.h"
#include "kernel/metadata/owners.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"

namespace chronik::metadata {
namespace {

Error Refuse(ErrorCode code, std::string why) { return Error{code, std::move(why)}; }

Applied Done(ImageEditor* editor, Effect effect) {
  editor->SetVersion(editor->image().version() + 1);
  return Applied{editor->Publish(), std::move(effect)};
}

Status CheckReplicas(const MetadataImage& image, const std::vector<NodeId>& replicas) {
  if (replicas.empty() || replicas.size() > kMaxReplicas) {
    return Refuse(ErrorCode::kInvalidReplicaAssignment, std::to_string(replicas.size()) + " replicas");
  }
  for (size_t i = 0; i < replicas.size(); ++i) {
    const std::string broker = "broker " + std::to_string(replicas[i].value);
    if (image.FindBroker(replicas[i]) == nullptr) {
      return Refuse(ErrorCode::kInvalidReplicaAssignment, broker + " is not registered");
    }
    if (std::find(replicas.begin(), replicas.begin() + static_cast<std::ptrdiff_t>(i), replicas[i]) !=
        replicas.begin() + static_cast<std::ptrdiff_t>(i)) {
      return Refuse(ErrorCode::kInvalidReplicaAssignment, broker + " appears twice");
    }
  }
  return {};
}

std::vector<ReplicaId> Founders(const MetadataImage& image, const std::vector<NodeId>& replicas) {
  std::vector<ReplicaId> founders;
  founders.reserve(replicas.size());
  for (const NodeId node : replicas) founders.push_back(image.ReplicaOf(node));
  std::sort(founders.begin(), founders.end());
  return founders;
}

// Which life of its node the broker is.
Result<uint32_t> GenerationOf(const MetadataImage& image, const RegisterBroker& c) {
  const Broker* known = image.FindBroker(c.node);
  const bool same = known != nullptr && known->incarnation == c.incarnation;
  const std::optional<uint32_t> retired = image.RetiredGeneration(c.node);
  if (same && known->given_up) return GivenUp();
  if (!c.generation) {
    if (known == nullptr) return retired ? *retired + 1 : 1;
    return same || CHRONIK_MUTANT(lost_disk_is_the_same_life) ? known->generation : known->generation + 1;
  }
  if (known == nullptr && retired) {
    return Refuse(ErrorCode::kReplacedBroker,
                  "node " + std::to_string(c.node.value) +
                      " was decommissioned; move its data directory aside to join as a new one");
  }
  if (same ? known->generation == *c.generation : known == nullptr && *c.generation == 0) return *c.generation;
  return Refuse(ErrorCode::kReplacedBroker,
                "another data directory has taken the place of this one as node " + std::to_string(c.node.value) +
                    ": if that was meant, move this one aside to join as a new broker, under another node id; if not, "
                    "stop the other one");
}

void AddTo(std::vector<NodeId>* ascending, const std::vector<NodeId>& nodes) {
  for (const NodeId node : nodes) {
    const auto at = std::lower_bound(ascending->begin(), ascending->end(), node);
    if (at == ascending->end() || *at != node) ascending->insert(at, node);
  }
}

// The partition that a command names, in a copy of its topic.
Result<Partition*> FindPartition(Topic* topic, PartitionId id) {
  if (id < PartitionId(0) || static_cast<size_t>(id.value) >= topic->partitions.size()) {
    return Refuse(ErrorCode::kUnknownPartition,
                  "topic '" + topic->name + "' has no partition " + std::to_string(id.value));
  }
  return &topic->partitions[static_cast<size_t>(id.value)];
}

Status Reassign(const MetadataImage& image, Topic* topic, const Reassignment& to) {
  const Result<Partition*> partition = FindPartition(topic, to.partition);
  if (!partition.ok()) return partition.error();
  Partition& p = **partition;
  const bool called_off = to.replicas.empty();
  if (called_off && !p.IsReassigned())
    return Refuse(ErrorCode::kNoReassignmentInProgress, "the partition is not being reassigned");
  const std::vector<NodeId> replicas = called_off ? p.origin : to.replicas;
  CHRONIK_RETURN_IF_ERROR(CheckReplicas(image, replicas));
  p.MoveTo(replicas, LearnersOf(image, replicas));
  if (p.Holders().size() > kMaxReplicas)
    return Refuse(ErrorCode::kInvalidReplicaAssignment, "too many replicas while it moves");
  return {};
}

Status ReassignForOperator(const MetadataImage& image, Topic* topic, const Reassignment& to) {
  CHRONIK_RETURN_IF_ERROR(Reassign(image, topic, to));
  Partition& p = topic->partitions[static_cast<size_t>(to.partition.value)];
  p.pinned = image.cluster_version() >= kSelfManagingVersion;
  p.cause = MoveCause::kOperator;
  p.restored_replicas = 0;
  return {};
}

Status ReassignAsPlanned(const MetadataImage& image, Topic* topic, const PlannedMove& move) {
  const Result<Partition*> partition = FindPartition(topic, move.to.partition);
  if (!partition.ok()) return partition.error();
  Partition& p = **partition;
  CHRONIK_RETURN_IF_ERROR(CheckReplicas(image, move.to.replicas));
  const auto is_added_and_leaving = [&](NodeId node) {
    return image.FindBroker(node)->leaving && std::ranges::count(p.replicas, node) == 0;
  };
  if (p.moves != move.after || (IsBalancing(move.cause) && (p.pinned || image.balancer_paused())) ||
      std::ranges::any_of(move.to.replicas, is_added_and_leaving))
    return Refuse(ErrorCode::kNotController, "the cluster has changed since the move was planned; try again");
  p.cause = move.cause;
  const bool reorders =
      std::ranges::is_permutation(p.replicas, move.to.replicas) && p.learners == LearnersOf(image, move.to.replicas);
  if (p.moving() || !reorders) return Reassign(image, topic, move.to);
  p.replicas = move.to.replicas;
  ++p.moves;
  return {};
}

// Version 1 does not record who moved a partition, so any move may have been an operator's.
void PinMovedPartitions(const MetadataImage& image, ImageEditor* editor) {
  image.ForEachTopic([editor](const TopicPtr& before) {
    if (std::ranges::none_of(before->partitions, [](const Partition& p) { return p.moves > 0; })) return;
    Topic topic = *before;
    for (Partition& p : topic.partitions) p.pinned = p.moves > 0;
    editor->PutTopic(std::make_shared<const Topic>(std::move(topic)));
  });
}

// A leaving broker gives its place among the metadata's voters to the successor, if that may still have it; else to the
// lowest other one that stays, or to nobody. A single voter has to have a successor.
std::vector<NodeId> ReplaceMetadataVoter(const MetadataImage& image, NodeId node, NodeId successor) {
  std::vector<NodeId> voters = image.metadata_voters();
  const auto at = std::find(voters.begin(), voters.end(), node);
  if (at == voters.end() || image.stretched()) return voters;
  const auto may_vote = [&voters](const Broker& broker) {
    return !broker.leaving && !std::binary_search(voters.begin(), voters.end(), broker.id);
  };
  const Broker* named = image.FindBroker(successor);
  if (named == nullptr || !may_vote(*named)) {
    if (voters.size() == 1) return voters;
    const std::vector<Broker> brokers = image.Brokers();
    const auto lowest = std::find_if(brokers.begin(), brokers.end(), may_vote);
    successor = lowest != brokers.end() ? lowest->id : NodeId{};
  }
  voters.erase(at);
  if (successor != NodeId{}) AddTo(&voters, {successor});
  return voters;
}

// The metadata group grows to three voters as soon as there are three brokers, the lowest ids first.
std::vector<NodeId> GrowMetadataVoters(const MetadataImage& image) {
  constexpr size_t kWanted = 3;
  std::vector<NodeId> voters = image.metadata_voters();
  if (image.stretched() || voters.empty() || voters.size() >= kWanted || image.broker_count() < kWanted) return voters;
  for (const Broker& broker : image.Brokers()) {
    if (voters.size() == kWanted) break;
    if (!broker.leaving) AddTo(&voters, {broker.id});
  }
  return voters;
}

// Checks new partitions and gives their group ids.
Result<std::vector<Partition>> PlacePartitions(const MetadataImage& image, size_t first,
                                               const std::vector<PartitionAssignment>& assignments) {
  if (assignments.empty() || assignments.size() > kMaxPartitionsPerCommand ||
      first + assignments.size() > kMaxPartitionsPerTopic) {
    return Refuse(ErrorCode::kInvalidPartitionCount, std::to_string(assignments.size()) + " new partitions");
  }
  std::set<GroupId> given;
  for (size_t i = 0; i < assignments.size(); ++i) {
    const PartitionAssignment& assignment = assignments[i];
    if (assignment.partition != PartitionId(static_cast<int32_t>(first + i))) {
      return Refuse(ErrorCode::kInvalidPartitionCount, "partition " + std::to_string(assignment.partition.value) +
                                                           " where " + std::to_string(first + i) + " must follow");
    }
    CHRONIK_RETURN_IF_ERROR(CheckReplicas(image, assignment.replicas));
    // A list that was planned for other datacenters would get too few voters.
    CHRONIK_RETURN_IF_ERROR(CheckSpread(image, assignment.replicas));
    if (assignment.group == GroupId{}) continue;
    // Not far above the next free id either: a jump would waste ids that are never used again.
    if (assignment.group < image.next_group_id() || assignment.group > image.next_group_id() + kMaxPartitionsPerTopic ||
        !given.insert(assignment.group).second) {
      return Refuse(ErrorCode::kInvalidReplicaAssignment,
                    "group " + std::to_string(assignment.group.value) + " has been used or is too large");
    }
  }
  GroupId next = given.empty() ? image.next_group_id() : *given.rbegin() + 1;
  std::vector<Partition> partitions;
  partitions.reserve(assignments.size());
  for (const PartitionAssignment& assignment : assignments) {
    const bool choose = assignment.group == GroupId{};
    Partition& partition = partitions.emplace_back();
    partition.group = choose ? next : assignment.group;
    partition.replicas = assignment.replicas;
    partition.learners = LearnersOf(image, assignment.replicas);
    partition.founders = Founders(image, partition.Voters());
    if (choose) ++next;
  }
  if (next.value > kMaxGroupId) return Refuse(ErrorCode::kInvalidReplicaAssignment, "no group ids are left");
  return partitions;
}

Status CheckConfigBounds(const ConfigMap& configs) {
  if (configs.size() > kMaxConfigsPerTopic) {
    return Refuse(ErrorCode::kInvalidConfig, std::to_string(configs.size()) + " configs of one topic");
  }
  for (const auto& [name, value] : configs) {
    if (name.empty() || name.size() > kMaxTopicNameBytes || value.size() > kMaxConfigValueBytes) {
      return Refuse(ErrorCode::kInvalidConfig, "a config name or value is too long or empty");
    }
  }
  return {};
}

Error UnknownTopic(const TopicId& id) { return Refuse(ErrorCode::kUnknownTopicId, "no topic has id " + id.ToString()); }

Error UnknownBroker(NodeId node) {
  return Refuse(ErrorCode::kNotFound, "broker " + std::to_string(node.value) + " is not registered");
}

// One overload a command.
struct Applier {
  const MetadataImage& image;

  Result<Applied> operator()(const RegisterBroker& c) const {
    if (c.node == NodeId{} || c.node > kMaxNodeId || c.host.empty() || c.host.size() > kMaxHostBytes ||
        c.rack.size() > kMaxHostBytes || c.rpc_address.size() > kMaxHostBytes || c.port == 0) {
      return Refuse(ErrorCode::kInvalidArgument, "a broker needs an id, a host and a port");
    }
    const Result<uint32_t> generation = GenerationOf(image, c);
    if (!generation.ok()) return generation.error();
    ImageEditor editor(image);
    const Broker* known = image.FindBroker(c.node);
    Broker broker = known != nullptr ? *known : Broker{};
    broker.id = c.node;
    broker.incarnation = c.incarnation;
    broker.generation = *generation;
    broker.host = c.host;
    broker.port = c.port;
    broker.rack = c.rack;
    broker.rpc_address = c.rpc_address;
    broker.given_up = false;
    editor.PutBroker(std::move(broker));
    editor.SetMetadataVoters(GrowMetadataVoters(editor.image()));
    return Done(&editor, BrokerRegistered{c.node, *generation, known != nullptr && known->generation != *generation});
  }

  Result<Applied> operator()(const CreateTopic& c) const {
    CHRONIK_RETURN_IF_ERROR(ValidateTopicName(c.name));
    if (ReplacesTopic(image, c.name, c.configs)) {
      ImageEditor editor(image);
      const Result<CreateTopic> rest = LeaveBehind(editor, c);
      if (!rest.ok()) return rest.error();
      CHRONIK_RETURN_IF_ERROR(CheckConfigBounds(editor.image().FindTopic(c.configs.at(kSeedNameConfig))->configs));
      return Apply(*editor.Publish(), *rest);
    }
    if (image.FindTopic(c.name) != nullptr) {
      return Refuse(ErrorCode::kTopicExists, "topic '" + c.name + "' already exists");
    }
    if (c.id.IsZero() || c.created_by.size() > kMaxHostBytes) {
      return Refuse(ErrorCode::kInvalidArgument, "topic '" + c.name + "' without an id, or with too long a creator");
    }
    if (image.FindTopic(c.id) != nullptr) {
      return Refuse(ErrorCode::kTopicExists, "topic id " + c.id.ToString() + " is in use");
    }
    ImageEditor editor(image);
    if (editor.collides(TopicCollisionKey(c.name))) {
      return Refuse(ErrorCode::kInvalidTopicName,
                    "topic '" + c.name + "' collides with one that differs only in '.' and '_'");
    }
    CHRONIK_RETURN_IF_ERROR(CheckConfigBounds(c.configs));
    CHRONIK_RETURN_IF_ERROR(CheckRestoreSource(image, c));
    CHRONIK_RETURN_IF_ERROR(CheckNameUnclaimed(image, c));
    Result<std::vector<Partition>> partitions = PlacePartitions(image, 0, c.partitions);
    if (!partitions) return partitions.error();
    auto topic = std::make_shared<const Topic>(Topic{c.id, c.name, *std::move(partitions), c.configs, c.created_by});
    editor.PutTopic(topic);
    return Done(&editor, TopicCreated{std::move(topic)});
  }

  Result<Applied> operator()(const DeleteTopic& c) const {
    TopicPtr topic = image.FindTopic(c.id);
    if (topic == nullptr) return UnknownTopic(c.id);
    CHRONIK_RETURN_IF_ERROR(CheckUnprotected(*topic));
    ImageEditor editor(image);
    editor.DropTopic(*topic);
    ClaimDeletedName(editor, *topic);
    DropOwner(editor, OwnerKey(kOwnedTopic, topic->name));
    return Done(&editor, TopicDeleted{std::move(topic)});
  }

  Result<Applied> operator()(const DeleteAndKeepTopic& c) const {
    Result<Applied> deleted = (*this)(DeleteTopic{c.id});
    if (!deleted.ok()) return deleted;
    CHRONIK_RETURN_IF_ERROR(CheckDeletionAttempt(*image.FindTopic(c.id), c));
    ImageEditor editor(*deleted->image);
    editor.PutKeptTopic(KeptFrom(*image.FindTopic(c.id), c));
    return Applied{editor.Publish(), deleted->effect};
  }

  Result<Applied> operator()(const PurgeTopic& c) const {
    CHRONIK_RETURN_IF_ERROR(CheckPurge(image, c));
    ImageEditor editor(image);
    editor.DropKeptTopic(c.id);
    return Done(&editor, ClusterSettingsChanged{});
  }

  Result<Applied> operator()(const AddPartitions& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    const size_t first = before->partitions.size();
    Result<std::vector<Partition>> added = PlacePartitions(image, first, c.partitions);
    if (!added) return added.error();
    Topic topic = *before;
    std::move(added->begin(), added->end(), std::back_inserter(topic.partitions));
    auto after = std::make_shared<const Topic>(std::move(topic));
    ImageEditor editor(image);
    editor.PutTopic(after);
    return Done(&editor, PartitionsAdded{std::move(after), PartitionId(static_cast<int32_t>(first))});
  }

  Result<Applied> operator()(const SetTopicConfigs& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    Topic topic = *before;
    topic.configs = ChangedConfigs(before->configs, c);
    CHRONIK_RETURN_IF_ERROR(CheckConfigBounds(topic.configs));
    auto after = std::make_shared<const Topic>(std::move(topic));
    ImageEditor editor(image);
    editor.PutTopic(after);
    return Done(&editor, TopicConfigsChanged{std::move(after)});
  }

  Result<Applied> operator()(const AllocateProducerIds& c) const {
    const ProducerId first = image.next_producer_id();
    if (c.count <= 0 || c.count > kMaxProducerIdsPerBlock ||
        first.value > std::numeric_limits<int64_t>::max() - c.count) {
      return Refuse(ErrorCode::kInvalidArgument, "a block of " + std::to_string(c.count) + " producer ids");
    }
    if (image.FindBroker(c.node) == nullptr) {
      return Refuse(ErrorCode::kInvalidArgument, "broker " + std::to_string(c.node.value) + " is not registered");
    }
    ImageEditor editor(image);
    editor.RaiseNextProducerId(first + c.count);
    return Done(&editor, ProducerIdsAllocated{c.node, first, c.count});
  }

  Result<Applied> operator()(const SetClusterId& c) const {
    if (c.cluster_id.empty() || c.cluster_id.size() > kMaxHostBytes) {
      return Refuse(ErrorCode::kInvalidArgument,
                    "a cluster id has 1 to " + std::to_string(kMaxHostBytes) + " characters");
    }
    if (c.founders.empty() || !std::is_sorted(c.founders.begin(), c.founders.end()) ||
        std::adjacent_find(c.founders.begin(), c.founders.end()) != c.founders.end()) {
      return Refuse(ErrorCode::kInvalidArgument, "a cluster has founders, each named once");
    }
    if (!image.cluster_id().empty() && image.cluster_id() != c.cluster_id) {
      return Refuse(ErrorCode::kInvalidArgument, "the cluster already has id '" + image.cluster_id() + "'");
    }
    ImageEditor editor(image);
    if (image.cluster_id().empty()) {
      editor.SetMetadataVoters(c.founders);
      editor.SetClusterVersion(std::max(c.version, image.cluster_version()));
    }
    editor.SetClusterId(c.cluster_id);
    return Done(&editor, ClusterIdSet{});
  }

  Result<Applied> operator()(const ReassignPartitions& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    Topic topic = *before;
    for (const Reassignment& to : c.partitions) CHRONIK_RETURN_IF_ERROR(ReassignForOperator(image, &topic, to));
    return Replace(before, std::move(topic), true);
  }

  Result<Applied> operator()(const FinishReassignment& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    Topic topic = *before;
    const Result<Partition*> partition = FindPartition(&topic, c.reached.partition);
    if (!partition.ok()) return partition.error();
    Partition& p = **partition;
    const bool another = c.move != 0 && c.move != p.moves;
    if (!p.moving() || p.replicas != c.reached.replicas || another)
      return Refuse(ErrorCode::kInvalidArgument, "the partition is not moving there");
    for (const NodeId node : p.previous) {
      if (std::find(p.replicas.begin(), p.replicas.end(), node) == p.replicas.end()) p.NoteDeparture(node);
    }
    p.previous.clear();
    p.previous_learners.clear();
    p.origin.clear();
    if (p.replicas.size() >= p.restored_replicas) p.restored_replicas = 0;
    return Replace(before, std::move(topic));
  }

  Result<Applied> Replace(const TopicPtr& before, Topic topic, bool begun = false) const {
    auto after = std::make_shared<const Topic>(std::move(topic));
    ImageEditor editor(image);
    editor.PutTopic(after);
    return Done(&editor, PartitionsReassigned{before, std::move(after), begun});
  }

  Result<Applied> operator()(const SetBrokerLeaving& c) const {
    const Broker* known = image.FindBroker(c.node);
    if (known == nullptr) return UnknownBroker(c.node);
    ImageEditor editor(image);
    Broker broker = *known;
    broker.leaving = c.leaving;
    editor.PutBroker(std::move(broker));
    if (c.leaving) editor.SetMetadataVoters(ReplaceMetadataVoter(editor.image(), c.node, c.successor));
    editor.SetMetadataVoters(GrowMetadataVoters(editor.image()));
    return Done(&editor, BrokerLeaving{c.node});
  }

  Result<Applied> operator()(const RetireBroker& c) const {
    const Broker* known = image.FindBroker(c.node);
    if (known == nullptr || !known->leaving)
      return Refuse(ErrorCode::kInvalidArgument, "broker " + std::to_string(c.node.value) + " is not leaving");
    const std::vector<NodeId>& voters = image.metadata_voters();
    if (std::find(voters.begin(), voters.end(), c.node) != voters.end())
      return Refuse(ErrorCode::kInvalidArgument, "the metadata has no other voter");
    bool holds = false;
    image.ForEachTopic([&](const TopicPtr& topic) {
      for (const Partition& p : topic->partitions) {
        const auto at = std::find(p.replicas.begin(), p.replicas.end(), c.node);
        holds = holds || at != p.replicas.end() || std::binary_search(p.previous.begin(), p.previous.end(), c.node);
      }
    });
    if (holds) return Refuse(ErrorCode::kInvalidArgument, "it still has partitions");
    const uint32_t generation = known->generation;
    ImageEditor editor(image);
    editor.DropBroker(c.node);
    DropOwner(editor, OwnerKey(c.node));
    return Done(&editor, BrokerRetired{c.node, generation});
  }

  Result<Applied> operator()(const SkipIds& c) const {
    const GroupId group = image.next_group_id();
    const ProducerId producer = image.next_producer_id();
    if (group.value > kMaxGroupId - c.count || producer.value > std::numeric_limits<int64_t>::max() - c.count)
      return Refuse(ErrorCode::kInvalidArgument, "no ids are left");
    ImageEditor editor(image);
    editor.RaiseNextGroupId(group + c.count);
    editor.RaiseNextProducerId(producer + c.count);
    return Done(&editor, IdsSkipped{});
  }

  Result<Applied> operator()(const SetClusterVersion& c) const {
    if (c.version < image.cluster_version()) {
      return Refuse(ErrorCode::kInvalidArgument,
                    "the cluster runs version " + std::to_string(image.cluster_version()) + ", and cannot go back");
    }
    ImageEditor editor(image);
    if (c.version == image.cluster_version()) return Done(&editor, ClusterSettingsChanged{});
    for (const Broker& broker : image.Brokers()) {
      if (std::ranges::count(c.checked, broker.replica()) == 0)
        return Refuse(ErrorCode::kNotEnoughReplicas,
                      "node " + std::to_string(broker.id.value) + " has joined meanwhile; try again");
    }
    if (image.cluster_version() < kSelfManagingVersion) PinMovedPartitions(image, &editor);
    editor.SetClusterVersion(c.version);
    return Done(&editor, ClusterSettingsChanged{});
  }

  Result<Applied> operator()(const MovePartitions& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    Topic topic = *before;
    for (const PlannedMove& move : c.moves) CHRONIK_RETURN_IF_ERROR(ReassignAsPlanned(image, &topic, move));
    return Replace(before, std::move(topic), true);
  }

  Result<Applied> operator()(const UnpinTopic& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    Topic topic = *before;
    for (Partition& p : topic.partitions) p.pinned = false;
    return Replace(before, std::move(topic));
  }

  Result<Applied> operator()(const SetBrokerMaintenance& c) const {
    const Broker* known = image.FindBroker(c.node);
    if (known == nullptr) return UnknownBroker(c.node);
    Broker broker = *known;
    broker.maintenance = c.maintenance;
    ImageEditor editor(image);
    editor.PutBroker(std::move(broker));
    return Done(&editor, ClusterSettingsChanged{});
  }

  Result<Applied> operator()(const SetBalancerPaused& c) const {
    ImageEditor editor(image);
    editor.SetBalancerPaused(c.paused);
    return Done(&editor, ClusterSettingsChanged{});
  }

  Result<Applied> operator()(const SetBrokerConfigs& c) const {
    if (c.node != NodeId{} && image.FindBroker(c.node) == nullptr) return UnknownBroker(c.node);
    const auto known = image.broker_configs().find(c.node);
    ConfigMap configs = c.replace || known == image.broker_configs().end() ? ConfigMap{} : known->second;
    for (const std::string& name : c.remove) configs.erase(name);
    for (const auto& [name, value] : c.set) configs[name] = value;
    CHRONIK_RETURN_IF_ERROR(CheckConfigBounds(configs));
    ImageEditor editor(image);
    if (configs.empty()) DropOwner(editor, OwnerKey(c.node));
    editor.SetBrokerConfigs(c.node, std::move(configs));
    return Done(&editor, ClusterSettingsChanged{});
  }

  Result<Applied> operator()(const SetBrokerListeners& c) const {
    const Broker* known = image.FindBroker(c.node);
    if (known == nullptr) return UnknownBroker(c.node);
    Broker broker = *known;
    broker.listeners = c.listeners;
    ImageEditor editor(image);
    editor.PutBroker(std::move(broker));
    return Done(&editor, ClientSettingsChanged{});
  }

  Result<Applied> operator()(const SetBrokerStorage& c) const {
    const Broker* known = image.FindBroker(c.node);
    if (known == nullptr) return UnknownBroker(c.node);
    Broker broker = *known;
    broker.storage_classes = c.classes;
    ImageEditor editor(image);
    editor.PutBroker(std::move(broker));
    return Done(&editor, ClusterSettingsChanged{});
  }

  Result<Applied> operator()(const RenewReplicas& c) const {
    const TopicPtr before = image.FindTopic(c.id);
    if (before == nullptr) return UnknownTopic(c.id);
    Topic topic = *before;
    for (const auto& [id, member] : c.members) {
      const Result<Partition*> partition = FindPartition(&topic, id);
      if (!partition.ok()) return partition.error();
      if (image.MemberOf(**partition, member.node()) == member) (*partition)->NoteDeparture(member.node());
    }
    return Replace(before, std::move(topic));
  }

  Result<Applied> operator()(const ChangeClients& c) const {
    CHRONIK_RETURN_IF_ERROR(CheckAclsUnclaimed(image, c));
    ClientState state = image.clients();
    for (const ClientCommand& command : c.commands) CHRONIK_RETURN_IF_ERROR(state.Apply(command));
    CHRONIK_RETURN_IF_ERROR(CheckRoomForLongNames(c.commands, state));
    ImageEditor editor(image);
    editor.SetClients(std::move(state));
    DropOrphanedOwners(editor, c.commands);
    return Done(&editor, ClientSettingsChanged{});
  }

  Result<Applied> operator()(const RenewArchiveLease& c) const {
    if (c.floor.term.value > INT32_MAX / 2 || c.floor.next_group.value > kMaxGroupId / 2)
      return Refuse(ErrorCode::kInvalidArgument, "the archive has an object whose term or group id is too large");
    ArchiveLease lease = image.archive_lease();
    lease.epoch = std::max(lease.epoch, c.epoch);
    ++lease.renewals;
    lease.floor = {std::max(lease.floor.term, c.floor.term), std::max(lease.floor.next_group, c.floor.next_group)};
    if (lease.floor == TermFloor{}) lease.first_contested = image.next_group_id();
    ImageEditor editor(image);
    editor.SetArchiveLease(lease);
    editor.RaiseNextGroupId(lease.floor.next_group);
    return Done(&editor, ArchiveLeaseRenewed{});
  }

  template <class DatacenterCommand>
  Result<Applied> operator()(const DatacenterCommand& c) const {
    ImageEditor editor(image);
    CHRONIK_RETURN_IF_ERROR(ApplyTo(&editor, c));
    return Done(&editor, DatacentersChanged{});
  }
};

}  // namespace

Result<Applied> Apply(const MetadataImage& image, const Command& command) {
  CHRONIK_RETURN_IF_ERROR(CheckVersion(command, image.cluster_version()));
  return std::visit(Applier{image}, command);
}

}  // namespace chronik::metadata
