// SPDX-License-Identifier: Apache-2.0
// The [[topics]] of a cluster file.
#include <algorithm>
#include <format>
#include <span>

#include "kernel/base/ascii.h"
#include "kernel/metadata/owners.h"
#include "kernel/protocol/generated/create_partitions.h"
#include "kernel/protocol/generated/create_topics.h"
#include "kernel/protocol/generated/delete_topics.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/apply/declared_configs.h"
#include "tools/ctl/apply/object_kind.h"
#include "tools/ctl/apply/topic_use.h"
#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {
namespace {

struct LiveTopic {
  TopicId id;
  int32_t partitions = 0;
  int32_t replicas = INT32_MAX;  // the least of its partitions, because a moving one has more
  bool linked = false;
  bool may_delete = false;
  bool is_protected = false;
  ConfigValues configs;
};

// Throttles belong to a reassignment, not to the topic.
bool IsThrottle(const std::string& config) { return config.ends_with(".throttled.replicas"); }

// A throw-away broker has no archive, further stores, datacenters or followers. It has validators only if its own
// configuration names them.
bool DevBrokerLacks(const Globals& globals, const std::string& config) {
  if (config == "validator") return AskAdmin(globals, "GET", "/v1/validators").body["validators"].empty();
  return config == "remote.storage.enable" || config == "storage.class" || config == "home.datacenter" ||
         config == "min.insync.replicas";
}

bool HasConfig(const DescribedConfigs& configs, const std::string& name, const std::string& value) {
  return std::ranges::any_of(
      configs, [&](const auto& each) { return each.name == name && ToLower(Trim(each.value.value_or(""))) == value; });
}

std::map<std::string, LiveTopic> ReadTopics(const Globals& globals,
                                            const std::function<bool(const std::string&)>& wanted) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  std::map<std::string, LiveTopic> topics;
  std::set<std::string> names;
  for (const auto& listed : Ask<protocol::MetadataResponse>(globals, request).topics) {
    if (listed.is_internal || !wanted(*listed.name)) continue;
    names.insert(*listed.name);
    LiveTopic& topic = topics[*listed.name];
    topic.id = listed.topic_id;
    topic.partitions = static_cast<int32_t>(listed.partitions.size());
    topic.may_delete = IsAuthorized(listed.topic_authorized_operations, metadata::AclOperation::kDelete);
    for (const auto& partition : listed.partitions)
      topic.replicas = std::min(topic.replicas, static_cast<int32_t>(partition.replica_nodes.size()));
  }
  for (const auto& [name, configs] : DescribeConfigs(globals, ConfigOwner::kTopic, names)) {
    LiveTopic& topic = topics.at(name);
    topic.is_protected = HasConfig(configs, "deletion.protection", "true");
    topic.configs = OwnConfigs(configs);
    std::erase_if(topic.configs, [](const auto& config) { return IsThrottle(config.first); });
  }
  for (const std::string& name : LinkedTopics(globals, names)) topics.at(name).linked = true;
  return topics;
}

std::vector<std::string> ExportTopics(const Globals& globals, const NameScope& scope) {
  std::vector<std::string> entries;
  for (const auto& [name, topic] :
       ReadTopics(globals, [&scope](const std::string& each) { return scope.Covers(each); })) {
    if (topic.linked) continue;
    entries.push_back(std::format("{}partitions = {}\nreplication_factor = {}\n{}", TomlLine("name", name),
                                  topic.partitions, topic.replicas, ExportConfigs(topic.configs)));
  }
  return entries;
}

// A count that the entry leaves open is -1.
protocol::CreateTopicsRequest::CreatableTopic DeclaredTopic(const Entry& entry, const Globals& globals) {
  entry.AllowOnly({"name", "partitions", "replication_factor", "configs"});
  protocol::CreateTopicsRequest::CreatableTopic topic;
  topic.name = entry.String("name");
  topic.num_partitions = entry.Count("partitions", INT32_MAX).value_or(-1);
  topic.replication_factor = static_cast<int16_t>(entry.Count("replication_factor", INT16_MAX).value_or(-1));
  if (!globals.dev_broker.empty()) topic.replication_factor = 1;  // so that tests can use the file of production
  for (const auto& [name, value] : DeclaredConfigs(entry)) {
    if (IsThrottle(name))
      entry.FlatTable("configs").Refuse(name, name + " belongs to a reassignment; use `topic config set`");
    if (!globals.dev_broker.empty() && DevBrokerLacks(globals, name)) continue;
    topic.configs.push_back({name, value});
  }
  return topic;
}

// The broker compares a new name only with the topics that exist.
void RefuseCollisions(const std::vector<Entry>& entries, Plan& plan) {
  std::map<std::string, std::string> names;  // by their spelling without dots
  plan.ForEach(entries, [&names](const Entry& entry) {
    const std::string name = entry.String("name");
    std::string spelling = name;
    std::ranges::replace(spelling, '.', '_');
    if (!names.emplace(spelling, name).second)
      entry.Refuse("name", std::format("topic '{}' differs from '{}' only in '.' and '_'", name, names.at(spelling)));
  });
}

void PlanCreations(std::span<const Entry> entries, Plan& plan) {
  protocol::CreateTopicsRequest request{{}, plan.globals().timeout_s * 900, /*validate_only=*/true};
  for (const Entry& entry : entries) request.topics.push_back(DeclaredTopic(entry, plan.globals()));
  for (const auto& result : Ask<protocol::CreateTopicsResponse>(plan.globals(), request).topics) {
    const auto topic = std::ranges::find_if(request.topics, [&](const auto& each) { return each.name == result.name; });
    const std::string object = ObjectName("topic", result.name);
    if (topic == request.topics.end())
      throw Failure(kFailed, "the response names " + object + ", which was not requested");
    const Entry& entry = entries[static_cast<size_t>(topic - request.topics.begin())];
    plan.Attempt([&] {
      entry.FlatTable("configs").Blame("", [&] { CheckKafka(result.error_code, object, result.error_message); });
    });
    plan.Claim(ManagedTopic(result.name));
    const auto count = [](int32_t number) { return number < 0 ? "(default)" : std::to_string(number); };
    std::string detail = std::format("partitions {}, replication_factor {}", count(topic->num_partitions),
                                     count(topic->replication_factor));
    if (topic->replication_factor == 2 && result.replication_factor == 3) detail += " (the cluster gives it 3)";
    for (const auto& config : topic->configs) detail += std::format(", {} {}", config.name, *config.value);
    const protocol::CreateTopicsRequest creation{{*topic}, request.timeout_ms};
    plan.Add(Plan::Verb::kCreate, object, detail, [&plan, creation] {
      const auto created = Ask<protocol::CreateTopicsResponse>(plan.globals(), creation).topics.at(0);
      CheckKafka(created.error_code, "CreateTopics", created.error_message);
    });
  }
}

void PlanTopicChange(const Entry& entry, const LiveTopic& live, Plan& plan) {
  const auto topic = DeclaredTopic(entry, plan.globals());
  const std::string object = ObjectName("topic", topic.name);
  if (live.linked) return plan.Note(object + " is left alone, because a link or a restore owns it");
  const ConfigHolder holder{ManagedTopic(topic.name), ConfigOwner::kTopic, topic.name};
  plan.Claim(holder.object);
  plan.Attempt([&] { PlanConfigs(entry, holder, live.configs, DeclaredConfigs(entry), plan); });
  const std::string replicas =
      std::format("{} has replication_factor {}, not {}", object, live.replicas, topic.replication_factor);
  if (topic.replication_factor > live.replicas)
    entry.Refuse("replication_factor", replicas + "; raise it with `topic add-replicas`");
  // Datacenters, moves and cluster.raise_two_replicas add replicas, so a surplus is no error.
  if (topic.replication_factor == 2 && live.replicas == 3) {
    plan.Note(replicas + "; two replicas would tolerate no failure");
  } else if (topic.replication_factor > 0 && topic.replication_factor < live.replicas) {
    plan.Note(replicas + "; `partitions move` removes replicas");
  }

  if (topic.num_partitions < 0 || topic.num_partitions == live.partitions) return;
  const std::string detail = std::format("partitions {} -> {}", live.partitions, topic.num_partitions);
  if (topic.num_partitions < live.partitions)
    entry.Refuse("partitions", std::format("{}: {}: partitions cannot be removed", object, detail));
  if (!plan.options().add_partitions)
    entry.Refuse("partitions",
                 std::format("{}: {} moves keys to other partitions; --add-partitions allows it", object, detail));
  const auto grow = [&plan, topic, object](bool validate_only) {
    const protocol::CreatePartitionsRequest request{
        {{topic.name, topic.num_partitions, std::nullopt}}, plan.globals().timeout_s * 900, validate_only};
    const auto result = Ask<protocol::CreatePartitionsResponse>(plan.globals(), request).results.at(0);
    CheckKafka(result.error_code, object, result.error_message);
  };
  entry.Blame("partitions", [&grow] { grow(true); });
  plan.Add(Plan::Verb::kChange, object, detail, [grow] { grow(false); });
}

// False also if the client may not read the brokers' configs.
bool DeletionIsDisabled(const Globals& globals) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(ConfigOwner::kBroker), "", std::nullopt});
  return HasConfig(Ask<protocol::DescribeConfigsResponse>(globals, request).results.at(0).configs,
                   "delete.topic.enable", "false");
}

// DeleteTopics has no validate_only.
void CheckTopicDeletions(Plan& plan) {
  const auto is_deleted = [&plan](const std::string& name) { return plan.Deletes(ObjectName("topic", name)); };
  for (const auto& [name, live] : ReadTopics(plan.globals(), is_deleted)) {
    const std::string refusal = "--prune cannot delete " + ObjectName("topic", name);
    plan.Attempt([&] {
      if (live.is_protected) throw Failure(kFailed, refusal + ": it has deletion.protection=true");
      if (!live.may_delete) throw Failure(kFailed, refusal + ": authorization failed: this needs delete on the topic");
      if (DeletionIsDisabled(plan.globals()))
        throw Failure(kFailed, refusal + ": the brokers have delete.topic.enable=false");
    });
  }
}

void PlanTopicDeletion(const std::string& object, const LiveTopic& live, Plan& plan) {
  plan.Add(Plan::Verb::kDelete, object, "with all its records", [&plan, id = live.id] {
    protocol::DeleteTopicsRequest request;
    request.topics.push_back({std::nullopt, id});
    request.timeout_ms = plan.globals().timeout_s * 900;
    const auto result = Ask<protocol::DeleteTopicsResponse>(plan.globals(), request).responses.at(0);
    CheckKafka(result.error_code, "DeleteTopics", result.error_message);
  });
}

void PruneTopics(const std::map<std::string, LiveTopic>& live, Plan& plan) {
  std::set<std::string> pruned;
  std::set<std::string> doubtful;
  for (const auto& [name, topic] : live) {
    if (topic.linked || !plan.Prunes(ManagedTopic(name))) continue;
    pruned.insert(name);
    if (!plan.DoubtAbout(ManagedTopic(name)).empty()) doubtful.insert(name);
  }
  const TopicUses uses = FindUsedTopics(plan.globals(), doubtful);
  for (const std::string& name : pruned) {
    if (uses.contains(name)) {
      plan.NoteSpared(ManagedTopic(name), plan.DoubtAbout(ManagedTopic(name)) + " and " + uses.at(name));
    } else {
      PlanTopicDeletion(ObjectName("topic", name), live.at(name), plan);
    }
  }
}

void PlanTopics(const std::vector<Entry>& entries, Plan& plan) {
  std::vector<Entry> valid;
  plan.ForEach(entries, [&](const Entry& entry) {
    // A faulty entry is declared too, so that its topic does not count as missing from the file.
    if (entry.Has("name")) plan.Declare(ObjectName("topic", entry.String("name")), entry);
    DeclaredTopic(entry, plan.globals());
    valid.push_back(entry);
  });
  const auto live = ReadTopics(plan.globals(), [&plan](const std::string& name) {
    return plan.Declares(ObjectName("topic", name)) || plan.Concerns(ManagedTopic(name));
  });
  std::vector<Entry> missing;
  plan.ForEach(valid, [&](const Entry& entry) {
    if (const auto found = live.find(entry.String("name")); found != live.end()) {
      PlanTopicChange(entry, found->second, plan);
    } else {
      missing.push_back(entry);
    }
  });
  RefuseCollisions(missing, plan);
  for (size_t at = 0; at < missing.size(); at += kResourcesPerRequest)
    PlanCreations(std::span(missing).subspan(at, std::min(kResourcesPerRequest, missing.size() - at)), plan);
  PruneTopics(live, plan);
}

}  // namespace

ManagedObject ManagedTopic(const std::string& name) {
  return {ObjectName("topic", name), metadata::OwnerKey(metadata::kOwnedTopic, name), name};
}

const ObjectKind kTopicKind{"topics", metadata::kOwnedTopic, &ExportTopics, &PlanTopics, &CheckTopicDeletions};

}  // namespace chronik::ctl
