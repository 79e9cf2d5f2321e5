// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/rule_client.h"

#include <memory>
#include <utility>

#include "features/telemetry/pure/subscriptions.h"
#include "kernel/base/gather.h"
#include "kernel/records/builder.h"

namespace chronik::sim::swarm {

void RuleClient::Create() {
  const model::NewTopic topic{kRuledTopic,    1, -1, {}, {{"retention.ms", "-1"}, {"validator", "moody"}}, {},
                              "User:operator"};
  client_.Await("the topic with a validator is not created", [&] {
    client_.Call<std::vector<model::CreateTopicOutcome>>(
        client_.AnySlot(),
        [topic](broker::Broker& broker, auto answer) { broker.topics.CreateTopics({topic}, false, 2s, answer); });
    return world_.cluster.NewestImage()->FindTopic(kRuledTopic) != nullptr;
  });
  client_.AwaitSettled();
  const metadata::TopicPtr created = world_.cluster.NewestImage()->FindTopic(kRuledTopic);
  ref_ = {created->id, PartitionId(0), created->partitions.front().group};
}

void RuleClient::Step() {
  world_.rules.outage = world_.random().OneIn(30);
  switch (world_.random().Below(8)) {
    case 0: return GrowTeam();
    case 1: return Subscribe();
    case 2:
    case 3: RetryStored(); return;
    default: return Pipeline();
  }
}

void RuleClient::Audit() {
  world_.rules.outage = false;
  client_.Await("a topic with a validator takes no records", [this] { return RetryStored(); });
  client_.AwaitSettled();
  const metadata::ImagePtr image = world_.cluster.NewestImage();
  for (const metadata::ResourceName& name : subscriptions_) {
    if (image->clients().resource_configs.Find(name) == nullptr) throw Violated{"a telemetry subscription is lost"};
  }
  image->ForEachTopic([this](const metadata::TopicPtr& topic) {
    if (topic->id == ref_.topic || topic->name.starts_with(kTeamPrefix)) world_.doomed_topics.push_back(topic->id);
  });
  world_.Exercised(Feature::kRules);
}

RuleClient::Outcomes RuleClient::Send(const std::vector<std::string>& keys, std::optional<ProducerId> producer) {
  const auto ask = [ref = ref_, keys, producer](broker::Broker& broker, auto answer) {
    GatherAll<model::ProduceOutcome>(keys.size(), answer, [&](size_t i, auto slot) {
      records::BatchBuilder batch(
          {.producer_id = producer.value_or(records::kNoProducerId), .producer_epoch = 0, .base_sequence = 0});
      batch.Add(records::kNoTimestamp, AsBytes(keys[i]), std::nullopt);
      model::ProduceRequest request;
      request.timeout = 2s;
      request.sender = std::make_shared<model::Sender>();
      request.items.push_back({ref, batch.Build()});
      broker.data.Produce(std::move(request),
                          [slot = std::move(slot)](const Outcomes& one) mutable { slot(one.front()); });
    });
  };
  return client_.Call<Outcomes>(client_.LeaderOf(ref_.group), ask).value_or(Outcomes());
}

void RuleClient::Pipeline() {
  std::vector<std::string> keys(4, "good");
  keys[world_.random().Below(keys.size())] = "bad";
  const Outcomes outcomes = Send(keys);
  Offset last(-1);
  for (size_t i = 0; i < outcomes.size(); ++i) {
    const std::optional<Error>& error = outcomes[i].error;
    if (keys[i] == "bad" && !error) world_.cluster.Violate("a bad record is acknowledged");
    if (keys[i] != "bad" && error && error->code == ErrorCode::kInvalidRecord)
      world_.cluster.Violate("a good record is refused");
    if (!error && std::exchange(last, outcomes[i].base_offset) >= outcomes[i].base_offset)
      world_.cluster.Violate("a batch overtakes one that waits for its validator");
  }
}

bool RuleClient::RetryStored() {
  const auto id = client_.Call<Result<model::NewProducerId>>(
      client_.AnySlot(), [](broker::Broker& broker, auto answer) { broker.transactions.AllocateProducerId(answer); });
  if (!id || !id->ok()) return false;
  const std::string key = "stored" + std::to_string(++world_.last_number);
  const Outcomes first = Send({key}, (*id)->id);
  if (first.empty() || first.front().error) return false;
  world_.rules.bad_keys.insert(key);
  client_.Sleep(world_.random().Between(1ms, 300ms));
  for (const model::ProduceOutcome& again : Send({key}, (*id)->id)) {
    if (again.error ? again.error->code == ErrorCode::kInvalidRecord : again.base_offset != first.front().base_offset)
      world_.cluster.Violate("the retry of a stored batch is refused, or stored again");
  }
  return true;
}

void RuleClient::GrowTeam() {
  std::vector<model::NewTopic> topics;
  for (uint64_t left = world_.random().Between(1, 3); left > 0; --left)
    topics.push_back({kTeamPrefix + std::to_string(++world_.last_number), 1, -1, {}, {}, {}, "User:team"});
  const auto outcomes = client_.Call<std::vector<model::CreateTopicOutcome>>(
      client_.AnySlot(),
      [topics](broker::Broker& broker, auto answer) { broker.topics.CreateTopics(topics, false, 1s, answer); });
  for (size_t i = 0; outcomes && i < outcomes->size(); ++i) team_partitions_ += (*outcomes)[i].error ? 0 : 1;
  if (team_partitions_ > kTeamPartitions) world_.cluster.Violate("a team exceeds its sum of partitions");
}

void RuleClient::Subscribe() {
  const metadata::ChangeResourceConfigs command{
      {telemetry::kSubscriptionResource, std::to_string(++world_.last_number)}, {{"metrics", "*"}}};
  const auto changed = client_.Call<Status>(client_.AnySlot(), [command](broker::Broker& broker, auto answer) {
    broker.admin.ChangeClients({command}, answer);
  });
  if (changed && changed->ok()) subscriptions_.push_back(command.resource);
}

}  // namespace chronik::sim::swarm
