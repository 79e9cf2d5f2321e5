// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_kind.h"

#include <algorithm>
#include <format>
#include <optional>
#include <set>

#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/queue_checks.h"
#include "features/queues/ctl/queue_entry.h"
#include "features/queues/ctl/queue_lifecycle.h"
#include "features/queues/ctl/rights.h"
#include "kernel/metadata/owners.h"
#include "kernel/protocol/generated/share_group_describe.h"
#include "tools/ctl/apply/declared_configs.h"
#include "tools/ctl/apply/topic_use.h"
#include "tools/ctl/group.h"
#include "tools/ctl/offset_deletion.h"

namespace chronik::ctl {
namespace {

ManagedObject ManagedQueue(const std::string& name) {
  return {ObjectName("queue", name), metadata::OwnerKey(metadata::kOwnedGroup, name), name};
}

// Returns the topics by queue. Leaves out a share group without topics, which no entry can create, and the topics of
// links.
std::map<std::string, std::set<std::string>> ReadQueues(const Globals& globals,
                                                        const std::function<bool(const std::string&)>& wanted) {
  std::map<std::string, std::set<std::string>> queues;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    if (!cluster.HasAllCoordinators())
      throw StaleMetadata(kFailed, "the queues are not known now, because a coordinator is down");
    for (const ListedGroup& group : ListGroups(cluster)) {
      if (group.type != "share" || !wanted(group.id)) continue;
      for (const Json::Value& row : QueuePartitions(cluster, group)) queues[group.id].insert(row["topic"].asString());
    }
    return kOk;
  });
  for (auto& [name, topics] : queues) {
    for (const std::string& linked : LinkedTopics(globals, topics)) topics.erase(linked);
  }
  std::erase_if(queues, [](const auto& queue) { return queue.second.empty(); });
  return queues;
}

ConfigValues AllGroupConfigs(const Globals& globals, const std::string& group) {
  return OwnConfigs(DescribeConfigs(globals, ConfigOwner::kGroup, {group}).at(group));
}

std::vector<std::string> ExportQueues(const Globals& globals, const NameScope& scope) {
  std::vector<std::string> entries;
  for (const auto& [name, topics] :
       ReadQueues(globals, [&scope](const std::string& each) { return scope.Covers(each); }))
    entries.push_back(TomlLine("name", name) + TomlLine("topics", std::vector(topics.begin(), topics.end())) +
                      ExportConfigs(ExportedQueueConfigs(AllGroupConfigs(globals, name))));
  return entries;
}

void RequirePlannedTopic(const KafkaCluster& cluster, const std::string& topic, const Plan& plan) {
  const std::string object = ObjectName("topic", topic);
  if (plan.Deletes(object)) throw Failure(kUsage, "the queue needs " + object + ", which --prune would delete");
  if (!plan.Declares(object) && !TopicExists(cluster, topic))
    throw Failure(kUsage, object + " is neither in the file nor in the cluster");
}

// A dead-letter topic is idle while all goes well, and a file need not list it. Returns whether it would have been
// pruned.
bool SpareLetterTopic(const std::string& topic, Plan& plan) {
  const ManagedObject letters = ManagedTopic(topic);
  if (!plan.Deletes(letters.label) || plan.Owns(letters)) return false;
  plan.CancelDeletion(letters.label);
  return true;
}

// The requests that delete a group or its offsets have no validate_only.
void RequirePrunable(const Globals& globals, const std::string& name) {
  const std::string subject = "cannot prune " + ObjectName("queue", name);
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    const protocol::ShareGroupDescribeRequest request{{name}, /*include_authorized_operations=*/true};
    const auto group =
        Ask<protocol::ShareGroupDescribeResponse>(cluster.At(CoordinatorOf(globals, name)), request).groups.at(0);
    CheckKafka(group.error_code, subject, group.error_message);
    if (!group.members.empty()) throw Failure(kFailed, subject + ": it has workers");
    if (!IsAuthorized(group.authorized_operations, metadata::AclOperation::kDelete))
      throw Failure(kFailed, subject + ": authorization failed: this needs delete on the group");
    return kOk;
  });
}

void PlanQueueTopics(const KafkaCluster& cluster, const QueueEntry& queue, const ConfigValues& configs, Plan& plan) {
  const Globals& globals = plan.globals();
  const std::string& name = queue.object.name;
  const std::string& object = queue.object.label;
  std::set<std::string> current = queue.started;
  const Plan::Verb verb = current.empty() ? Plan::Verb::kCreate : Plan::Verb::kChange;
  for (const std::string& topic : std::set(queue.topics.begin(), queue.topics.end())) {
    RequirePlannedTopic(cluster, topic, plan);
    if (current.erase(topic) > 0) continue;
    NewQueueOptions options;
    options.topic = topic;
    RequireReadRights(globals, name, topic);
    CheckStart(globals, name, options);
    plan.Add(verb, object, ObjectName("topic", topic) + " from its beginning", [&globals, name, options, configs] {
      StartQueue(globals, name, options);
      WarnOfRisks(globals, configs, {options.topic});
    });
  }
  for (const std::string& linked : LinkedTopics(globals, current)) current.erase(linked);
  for (const std::string& topic : current) {
    const std::string progress = std::format("the progress of {} in {}", object, ObjectName("topic", topic));
    if (!plan.Resets(ManagedQueue(name), "its progress in " + ObjectName("topic", topic))) continue;
    RequirePrunable(globals, name);
    plan.Add(Plan::Verb::kDelete, progress, "", [&globals, name, topic] { DeleteOffsets(globals, name, topic); });
  }
}

void PlanQueue(const KafkaCluster& cluster, const Entry& entry, Plan& plan) {
  if (entry.Has("name")) plan.Declare(ObjectName("queue", entry.String("name")), entry);
  entry.AllowOnly({"name", "topics", "configs"});
  const std::string name = entry.String("name");
  const std::string object = ObjectName("queue", name);
  plan.Claim(ManagedQueue(name));
  const std::vector<std::string> listed = entry.Strings("topics");
  if (listed.empty()) entry.Refuse("topics", object + " has no topics");
  const std::set<std::string> topics(listed.begin(), listed.end());
  QueueEntry queue{ManagedQueue(name), listed, DeclaredConfigs(entry)};
  entry.Blame("name", [&] {
    queue.current = AllGroupConfigs(plan.globals(), name);
    queue.started = TopicsOfQueue(plan.globals(), name).value_or(std::set<std::string>());
  });
  const ConfigValues configs = WantedQueueConfigs(queue, plan);
  entry.FlatTable("configs").Blame(kDeadLetterTopicConfig, [&] {
    RefuseLetterLoop(configs, topics);
    const auto letters = configs.find(kDeadLetterTopicConfig);
    if (letters == configs.end() || letters->second.empty()) return;
    SpareLetterTopic(letters->second, plan);
    if (queue.declared.contains(kDeadLetterTopicConfig) || plan.Deletes(ObjectName("topic", letters->second))) {
      RequirePlannedTopic(cluster, letters->second, plan);
    } else if (ImpliesLetterTopic(queue, letters->second, plan)) {
      PlanLetterTopic(entry, letters->second, plan);
    }
  });
  plan.Attempt([&] { entry.Blame("topics", [&] { PlanQueueTopics(cluster, queue, configs, plan); }); });
  PlanConfigs(entry, {queue.object, ConfigOwner::kGroup, name}, queue.current, configs, plan);
}

void PlanQueueDeletion(const std::string& name, Plan& plan) {
  RequirePrunable(plan.globals(), name);
  ConfigChanges resets;
  for (const auto& [key, value] : ReadQueueConfigs(plan.globals(), name)) resets[key] = std::nullopt;
  if (!resets.empty()) AlterQueueConfigs(plan.globals(), name, resets, /*validate_only=*/true);
  // The configs go first, because a second run would not find them without their group.
  plan.Add(Plan::Verb::kDelete, ObjectName("queue", name), "", [&plan, name, resets] {
    if (!resets.empty()) AlterQueueConfigs(plan.globals(), name, resets);
    DeleteGroup(plan.globals(), name);
  });
}

// Returns why a queue counts as used, or nothing. Workers come and go, so new jobs count too.
std::string UseOfQueue(const Globals& globals, const std::string& name, const std::set<std::string>& topics) {
  bool has_workers = false;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    has_workers = !MembersOf(cluster, FindQueue(cluster, name)).empty();
    return kOk;
  });
  if (has_workers) return "it has workers";
  const TopicUses uses = FindWrittenTopics(globals, topics);
  return uses.empty() ? ""
                      : std::format("it reads {}: {}", ObjectName("topic", uses.begin()->first), uses.begin()->second);
}

void PruneQueue(const std::string& name, const std::set<std::string>& topics, Plan& plan) {
  const ManagedObject queue = ManagedQueue(name);
  if (!plan.Prunes(queue)) return;
  // The listing of owners leaves out a queue whose configs the client may not describe.
  AllGroupConfigs(plan.globals(), name);
  const std::string doubt = plan.DoubtAbout(queue);
  const std::string use = doubt.empty() ? "" : UseOfQueue(plan.globals(), name, topics);
  if (use.empty()) {
    PlanQueueDeletion(name, plan);
  } else {
    plan.NoteSpared(queue, doubt + " and " + use);
  }
}

void PlanQueues(const std::vector<Entry>& entries, Plan& plan) {
  const KafkaCluster cluster(plan.globals());
  plan.ForEach(entries, [&](const Entry& entry) { PlanQueue(cluster, entry, plan); });
  // Listing the queues needs every coordinator, which a run that only adds must not depend on.
  if (!plan.options().prune && !plan.options().check) return;
  const auto is_surplus = [&plan](const std::string& name) {
    return !plan.Declares(ObjectName("queue", name)) && plan.Concerns(ManagedQueue(name));
  };
  for (const auto& queue : ReadQueues(plan.globals(), is_surplus))
    plan.Attempt([&] { PruneQueue(queue.first, queue.second, plan); });
}

// PlanQueue has checked the queues of the file. Of the others, only those count that this client may describe.
void SpareTopicsOfQueues(Plan& plan) {
  const auto remains = [&plan](const std::string& name) {
    return !plan.Declares(ObjectName("queue", name)) && !plan.Deletes(ObjectName("queue", name));
  };
  const KafkaCluster cluster(plan.globals());
  const auto is_deleted = [&plan](const auto& topic) { return plan.Deletes(ObjectName("topic", *topic.name)); };
  if (std::ranges::none_of(cluster.metadata().topics, is_deleted)) return;
  for (const ListedGroup& group : ListGroups(cluster)) {
    if (group.type != "share" || !remains(group.id)) continue;
    std::set<std::string> topics = TopicsOfQueue(plan.globals(), group.id).value_or(std::set<std::string>());
    try {
      const std::string letters = AllGroupConfigs(plan.globals(), group.id)[kDeadLetterTopicConfig];
      if (SpareLetterTopic(letters, plan))
        plan.NoteSpared(ManagedTopic(letters), "it has the dead letters of " + ObjectName("queue", group.id));
      topics.insert(letters);
    } catch (const AccessDenied&) {
      WarnOperator("the dead-letter topic of " + ObjectName("queue", group.id) +
                   " is not checked: this needs describe_configs");
    }
    for (const std::string& topic : topics) {
      if (plan.Deletes(ObjectName("topic", topic)))
        throw Failure(kFailed, std::format("--prune cannot delete {}: {} uses it", ObjectName("topic", topic),
                                           ObjectName("queue", group.id)));
    }
  }
}

}  // namespace

const ObjectKind kQueueKind{"queues", metadata::kOwnedGroup, &ExportQueues, &PlanQueues, &SpareTopicsOfQueues};

}  // namespace chronik::ctl
