// SPDX-License-Identifier: Apache-2.0
// Whole brokers that can form a cluster, over stores and a network to order, on one virtual clock.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/test_executor.h"
#include "kernel/broker/broker_node.h"
#include "kernel/broker/test_command.h"
#include "kernel/cluster/test_transport.h"
#include "kernel/log/test_log_store.h"
#include "kernel/records/builder.h"

namespace chronik::broker {

class ClusterTest : public testing::Test {
 protected:
  struct Node {
    Node(TestThreads& threads, NodeId node_id) : id(node_id), disk_thread(threads.Add()), control(threads.Add()) {
      for (int i = 0; i < 2; ++i) shards.push_back(&threads.Add());
      NewDisk();
    }
    // Empty, and whatever was remembered beside the log is gone too.
    void NewDisk() {
      disk = std::make_unique<log::TestLogStore>(disk_thread);
      life = {++incarnations, std::nullopt, {}, false};
    }
    static inline uint64_t incarnations = 0;
    const NodeId id;
    TestThreads::Thread& disk_thread;
    TestThreads::Thread& control;
    std::vector<TestThreads::Thread*> shards;
    std::unique_ptr<log::TestLogStore> disk;
    std::unique_ptr<log::LogStore> store;
    host::MetricsRegistry metrics;
    std::unique_ptr<BrokerNode> broker;
    std::optional<Status> started;
    metadata::ImagePtr image_at_start;
    model::Life life;
    uint64_t starts = 0;
    std::optional<Error> fatal;
  };

  ClusterTest() : network_thread_(threads_.Add()), network_(network_thread_) {
    for (uint64_t id = 1; id <= 3; ++id) nodes_.emplace(id, std::make_unique<Node>(threads_, NodeId(id)));
  }
  ~ClusterTest() override {
    for (auto& [id, node] : nodes_) {
      if (node->broker) Stop(id);
      EXPECT_FALSE(node->fatal) << node->fatal->message;
    }
  }

  void Start(uint64_t id) {
    if (!nodes_.contains(id)) nodes_.emplace(id, std::make_unique<Node>(threads_, NodeId(id)));
    Node& node = *nodes_.at(id);
    model::Settings settings;
    settings.node_id = node.id;
    settings.port = static_cast<uint16_t>(9000 + id);
    settings.founders = {NodeId(1), NodeId(2), NodeId(3)};
    if (id > 3) settings.founders.push_back(NodeId(id));
    if (founders_to_discover_) {
      settings.founders.clear();
      settings.by_discovery = true;
      settings.founders_to_discover = *founders_to_discover_;
    }
    if (!in_cluster_) settings.founders.clear();
    settings.rpc_address = "test:" + std::to_string(id);
    settings.fetch_from_followers = follower_reads_;
    settings.tick = std::chrono::milliseconds(25);
    settings.heartbeat_ticks = 4;
    settings.election_ticks = 40;
    settings.min_insync_replicas = 2;
    settings.replica_lag_max = std::chrono::seconds(2);
    settings.bootstrap_grace = bootstrap_grace_;
    settings.join_timeout = std::chrono::seconds(60);
    settings.default_replication_factor = 3;
    settings.recovery_bytes_per_second = recovery_bytes_per_second_;
    settings.tail_cache_bytes_per_shard = tail_cache_bytes_;
    settings.max_append_bytes = recovery_bytes_per_second_ != 0 ? 20'000 : max_append_bytes_;
    if (snapshot_after_entries_ != 0) {
      settings.snapshot_max_log_bytes = snapshot_after_bytes_;
      settings.snapshot_min_interval_entries = snapshot_after_entries_;
    }
    BrokerNode::Environment environment;
    environment.shards.assign(node.shards.begin(), node.shards.end());
    node.store = std::make_unique<log::LogStore>(environment.shards);
    ASSERT_TRUE(node.store->Attach(log::TestLogStore::table(), node.disk.get()).ok());
    node.disk->Start(node.store->sink());
    environment.control = &node.control;
    environment.store = node.store.get();
    environment.metrics = &node.metrics;
    environment.random_id = [this, id] {
      TopicId topic;
      topic.bytes[0] = static_cast<uint8_t>(id);
      topic.bytes[15] = ++random_ids_;
      return topic;
    };
    environment.random_seed = [id, start = node.starts++](GroupId group) {
      return id * 1000 + group.value + (group == kMetaGroup ? start << 32 : 0);
    };
    environment.life = node.life;
    environment.remember = [&node](const model::Life& life) {
      node.life = life;
      return Status();
    };
    environment.on_fatal = [&node](const Error& error) { node.fatal = error; };
    if (adjust_) adjust_(settings, environment);
    node.broker =
        std::make_unique<BrokerNode>(settings, std::move(environment), TransactionOverrides{nullptr, coordinators_});
    if (add_services_) add_services_(*node.broker);
    if (cluster::Links* const links = node.broker->links()) {
      ASSERT_TRUE(links->Attach(cluster::TestTransport::table(), network_.Instance(node.id)).ok());
      network_.Start(node.id, links->sink());
    }
    node.started.reset();
    node.broker->Start([&node](Status status) {
      node.started = std::move(status);
      node.image_at_start = node.broker->on(ShardId(0)).cluster.image();
    });
    threads_.Run();
  }
  void Stop(uint64_t id) {
    Node& node = *nodes_.at(id);
    if (node.broker->links() != nullptr) network_.Stop(node.id);
    threads_.Run();
    bool stopped = false;
    node.broker->Stop([&stopped] { stopped = true; });
    threads_.Run();
    ASSERT_TRUE(stopped);
    // A broker may be destroyed only after its threads have ended, because its timers refer to it.
    for (TestThreads::Thread* const shard : node.shards) shard->DropTimers();
    node.control.DropTimers();
    threads_.Run();
    node.broker.reset();
    threads_.Run();
  }
  void StartAll() {
    for (uint64_t id = 1; id <= 3; ++id) Start(id);
    Until([this] { return Started(1) && Started(2) && Started(3); });
  }
  // From all others.
  void CutOff(uint64_t id) {
    for (const auto& [other, node] : nodes_) {
      if (other != id) network_.Cut(NodeId(id), NodeId(other));
    }
  }
  void Reconnect(uint64_t id) {
    for (const auto& [other, node] : nodes_) {
      if (other != id) network_.Heal(NodeId(id), NodeId(other));
    }
  }
  bool Started(uint64_t id) const { return nodes_.at(id)->started && nodes_.at(id)->started->ok(); }
  template <class Predicate>
  void Until(Predicate holds, Duration limit = std::chrono::seconds(30)) {
    for (Duration waited{}; !holds(); waited += std::chrono::milliseconds(10)) {
      ASSERT_LT(waited, limit) << "it never came to that";
      threads_.Advance(std::chrono::milliseconds(10));
    }
  }
  BrokerNode& At(uint64_t id) { return *nodes_.at(id)->broker; }

  using Configs = std::vector<std::pair<std::string, std::optional<std::string>>>;
  // A topic of one partition, which these nodes are to have.
  model::PartitionRef CreateOn(const std::string& topic, const std::vector<NodeId>& replicas,
                               const Configs& configs = {}) {
    std::optional<std::vector<model::CreateTopicOutcome>> outcomes;
    At(1)
        .on(ShardId(0))
        .topics.CreateTopics({{topic, -1, -1, {replicas}, configs}}, false, std::chrono::seconds(5),
                             [&](auto said) { outcomes = std::move(said); });
    Until([&] { return outcomes.has_value(); });
    EXPECT_FALSE(outcomes->front().error) << *outcomes->front().error;
    return Ref(1, topic, 0);
  }
  std::optional<Error> CreateTopic(uint64_t at, const std::string& name, int32_t partitions, Configs configs = {},
                                   int16_t replicas = -1) {
    std::optional<model::CreateTopicOutcome> outcome;
    nodes_.at(at)->shards[0]->Post([&] {
      At(at)
          .on(ShardId(0))
          .topics.CreateTopics({model::NewTopic{name, partitions, replicas, {}, configs}}, false,
                               std::chrono::seconds(10),
                               [&](const std::vector<model::CreateTopicOutcome>& outcomes) { outcome = outcomes[0]; });
    });
    Until([&] { return outcome.has_value(); });
    return outcome ? outcome->error : std::nullopt;
  }
  model::PartitionRef Ref(uint64_t at, const std::string& topic, int32_t partition) {
    const metadata::TopicPtr found = At(at).on(ShardId(0)).cluster.image()->FindTopic(topic);
    return {found->id, PartitionId(partition), found->partitions[static_cast<size_t>(partition)].group};
  }
  uint64_t Leader(uint64_t at, const std::string& topic, int32_t partition) {
    return At(at).on(ShardId(0)).cluster.leader(Ref(at, topic, partition).group).leader.value;
  }
  model::ProduceOutcome Produce(uint64_t at, const model::PartitionRef& partition, const std::string& value,
                                std::chrono::milliseconds timeout = std::chrono::seconds(30),
                                records::BatchOptions options = {}, std::chrono::hours age = {}) {
    records::BatchBuilder builder(options);
    builder.Add(nodes_.at(at)->shards[0]->WallNow() - age, std::nullopt, AsBytes(value));
    model::ProduceRequest request;
    request.items.push_back({partition, builder.Build()});
    request.timeout = timeout;
    std::optional<model::ProduceOutcome> outcome;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at).on(ShardId(0)).data.Produce(std::move(request), [&](std::vector<model::ProduceOutcome> outcomes) {
        outcome = outcomes[0];
      });
    });
    Until([&] { return outcome.has_value(); }, std::chrono::seconds(40));
    return *outcome;
  }
  // Waits for nothing.
  void ProduceUnheard(uint64_t at, const model::PartitionRef& partition, const std::string& value) {
    records::BatchBuilder builder;
    builder.Add(nodes_.at(at)->shards[0]->WallNow(), std::nullopt, AsBytes(value));
    auto request = std::make_shared<model::ProduceRequest>();
    request->items.push_back({partition, builder.Build()});
    request->timeout = std::chrono::seconds(30);
    nodes_.at(at)->shards[0]->Post([this, at, request] {
      At(at).on(ShardId(0)).data.Produce(std::move(*request), [](const std::vector<model::ProduceOutcome>&) {});
    });
  }
  model::FetchOutcome Fetch(uint64_t at, const model::PartitionRef& partition, Offset offset) {
    return Fetch(at, model::FetchItem{partition, offset});
  }
  model::FetchOutcome Fetch(uint64_t at, const model::FetchItem& item) {
    model::FetchRequest request;
    request.max_wait = std::chrono::milliseconds(0);
    request.items.push_back(item);
    std::optional<model::FetchOutcome> outcome;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at).on(ShardId(0)).data.Fetch(std::move(request), [&](std::vector<model::FetchOutcome> outcomes) {
        outcome = std::move(outcomes[0]);
      });
    });
    Until([&] { return outcome.has_value(); });
    return std::move(*outcome);
  }

  model::DeleteRecordsOutcome DeleteRecords(uint64_t at, const model::PartitionRef& partition, Offset before) {
    std::optional<model::DeleteRecordsOutcome> outcome;
    nodes_.at(at)->shards[0]->Post([&, this] {
      At(at)
          .on(ShardId(0))
          .data.DeleteRecords({{partition, before}},
                              [&](std::vector<model::DeleteRecordsOutcome> outcomes) { outcome = outcomes[0]; });
    });
    Until([&] { return outcome.has_value(); });
    return *outcome;
  }
  // The first entry of `__meta` on a node's disk.
  uint64_t MetadataLogBegin(uint64_t at) { return nodes_.at(at)->disk->first_index(kMetaGroup.value); }

  Result<model::LeaderInfo> Transfer(uint64_t at, const std::string& topic, int32_t partition, uint64_t to,
                                     std::chrono::milliseconds timeout = std::chrono::seconds(10)) {
    std::optional<Result<model::LeaderInfo>> outcome;
    Command(At(at), &controller::LeadershipTransfers::Transfer, topic, PartitionId(partition), NodeId(to), timeout,
            [&](Result<model::LeaderInfo> said) { outcome = std::move(said); });
    Until([&] { return outcome.has_value(); });
    return *outcome;
  }
  Result<std::vector<model::PartitionReport>> Partitions(uint64_t at, const std::string& topic) {
    std::optional<Result<std::vector<model::PartitionReport>>> outcome;
    At(at).admin().DescribePartitions(topic, [&](auto said) { outcome = std::move(said); });
    Until([&] { return outcome.has_value(); });
    return *outcome;
  }

  TestThreads threads_;
  TestThreads::Thread& network_thread_;
  cluster::TestTransport network_;
  std::map<uint64_t, std::unique_ptr<Node>> nodes_;
  uint8_t random_ids_ = 0;
  std::function<void(model::Settings&, BrokerNode::Environment&)> adjust_;  // of each node that starts
  std::function<void(BrokerNode&)> add_services_;                           // likewise
  partition::TransactionCoordinators* coordinators_ = nullptr;
  std::chrono::seconds bootstrap_grace_{0};
  bool follower_reads_ = false;
  uint64_t recovery_bytes_per_second_ = 0;
  uint64_t tail_cache_bytes_ = 64 << 20;
  uint32_t max_append_bytes_ = 1 << 20;
  uint64_t snapshot_after_bytes_ = 1;             // with the next one only
  uint64_t snapshot_after_entries_ = 0;           // 0: the default
  std::optional<uint32_t> founders_to_discover_;  // in place of the list
  bool in_cluster_ = true;                        // false: the next node is started on its own
};

}  // namespace chronik::broker
