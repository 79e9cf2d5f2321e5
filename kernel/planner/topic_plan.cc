// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/topic_plan.h"

#include <algorithm>
#include <utility>

#include "kernel/metadata/datacenters.h"
#include "kernel/metadata/default_policy.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/planner/assignment.h"
#include "kernel/planner/datacenter_rule.h"
#include "kernel/planner/node_disks.h"
#include "kernel/planner/replication_factor.h"
#include "kernel/planner/storage_rule.h"

namespace chronik::planner {
namespace {

using Replicas = std::vector<std::vector<NodeId>>;

// New partitions, as AssignReplicas takes them.
struct Range {
  int32_t count = 0;
  uint64_t start = 0;
  int32_t first = 0;
};

// The brokers that may get replicas of new partitions.
struct Room {
  // Counting reads all partitions, so it is left out unless a node could reach its limit.
  Room(const metadata::MetadataImage& image, const ClusterCondition& condition, const model::BalancerOptions& options,
       int32_t added, const StorageRule& storage)
      : nodes(TargetsOf(image, condition).nodes),
        constraints{condition.replicas_per_node_max, options.disk_high_percent} {
    if (image.partition_count() + static_cast<size_t>(added) > constraints.replicas_per_node_max) {
      image.ForEachTopic([this](const metadata::TopicPtr& topic) {
        for (const metadata::Partition& partition : topic->partitions) {
          for (const NodeId node : partition.replicas)
            ++std::ranges::lower_bound(nodes, node, {}, &Target::id)->replicas;
        }
      });
    }
    std::erase_if(nodes,
                  [&image](const Target& node) { return node.excluded == Rule::kLeaving || image.IsGivenUp(node.id); });
    for (Target& node : nodes) {
      node.room = NodeDisks(condition, node.id).RoomFor(storage.name());
      if (unsuited.ok()) unsuited = storage.Check(node.id);
      if (!storage.IsAvailable(node.id)) node.excluded = Rule::kStorageClass;
    }
    std::erase_if(nodes, [&storage](const Target& node) { return !storage.Check(node.id).ok(); });
  }
  bool IsAvailable(NodeId node) const {
    return std::ranges::lower_bound(nodes, node, {}, &Target::id)->excluded == Rule::kNone;
  }

  std::vector<Target> nodes;
  Constraints constraints;
  Status unsuited;  // why a broker was left out for the topic's storage class
};

Result<Replicas> Assign(const metadata::MetadataImage& image, const Room& room, const Range& range,
                        int32_t replication_factor, std::string_view datacenter = {}) {
  std::vector<Target> nodes = room.nodes;
  std::erase_if(nodes,
                [&](const Target& node) { return !datacenter.empty() && image.DatacenterOf(node.id) != datacenter; });
  if (std::ssize(nodes) < replication_factor) CHRONIK_RETURN_IF_ERROR(room.unsuited);
  return AssignReplicas(std::move(nodes), range.count, replication_factor, range.start, range.first, room.constraints);
}

// The home's replicas come first. The remote ones take turns, living ones first, because the first of them may vote.
Result<Replicas> AssignInDatacenters(const metadata::MetadataImage& image, const Room& room, const Range& range,
                                     const CountByDatacenter& counts, const std::string& home) {
  Replicas out(static_cast<size_t>(range.count));
  for (const auto& [datacenter, count] : counts) {
    const auto part = Assign(image, room, range, static_cast<int32_t>(count), datacenter);
    if (!part.ok()) return part.error();
    for (size_t i = 0; i < out.size(); ++i) out[i].insert(out[i].end(), (*part)[i].begin(), (*part)[i].end());
  }
  uint64_t turn = range.start + static_cast<uint64_t>(range.first);
  for (std::vector<NodeId>& nodes : out) {
    const auto remote = std::ranges::stable_partition(nodes, [&](NodeId n) { return image.DatacenterOf(n) == home; });
    if (remote.empty()) continue;
    std::ranges::rotate(remote, remote.begin() + static_cast<std::ptrdiff_t>(turn++ / 2 % remote.size()));
    std::ranges::stable_partition(remote, [&room](NodeId node) { return room.IsAvailable(node); });
  }
  return out;
}

// In a stretched cluster the replication factor is a minimum: see DatacenterRule.
Result<Replicas> AssignTopic(const metadata::MetadataImage& image, const Room& room, const Range& range, int32_t factor,
                             const std::string& home) {
  if (!image.stretched() || factor < 1) return Assign(image, room, range, factor);
  // Brokers that were given up count here, so that the survivors of a failover can create topics as before.
  const auto brokers = std::ranges::count(image.Brokers(), false, &metadata::Broker::leaving);
  if (factor > brokers) {
    return Error{ErrorCode::kInvalidReplicationFactor,
                 "replication factor " + std::to_string(factor) + " with " + std::to_string(brokers) + " brokers"};
  }
  const DatacenterRule rule(image);
  CountByDatacenter counts;
  for (int32_t placed = 0; placed < factor; ++placed) {
    if (const std::optional<std::string> next = rule.Next(counts, home)) ++counts[*next];
  }
  return AssignInDatacenters(image, room, range, rule.Conform(std::move(counts), home), home);
}

// As many replicas as the topic's first partition has.
Result<Replicas> AssignMore(const metadata::MetadataImage& image, const Room& room, const Range& range,
                            const metadata::Topic& topic) {
  const std::vector<NodeId>& model = topic.partitions.front().replicas;
  if (!image.stretched()) return Assign(image, room, range, static_cast<int32_t>(model.size()));
  const DatacenterRule rule(image);
  CountByDatacenter counts = rule.CountsOf(model);
  std::erase_if(counts, [&rule](const auto& each) { return !rule.capacity().contains(each.first); });
  for (auto& [datacenter, count] : counts) count = std::min(count, rule.capacity().at(datacenter));
  const std::string home = metadata::HomeOf(image, topic.configs);
  return AssignInDatacenters(image, room, range, rule.Conform(std::move(counts), home), home);
}

Status CheckAssignment(const metadata::MetadataImage& image, const Replicas& assignment,
                       const metadata::ConfigMap& configs) {
  const std::string home = metadata::HomeOf(image, configs);
  const DatacenterRule rule(image);
  for (const std::vector<NodeId>& replicas : assignment) {
    if (replicas.empty()) return Error{ErrorCode::kInvalidReplicaAssignment, "a partition has no replica"};
    if (replicas.size() != assignment.front().size()) {
      return Error{ErrorCode::kInvalidReplicaAssignment, "all partitions must have the same number of replicas"};
    }
    for (const NodeId node : replicas) {
      const metadata::Broker* const broker = image.FindBroker(node);
      if (broker == nullptr) {
        return Error{ErrorCode::kInvalidReplicaAssignment, "there is no broker " + std::to_string(node.value)};
      }
      if (broker->leaving) {
        return Error{ErrorCode::kInvalidReplicaAssignment,
                     "broker " + std::to_string(node.value) + " is being decommissioned"};
      }
    }
    if (image.stretched()) CHRONIK_RETURN_IF_ERROR(rule.Check(replicas, home));
    CHRONIK_RETURN_IF_ERROR(StorageRule(image, configs).Check(replicas));
  }
  return {};
}

std::vector<metadata::PartitionAssignment> Number(Replicas replicas, int32_t first) {
  std::vector<metadata::PartitionAssignment> out;
  for (std::vector<NodeId>& nodes : replicas) out.push_back({PartitionId(first++), GroupId(0), std::move(nodes)});
  return out;
}

}  // namespace

Result<metadata::CreateTopic> PlanTopic(const metadata::MetadataImage& image, const ClusterCondition& condition,
                                        const model::Settings& settings, const model::NewTopic& topic, TopicId id,
                                        uint64_t start) {
  CHRONIK_RETURN_IF_ERROR(metadata::ValidateTopicName(topic.name));
  if (image.FindTopic(topic.name) && !metadata::ReplacesTopic(image, topic.name, topic.link_configs))
    return Error{ErrorCode::kTopicExists, "topic '" + topic.name + "' exists"};
  if (!topic.assignment.empty() && (topic.partition_count != -1 || topic.replication_factor != -1)) {
    return Error{ErrorCode::kInvalidArgument, "give either an assignment or counts, not both"};
  }
  metadata::CreateTopic command{.name = topic.name, .id = id, .partitions = {}, .configs = {}, .created_by = {}};
  for (const auto& [name, value] : topic.configs) {
    if (!value) return Error{ErrorCode::kInvalidConfig, "config '" + name + "' has no value"};
    if (!command.configs.emplace(name, *value).second) {
      return Error{ErrorCode::kInvalidConfig, "config '" + name + "' is given twice"};
    }
  }
  CHRONIK_RETURN_IF_ERROR(metadata::CheckTopicConfigs(command.configs));
  CHRONIK_RETURN_IF_ERROR(
      metadata::AddDefaultPolicy(topic.name, settings.static_configs, image.cluster_version(), command.configs));
  CHRONIK_RETURN_IF_ERROR(metadata::CheckTiering(command.configs, settings.archive.enabled));
  CHRONIK_RETURN_IF_ERROR(CheckHome(image, command.configs));
  command.configs.insert(topic.link_configs.begin(), topic.link_configs.end());
  const std::string home = metadata::HomeOf(image, command.configs);
  if (!topic.assignment.empty()) {
    CHRONIK_RETURN_IF_ERROR(CheckAssignment(image, topic.assignment, command.configs));
    command.partitions = Number(topic.assignment, 0);
    return command;
  }
  const int32_t count = topic.partition_count == -1 ? settings.default_partitions : topic.partition_count;
  const int32_t factor =
      topic.replication_factor == -1 ? settings.default_replication_factor : topic.replication_factor;
  if (count < 1 || count > kPartitionsPerTopicMax) {
    return Error{ErrorCode::kInvalidPartitionCount, "a topic has 1 to " + std::to_string(kPartitionsPerTopicMax) +
                                                        " partitions, not " + std::to_string(count)};
  }
  const Room room(image, condition, settings.balancer, count, {image, command.configs});
  auto replicas =
      AssignTopic(image, room, {count, start, 0}, ReplicationFactorFor(factor, room.nodes.size(), settings), home);
  if (!replicas.ok()) return replicas.error();
  command.partitions = Number(*std::move(replicas), 0);
  return command;
}

Result<metadata::AddPartitions> PlanPartitions(const metadata::MetadataImage& image, const ClusterCondition& condition,
                                               const model::BalancerOptions& options,
                                               const model::NewPartitions& request) {
  const metadata::TopicPtr topic = image.FindTopic(request.topic);
  if (!topic) return Error{ErrorCode::kUnknownTopic, "there is no topic '" + request.topic + "'"};
  if (metadata::SettingsOf(topic->configs).restoring)
    return Error{ErrorCode::kPolicyViolation, "topic '" + request.topic + "' is being restored"};
  if (!request.by_link && IsReadOnly(metadata::SettingsOf(topic->configs).link))
    return Error{ErrorCode::kPolicyViolation, "topic '" + request.topic + "' is linked; add partitions at its source"};
  const auto present = static_cast<int32_t>(topic->partitions.size());
  if (request.count <= present || request.count > kPartitionsPerTopicMax) {
    return Error{ErrorCode::kInvalidPartitionCount, "topic '" + request.topic + "' has " + std::to_string(present) +
                                                        " partitions; the new count must be larger, and at most " +
                                                        std::to_string(kPartitionsPerTopicMax)};
  }
  const int32_t added = request.count - present;
  if (!request.assignment.empty()) {
    if (request.assignment.size() != static_cast<size_t>(added)) {
      return Error{ErrorCode::kInvalidReplicaAssignment, std::to_string(added) + " partitions are new, " +
                                                             std::to_string(request.assignment.size()) +
                                                             " are assigned"};
    }
    CHRONIK_RETURN_IF_ERROR(CheckAssignment(image, request.assignment, topic->configs));
    // Across datacenters the number includes learners, which the rule of the mode has just checked.
    const size_t factor = topic->partitions.front().replicas.size();
    if (!image.stretched() && request.assignment.front().size() != factor) {
      return Error{ErrorCode::kInvalidReplicaAssignment, "the partitions of '" + request.topic + "' have " +
                                                             std::to_string(factor) + " replicas, not " +
                                                             std::to_string(request.assignment.front().size())};
    }
    return metadata::AddPartitions{topic->id, Number(request.assignment, present)};
  }
  auto replicas = AssignMore(image, Room(image, condition, options, added, {image, topic->configs}),
                             {added, topic->partitions.front().group.value, present}, *topic);
  if (!replicas.ok()) return replicas.error();
  return metadata::AddPartitions{topic->id, Number(*std::move(replicas), present)};
}

}  // namespace chronik::planner
