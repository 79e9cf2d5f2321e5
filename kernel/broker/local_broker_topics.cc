// SPDX-License-Identifier: Apache-2.0
// What clients ask of the cluster: topics, partitions, producer ids. Each becomes a command of the metadata group,
// proposed on shard 0 and answered on the shard that asked.
#include <algorithm>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/base/log.h"
#include "kernel/broker/local_broker.h"
#include "kernel/metadata/apply.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/planner/config_plan.h"
#include "kernel/planner/topic_plan.h"

namespace chronik::broker {
namespace {

constexpr int32_t kProducerIdBlock = 1000;  // as Kafka's brokers take them
constexpr std::chrono::seconds kProducerIdTimeout{15};

// What would come of the command; for requests that are to be validated only.
std::optional<Error> WhyNot(const metadata::MetadataImage& image, const metadata::Command& command) {
  const auto applied = metadata::Apply(image, command);
  return applied.ok() ? std::nullopt : std::optional<Error>(applied.error());
}

// Whether a topic may be refused only as this node has not heard yet what was done through another.
bool MayBeOutdated(ErrorCode refusal) {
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

}  // namespace

void LocalBroker::CreateTopics(ShardId here, std::vector<model::NewTopic> topics, bool validate_only,
                               std::chrono::milliseconds timeout,
                               Callback<std::vector<model::CreateTopicOutcome>> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  home().executor.Post(
      [this, topics = std::move(topics), validate_only, timeout, answer = std::move(answer)]() mutable {
        if (topics.empty()) return answer({});
        if (const Status allowed = planner::CheckPartitionsOfRequest(PartitionsOf(topics, settings_)); !allowed.ok()) {
          model::CreateTopicOutcome refused;
          refused.error = allowed.error();
          return answer(std::vector<model::CreateTopicOutcome>(topics.size(), refused));
        }
        auto gather = std::make_shared<Gather<model::CreateTopicOutcome>>(topics.size(), std::move(answer));
        for (size_t i = 0; i < topics.size(); ++i) {
          CreateTopic(topics[i], validate_only, timeout,
                      [gather, i](model::CreateTopicOutcome outcome) { gather->Put(i, std::move(outcome)); });
        }
      });
}

void LocalBroker::CreateTopic(const model::NewTopic& topic, bool validate_only, std::chrono::milliseconds timeout,
                              Callback<model::CreateTopicOutcome> done) {
  const auto plan = [this, topic]() -> Result<metadata::CreateTopic> {
    if (!metadata_) return Error{ErrorCode::kShuttingDown, "the broker is shutting down"};
    const metadata::MetadataImage& image = *metadata_->image();
    groups_planned_ = std::max(groups_planned_, image.next_group_id().value);
    auto command = planner::PlanTopic(image, Alive(), settings_, topic, environment_.random_id(), groups_planned_);
    if (command.ok()) CHRONIK_RETURN_IF_ERROR(CheckMessageBytes(command->configs));
    // Groups and transactions must work on a full node, too.
    if (command.ok() && !metadata::IsInternalTopic(topic.name))
      CHRONIK_RETURN_IF_ERROR(replica_limit_.Check(image, command->partitions));
    return command;
  };
  auto command = plan();
  if (command.ok() || !MayBeOutdated(command.error().code))
    return CreatePlanned(command, validate_only, timeout, std::move(done));
  CatchUpWithMetadata([this, plan, validate_only, timeout, done = std::move(done)](const Status&) mutable {
    CreatePlanned(plan(), validate_only, timeout, std::move(done));
  });
}

metadata::TopicSettings LocalBroker::SettingsOf(const metadata::Topic& topic) const {
  metadata::TopicSettings defaults;
  defaults.retention_ms = settings_.retention_ms;
  defaults.retention_bytes = settings_.retention_bytes;
  defaults.max_message_bytes = static_cast<int32_t>(settings_.message_max_bytes);
  defaults.min_insync_replicas = settings_.min_insync_replicas;
  metadata::TopicSettings settings = metadata::SettingsOf(topic.configs, defaults);
  settings.max_message_bytes = static_cast<int32_t>(std::min<size_t>(settings.max_message_bytes, EntryBytesMax()));
  return settings;
}

// Never more than there are, else acks=all were refused for ever; nor than there were, until a move is done.
int32_t LocalBroker::MinInSync(const metadata::Partition& partition, const metadata::TopicSettings& settings) {
  size_t replicas = partition.replicas.size();
  if (partition.moving()) replicas = std::min(replicas, partition.previous.size());
  return std::min(settings.min_insync_replicas, static_cast<int32_t>(replicas));
}

// Internal topics are exempt: their coordinators shorten their logs themselves.
void LocalBroker::WarnIfNeverCompacted(const metadata::Topic& topic) const {
  if (environment_.store->can_rewrite() || metadata::IsInternalTopic(topic.name) || !SettingsOf(topic).compact) return;
  CHRONIK_LOG(kWarn) << "topic '" << topic.name << "' has cleanup.policy=compact, but the log store cannot rewrite "
                     << "entries: this node never compacts it. Use a store that can, such as log_wal";
}

// Of configs that are set now: what is there already is cut in SettingsOf.
Status LocalBroker::CheckMessageBytes(const metadata::ConfigMap& configs) const {
  const auto wanted = static_cast<size_t>(metadata::SettingsOf(configs, {.max_message_bytes = 0}).max_message_bytes);
  if (wanted <= EntryBytesMax()) return {};
  return Error{ErrorCode::kInvalidConfig, "max.message.bytes can be at most " + std::to_string(EntryBytesMax()) +
                                              ": the log store allows no more"};
}

void LocalBroker::CreatePlanned(const Result<metadata::CreateTopic>& command, bool validate_only,
                                std::chrono::milliseconds timeout, Callback<model::CreateTopicOutcome> done) {
  model::CreateTopicOutcome outcome;
  if (!command.ok()) {
    outcome.error = command.error();
    return done(std::move(outcome));
  }
  outcome.partition_count = static_cast<int32_t>(command->partitions.size());
  outcome.replication_factor = static_cast<int16_t>(command->partitions.front().replicas.size());
  if (validate_only) {
    outcome.error = WhyNot(*metadata_->image(), *command);
    return done(std::move(outcome));
  }
  groups_planned_ += command->partitions.size();
  replica_limit_.OnProposed(command->partitions);
  ProposeMetadata(*command, timeout,
                  [this, id = command->id, added = command->partitions, outcome, timeout,
                   done = std::move(done)](Result<metadata::Effect> effect) mutable {
                    replica_limit_.OnDecided(added);
                    if (!effect.ok()) {
                      outcome.error = effect.error();
                      return done(std::move(outcome));
                    }
                    outcome.id = id;
                    std::set<GroupId> groups;
                    for (const metadata::Partition& p : std::get<metadata::TopicCreated>(*effect).topic->partitions)
                      groups.insert(p.group);
                    WaitReady(std::move(groups), timeout, [outcome, done = std::move(done)](Status status) mutable {
                      outcome.error = ErrorOf(status);
                      done(std::move(outcome));
                    });
                  });
}

void LocalBroker::DeleteTopics(ShardId here, std::vector<TopicId> topics, std::chrono::milliseconds timeout,
                               Callback<std::vector<std::optional<Error>>> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  home().executor.Post([this, topics = std::move(topics), timeout, answer = std::move(answer)]() mutable {
    if (topics.empty()) return answer({});
    auto gather = std::make_shared<Gather<std::optional<Error>>>(topics.size(), std::move(answer));
    for (size_t i = 0; i < topics.size(); ++i) {
      ProposeMetadata(metadata::DeleteTopic{topics[i]}, timeout, [gather, i](Result<metadata::Effect> effect) {
        gather->Put(i, effect.ok() ? std::nullopt : std::optional<Error>(effect.error()));
      });
    }
  });
}

// On shard 0, once it knows what was done through other nodes before.
template <class Item, class Change>
void LocalBroker::ChangeEach(ShardId here, std::vector<Item> items, Callback<std::vector<std::optional<Error>>> done,
                             Change change) {
  CatchUpWithMetadata(home().id, [answer = AnswerOn(shard(here).executor, std::move(done)), items = std::move(items),
                                  change = std::move(change)](const Status& known) mutable {
    if (!known.ok()) return answer(std::vector<std::optional<Error>>(items.size(), known.error()));
    if (items.empty()) return answer({});
    auto gather = std::make_shared<Gather<std::optional<Error>>>(items.size(), std::move(answer));
    for (size_t i = 0; i < items.size(); ++i)
      change(items[i], [gather, i](std::optional<Error> outcome) { gather->Put(i, std::move(outcome)); });
  });
}

void LocalBroker::CreatePartitions(ShardId here, std::vector<model::NewPartitions> topics, bool validate_only,
                                   std::chrono::milliseconds timeout,
                                   Callback<std::vector<std::optional<Error>>> done) {
  const Status allowed = planner::CheckPartitionsOfRequest(PartitionsAddedBy(topics, *shard(here).image));
  ChangeEach(
      here, std::move(topics), std::move(done),
      [this, allowed, validate_only, timeout](const model::NewPartitions& request, Callback<std::optional<Error>> one) {
        if (!allowed.ok()) return one(allowed.error());
        AddPartitions(request, validate_only, timeout, std::move(one));
      });
}

void LocalBroker::AddPartitions(const model::NewPartitions& request, bool validate_only,
                                std::chrono::milliseconds timeout, Callback<std::optional<Error>> done) {
  if (!metadata_) return done(Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
  if (metadata::IsInternalTopic(request.topic))  // their number says where a group is
    return done(Error{ErrorCode::kInvalidTopicName, "'" + request.topic + "' is an internal topic"});
  auto command = planner::PlanPartitions(*metadata_->image(), Alive(), request);
  if (!command.ok()) return done(command.error());
  if (const Status fits = replica_limit_.Check(*metadata_->image(), command->partitions); !fits.ok())
    return done(fits.error());
  if (validate_only) return done(WhyNot(*metadata_->image(), *command));
  replica_limit_.OnProposed(command->partitions);
  ProposeMetadata(*command, timeout,
                  [this, timeout, partitions = command->partitions,
                   done = std::move(done)](Result<metadata::Effect> effect) mutable {
                    replica_limit_.OnDecided(partitions);
                    if (!effect.ok()) return done(effect.error());
                    const auto& added = std::get<metadata::PartitionsAdded>(*effect);
                    std::set<GroupId> groups;
                    for (auto i = static_cast<size_t>(added.first.value); i < added.topic->partitions.size(); ++i)
                      groups.insert(added.topic->partitions[i].group);
                    WaitReady(std::move(groups), timeout,
                              [done = std::move(done)](Status status) mutable { done(ErrorOf(status)); });
                  });
}

void LocalBroker::ChangeTopicConfigs(ShardId here, std::vector<model::TopicConfigChange> changes, bool validate_only,
                                     std::chrono::milliseconds timeout,
                                     Callback<std::vector<std::optional<Error>>> done) {
  ChangeEach(
      here, std::move(changes), std::move(done),
      [this, validate_only, timeout](const model::TopicConfigChange& change, Callback<std::optional<Error>> one) {
        ChangeConfigs(change, validate_only, timeout, std::move(one));
      });
}

void LocalBroker::ChangeConfigs(const model::TopicConfigChange& change, bool validate_only,
                                std::chrono::milliseconds timeout, Callback<std::optional<Error>> done) {
  if (!metadata_) return done(Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
  auto command = planner::PlanConfigs(*metadata_->image(), change);
  if (!command.ok()) return done(command.error());
  if (const Status bytes = CheckMessageBytes(command->set); !bytes.ok()) return done(bytes.error());
  if (validate_only) return done(WhyNot(*metadata_->image(), *command));
  ProposeMetadata(*command, timeout, [done = std::move(done)](const Result<metadata::Effect>& effect) mutable {
    done(effect.ok() ? std::nullopt : std::optional<Error>(effect.error()));
  });
}

void LocalBroker::AllocateProducerId(ShardId here, Callback<Result<model::NewProducerId>> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  home().executor.Post([this, answer = std::move(answer)]() mutable {
    if (!metadata_) return answer(Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
    producer_id_waiters_.push_back(std::move(answer));
    GiveProducerIds();
  });
}

// Ids come in committed blocks, so that none is ever given twice; what is left of a block at a restart is skipped.
void LocalBroker::GiveProducerIds() {
  while (!producer_id_waiters_.empty() && next_producer_id_ < producer_ids_end_) {
    auto waiter = std::move(producer_id_waiters_.back());
    producer_id_waiters_.pop_back();
    waiter(model::NewProducerId{std::exchange(next_producer_id_, next_producer_id_ + 1), 0});
  }
  if (producer_id_waiters_.empty() || allocating_producer_ids_) return;
  allocating_producer_ids_ = true;
  ProposeMetadata(metadata::AllocateProducerIds{settings_.node_id, kProducerIdBlock}, kProducerIdTimeout,
                  [this](Result<metadata::Effect> effect) {
                    allocating_producer_ids_ = false;
                    if (!effect.ok()) {
                      for (auto& waiter : std::exchange(producer_id_waiters_, {})) waiter(effect.error());
                      return;
                    }
                    const auto& block = std::get<metadata::ProducerIdsAllocated>(*effect);
                    next_producer_id_ = block.first;
                    producer_ids_end_ = block.first + block.count;
                    GiveProducerIds();
                  });
}

}  // namespace chronik::broker
