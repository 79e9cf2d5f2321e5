// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/topics/topic_service.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/base/size_text.h"
#include "kernel/groups/state_memory.h"
#include "kernel/metadata/retention_guard.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/planner/config_plan.h"
#include "kernel/planner/replication_factor.h"
#include "kernel/planner/topic_plan.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kInternalTopicTimeout{15};
constexpr int32_t kInternalSegmentBytes = 100 << 20;  // as in Kafka

// These refusals may only mean that this node has not yet applied what was done through another.
bool MayBeOutdated(const Error& error) {
  const ErrorCode refusal = error.code;
  if (refusal == ErrorCode::kInvalidConfig) return error.message.starts_with("storage.class");
  return refusal == ErrorCode::kTopicExists || refusal == ErrorCode::kInvalidReplicationFactor ||
         refusal == ErrorCode::kInvalidReplicaAssignment;
}

// Counts that are invalid for a single topic are left to that topic's own error.
int64_t PartitionsOf(const std::vector<model::NewTopic>& topics, const model::Settings& settings) {
  int64_t partitions = 0;
  for (const model::NewTopic& topic : topics) {
    int64_t count = topic.partition_count == -1 ? settings.default_partitions : topic.partition_count;
    if (!topic.assignment.empty()) count = static_cast<int64_t>(topic.assignment.size());
    if (count > 0 && count <= planner::kPartitionsPerTopicMax) partitions += count;
  }
  return partitions;
}

int64_t PartitionsAddedBy(const std::vector<model::NewPartitions>& requests, const metadata::MetadataImage& image) {
  int64_t partitions = 0;
  for (const model::NewPartitions& request : requests) {
    const metadata::TopicPtr topic = image.FindTopic(request.topic);
    if (!topic || request.count > planner::kPartitionsPerTopicMax) continue;
    partitions += std::max<int64_t>(0, request.count - static_cast<int64_t>(topic->partitions.size()));
  }
  return partitions;
}

// The datacenters have changed between planning a command and applying it, and a new plan would be accepted.
template <class Plan>
bool PlanWasOutdated(const Error& error, const metadata::MetadataImage& image, Plan plan) {
  if (error.code != ErrorCode::kInvalidReplicaAssignment || !image.stretched()) return false;
  const auto command = plan();
  return command.ok() && metadata::Apply(image, *command).ok();
}

TopicShape ShapeOfNew(const metadata::CreateTopic& command) {
  return WithPartitions({.name = command.name, .configs = command.configs}, command.partitions);
}

}  // namespace

void TopicService::CreateTopics(const std::vector<model::NewTopic>& topics, bool validate_only, Duration timeout,
                                Callback<std::vector<model::CreateTopicOutcome>> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (const Status allowed = planner::CheckPartitionsOfRequest(PartitionsOf(topics, context_.settings));
      !allowed.ok()) {
    model::CreateTopicOutcome refused;
    refused.error = allowed.error();
    return done(std::vector(topics.size(), refused));
  }
  auto create = [=, this, done = std::move(done)](const Status& current) mutable {
    if (!current.ok()) return done(std::vector(topics.size(), model::CreateTopicOutcome{current.error(), {}}));
    // The topics of one request count towards a sum together, also if they are only validated.
    const auto validated = std::make_shared<std::vector<std::pair<std::string, size_t>>>();
    done = [this, validated, answer = std::move(done)](std::vector<model::CreateTopicOutcome> outcomes) mutable {
      for (const auto& [name, partitions] : *validated) context_.topic_rules.OnDecided(name, partitions);
      answer(std::move(outcomes));
    };
    GatherAll(topics.size(), std::move(done), [&](size_t i, auto slot) {
      CreateTopic(topics[i], validate_only, timeout,
                  [this, validate_only, validated, name = topics[i].name,
                   slot = std::move(slot)](model::CreateTopicOutcome outcome) mutable {
                    if (validate_only && !outcome.error)
                      context_.topic_rules.OnProposed(name,
                                                      validated->emplace_back(name, outcome.partition_count).second);
                    slot(std::move(outcome));
                  });
    });
  };
  // Catching up writes to the metadata log, which a client that keeps asking for a forbidden topic must not cause.
  const auto is_forbidden_anyway = [this](const model::NewTopic& topic) {
    const auto command = Plan(topic);
    if (!command.ok()) return !MayBeOutdated(command.error());
    return !context_.topic_rules
                .Check(*metadata::MetadataImage::Empty(), topic.principal, nullptr, ShapeOfNew(*command), true)
                .ok();
  };
  const bool catches_up = context_.topic_rules.read_other_topics() && !std::ranges::all_of(topics, is_forbidden_anyway);
  catches_up ? metadata_.CatchUp(std::move(create)) : create({});
}

void TopicService::CreateTopic(const model::NewTopic& topic, bool validate_only, Duration timeout,
                               Callback<model::CreateTopicOutcome> done) {
  done = [=, this, answer = std::move(done)](model::CreateTopicOutcome outcome) mutable {
    if (!outcome.error || !PlanWasOutdated(*outcome.error, *metadata_.image(), [&] { return Plan(topic); }))
      return answer(std::move(outcome));
    CreateTopic(topic, validate_only, timeout, std::move(answer));
  };
  const auto command = Plan(topic);
  if (command.ok() || !MayBeOutdated(command.error()))
    return CreatePlanned(command, topic.principal, validate_only, timeout, std::move(done));
  metadata_.CatchUp([this, topic, validate_only, timeout, done = std::move(done)](const Status& caught_up) mutable {
    auto planned = Plan(topic);
    // A node that cannot catch up may have missed the topic's deletion.
    if (!caught_up.ok() && !planned.ok() && planned.error().code == ErrorCode::kTopicExists)
      planned = caught_up.error();
    CreatePlanned(planned, topic.principal, validate_only, timeout, std::move(done));
  });
}

Result<metadata::CreateTopic> TopicService::Plan(const model::NewTopic& topic) {
  if (!context_.serving()) return ShuttingDown();
  const metadata::MetadataImage& image = *metadata_.image();
  groups_planned_ = std::max(groups_planned_, image.next_group_id().value);
  auto command = planner::PlanTopic(image, nodes_.ConditionForCreation(), context_.settings, topic,
                                    context_.environment.random_id(), groups_planned_);
  if (!command.ok()) return command;
  CHRONIK_RETURN_IF_ERROR(CheckMessageBytes(command->configs));
  // Groups and transactions must work on a full node, too.
  if (!metadata::IsInternalTopic(topic.name)) CHRONIK_RETURN_IF_ERROR(CheckRoom(command->partitions));
  return command;
}

void TopicService::CreatePlanned(const Result<metadata::CreateTopic>& command, const std::string& principal,
                                 bool validate_only, Duration timeout, Callback<model::CreateTopicOutcome> done) {
  model::CreateTopicOutcome outcome;
  outcome.error = ErrorOf(command);
  if (outcome.error) return done(std::move(outcome));
  const TopicShape shape = ShapeOfNew(*command);
  outcome.error = ErrorOf(context_.topic_rules.Check(*metadata_.image(), principal, nullptr, shape, validate_only));
  if (outcome.error) return done(std::move(outcome));
  outcome.partition_count = static_cast<int32_t>(command->partitions.size());
  outcome.replication_factor = static_cast<int16_t>(command->partitions.front().replicas.size());
  if (validate_only) {
    outcome.error = ErrorOf(metadata::Apply(*metadata_.image(), *command));
    return done(std::move(outcome));
  }
  groups_planned_ += command->partitions.size();
  context_.topic_rules.OnProposed(shape.name, shape.partitions);
  replica_limit_.OnProposed(command->partitions);
  metadata_.Propose(*command, timeout,
                    [this, name = shape.name, added = command->partitions, outcome, timeout,
                     done = std::move(done)](const Result<metadata::Effect>& effect) mutable {
                      replica_limit_.OnDecided(added);
                      context_.topic_rules.OnDecided(name, added.size());
                      outcome.error = ErrorOf(effect);
                      if (outcome.error) return done(std::move(outcome));
                      const metadata::Topic& topic = *std::get<metadata::TopicCreated>(*effect).topic;
                      outcome.id = topic.id;
                      AwaitLeaders(topic, PartitionId(0), timeout,
                                   [outcome, done = std::move(done)](std::optional<Error> error) mutable {
                                     outcome.error = std::move(error);
                                     done(std::move(outcome));
                                   });
                    });
}

void TopicService::AwaitLeaders(const metadata::Topic& topic, PartitionId first, Duration timeout, ErrorCallback done) {
  std::set<GroupId> groups;
  for (auto i = static_cast<size_t>(first.value); i < topic.partitions.size(); ++i)
    groups.insert(topic.partitions[i].group);
  leaders_.AwaitReady(std::move(groups), timeout, ToError<void>(std::move(done)));
}

// Coordinators are spread over all nodes, so the groups of this node stand for those of the others.
Status TopicService::CheckRoom(std::span<const metadata::PartitionAssignment> added) {
  CHRONIK_RETURN_IF_ERROR(replica_limit_.Check(*metadata_.image(), added));
  size_t here = 0;
  for (const auto& partition : added)
    here += static_cast<size_t>(std::ranges::count(partition.replicas, context_.self()));
  if (groups::LeavesRoomForReplicas(context_.settings.groups, here)) return {};
  return Error{
      ErrorCode::kPolicyViolation,
      std::format("groups take {} on this node, which leaves no memory for {} more replicas (broker.memory_budget)",
                  SizeText(*context_.settings.groups.total_bytes), here)};
}

// Applies to new values only. A stored value beyond the limit is capped by TopicDefaults.
Status TopicService::CheckMessageBytes(const metadata::ConfigMap& configs) const {
  const size_t limit = context_.topic_defaults.entry_bytes_max;
  const auto wanted = static_cast<size_t>(metadata::SettingsOf(configs, {.max_message_bytes = 0}).max_message_bytes);
  if (wanted <= limit) return {};
  return Error{ErrorCode::kInvalidConfig,
               std::format("max.message.bytes can be at most {}: the log store allows no more", limit)};
}

void TopicService::DeleteTopics(const std::vector<model::TopicDeletion>& topics, Duration timeout,
                                Callback<model::Errors> done) {
  GatherAll(topics.size(), std::move(done), [&](size_t i, ErrorCallback slot) {
    if (const metadata::TopicPtr topic = metadata_.image()->FindTopic(topics[i].id)) {
      const Status allowed =
          context_.topic_rules.Check(*metadata_.image(), topics[i].principal, topic.get(), std::nullopt);
      if (!allowed.ok()) return slot(allowed.error());
    }
    if (deleter_) return deleter_(topics[i].id, timeout, ToError<metadata::Effect>(std::move(slot)));
    metadata_.Propose(metadata::DeleteTopic{topics[i].id}, timeout, ToError<metadata::Effect>(std::move(slot)));
  });
}

// Changes are planned against the current state of a topic, which another node may have just changed.
template <class Item, class Change>
void TopicService::ForEachAfterCatchUp(std::vector<Item> items, Callback<model::Errors> done, Change change) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (items.empty()) return done({});
  metadata_.CatchUp([items = std::move(items), done = std::move(done), change](const Status& caught_up) mutable {
    if (!caught_up.ok()) return done(model::Errors(items.size(), caught_up.error()));
    GatherAll(items.size(), std::move(done), [&](size_t i, ErrorCallback slot) { change(items[i], std::move(slot)); });
  });
}

void TopicService::CreatePartitions(std::vector<model::NewPartitions> topics, bool validate_only, Duration timeout,
                                    Callback<model::Errors> done) {
  const Status allowed = planner::CheckPartitionsOfRequest(PartitionsAddedBy(topics, *metadata_.image()));
  if (!allowed.ok()) return done(model::Errors(topics.size(), allowed.error()));
  ForEachAfterCatchUp(std::move(topics), std::move(done),
                      [this, validate_only, timeout](const auto& request, auto slot) {
                        AddPartitions(request, validate_only, timeout, std::move(slot));
                      });
}

void TopicService::AddPartitions(const model::NewPartitions& request, bool validate_only, Duration timeout,
                                 ErrorCallback done) {
  // The number of partitions of an internal topic decides which coordinator a group belongs to.
  if (metadata::IsInternalTopic(request.topic))
    return done(Error{ErrorCode::kInvalidTopicName, "'" + request.topic + "' is an internal topic"});
  const metadata::MetadataImage& image = *metadata_.image();
  const auto command =
      planner::PlanPartitions(image, nodes_.ConditionForCreation(), context_.settings.balancer, request);
  if (!command.ok()) return done(command.error());
  if (const Status fits = CheckRoom(command->partitions); !fits.ok()) return done(fits.error());
  const metadata::TopicPtr before = image.FindTopic(request.topic);
  const Status allowed = context_.topic_rules.Check(
      image, request.principal, before.get(), WithPartitions(ShapeOf(*before), command->partitions), validate_only);
  if (!allowed.ok()) return done(allowed.error());
  if (validate_only) return done(ErrorOf(metadata::Apply(image, *command)));
  context_.topic_rules.OnProposed(request.topic, command->partitions.size());
  replica_limit_.OnProposed(command->partitions);
  metadata_.Propose(*command, timeout,
                    [this, request, timeout, partitions = command->partitions,
                     done = std::move(done)](const Result<metadata::Effect>& effect) mutable {
                      replica_limit_.OnDecided(partitions);
                      context_.topic_rules.OnDecided(request.topic, partitions.size());
                      // Another request has added partitions since this one was planned, but perhaps too few.
                      const metadata::TopicPtr topic = metadata_.image()->FindTopic(request.topic);
                      if (!effect.ok() && effect.error().code == ErrorCode::kInvalidPartitionCount &&
                          (!topic || std::ssize(topic->partitions) != partitions.front().partition.value))
                        return AddPartitions(request, false, timeout, std::move(done));
                      const auto plan = [&] {
                        return planner::PlanPartitions(*metadata_.image(), nodes_.ConditionForCreation(),
                                                       context_.settings.balancer, request);
                      };
                      if (!effect.ok() && PlanWasOutdated(effect.error(), *metadata_.image(), plan))
                        return AddPartitions(request, false, timeout, std::move(done));
                      if (!effect.ok()) return done(effect.error());
                      const auto& added = std::get<metadata::PartitionsAdded>(*effect);
                      AwaitLeaders(*added.topic, added.first, timeout, std::move(done));
                    });
}

void TopicService::ChangeConfigs(std::vector<model::TopicConfigChange> changes, bool validate_only, Duration timeout,
                                 Callback<model::Errors> done) {
  ForEachAfterCatchUp(std::move(changes), std::move(done),
                      [this, validate_only, timeout](const auto& change, auto slot) {
                        ChangeConfig(change, validate_only, timeout, std::move(slot));
                      });
}

void TopicService::ChangeConfig(const model::TopicConfigChange& change, bool validate_only, Duration timeout,
                                ErrorCallback done) {
  auto command = planner::PlanConfigs(*metadata_.image(), change, context_.settings.archive.enabled);
  if (!command.ok()) return done(command.error());
  if (const Status bytes = CheckMessageBytes(command->set); !bytes.ok()) return done(bytes.error());
  const metadata::TopicPtr topic = metadata_.image()->FindTopic(command->id);
  const metadata::TopicSettings defaults = context_.topic_defaults.For({}, *metadata_.image());
  if (const Status kept = metadata::CheckKeepsRecords(*topic, *command, defaults); !kept.ok())
    return done(kept.error());
  TopicShape after = ShapeOf(*topic);
  after.configs = metadata::ChangedConfigs(topic->configs, *command);
  const Status allowed =
      context_.topic_rules.Check(*metadata_.image(), change.principal, topic.get(), after, validate_only);
  if (!allowed.ok()) return done(allowed.error());
  metadata::AddGuardChanges(*topic, defaults, *command);
  if (validate_only) return done(ErrorOf(metadata::Apply(*metadata_.image(), *command)));
  metadata_.Propose(*command, timeout, ToError<metadata::Effect>(std::move(done)));
}

// The replication factor counts the metadata's voters too, so that a new cluster waits for its founders to register.
// min.insync.replicas is 1 because a commit needs a majority anyway.
void TopicService::EnsureInternalTopic(const std::string& name, int32_t partitions, Callback<Status> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  const metadata::MetadataImage& image = *metadata_.image();
  std::vector<Callback<Status>>& waiters = internal_topic_waiters_[name];
  if (waiters.empty() && image.FindTopic(name)) return done({});
  waiters.push_back(std::move(done));
  if (waiters.size() > 1) return;
  size_t brokers = 0;
  for (const metadata::Broker& broker : image.Brokers()) brokers += broker.leaving ? 0 : 1;
  const size_t replicas = std::min(planner::kInternalTopicReplicas, std::max(brokers, image.metadata_voters().size()));
  const size_t message_bytes =
      std::min<size_t>(context_.settings.request_max_bytes, context_.topic_defaults.entry_bytes_max);
  const model::NewTopic topic{name,
                              partitions,
                              static_cast<int16_t>(replicas),
                              {},
                              {{"cleanup.policy", "compact"},
                               {"segment.bytes", std::to_string(kInternalSegmentBytes)},
                               {"max.message.bytes", std::to_string(message_bytes)},
                               {"message.timestamp.type", "CreateTime"},
                               {"min.insync.replicas", "1"}}};
  CreateTopic(topic, false, kInternalTopicTimeout, [&waiters](const model::CreateTopicOutcome& outcome) {
    const bool exists = !outcome.error || outcome.error->code == ErrorCode::kTopicExists;
    for (auto& waiter : std::exchange(waiters, {})) waiter(exists ? Status() : Status(*outcome.error));
  });
}

}  // namespace chronik::controller
