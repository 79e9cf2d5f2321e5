// SPDX-License-Identifier: Apache-2.0
// Goal: a deleted topic comes back whole, or the operator hears what is missing. (B26)
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "features/archive/service.h"
#include "kernel/broker/test_archive.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::broker {
namespace {

class UndeleteTest : public ArchiveFixture {
 protected:
  static constexpr std::chrono::seconds kKept{150};
  static constexpr std::chrono::seconds kCheckInterval{20};

  UndeleteTest() {
    add_services_ = [](BrokerNode& node) { node.AddService<undelete::Service>(); };
    adjust_archive_ = [](archive::Options& options) {
      options.max_delay = std::chrono::minutes(15);
      options.keep_deleted = kKept;
      options.check_interval = kCheckInterval;
    };
  }
  template <class T, class Start>
  T Await(Start start) {
    std::optional<T> outcome;
    start([&outcome](T value) { outcome = std::move(value); });
    Until([&] { return outcome.has_value(); });
    return outcome.value();
  }
  std::optional<Error> Delete() {
    return Await<model::Errors>([&](auto done) {
             At(2).on(ShardId(0)).topics.DeleteTopics({{ref_.topic}}, std::chrono::seconds(9), done);
           })
        .front();
  }
  // Returns while node 2 waits for the first upload.
  std::shared_ptr<model::Errors> BeginDeletion() {
    fate_ = [](Call) { return sink::TestSink::Fate{.delay = std::chrono::seconds(3)}; };
    auto errors = std::make_shared<model::Errors>();
    At(2).on(ShardId(0)).topics.DeleteTopics({{ref_.topic}}, std::chrono::seconds(60), [errors](model::Errors said) {
      *errors = std::move(said);
    });
    threads_.Advance(std::chrono::milliseconds(100));
    return errors;
  }
  // Node 3 acknowledges records without the others.
  void CreateOnNode3() {
    ref_ = CreateOn("t", {NodeId(3)}, {{"min.insync.replicas", "1"}});
    Until([&] { return Leader(2, "t", 0) == 3; });
    Write(5, 3);
  }
  // Until node 2 has heard that node 3 has archived the partition, and has proposed the deletion.
  void AwaitProposal() {
    fate_ = nullptr;
    AwaitArchived(3);
  }
  // The metadata commits nothing meanwhile.
  void HoldDisksOf1And2(bool held) {
    for (const uint64_t node : {1, 2}) nodes_.at(node)->disk_thread.Hold(held);
  }
  void ExpectFrozen(uint64_t leader) {
    const model::ProduceOutcome late = Produce(leader, ref_, "late");
    EXPECT_EQ(late.error ? late.error->message : "acknowledged", "the topic is being deleted, or its last nodes stop");
  }
  // Retries one record, as a producer does.
  void WriteOnceThawed(uint64_t leader) {
    Until([&] { return !Produce(leader, ref_, ValueAt(end_)).error; });
    ++end_;
  }
  Result<metadata::KeptTopicPtr> Restore(const std::string& as, const metadata::ConfigMap& configs = {}) {
    return Await<Result<metadata::KeptTopicPtr>>(
        [&](auto done) { Command(At(2), &undelete::Service::Restore, {{"t"}, as, 0, configs}, done); });
  }
  Result<metadata::KeptTopicPtr> RestoreRecords(const std::string& as) {
    return Await<Result<metadata::KeptTopicPtr>>(
        [&](auto done) { Command(At(2), &undelete::Service::Restore, {{"t"}, as, 0, {}, true}, done); });
  }
  Result<metadata::KeptTopicPtr> Purge() {
    return Await<Result<metadata::KeptTopicPtr>>(
        [&](auto done) { Command(At(2), &undelete::Service::Purge, {"t"}, done); });
  }
  bool IsRestoring(const std::string& name) {
    return metadata::SettingsOf(At(2).on(ShardId(0)).cluster.image()->FindTopic(name)->configs).restoring;
  }
  void ExpectRestored(const std::string& name, int64_t from = 0) {
    Until([&] { return !IsRestoring(name); });
    threads_.Advance(std::chrono::seconds(2));
    ref_ = Ref(2, name, 0);
    const uint64_t leader = Leader(2, name, 0);
    EXPECT_EQ(ReplicaAt(leader).high_watermark(), Offset(end_));
    EXPECT_EQ(Fetch(leader, ref_, Offset(from)).log_start_offset, Offset(from));
    EXPECT_EQ(ManifestAt(leader).end.offset, Offset(end_));
    ExpectWhole(leader, from);
  }
};

TEST_F(UndeleteTest, ARestoreGoesOnAfterItsLeaderStopsAtAnyRequest) {
  StartAll();
  Create();
  Write(20);
  DeleteRecords(1, ref_, Offset(3));
  ASSERT_FALSE(Delete());
  fate_ = [](Call) { return sink::TestSink::Fate{.delay = std::chrono::milliseconds(20)}; };
  for (size_t step = 1; step <= 10; ++step) {
    const std::string name = "r" + std::to_string(step);
    ASSERT_TRUE(Restore(name).ok());
    Until([&, before = requests_.size()] { return requests_.size() >= before + step; });
    const uint64_t leader = Leader(2, name, 0);
    Stop(leader);
    Start(leader);
    Until([&] { return Started(leader); });
    ExpectRestored(name, 3);
  }
}

TEST_F(UndeleteTest, AStuckRestoreIsReportedAndOutlastsTheExpiry) {
  StartAll();
  Create(Tiered());
  Write(30);
  const model::PartitionRef deleted = ref_;
  const std::string key = KeyOf(ManifestAt(1).chunks.back());
  const int64_t behind = ManifestAt(1).end.offset.value;
  ASSERT_FALSE(Delete());
  auto chunk = bucket_.extract(key);
  ASSERT_TRUE(Restore("").ok());
  EXPECT_TRUE(Restore("").ok());
  threads_.Advance(kKept + kDeleteDelay);
  EXPECT_NE(Health(1).find("archive_failing"), std::string::npos);
  EXPECT_EQ(Purge().error().code, ErrorCode::kPolicyViolation);
  EXPECT_TRUE(Produce(Leader(2, "t", 0), Ref(2, "t", 0), "early").error);
  EXPECT_FALSE(Restore("rest", {{"restore.start.0", "31"}}).ok());
  ASSERT_TRUE(Restore("rest", {{"restore.start.0", std::to_string(behind)}}).ok());
  ExpectRestored("rest", behind);
  bucket_.insert(std::move(chunk));
  ExpectRestored("t");
  Write(1, Leader(2, "t", 0));
  ref_ = deleted;
  Until([&] { return ObjectsOfThePartition() == 0; });
}

TEST_F(UndeleteTest, AVanishedArchiveIsNotRestoredAsAnEmptyTopic) {
  StartAll();
  Create();
  Write(3);
  ASSERT_FALSE(Delete());
  std::erase_if(bucket_, [this](const auto& object) { return IsOfThePartition(object.first); });
  ASSERT_TRUE(Restore("").ok());
  Until([&] { return Health(1).find("ends at offset 0 instead of 3") != std::string::npos; });
  ref_ = Ref(2, "t", 0);
  ASSERT_FALSE(Delete());
  EXPECT_TRUE(Purge().ok()) << "the unfinished restore is not kept beside its source";
}

TEST_F(UndeleteTest, DeletedRecordsComeBackUntilTheirBackupExpires) {
  StartAll();
  Create();
  const model::PartitionRef source = ref_;
  Write(25);  // the last ones are not archived yet
  DeleteRecords(1, ref_, Offset(3));
  threads_.Advance(2 * kDeleteDelay);
  DeleteRecords(1, ref_, Offset(25));
  Write(2);
  ASSERT_FALSE(SetConfig("retention.ms", "1"));
  Until([&] { return ManifestAt(1).start == Offset(end_); });
  threads_.Advance(3 * kDeleteDelay);
  for (const uint64_t node : {1, 2, 3}) EXPECT_EQ(ReplicaAt(node).first_offset(), Offset(end_));

  EXPECT_EQ(RestoreRecords("").error().code, ErrorCode::kTopicExists);
  ASSERT_TRUE(RestoreRecords("back").ok());
  ExpectRestored("back");
  ref_ = source;
  threads_.Advance(kKept + 2 * kCheckInterval + 2 * kDeleteDelay);
  EXPECT_EQ(ObjectsOfThePartition(), 1U) << "a manifest without chunks";
  EXPECT_NE(RestoreRecords("late").error().message.find("keeps no deleted records"), std::string::npos);
}

TEST_F(UndeleteTest, TheBackupsOfADeletedTopicAreRestoredAndPurgedWithIt) {
  StartAll();
  Create();
  const model::PartitionRef source = ref_;
  Write(25);
  DeleteRecords(1, ref_, Offset(22));
  ASSERT_FALSE(Delete());
  ASSERT_TRUE(RestoreRecords("").ok());
  ExpectRestored("t");
  ASSERT_TRUE(Purge().ok());
  ref_ = source;
  Until([&] { return ObjectsOfThePartition() == 0; });
}

TEST_F(UndeleteTest, AFlushCompletesTheArchiveOfACluster) {
  StartAll();
  Create();
  Write(1);
  const auto flush = [this] {
    return Await<Result<std::vector<undelete::Unarchived>>>(
        [&](auto done) { Command(At(2), &undelete::Service::Flush, done); });
  };
  EXPECT_FALSE(flush()->empty());
  threads_.Advance(std::chrono::seconds(1));
  EXPECT_TRUE(flush()->empty());
  EXPECT_EQ(ManifestAt(1).end.offset, Offset(1));
}

TEST_F(UndeleteTest, DeletedRecordsLeaveTheDisksDuringAnOutage) {
  StartAll();
  Create();
  SinkIsDown();
  Write(5);
  DeleteRecords(1, ref_, Offset(5));
  for (const uint64_t node : {1, 2, 3}) Until([&] { return ReplicaAt(node).first_offset() == Offset(5); });
}

TEST_F(UndeleteTest, ADeletionDuringAnOutageNeedsTheRecordsToBeGivenUp) {
  StartAll();
  Create();
  SinkIsDown();
  Write(5);
  EXPECT_EQ(Delete().value().code, ErrorCode::kPolicyViolation);
  DeleteRecords(1, ref_, Offset(5));
  EXPECT_FALSE(Delete());
}

// The deletion is refused here, so that its freeze can be watched until it ends.
TEST_F(UndeleteTest, ALeaderThatIsElectedDuringADeletionTakesNoRecords) {
  StartAll();
  Create();
  SinkIsDown();
  Write(5);
  ASSERT_TRUE(Delete());
  ASSERT_TRUE(Transfer(1, "t", 0, 2).ok());
  ExpectFrozen(2);
  threads_.Advance(undelete::kOrderLifetime);
  Write(1, 2);
}

TEST_F(UndeleteTest, ALeaderThatHearsNothingOfASlowDeletionTakesNoRecords) {
  StartAll();
  CreateOnNode3();
  BeginDeletion();
  HoldDisksOf1And2(true);
  AwaitProposal();
  CutOff(3);
  HoldDisksOf1And2(false);
  Until([&] { return !At(2).on(ShardId(0)).cluster.image()->FindTopic("t"); });
  threads_.Advance(3 * undelete::kOrderLifetime);
  ExpectFrozen(3);
  Reconnect(3);
  threads_.Advance(std::chrono::seconds(2));
  ASSERT_TRUE(Restore("").ok());
  ExpectRestored("t");
}

TEST_F(UndeleteTest, ADeletionThatIsProposedTooLateStartsOver) {
  StartAll();
  CreateOnNode3();
  const auto errors = BeginDeletion();
  // The metadata has no leader, so node 2 holds its proposal back.
  CutOff(1);
  HoldDisksOf1And2(true);
  AwaitProposal();
  CutOff(2);
  network_.Heal(NodeId(1), NodeId(3));
  HoldDisksOf1And2(false);
  WriteOnceThawed(3);
  Reconnect(2);
  Until([&] { return !errors->empty(); });
  ASSERT_FALSE(errors->front()) << *errors->front();
  ASSERT_TRUE(Restore("").ok());
  ExpectRestored("t");
}

TEST_F(UndeleteTest, AFreezeOutlastsRestartsAndEndsWithoutItsDeletion) {
  snapshot_after_entries_ = 1;
  StartAll();
  Create();
  Write(5);
  BeginDeletion();
  for (const uint64_t node : {2, 1, 3}) Stop(node);
  fate_ = nullptr;
  StartAll();
  uint64_t leader = 0;
  Until([&] { return (leader = Leader(2, "t", 0)) != 0 && ReplicaAt(leader).is_ready(); });
  ExpectFrozen(leader);
  WriteOnceThawed(leader);
  ASSERT_FALSE(Delete());
  ASSERT_TRUE(Restore("").ok());
  ExpectRestored("t");
}

TEST_F(UndeleteTest, ADeletionThatAcceptsLossDuringAnOutageIsMarkedIncomplete) {
  StartAll();
  Create();
  Write(15);
  threads_.Advance(std::chrono::seconds(1));
  end_ = ManifestAt(1).end.offset.value;
  SinkIsDown();
  const auto deleted =
      Await<Status>([&](auto done) { Command(At(2), &undelete::Service::DeleteAcceptingLoss, "t", "", done); });
  ASSERT_TRUE(deleted.ok()) << deleted.error();
  fate_ = nullptr;
  EXPECT_FALSE((*Restore(""))->partitions.front().archived.complete);
  ExpectRestored("t");
}

TEST_F(UndeleteTest, ARestoreWaitsForRoom) {
  const auto free_bytes = std::make_shared<int64_t>(12'000);
  adjust_ = [free_bytes, usual = adjust_](model::Settings& settings, BrokerNode::Environment& environment) {
    usual(settings, environment);
    settings.disk_space = [free_bytes] { return model::DiskSpace{40'000, *free_bytes}; };
  };
  StartAll();
  Create();
  Write(30);
  ASSERT_FALSE(Delete());
  ASSERT_TRUE(Restore("").ok());
  Until([&] { return Health(1).find("waits for room") != std::string::npos; });
  EXPECT_EQ(At(1).replica(Ref(1, "t", 0).group)->high_watermark(), Offset(0));
  *free_bytes = 30'000;
  ExpectRestored("t");
}

}  // namespace

}  // namespace chronik::broker
