// SPDX-License-Identifier: Apache-2.0
// One broker of a cluster as its handlers see it: the metadata, leaders and living nodes that a test chooses. It serves
// no records; what else is asked of it is kept, and answered as the test says.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/api/test_api.h"
#include "kernel/metadata/test_images.h"

namespace chronik::api {

class FakeBroker final : public broker::ClusterView,
                         public broker::DataPlane,
                         public broker::TopicAdmin,
                         public broker::ClusterAdmin,
                         public broker::GroupRouter,
                         public broker::TxnRouter {
 public:
  // Node 1 of a cluster of `nodes`.
  explicit FakeBroker(uint64_t nodes) : image_(metadata::WithBrokers(nodes)) {
    for (uint64_t id = 1; id <= nodes; ++id) alive.emplace(id);
  }

  void Apply(const metadata::Command& command) { metadata::MustApply(&image_, command); }
  // Its partitions have these replicas, and are led by the first of each.
  metadata::TopicPtr AddTopic(const std::string& name, const std::vector<std::vector<NodeId>>& replicas) {
    metadata::CreateTopic command{name, metadata::MakeTopicId(++topics_), {}, {}, ""};
    for (size_t i = 0; i < replicas.size(); ++i)
      command.partitions.push_back({PartitionId(static_cast<int32_t>(i)), GroupId(0), replicas[i]});
    Apply(command);
    const metadata::TopicPtr topic = image_->FindTopic(name);
    for (const metadata::Partition& p : topic->partitions) leaders[p.group] = {p.replicas.front(), 1};
    return topic;
  }

  const model::Settings& settings() const override { return settings_; }
  metadata::ImagePtr image() const override { return image_; }
  model::LeaderInfo leader(GroupId group) const override {
    const auto found = leaders.find(group);
    return found == leaders.end() ? model::LeaderInfo{} : found->second;
  }
  std::vector<NodeId> in_sync(GroupId) const override { return {}; }
  bool IsAlive(NodeId node) const override { return alive.contains(node); }
  void AwaitLeaders(std::vector<GroupId> groups, Task done) override {
    for (const GroupId group : groups) {
      if (elected) leaders[group] = *elected;
    }
    done();
  }
  std::optional<model::LeaderInfo> elected;  // the winner of each election that a request waits for

  using Outcomes = std::vector<std::optional<Error>>;
  void ReassignPartitions(std::vector<model::PartitionMove> asked, std::chrono::milliseconds,
                          Callback<Outcomes> done) override {
    moves = std::move(asked);
    done(Answer(moves.size()));
  }
  void ElectLeaders(std::vector<model::PartitionElection> asked, std::chrono::milliseconds,
                    Callback<Outcomes> done) override {
    elections = std::move(asked);
    done(Answer(elections.size()));
  }

  void Produce(model::ProduceRequest, Callback<std::vector<model::ProduceOutcome>>) override {}
  void Fetch(model::FetchRequest asked, Callback<std::vector<model::FetchOutcome>> done) override {
    fetched = std::move(asked.items);
    std::vector<model::FetchOutcome> answers(fetched.size());
    const Outcomes errors = Answer(answers.size());
    for (size_t i = 0; i < answers.size(); ++i) answers[i].error = errors[i];
    done(std::move(answers));
  }
  void ListOffsets(std::vector<model::ListOffsetItem> asked,
                   Callback<std::vector<model::ListOffsetOutcome>> done) override {
    std::vector<model::ListOffsetOutcome> answers(asked.size());
    const Outcomes errors = Answer(answers.size());
    for (size_t i = 0; i < answers.size(); ++i) answers[i].error = errors[i];
    done(std::move(answers));
  }
  void OffsetForLeaderEpoch(std::vector<model::EpochQuery>, Callback<std::vector<model::EpochOutcome>>) override {}
  void DeleteRecords(std::vector<model::DeleteRecordsItem>,
                     Callback<std::vector<model::DeleteRecordsOutcome>>) override {}
  void CreateTopics(std::vector<model::NewTopic> asked, bool, std::chrono::milliseconds,
                    Callback<std::vector<model::CreateTopicOutcome>> done) override {
    std::vector<model::CreateTopicOutcome> answers(asked.size());
    const Outcomes errors = Answer(answers.size());
    for (size_t i = 0; i < answers.size(); ++i) answers[i].error = errors[i];
    done(std::move(answers));
  }
  void CatchUpWithMetadata(Callback<Status> done) override {
    if (news) std::exchange(news, nullptr)();
    done({});
  }
  void DeleteTopics(std::vector<model::TopicDeletion> asked, std::chrono::milliseconds,
                    Callback<Outcomes> done) override {
    deleted.clear();
    for (const model::TopicDeletion& topic : asked) deleted.push_back(topic.id);
    done(Answer(deleted.size()));
  }
  void CreatePartitions(std::vector<model::NewPartitions>, bool, std::chrono::milliseconds,
                        Callback<Outcomes>) override {}
  void ChangeTopicConfigs(std::vector<model::TopicConfigChange>, bool, std::chrono::milliseconds,
                          Callback<Outcomes>) override {}
  std::optional<model::PartitionRef> CoordinatorOf(const std::string&) const override { return coordinator; }
  void Decommission(NodeId, std::chrono::milliseconds, Callback<Status>) override {}
  void FinalizeUpgrade(int64_t, bool, std::chrono::milliseconds, Callback<Status>) override {}
  void ChangeBrokerConfigs(std::vector<model::BrokerConfigChange>, bool, std::chrono::milliseconds,
                           Callback<Outcomes>) override {}
  void ChangeClients(std::vector<metadata::ClientCommand>, Callback<Status>) override {}
  void PrepareGroups(Callback<Status>) override {}
  void DescribeStores(Callback<model::StoreReports>) override {}
  void ChooseDirectories(std::vector<model::DirectoryChoice>, Callback<Outcomes>) override {}
  void DescribeMetadataQuorum(Callback<Result<model::QuorumReport>>) override {}
  void ListGroups(groups::ListGroups, Callback<groups::ListGroupsReply>) override {}
  void AskGroup(const std::string&, groups::Request request, Callback<groups::Response> done) override {
    group_requests.emplace_back(std::move(request), std::move(done));
  }
  std::optional<model::PartitionRef> TransactionCoordinatorOf(const std::string&) const override { return coordinator; }
  void WriteMarkers(std::vector<model::TransactionMarker>, Callback<model::Errors>) override {}
  void PrepareTransactions(Callback<Status>) override {}
  void ListTransactions(txn::ListTransactions, Callback<txn::ListTransactionsReply>) override {}
  void AskTransactionCoordinator(const std::string&, txn::Request, Callback<txn::Response>) override {}
  void DescribeProducers(std::vector<model::PartitionRef>, Callback<std::vector<model::ProducersOutcome>>) override {}
  void AllocateProducerId(Callback<Result<model::NewProducerId>> done) override {
    done(Error{ErrorCode::kTimedOut, "the metadata group has no leader"});
  }

  std::set<NodeId> alive;
  std::map<GroupId, model::LeaderInfo> leaders;
  std::optional<model::PartitionRef> coordinator;                                     // of every group
  std::vector<model::PartitionMove> moves;                                            // asked for last
  std::vector<model::PartitionElection> elections;                                    // likewise
  std::vector<TopicId> deleted;                                                       // likewise
  std::vector<model::FetchItem> fetched;                                              // likewise
  std::deque<std::pair<groups::Request, Callback<groups::Response>>> group_requests;  // for a test to answer
  std::function<void()> news;  // of other nodes, not heard here yet
  Outcomes outcomes;           // the answers to come; none: all went well

 private:
  Outcomes Answer(size_t count) {
    outcomes.resize(count);
    return std::exchange(outcomes, {});
  }

  model::Settings settings_;
  metadata::ImagePtr image_;
  uint8_t topics_ = 0;
};

// Requests to a FakeBroker.
class FakeBrokerTest : public ApiTest {
 protected:
  explicit FakeBrokerTest(uint64_t nodes) : fake_(nodes) {}
  void SetUp() override {
    ApiTest::SetUp();
    const std::vector<Executor*> shards(broker_->shards.begin(), broker_->shards.end());
    services_ = std::make_unique<Services>(
        std::vector(shards.size(), broker::Broker{fake_, fake_, fake_, fake_, fake_, fake_}), shards, CountFrom(1));
  }

  FakeBroker fake_;
};

inline std::vector<NodeId> Nodes(const std::vector<uint64_t>& ids) {
  std::vector<NodeId> out;
  for (const uint64_t id : ids) out.emplace_back(id);
  return out;
}

}  // namespace chronik::api
