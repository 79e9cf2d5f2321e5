// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/local_replicas.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/storage_class.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/planner/leader_returns.h"
#include "kernel/planner/min_in_sync.h"

namespace chronik::planner {
namespace {

std::vector<ReplicaId> MembersOn(const std::vector<NodeId>& nodes, const metadata::Partition& partition,
                                 const metadata::MetadataImage& image) {
  std::vector<ReplicaId> members;
  for (const NodeId node : nodes) members.push_back(image.MemberOf(partition, node));
  std::sort(members.begin(), members.end());
  return members;
}

std::vector<ReplicaId> MembersOf(const metadata::Partition& partition, const metadata::MetadataImage& image) {
  return MembersOn(partition.Voters(), partition, image);
}

// A broker that was given up is sent nothing, so that its log stays as it was.
std::optional<model::DatacenterRoles> RolesOf(const metadata::Partition& partition,
                                              const metadata::MetadataImage& image) {
  if (!image.stretched()) return std::nullopt;
  std::vector<NodeId> holders = partition.Holders();
  std::ranges::sort(holders, {}, [&](NodeId node) { return image.MemberOf(partition, node); });
  model::DatacenterRoles roles;
  for (const NodeId node : holders) {
    if (image.IsGivenUp(node)) continue;
    const ReplicaId member = image.MemberOf(partition, node);
    if (std::ranges::count(partition.replicas, node) == 0) {
      roles.leaving.push_back(member);
    } else if (std::ranges::binary_search(partition.learners, node)) {
      roles.learners.push_back(member);
      if (partition.moving() && std::ranges::count(partition.origin, node) == 0) roles.joining.push_back(member);
    } else if (!IsAwayFromHome(image, partition, node)) {
      roles.home.push_back(node);
    }
  }
  return roles;
}

// The topic that an effect changes, if it changes exactly one.
std::optional<TopicId> TopicOf(const metadata::Effect& effect) {
  return std::visit(
      [](const auto& change) -> std::optional<TopicId> {
        if constexpr (requires { change.topic; }) return change.topic->id;
        return std::nullopt;
      },
      effect);
}

class ReplicaPlanner {
 public:
  ReplicaPlanner(const metadata::MetadataImage& before, const metadata::MetadataImage& after, ReplicaId self,
                 const TopicDefaults& defaults)
      : before_(before),
        after_(after),
        self_(self),
        defaults_(defaults),
        same_defaults_(metadata::DynamicTopicDefaults(before, self.node()) ==
                       metadata::DynamicTopicDefaults(after, self.node())) {}

  bool same_defaults() const { return same_defaults_; }

  void Compare(const TopicId& id, ReplicaPlan& plan) const {
    const metadata::TopicPtr old_topic = before_.FindTopic(id);
    const metadata::TopicPtr topic = after_.FindTopic(id);
    if (old_topic && !topic) plan.deleted_topics.push_back(old_topic);
    const size_t count = std::max(old_topic ? old_topic->partitions.size() : 0, topic ? topic->partitions.size() : 0);
    const bool same_configs = same_defaults_ && old_topic && topic && old_topic->configs == topic->configs;
    const metadata::TopicSettings settings = topic ? defaults_.For(*topic, after_) : defaults_.settings;
    for (size_t i = 0; i < count; ++i) {
      const metadata::Partition* const was = Held(old_topic, i);
      const metadata::Partition* const is = Held(topic, i);
      // A node that left a partition and came back is another member, and must not keep the old member's log.
      const bool kept = was && is && was->DeparturesOf(self_.node()) == is->DeparturesOf(self_.node());
      if (was && !kept) plan.removed.push_back(was->group);
      const bool unchanged = kept && same_configs && *was == *is &&
                             MembersOf(*was, before_) == MembersOf(*is, after_) &&
                             RolesOf(*was, before_) == RolesOf(*is, after_);
      if (is && !unchanged) plan.assigned.push_back(Describe(*topic, i, settings));
    }
  }

 private:
  const metadata::Partition* Held(const metadata::TopicPtr& topic, size_t index) const {
    const bool held = topic && index < topic->partitions.size() && IsHeldBy(topic->partitions[index], self_.node());
    return held ? &topic->partitions[index] : nullptr;
  }

  model::LocalReplica Describe(const metadata::Topic& topic, size_t index, metadata::TopicSettings settings) const {
    const metadata::Partition& partition = topic.partitions[index];
    const std::vector<NodeId> holders = partition.Holders();
    settings.min_insync_replicas = MinInSyncOf(after_, topic, partition, settings).enforced;
    return {
        .ref = {topic.id, PartitionId(static_cast<int32_t>(index)), partition.group},
        .topic = topic.name,
        .settings = settings,
        .self = ReplicaId(self_.node(), self_.generation() + partition.DeparturesOf(self_.node())),
        .founders = partition.IsFounder(self_) ? partition.founders : std::vector<ReplicaId>{},
        .members = MembersOf(partition, after_),
        .move = partition.moving() ? std::optional(partition.moves) : std::nullopt,
        .priority = static_cast<uint32_t>(std::find(holders.begin(), holders.end(), self_.node()) - holders.begin()),
        .roles = RolesOf(partition, after_),
        // A later life of the node may have kept the logs of an earlier one.
        .rejoined = partition.DeparturesOf(self_.node()) > 0 || (self_.generation() > 0 && !partition.IsFounder(self_)),
        .storage_class = metadata::StorageClassOf(topic.configs)};
  }

  const metadata::MetadataImage& before_;
  const metadata::MetadataImage& after_;
  const ReplicaId self_;
  const TopicDefaults& defaults_;
  const bool same_defaults_;
};

}  // namespace

TopicDefaults::TopicDefaults(const model::Settings& broker, size_t largest_entry)
    : node(broker.node_id), entry_bytes_max(largest_entry) {
  settings.retention_ms = broker.retention_ms;
  settings.retention_bytes = broker.retention_bytes;
  settings.max_message_bytes = static_cast<int32_t>(broker.message_max_bytes);
  settings.min_insync_replicas = broker.min_insync_replicas;
  of_clients_topics = metadata::SettingsOf(metadata::StaticTopicDefaults(broker.static_configs), settings);
}

metadata::TopicSettings TopicDefaults::For(const metadata::Topic& topic, const metadata::MetadataImage& image) const {
  metadata::TopicSettings out = settings;
  if (!metadata::IsInternalTopic(topic.name))
    out = metadata::SettingsOf(metadata::DynamicTopicDefaults(image, node), of_clients_topics);
  out = metadata::SettingsOf(topic.configs, out);
  out.max_message_bytes = static_cast<int32_t>(std::min<size_t>(out.max_message_bytes, entry_bytes_max));
  return out;
}

bool IsHeldBy(const metadata::Partition& partition, NodeId node) {
  return std::count(partition.replicas.begin(), partition.replicas.end(), node) != 0 ||
         std::count(partition.previous.begin(), partition.previous.end(), node) != 0;
}

ReplicaPlan PlanLocalReplicas(const metadata::MetadataImage& before, const metadata::MetadataImage& after,
                              const metadata::Effect* effect, ReplicaId self, const TopicDefaults& defaults) {
  const ReplicaPlanner planner(before, after, self, defaults);
  ReplicaPlan plan;
  if (effect != nullptr && planner.same_defaults() && !std::holds_alternative<metadata::DatacentersChanged>(*effect)) {
    if (const auto topic = TopicOf(*effect)) planner.Compare(*topic, plan);
    if (const auto* const created = std::get_if<metadata::TopicCreated>(effect)) {
      if (const metadata::TopicPtr replaced = before.FindTopic(created->topic->name);
          replaced && replaced->id != created->topic->id)
        planner.Compare(replaced->id, plan);
    }
    const auto* const registered = std::get_if<metadata::BrokerRegistered>(effect);
    if (registered == nullptr || !registered->another_life) return plan;
  }
  before.ForEachTopic([&](const metadata::TopicPtr& topic) {
    if (!after.FindTopic(topic->id)) planner.Compare(topic->id, plan);
  });
  after.ForEachTopic([&](const metadata::TopicPtr& topic) { planner.Compare(topic->id, plan); });
  return plan;
}

StrayGroups FindStrayGroups(const metadata::MetadataImage& image, const std::vector<GroupId>& stored, NodeId self) {
  StrayGroups strays;
  for (const GroupId group : stored) {
    if (group == kMetaGroup) continue;
    const auto member = image.FindGroup(group);
    if (!member) {
      (image.IsDeleted(group) ? strays.obsolete : strays.unknown).push_back(group);
    } else if (!IsHeldBy(image.FindTopic(member->topic)->partitions[member->partition.value], self)) {
      strays.obsolete.push_back(group);
    }
  }
  return strays;
}

}  // namespace chronik::planner
