// SPDX-License-Identifier: Apache-2.0
// A BrokerNode over a TestLogStore, all on the test's own thread and clock. The store outlives restarts.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/test_executor.h"
#include "kernel/broker/broker_node.h"
#include "kernel/log/log_store.h"
#include "kernel/log/test_log_store.h"

namespace chronik::broker {

class TestBroker {
 public:
  explicit TestBroker(size_t shard_count = 2, model::Settings settings = {})
      : settings_(std::move(settings)), disk_thread(threads.Add()), control(threads.Add()), disk(disk_thread) {
    for (size_t i = 0; i < shard_count; ++i) shards.push_back(&threads.Add());
  }
  ~TestBroker() { Stop(); }

  // Runs until the broker serves, or says why not; nullopt: neither, something is held.
  std::optional<Status> Start(const std::function<void(BrokerNode&)>& add_features = {}) {
    BrokerNode::Environment environment;
    for (TestThreads::Thread* shard : shards) environment.shards.push_back(shard);
    store = std::make_unique<log::LogStore>(environment.shards);
    CHRONIK_CHECK(store->Attach(log::TestLogStore::table(), &disk).ok()) << "attach";
    store->SetClusterVersion(life_.cluster_version);
    disk.Start(store->sink());
    environment.control = &control;
    environment.store = store.get();
    environment.random_id = [this] {
      TopicId id;
      id.bytes[0] = 1;
      id.bytes[15] = ++topic_ids_;
      return id;
    };
    environment.random_seed = [](GroupId group) { return group.value; };
    environment.life = life_;
    environment.remember = [this](const model::Life& life) {
      life_ = life;
      return Status();
    };
    environment.on_fatal = [](const Error& error) { CHRONIK_CHECK(false) << error; };
    broker =
        std::make_unique<BrokerNode>(settings_, std::move(environment), TransactionOverrides{markers, coordinators});
    if (add_features) add_features(*broker);
    started_.reset();
    broker->Start([this](Status status) { started_ = std::move(status); });
    threads.Run();
    return started_;
  }
  // Returns whether the broker stopped; then it is gone.
  bool Stop() {
    if (!broker) return true;
    bool stopped = false;
    broker->Stop([&stopped] { stopped = true; });
    threads.Run();
    CHRONIK_CHECK(stopped) << "the broker does not stop";
    // A broker may be destroyed only after its threads have ended, because its timers refer to it.
    for (TestThreads::Thread* const shard : shards) shard->DropTimers();
    control.DropTimers();
    threads.Run();
    broker.reset();
    return stopped;
  }

  // Null if it was refused, or is not ready yet because something is held.
  metadata::TopicPtr CreateTopic(const std::string& name, int32_t partitions = 1,
                                 std::vector<std::pair<std::string, std::optional<std::string>>> configs = {}) {
    std::vector<model::NewTopic> topics{{name, partitions, -1, {}, std::move(configs)}};
    bool created = false;
    broker->on(ShardId(0))
        .topics.CreateTopics(std::move(topics), false, std::chrono::seconds(10),
                             [&created](const std::vector<model::CreateTopicOutcome>& outcomes) {
                               created = !outcomes[0].error.has_value();
                             });
    threads.Run();
    return created ? image().FindTopic(name) : nullptr;
  }

  model::Settings& settings() { return settings_; }  // of the next start
  const metadata::MetadataImage& image() const { return *broker->on(ShardId(0)).cluster.image(); }

 private:
  model::Settings settings_;
  std::optional<Status> started_;
  uint8_t topic_ids_ = 0;
  model::Life life_;

 public:
  TestThreads threads;
  TestThreads::Thread& disk_thread;
  TestThreads::Thread& control;  // the thread that may block
  std::vector<TestThreads::Thread*> shards;
  log::TestLogStore disk;
  std::unique_ptr<log::LogStore> store;
  std::unique_ptr<BrokerNode> broker;
  partition::TransactionMarkers* markers = nullptr;            // of the next Start
  partition::TransactionCoordinators* coordinators = nullptr;  // of the next Start
};

}  // namespace chronik::broker
