// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/scratch_topic.h"

#include "kernel/records/batch.h"
#include "kernel/records/builder.h"

namespace chronik::sim::swarm {

ScratchTopic::ScratchTopic(World& world, const Configs& configs, int16_t replicas)
    : world_(world), name_("scratch" + std::to_string(++world.last_number)) {
  metadata::TopicPtr topic;
  world.client.Await("topic " + name_ + " is not created", [&] {
    world.client.Call<std::vector<model::CreateTopicOutcome>>(
        world.client.AnySlot(), [name = name_, replicas, configs](broker::Broker& broker, auto answer) {
          broker.topics.CreateTopics({{name, 1, replicas, {}, configs}}, false, 2s, answer);
        });
    topic = world.cluster.NewestImage()->FindTopic(name_);
    return topic != nullptr;
  });
  ref_ = {topic->id, PartitionId(0), topic->partitions.front().group};
  world.doomed_topics.push_back(topic->id);
  world.client.AwaitSettled();
}

size_t ScratchTopic::Leader() const {
  size_t slot = 0;
  world_.client.Await("topic " + name_ + " has no leader", [&] {
    slot = world_.client.LeaderOf(ref_.group);
    const replica::Replica* const replica = world_.client.ReplicaAt(slot, ref_.group);
    return replica != nullptr && replica->is_ready();
  });
  return slot;
}

std::vector<NodeId> ScratchTopic::Holders() const {
  return world_.cluster.NewestImage()->FindTopic(name_)->partitions.front().replicas;
}

void ScratchTopic::Configure(const std::string& name, const std::string& value, size_t avoided) const {
  const model::TopicConfigChange change{name_, false, {{name, model::ConfigChange::How::kSet, value}}};
  world_.client.Await(name + " of topic " + name_ + " cannot be changed", [&] {
    const size_t slot = world_.client.AnySlot();
    if (slot == avoided) return false;
    const auto errors = world_.client.Call<model::Errors>(slot, [change](broker::Broker& broker, auto answer) {
      broker.topics.ChangeTopicConfigs({change}, false, 1s, answer);
    });
    return errors && !errors->front();
  });
}

ScratchTopic::Outcome ScratchTopic::Send(size_t slot, const std::string& key, const std::optional<std::string>& value,
                                         model::Acks acks) const {
  const auto outcome = std::make_shared<Outcome::element_type>();
  world_.client.CallNode<bool>(slot, [=, ref = ref_](brokers::Node& node, ShardId here, auto answer) {
    records::BatchBuilder builder;
    builder.Add(node.process().WallNow(), AsBytes(key), value ? std::optional(AsBytes(*value)) : std::nullopt);
    model::ProduceRequest request;
    request.acks = acks;
    request.items.push_back({ref, builder.Build()});
    node.broker().on(here).data.Produce(
        std::move(request), [outcome](std::vector<model::ProduceOutcome> all) { *outcome = std::move(all.front()); });
    answer(true);
  });
  return outcome;
}

bool ScratchTopic::Write(size_t slot, const std::string& key, const std::optional<std::string>& value) const {
  const Outcome outcome = Send(slot, key, value, model::Acks::kLeader);
  world_.client.Poll(3s, [&] { return outcome->has_value(); });
  return outcome->has_value() && !(*outcome)->error;
}

size_t ScratchTopic::Count(const std::string& text) const {
  std::string all;
  Offset next(0);
  world_.client.Await("topic " + name_ + " cannot be read", [&] {
    model::FetchRequest request;
    request.max_wait = 0ms;
    request.items.push_back({ref_, next});
    const auto outcomes = world_.client.Fetch(Leader(), request);
    if (!outcomes) return false;
    const model::FetchOutcome& outcome = outcomes->front();
    if (outcome.log_start_offset > Offset(0))
      throw Violated{"topic " + name_ + " has lost records that its configs retain"};
    size_t at = all.size();
    for (const Bytes& part : outcome.records.parts()) all += part.text();
    while (at < all.size()) {
      const records::BatchView batch = *records::BatchView::Parse(AsBytes(all).subspan(at));
      next = batch.next_offset();
      at += batch.size();
    }
    return !outcome.error && (outcome.records.empty() || next >= outcome.high_watermark);
  });
  size_t count = 0;
  for (size_t at = all.find(text); at != std::string::npos; at = all.find(text, at + 1)) ++count;
  return count;
}

}  // namespace chronik::sim::swarm
