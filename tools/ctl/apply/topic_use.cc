// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/topic_use.h"

#include <chrono>
#include <format>

#include "kernel/protocol/generated/describe_cluster.h"
#include "tools/ctl/apply/plan.h"
#include "tools/ctl/configs.h"
#include "tools/ctl/group_client.h"

namespace chronik::ctl {
namespace {

// As long as a group without members keeps its offsets by default.
constexpr std::chrono::days kLately{7};

// The records of a state store have the times of events, which may be old, and no group reads them.
bool IsStreamsTopicOf(const std::string& group, const std::string& topic) {
  return topic.starts_with(group + "-") &&
         (topic.ends_with("-changelog") || topic.ends_with("-repartition") || topic.ends_with("-topic"));
}

// ListGroups leaves out the groups that the client may not describe, unless it may describe the cluster.
void RequireAllGroups(const Globals& globals, const KafkaCluster& cluster) {
  if (!cluster.HasAllCoordinators()) throw StaleMetadata(kFailed, "a coordinator is down");
  protocol::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const int32_t rights = Ask<protocol::DescribeClusterResponse>(globals, request).cluster_authorized_operations;
  if (!IsAuthorized(rights, metadata::AclOperation::kDescribe))
    throw Failure(kFailed, "listing all groups needs describe on the cluster");
}

std::string LetterTopicOf(const Globals& globals, const std::string& queue) {
  return OwnConfigs(DescribeConfigs(globals, ConfigOwner::kGroup, {queue}).at(queue))[kDeadLetterTopicConfig];
}

void AddUsesByGroups(const Globals& globals, const KafkaCluster& cluster, const std::set<std::string>& topics,
                     Queues queues, TopicUses& uses) {
  for (const ListedGroup& group : ListGroups(cluster)) {
    if (group.type == "share" && queues == Queues::kIgnored) continue;
    std::set<std::string> read;
    for (const auto& [partition, offset] : CommittedOffsets(cluster, group)) read.insert(partition.first);
    for (const GroupMember& member : MembersOf(cluster, group)) {
      for (const TopicPartition& partition : member.assigned) read.insert(partition.first);
    }
    const std::string reader = ObjectName(group.type == "share" ? "queue" : "group", group.id);
    const std::string letters = group.type == "share" ? LetterTopicOf(globals, group.id) : "";
    for (const std::string& topic : topics) {
      if (topic == letters) uses.emplace(topic, "it takes the dead letters of " + reader);
      if (read.contains(topic)) uses.emplace(topic, reader + " reads it");
      if (IsStreamsTopicOf(group.id, topic)) uses.emplace(topic, "it is named as a Kafka Streams topic of " + reader);
    }
  }
}

}  // namespace

TopicUses FindWrittenTopics(const Globals& globals, const std::set<std::string>& topics) {
  if (topics.empty()) return {};
  const KafkaCluster cluster(globals);
  std::set<TopicPartition> partitions;
  for (const std::string& topic : topics) partitions.merge(cluster.Partitions(topic));
  const auto since = std::chrono::system_clock::now().time_since_epoch() - kLately;
  const auto offsets =
      cluster.Offsets(partitions, std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
  TopicUses uses;
  for (const TopicPartition& partition : partitions) {
    const auto& [topic, number] = partition;
    if (!offsets.contains(partition)) {
      uses.emplace(topic, std::format("its use is unknown: partition {} does not answer", number));
    } else if (offsets.at(partition) >= 0) {
      uses[topic] = std::format("it was written in the last {} days", kLately.count());
    }
  }
  return uses;
}

TopicUses FindReadTopics(const Globals& globals, const std::set<std::string>& topics, Queues queues) {
  TopicUses uses;
  try {
    WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
      RequireAllGroups(globals, cluster);
      AddUsesByGroups(globals, cluster, topics, queues, uses);
      return kOk;
    });
  } catch (const Failure& failure) {
    for (const std::string& topic : topics) uses.emplace(topic, std::string("its use is unknown: ") + failure.what());
  }
  return uses;
}

TopicUses FindUsedTopics(const Globals& globals, const std::set<std::string>& topics) {
  TopicUses uses = FindWrittenTopics(globals, topics);
  if (uses.size() < topics.size()) uses.merge(FindReadTopics(globals, topics, Queues::kIgnored));
  return uses;
}

}  // namespace chronik::ctl
