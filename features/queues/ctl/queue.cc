// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue.h"

#include <algorithm>
#include <functional>
#include <iostream>
#include <map>

#include "features/queues/ctl/queue_config.h"
#include "features/queues/pure/share_config.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/create_topics.h"
#include "kernel/protocol/generated/describe_share_group_offsets.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

void RequireShareGroup(const ListedGroup& group) {
  if (group.type != "share") throw Failure(kFailed, "'" + group.id + "' is a consumer group, not a queue");
}

// Returns whether the topic is new.
bool CreateIfMissing(const Globals& globals, const protocol::CreateTopicsRequest::CreatableTopic& topic) {
  if (KafkaCluster(globals).HasTopic(topic.name)) return false;
  const protocol::CreateTopicsRequest request{{topic}, globals.timeout_s * 900};
  const auto result = Ask<protocol::CreateTopicsResponse>(globals, request).topics.at(0);
  if (result.error_code == protocol::ToInt16(protocol::KafkaError::kTopicAlreadyExists)) return false;
  CheckKafka(result.error_code, "topic '" + topic.name + "'", result.error_message);
  return true;
}

void PrepareDeadLetterTopic(const Globals& globals, const std::string& name) {
  if (CreateIfMissing(globals, {name, 1, -1, {}, {{metadata::kDeadLetterOptIn, "true"}}})) return;
  constexpr int8_t kOfTopic = 2;
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({kOfTopic, name, {{.name = metadata::kDeadLetterOptIn, .value = "true"}}});
  const auto result = Ask<protocol::IncrementalAlterConfigsResponse>(globals, request).responses.at(0);
  CheckKafka(result.error_code, "topic '" + name + "'", result.error_message);
}

bool ConsumesTopic(const KafkaCluster& cluster, const std::string& id, const std::string& topic) {
  const std::optional<ListedGroup> group = FindGroupIfAny(cluster, id);
  if (!group) return false;
  RequireShareGroup(*group);
  return std::ranges::any_of(CommittedOffsets(cluster, *group),
                             [&](const auto& one) { return one.first.first == topic; });
}

void StartQueue(const Globals& globals, const std::string& group, const NewQueueOptions& options) {
  std::map<TopicPartition, int64_t> starts;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    if (!cluster.HasTopic(options.topic))
      throw StaleMetadata(kFailed, "topic '" + options.topic + "' is not listed yet");
    starts = ResolvePosition(cluster, cluster.Partitions(options.topic), "--from", options.from);
    return kOk;
  });
  AlterStartOffsets(globals, group, starts);
}

// The figures of a partition without a leader are null.
Json::Value QueuePartitions(const KafkaCluster& cluster, const ListedGroup& group) {
  const protocol::DescribeShareGroupOffsetsRequest request{{{group.id, std::nullopt}}};
  const auto described =
      Ask<protocol::DescribeShareGroupOffsetsResponse>(cluster.At(group.coordinator), request).groups.at(0);
  CheckKafka(described.error_code, "queue '" + group.id + "'", described.error_message);
  Json::Value rows(Json::arrayValue);
  for (const auto& topic : described.topics) {
    for (const auto& partition : topic.partitions) {
      Json::Value& row = rows.append(Json::Value());
      row["topic"] = topic.topic_name;
      row["partition"] = partition.partition_index;
      row["start_offset"] = partition.error_code == 0 ? Json::Int64(partition.start_offset) : Json::Value();
      row["lag"] = partition.error_code == 0 ? Json::Int64(partition.lag) : Json::Value();
    }
  }
  return rows;
}

int TryQueueDescribe(const Globals& globals, const std::string& id, const KafkaCluster& cluster) {
  const ListedGroup group = FindQueue(cluster, id);
  Json::Value out;
  out["group"] = id;
  out["partitions"] = QueuePartitions(cluster, group);
  Table partitions({"TOPIC", "PARTITION", "START", "LAG"});
  for (const Json::Value& row : out["partitions"])
    partitions.Add({Text(row["topic"]), Text(row["partition"]), Text(row["start_offset"]), Text(row["lag"])});

  out["members"] = Json::Value(Json::arrayValue);
  Table members({"MEMBER", "CLIENT", "HOST", "PARTITIONS"});
  for (const GroupMember& member : MembersOf(cluster, group)) {
    Json::Value& row = out["members"].append(Json::Value());
    row["member_id"] = member.id;
    row["client_id"] = member.client_id;
    row["host"] = member.host;
    row["partitions"] = Json::Value(Json::arrayValue);
    for (const auto& [topic, number] : member.assigned) row["partitions"].append(topic + "-" + std::to_string(number));
    members.Add({member.id, member.client_id, member.host, Text(row["partitions"])});
  }
  if (!globals.json()) {
    partitions.Print();
    std::cout << "\n";
  }
  return PrintOutcome(globals, out, members);
}

}  // namespace

ListedGroup FindQueue(const KafkaCluster& cluster, const std::string& group) {
  ListedGroup found = FindGroup(cluster, group);
  RequireShareGroup(found);
  return found;
}

int QueueCreate(const Globals& globals, const std::string& group, const NewQueueOptions& options) {
  if (options.dead_letter_topic == options.topic)
    throw Failure(kUsage, "--dead-letters and --topic are both '" + options.topic + "'");
  QueueConfigChanges configs = ParseQueueConfigs(options.configs);
  if (!options.dead_letter_topic.empty()) {
    configs[kDeadLetterTopicConfig] = options.dead_letter_topic;
    configs.try_emplace("errors.deadletterqueue.copy.record.enable", "true");
  }
  if (!configs.empty()) AlterQueueConfigs(globals, group, configs, /*validate_only=*/true);
  bool exists = false;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    exists = ConsumesTopic(cluster, group, options.topic);
    return kOk;
  });

  // With the broker's timestamps, a delay does not depend on the clocks of producers.
  CreateIfMissing(globals, {options.topic, options.partitions, -1, {}, {{"message.timestamp.type", "LogAppendTime"}}});
  if (!options.dead_letter_topic.empty()) PrepareDeadLetterTopic(globals, options.dead_letter_topic);
  if (!configs.empty()) AlterQueueConfigs(globals, group, configs);
  if (!exists) StartQueue(globals, group, options);

  Json::Value out;
  out["group"] = group;
  out["topic"] = options.topic;
  out["created"] = !exists;
  return PrintOutcome(globals, out,
                      "queue " + Text(out["group"]) + (exists ? " exists, and keeps its progress" : " created"));
}

int QueueDescribe(const Globals& globals, const std::string& group) {
  return WithCurrentLeaders(globals, std::bind_front(TryQueueDescribe, globals, group));
}

}  // namespace chronik::ctl
