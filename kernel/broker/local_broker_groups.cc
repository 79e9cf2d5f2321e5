// SPDX-License-Identifier: Apache-2.0
// Consumer groups: `__consumer_offsets`, and the way of a request to the coordinator of its group.
#include <algorithm>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/gather.h"
#include "kernel/broker/local_broker.h"
#include "kernel/coordinator/group_host.h"

namespace chronik::broker {
namespace {

constexpr std::chrono::seconds kCreateTimeout{15};
constexpr std::chrono::seconds kConfirmTimeout{10};
constexpr size_t kOffsetsReplicas = 3;
constexpr int32_t kCoordinatorSegmentBytes = 100 << 20;  // as Kafka's; a coordinator renews its log earlier

// What one coordinator said, or does not say as it leads nothing.
void AddTo(const groups::Response& response, groups::ListGroupsReply* all) {
  const auto& reply = std::get<groups::ListGroupsReply>(response);
  if (reply.error == groups::GroupError::kNotCoordinator) return;
  if (reply.error != groups::GroupError::kNone) all->error = reply.error;
  all->groups.insert(all->groups.end(), reply.groups.begin(), reply.groups.end());
}

}  // namespace

std::optional<model::PartitionRef> LocalBroker::CoordinatorOf(ShardId here, const std::string& group) const {
  return CoordinatingPartition(here, coordinator::kOffsetsTopic, group);
}

std::optional<model::PartitionRef> LocalBroker::CoordinatingPartition(ShardId here, const char* name,
                                                                      const std::string& key) const {
  const metadata::ImagePtr& known = shard(here).image;
  const metadata::TopicPtr topic = known ? known->FindTopic(name) : nullptr;
  if (!topic) return std::nullopt;
  const PartitionId partition = coordinator::OffsetsPartition(key, topic->partitions.size());
  return model::PartitionRef{topic->id, partition, topic->partitions[static_cast<size_t>(partition.value)].group};
}

void LocalBroker::AskGroup(ShardId here, const std::string& group, groups::Request request,
                           Callback<groups::Response> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  const auto coordinator = CoordinatorOf(here, group);
  if (!coordinator) return answer(groups::Refused(request, groups::GroupError::kNotCoordinator));
  partition::ShardState& target = map_.of(coordinator->group);
  target.executor.Post(
      [this, &target, id = coordinator->group, request = std::move(request), answer = std::move(answer)]() mutable {
        const auto host = On(target).group_hosts.find(id);
        if (host == On(target).group_hosts.end())
          return answer(groups::Refused(request, groups::GroupError::kNotCoordinator));
        host->second->Ask(request, std::move(answer));
      });
}

void LocalBroker::ListGroups(ShardId here, groups::ListGroups request, Callback<groups::ListGroupsReply> done) {
  auto all = std::make_shared<Gather<std::vector<groups::Response>>>(
      shards_.size(), [done = std::move(done)](const std::vector<std::vector<groups::Response>>& shards) mutable {
        groups::ListGroupsReply reply;
        for (const auto& responses : shards) {
          for (const groups::Response& response : responses) AddTo(response, &reply);
        }
        done(std::move(reply));
      });
  Executor& asking = shard(here).executor;
  for (size_t i = 0; i < shards_.size(); ++i) {
    shards_[i]->executor.Post([this, &state = *shards_[i], &asking, request, all, i] {
      const auto answer = [&asking, all, i](std::vector<groups::Response> responses) {
        asking.Post([all, i, responses = std::move(responses)]() mutable { all->Put(i, std::move(responses)); });
      };
      if (On(state).group_hosts.empty()) return answer({});
      auto gather = std::make_shared<Gather<groups::Response>>(On(state).group_hosts.size(), answer);
      size_t next = 0;
      for (const auto& [group, host] : On(state).group_hosts)
        host->Ask(request, [gather, k = next++](groups::Response response) { gather->Put(k, std::move(response)); });
    });
  }
}

void LocalBroker::PrepareGroups(ShardId here, Callback<Status> done) {
  PrepareCoordinators(here, coordinator::kOffsetsTopic, settings_.offsets_topic_partitions, offsets_topic_waiters_,
                      std::move(done));
}

// `waiters` are those for this topic.
void LocalBroker::PrepareCoordinators(ShardId here, const char* topic, int32_t partitions,
                                      std::vector<Callback<Status>>& waiters, Callback<Status> done) {
  auto answer = AnswerOn(shard(here).executor, std::move(done));
  home().executor.Post([this, topic, partitions, &waiters, answer = std::move(answer)]() mutable {
    if (!metadata_) return answer(Error{ErrorCode::kShuttingDown, "the broker is shutting down"});
    if (metadata_->image()->FindTopic(topic)) return answer({});
    waiters.push_back(std::move(answer));
    if (waiters.size() == 1) CreateCoordinatorsTopic(topic, partitions, waiters);
  });
}

// Compacted, as only the newest record of a key counts. Neither age nor size removes anything. min.insync.replicas 1: a
// majority has it all the same. While the cluster is founded it waits for as many brokers as will vote.
void LocalBroker::CreateCoordinatorsTopic(const char* name, int32_t partitions,
                                          std::vector<Callback<Status>>& waiters) {
  const metadata::MetadataImage& image = *metadata_->image();
  size_t brokers = 0;
  for (const metadata::Broker& broker : image.Brokers()) brokers += broker.leaving ? 0 : 1;
  model::NewTopic topic;
  topic.name = name;
  topic.partition_count = partitions;
  topic.replication_factor =
      static_cast<int16_t>(std::min(kOffsetsReplicas, std::max(brokers, image.metadata_voters().size())));
  topic.configs = {
      {"cleanup.policy", "compact"},
      {"segment.bytes", std::to_string(kCoordinatorSegmentBytes)},
      {"max.message.bytes", std::to_string(std::min<size_t>(settings_.request_max_bytes, EntryBytesMax()))},
      {"message.timestamp.type", "CreateTime"},
      {"min.insync.replicas", "1"}};
  CreateTopic(topic, false, kCreateTimeout, [&waiters](const model::CreateTopicOutcome& outcome) {
    const bool is_there = !outcome.error || outcome.error->code == ErrorCode::kTopicExists;
    for (auto& waiter : std::exchange(waiters, {})) waiter(is_there ? Status() : Status(*outcome.error));
  });
}

void LocalBroker::ForgetOffsetsOf(const metadata::Topic& topic) {
  for (const auto& s : shards_) {
    s->executor.Post([this, &state = *s, name = topic.name, id = topic.id] {
      for (const auto& [group, host] : On(state).group_hosts) host->TopicDeleted(name, id);
    });
  }
}

// As when a node joins: who sees its own registration applied knows all that was committed before it asked.
void LocalBroker::CatchUpWithMetadata(Callback<Status> done) {
  if (metadata_ && !clustered()) return done({});  // nobody else decides anything
  ProposeMetadata(SelfRegistration(), kConfirmTimeout,
                  [done = std::move(done)](const Result<metadata::Effect>& effect) mutable {
                    done(effect.ok() ? Status() : Status(effect.error()));
                  });
}

coordinator::ConfirmMetadata LocalBroker::MetadataConfirmerFor(partition::ShardState& target) {
  return [this, &target](Callback<Status> done) {
    home().executor.Post([this, answer = AnswerOn(target.executor, std::move(done))]() mutable {
      CatchUpWithMetadata(std::move(answer));
    });
  };
}

void LocalBroker::StopGroupHost(partition::ShardState& target, GroupId group) {
  if (const auto host = On(target).group_hosts.find(group); host != On(target).group_hosts.end()) {
    host->second->Stop();
    On(target).group_hosts.erase(host);
  }
  if (const auto host = On(target).txn_hosts.find(group); host != On(target).txn_hosts.end()) {
    host->second->Stop();
    On(target).txn_hosts.erase(host);
  }
}

}  // namespace chronik::broker
