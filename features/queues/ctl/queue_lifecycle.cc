// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_lifecycle.h"

#include <format>
#include <map>
#include <set>

#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/queue_checks.h"
#include "features/queues/ctl/queue_config.h"
#include "features/queues/ctl/queue_defaults.h"
#include "features/queues/ctl/rights.h"
#include "features/queues/pure/share_config.h"
#include "kernel/metadata/config_value.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/create_topics.h"
#include "kernel/protocol/generated/incremental_alter_configs.h"
#include "tools/ctl/group.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

QueueConfigChanges RequestedConfigs(const NewQueueOptions& options) {
  QueueConfigChanges changes = ParseConfigChanges(options.configs);
  if (options.dead_letter_topic.empty()) return changes;
  const auto& topic = changes.try_emplace(kDeadLetterTopicConfig, options.dead_letter_topic).first->second;
  if (topic != options.dead_letter_topic)
    throw Failure(kUsage, std::format("--dead-letters '{}' contradicts --set {}={}", options.dead_letter_topic,
                                      kDeadLetterTopicConfig, topic.value_or("")));
  changes.try_emplace("errors.deadletterqueue.copy.record.enable", "true");
  return changes;
}

void CreateQueueTopic(const Globals& globals, const protocol::CreateTopicsRequest::CreatableTopic& topic,
                      bool validate_only) {
  const protocol::CreateTopicsRequest request{{topic}, globals.timeout_s * 900, validate_only};
  const auto result = Ask<protocol::CreateTopicsResponse>(globals, request).topics.at(0);
  if (result.error_code == protocol::ToInt16(protocol::KafkaError::kTopicAlreadyExists)) return;
  Needing("create", [&] { CheckKafka(result.error_code, "topic '" + topic.name + "'", result.error_message); });
}

void PrepareTopics(const Globals& globals, const NewQueueOptions& options, bool validate_only) {
  const KafkaCluster cluster(globals);
  if (!cluster.HasTopic(options.topic)) {
    // With the broker's timestamps, a delay does not depend on the clocks of producers.
    CreateQueueTopic(globals,
                     {options.topic, options.partitions, -1, {}, {{"message.timestamp.type", "LogAppendTime"}}},
                     validate_only);
  } else if (const auto count = std::ssize(cluster.Partitions(options.topic));
             options.partitions > 0 && options.partitions != count) {
    throw Failure(kFailed, std::format("topic '{}' exists with {} partitions, not --partitions {}", options.topic,
                                       count, options.partitions));
  }

  const std::string& letters = options.dead_letter_topic;
  if (letters.empty()) return;
  if (!Needing("describe", [&] { return TopicExists(cluster, letters); }))
    return CreateLetterTopic(globals, letters, validate_only);
  if (AcceptsLetters(ReadTopicConfigs(globals, letters))) return;
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  request.resources.push_back({kTopicResource, letters, {{.name = metadata::kDeadLetterOptIn, .value = "true"}}});
  const auto result = Ask<protocol::IncrementalAlterConfigsResponse>(globals, request).responses.at(0);
  Needing("alter_configs", [&] { CheckKafka(result.error_code, "topic '" + letters + "'", result.error_message); });
}

// As in Kafka, configs may be set before their group exists, and they outlive it.
void WarnOfInherited(const ConfigValues& before, const QueueConfigChanges& changes) {
  std::string kept;
  for (const auto& [name, value] : before) {
    if (!changes.contains(name)) kept.append(" ").append(name).append("=").append(value);
  }
  if (!kept.empty())
    WarnOperator("the queue has configs that were set before it existed:" + kept +
                 "; `queue config delete` resets them");
}

}  // namespace

void CreateLetterTopic(const Globals& globals, const std::string& topic, bool validate_only) {
  CreateQueueTopic(globals, {topic, 1, -1, {}, {{metadata::kDeadLetterOptIn, "true"}}}, validate_only);
}

void CheckStart(const Globals& globals, const std::string& group, const NewQueueOptions& options) {
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    if (const auto known = FindQueueIfAny(cluster, group); known && !MembersOf(cluster, *known).empty())
      throw Failure(kFailed, std::format("queue '{}' has workers; stop them to add topic '{}'", group, options.topic));
    const int64_t offset = metadata::ParseConfigInteger(options.from).value_or(0);
    if (offset == 0) return kOk;
    std::map<TopicPartition, int64_t> ends = {{{options.topic, 0}, 0}};
    if (cluster.HasTopic(options.topic)) ends = ResolvePosition(cluster, cluster.Partitions(options.topic), "", "end");
    for (const auto& [partition, end] : ends) {
      if (offset > end)
        throw Failure(kFailed, std::format("--from {} is beyond the end of {}-{}, which is {}", options.from,
                                           options.topic, partition.second, end));
    }
    return kOk;
  });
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

int QueueCreate(const Globals& globals, const std::string& group, NewQueueOptions options) {
  QueueConfigChanges changes = RequestedConfigs(options);
  ResolvePosition(KafkaCluster(globals), {}, "--from", options.from);  // checks the syntax
  RequireReadRights(globals, group, options.topic);
  const auto known = TopicsOfQueue(globals, group);
  std::set<std::string> topics = known.value_or(std::set<std::string>());
  const bool exists = !topics.insert(options.topic).second;
  const ConfigValues before = ReadQueueConfigs(globals, group);
  if (!before.contains(kDeadLetterTopicConfig) && !changes.contains(kDeadLetterTopicConfig)) {
    options.dead_letter_topic = DefaultLetterTopic(options.topic);
    RefuseForeignLetterTopic(globals, options.dead_letter_topic, "name a topic with --dead-letters");
  }
  // A group that exists gets the defaults too, because a worker that came first has made it a bare one.
  for (const auto& [name, value] : QueueDefaults(options.dead_letter_topic)) {
    if (!before.contains(name)) changes.try_emplace(name, value);
  }
  const ConfigValues configs = WithChanges(before, changes);
  RefuseLetterLoop(configs, topics);
  if (!exists) CheckStart(globals, group, options);

  for (const bool validate_only : {true, false}) {
    PrepareTopics(globals, options, validate_only);
    if (!changes.empty()) AlterQueueConfigs(globals, group, changes, validate_only);
  }
  if (!exists) StartQueue(globals, group, options);
  if (!known) WarnOfInherited(before, changes);
  WarnOfRisks(globals, configs, topics);

  Json::Value out;
  out["group"] = group;
  out["topic"] = options.topic;
  out["created"] = !exists;
  return PrintOutcome(globals, out,
                      "queue " + Text(out["group"]) + (exists ? " exists, and keeps its progress" : " created"));
}

int QueueDelete(const Globals& globals, const std::string& group) {
  const bool exists = TopicsOfQueue(globals, group).has_value();
  QueueConfigChanges changes;
  for (const auto& [name, value] : ReadQueueConfigs(globals, group)) changes[name] = std::nullopt;
  if (!exists && changes.empty()) throw Failure(kNotFound, "there is no queue '" + group + "'");
  if (!changes.empty()) AlterQueueConfigs(globals, group, changes, /*validate_only=*/true);
  if (exists) Needing("delete", [&] { DeleteGroup(globals, group); });
  if (!changes.empty()) AlterQueueConfigs(globals, group, changes);
  Json::Value out;
  out["group"] = group;
  out["deleted"] = true;
  return PrintOutcome(globals, out, "queue " + Text(out["group"]) + " deleted");
}

}  // namespace chronik::ctl
