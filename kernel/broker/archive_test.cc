// SPDX-License-Identifier: Apache-2.0
// Goal: the sink gets all that is committed and keeps nothing else; replicas bootstrap from it; and no fault of it
// costs an acknowledged record. Method: whole brokers over stores, a network and a sink to order.
#include "kernel/archive/block.h"
#include "kernel/broker/test_archive.h"

namespace chronik::broker {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

class ArchiveTest : public ArchiveFixture {
 protected:
  void WipeNodeThree() {
    Stop(3);
    nodes_.at(3)->NewDisk();
    Start(3);
    Until([&] {
      return Started(3) && At(3).replica(ref_.group) != nullptr && ReplicaAt(3).high_watermark() == Offset(end_);
    });
  }
  // Archives one chunk. Two fifths of the log stay pending, and no timer uploads them.
  void WriteWithPendingTail() {
    follower_reads_ = true;
    adjust_archive_ = [](archive::Options& options) {
      options.chunk_bytes = 40'000;
      options.max_delay = std::chrono::hours(1);
    };
    StartAll();
    Create();
    Write(180);
    threads_.Advance(seconds(1));
    ASSERT_EQ(ManifestAt(1).chunks.size(), 1);
    ASSERT_LT(ManifestAt(1).end.offset, Offset(120));
  }
  // The first chunk is verified and has a value. Its tombstone is in a later chunk.
  void DeleteAKeyOfAOnceTieredTopic() {
    StartAll();
    Create({{"remote.storage.enable", "true"},
            {"retention.ms", "-1"},
            {"max.compaction.lag.ms", "100"},
            {"delete.retention.ms", "0"}});
    Put("deleted", "old");
    AwaitArchived();
    ASSERT_FALSE(SetConfig("remote.storage.enable", "false"));
    ASSERT_FALSE(SetConfig("cleanup.policy", "compact"));
    Put("deleted", std::nullopt);
    Put("kept", "value");
    end_ = 3;
    threads_.Advance(seconds(30));
  }
  // The same, and the tombstone has left all logs.
  void CompactAKeyAway() {
    follower_reads_ = true;
    DeleteAKeyOfAOnceTieredTopic();
    ASSERT_EQ(FirstRecordAt(1), Offset(2));
    ASSERT_FALSE(SetConfig("cleanup.policy", "delete"));
  }

  Offset FirstRecordAt(uint64_t at) {
    for (Offset from(0);;) {
      const Bytes bytes = Fetch(at, ref_, from).records.Flatten();
      const auto batch = records::BatchView::Parse(bytes);
      if (batch->record_count() > 0) return batch->base_offset();
      from = batch->next_offset();
    }
  }

  // The keys and values that a consumer would see after a restore.
  std::map<std::string, std::string> ArchivedTable() {
    std::map<std::string, std::string> table;
    for (const archive::Chunk& chunk : ManifestAt(1).chunks) {
      const Bytes& object = bucket_.at(KeyOf(chunk));
      const auto index = archive::DecodeBlockIndex(object.view().last(chunk.index_bytes), chunk);
      for (const archive::BlockInfo& block : *index) {
        const auto entries = archive::DecodeBlock(object.Slice(block.position, block.stored_bytes), block);
        for (const log::Entry& entry : *entries) AddTo(table, entry);
      }
    }
    return table;
  }
  static void AddTo(std::map<std::string, std::string>& table, const log::Entry& entry) {
    if (entry.meta.kind != raft::EntryKind::kData) return;
    auto records = records::RecordIterator::Open(*records::BatchView::Parse(entry.body), 1 << 20);
    while (*records->Next()) {
      const std::string key(AsText(*records->record().key));
      records->record().value ? void(table[key] = AsText(*records->record().value)) : void(table.erase(key));
    }
  }
};

TEST_F(ArchiveTest, ALoneRecordIsUploadedAfterTheDelayAndThenOnlyTheLeaseIsRenewed) {
  StartAll();
  Create();
  Write(1);
  threads_.Advance(kMaxDelay - seconds(1));
  EXPECT_EQ(ObjectsOfThePartition(), 0U);
  threads_.Advance(seconds(2));
  EXPECT_EQ(ObjectsOfThePartition(), 2U);
  for (const uint64_t node : {1, 2, 3}) EXPECT_EQ(ManifestAt(node).end.offset, Offset(1));
  threads_.Advance(2 * kDeleteDelay);
  requests_.clear();
  threads_.Advance(std::chrono::minutes(2));
  EXPECT_THAT(requests_, testing::Each(HasSubstr("/lease-")));
}

TEST_F(ArchiveTest, TheChunkOfADeposedLeaderNeverCountsAndIsSwept) {
  StartAll();
  Create();
  threads_.Advance(2 * kMaxDelay);  // the metadata is published
  Write(3);
  std::string orphan;
  fate_ = [&](Call call) {
    if (call == Call::kCommit && orphan.empty() && requests_.back().find("/chunk-") != std::string::npos) {
      orphan = requests_.back();
      CutOff(1);
    }
    return sink::TestSink::Fate{};
  };
  Until([&] { return ManifestAt(2).end.offset == Offset(3); });
  EXPECT_TRUE(bucket_.contains(orphan));
  Reconnect(1);
  threads_.Advance(3 * kDeleteDelay);
  EXPECT_EQ(ManifestAt(1), ManifestAt(2));
  EXPECT_FALSE(bucket_.contains(orphan));
  EXPECT_EQ(ObjectsOfThePartition(), 2U);
}

TEST_F(ArchiveTest, DeletedRecordsAndDeletedTopicsLeaveTheSink) {
  StartAll();
  Create();
  Write(50);
  AwaitArchived();
  const size_t chunks = ManifestAt(1).chunks.size();
  ASSERT_FALSE(DeleteRecords(1, ref_, Offset(30)).error);
  threads_.Advance(3 * kDeleteDelay);
  EXPECT_EQ(ManifestAt(1).start, Offset(30));
  EXPECT_EQ(ManifestAt(1).chunks.size(), chunks - 2);
  EXPECT_EQ(ObjectsOfThePartition(), chunks - 2 + 1);
  At(2).on(ShardId(0)).topics.DeleteTopics({{ref_.topic}}, seconds(5), [](const model::Errors&) {});
  threads_.Advance(kMaxDelay + 3 * kDeleteDelay);
  std::erase_if(bucket_, [](const auto& object) { return object.first.find("/lease-") != std::string::npos; });
  EXPECT_EQ(bucket_.size(), 1U) << "only the metadata's image";
}

TEST_F(ArchiveTest, ASinkThatIsDownBlocksNothingAndShowsOnEveryNode) {
  StartAll();
  Create(Tiered());
  SinkIsDown();
  Write(50);
  threads_.Advance(seconds(5));
  EXPECT_THAT(Health(3), HasSubstr("archive_failing: node 1 has trouble with the archive: t-0: "));
  EXPECT_EQ(ReplicaAt(1).first_offset(), Offset(0));
  ExpectWhole(1);
  fate_ = nullptr;
  AwaitArchived();
  Until([&] { return Health(3).empty(); });
  EXPECT_GT(ReplicaAt(1).first_offset(), Offset(0));
}

TEST_F(ArchiveTest, ASinkThatNeverAnswersShowsAndLetsTheNodeStop) {
  StartAll();
  Create();
  fate_ = [](Call) { return sink::TestSink::Fate{.delay = std::chrono::hours(1)}; };
  Write(20);
  threads_.Advance(seconds(15));
  EXPECT_THAT(Health(2), HasSubstr("unanswered"));
  Stop(1);
}

TEST_F(ArchiveTest, NothingLeavesTheDiskForASinkThatLies) {
  StartAll();
  Create(Tiered());
  for (const bool loses : {true, false}) {
    fate_ = [loses](Call call) {
      return call == Call::kCommit ? sink::TestSink::Fate{.lost = loses, .garbled = !loses} : sink::TestSink::Fate{};
    };
    Write(30);
    threads_.Advance(seconds(20));
    EXPECT_EQ(ManifestAt(1).version, 0U);
    EXPECT_THAT(Health(1), HasSubstr(loses ? "no such object" : "other bytes than it was given"));
  }
  ExpectWhole(1);
}

TEST_F(ArchiveTest, AChunkThatVanishesIsUploadedAgainByTheNextLeader) {
  StartAll();
  Create();
  Write(30);
  AwaitArchived();
  const archive::Chunk lost = ManifestAt(1).chunks[1];
  bucket_.erase(KeyOf(lost));
  ASSERT_TRUE(Transfer(1, "t", 0, 2).ok());
  threads_.Advance(3 * kDeleteDelay);
  EXPECT_EQ(ManifestAt(1).chunks[1].last, lost.last);
  EXPECT_TRUE(bucket_.contains(KeyOf(ManifestAt(1).chunks[1])));
  EXPECT_EQ(Health(1), "");
}

// A forced recovery or a failover would go on with the manifest of the member that lags.
TEST_F(ArchiveTest, AReplacedChunkStaysUntilEveryMemberKnowsItsReplacement) {
  StartAll();
  Create({{"remote.storage.enable", "true"}});
  Write(30);
  AwaitArchived();
  const archive::Chunk old = ManifestAt(3).chunks[1];
  ASSERT_TRUE(old.verified);
  auto unlisted = bucket_.extract(KeyOf(old));
  fate_ = [](Call call) { return sink::TestSink::Fate{.delay = seconds(call == Call::kCommit ? 2 : 0)}; };
  ASSERT_TRUE(Transfer(1, "t", 0, 2).ok());
  threads_.Advance(seconds(1));
  ASSERT_EQ(ManifestAt(3).chunks[1], old);
  Stop(3);
  Until([&] { return ManifestAt(2).chunks[1] != old; });
  bucket_.insert(std::move(unlisted));
  threads_.Advance(10 * kDeleteDelay);
  ASSERT_TRUE(bucket_.contains(KeyOf(old))) << "deleted by the leader that replaced it";
  ASSERT_TRUE(Transfer(2, "t", 0, 1).ok());
  threads_.Advance(10 * kDeleteDelay);
  ASSERT_TRUE(bucket_.contains(KeyOf(old))) << "deleted by the next leader";

  Start(3);
  Until([&] { return At(3).replica(ref_.group) != nullptr && ReplicaAt(3).applied() == ReplicaAt(1).applied(); });
  ASSERT_TRUE(Transfer(1, "t", 0, 2).ok());  // a new leader sweeps
  Until([&] { return !bucket_.contains(KeyOf(old)); });
}

TEST_F(ArchiveTest, AWipedNodeBootstrapsFromTheSink) {
  follower_reads_ = true;
  StartAll();
  Create();
  Write(100);
  AwaitArchived();
  WipeNodeThree();
  EXPECT_GT(Counter(3, "bootstrap_bytes"), 0.99 * static_cast<double>(ReplicaAt(3).log_bytes() - 1000));
  ExpectWhole(3);
}

TEST_F(ArchiveTest, ABootstrapUploadsThePendingTailAndReadsItFromTheSink) {
  WriteWithPendingTail();
  fate_ = [](Call call) {
    return sink::TestSink::Fate{.delay = std::chrono::milliseconds(call == Call::kGet ? 20 : 0)};
  };
  WipeNodeThree();
  EXPECT_GT(Counter(3, "bootstrap_bytes"), 0.99 * static_cast<double>(ReplicaAt(3).log_bytes() - 1000));
  ExpectWhole(3);
}

TEST_F(ArchiveTest, ABootstrapDoesNotWaitForASlowUpload) {
  WriteWithPendingTail();
  fate_ = [](Call call) { return sink::TestSink::Fate{.delay = seconds(call == Call::kCommit ? 3 : 0)}; };
  WipeNodeThree();
  ASSERT_EQ(ManifestAt(1).chunks.size(), 1);
  EXPECT_NEAR(Counter(3, "bootstrap_bytes"), static_cast<double>(ManifestAt(1).chunks[0].log_bytes), 1000);
  EXPECT_EQ(Counter(3, "bootstrap_fallbacks"), 0);
  ExpectWhole(3);
}

TEST_F(ArchiveTest, AChunkThatABootstrapCannotReadIsReplaced) {
  StartAll();
  Create();
  Write(100);
  AwaitArchived();
  for (const bool missing : {false, true}) {
    threads_.Advance(5 * kDeleteDelay);  // until no sweep is due
    const std::string key = KeyOf(ManifestAt(1).chunks[2]);
    FlipBit(key, bucket_.at(key).size() / 2);
    if (missing) bucket_.erase(key);
    WipeNodeThree();
    threads_.Advance(5 * kDeleteDelay);
    ASSERT_NE(KeyOf(ManifestAt(1).chunks[2]), key) << missing;
    EXPECT_EQ(ObjectsOfThePartition(), ManifestAt(1).chunks.size() + 1);
  }
}

TEST_F(ArchiveTest, TheLeaderServesANodeThatCannotReadTheSink) {
  follower_reads_ = true;
  StartAll();
  Create();
  Write(100);
  AwaitArchived();
  fate_ = [](Call) { return sink::TestSink::Fate{.delay = std::chrono::hours(1)}; };
  WipeNodeThree();
  EXPECT_EQ(Counter(3, "bootstrap_bytes"), 0);
  EXPECT_EQ(Counter(3, "bootstrap_fallbacks"), 1);
  ExpectWhole(3);
  without_sink_ = {3};
  WipeNodeThree();
  ExpectWhole(3);
  Until([&] { return Health(1).find("not_archiving: node 3 has no snapshot sink") != std::string::npos; });
}

// The leader commits the batch and the chunk's entry in one step, and the second writes a checkpoint.
TEST_F(ArchiveTest, ACheckpointForATruncationKnowsTheBatchesJustBeforeIt) {
  StartAll();
  Create(Tiered());
  threads_.Advance(2 * kMaxDelay);
  fate_ = [](Call call) {
    return sink::TestSink::Fate{.delay = std::chrono::milliseconds(call == Call::kGet ? 200 : 0)};
  };
  Write(11);
  threads_.Advance(std::chrono::milliseconds(10));
  CutOff(1);
  const records::BatchOptions first{.producer_id = ProducerId(77), .producer_epoch = 0, .base_sequence = 0};
  ASSERT_TRUE(Produce(1, ref_, "once", std::chrono::milliseconds(300), first).error);
  Reconnect(1);
  Until([&] { return ReplicaAt(1).first_offset() > Offset(0); });
  Stop(1);
  Start(1);
  threads_.Advance(seconds(5));
  ASSERT_TRUE(Transfer(1, "t", 0, 1).ok());
  EXPECT_EQ(Produce(1, ref_, "once", seconds(5), first).base_offset, Offset(11));
}

TEST_F(ArchiveTest, CompactionWaitsForTheArchiveWhichThenShrinksToo) {
  StartAll();
  Create({{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "100"}, {"delete.retention.ms", "0"}});
  Put("deleted", "old");
  AwaitArchived();
  SinkIsDown();
  Put("deleted", std::nullopt);
  for (int i = 0; i < 100; ++i) Put("kept", ValueAt(i));
  const uint64_t written = ReplicaAt(1).log_bytes();
  threads_.Advance(seconds(60));
  EXPECT_GE(ReplicaAt(1).log_bytes(), written);
  fate_ = nullptr;
  AwaitArchived();
  const std::map<std::string, std::string> table{{"kept", ValueAt(99)}};
  EXPECT_EQ(ArchivedTable(), table);
  threads_.Advance(seconds(60));
  uint64_t archived = 0;
  for (const archive::Chunk& chunk : ManifestAt(1).chunks) archived += chunk.log_bytes;
  EXPECT_LT(archived, written / 3);
  EXPECT_EQ(ArchivedTable(), table);
  EXPECT_EQ(ObjectsOfThePartition(), ManifestAt(1).chunks.size() + 1);
}

TEST_F(ArchiveTest, ATopicThatWasCompactedComesFromItsLeader) {
  CompactAKeyAway();
  WipeNodeThree();
  EXPECT_EQ(FirstRecordAt(3), Offset(2));
}

TEST_F(ArchiveTest, ATopicThatWasCompactedIsUploadedAgainBeforeItIsTiered) {
  CompactAKeyAway();
  const archive::Chunk old = ManifestAt(1).chunks.front();
  fate_ = [](Call call) { return sink::TestSink::Fate{.fails = call == Call::kWrite}; };
  ASSERT_FALSE(SetConfig("local.retention.bytes", "1"));
  ASSERT_FALSE(SetConfig("remote.storage.enable", "true"));
  threads_.Advance(seconds(5));
  EXPECT_EQ(FirstRecordAt(1), Offset(2));
  fate_ = nullptr;
  Until([&] { return ReplicaAt(1).first_offset() > Offset(0); });
  EXPECT_NE(ManifestAt(1).chunks.front(), old);
  EXPECT_EQ(FirstRecordAt(1), Offset(2));
}

TEST_F(ArchiveTest, ATiersChunksThatCompactionHasEmptiedDoNotCountAsOld) {
  StartAll();
  Create({{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "100"}, {"retention.exact", "true"}});
  for (int i = 0; i < 100; ++i) Put("kept", ValueAt(i));
  Put("large", std::string(8000, '.'));
  AwaitArchived();
  threads_.Advance(seconds(60));
  ASSERT_FALSE(SetConfig("cleanup.policy", "delete"));
  ASSERT_FALSE(SetConfig("local.retention.bytes", "1"));
  ASSERT_FALSE(SetConfig("remote.storage.enable", "true"));
  Write(60);
  Until([&] { return ReplicaAt(1).first_offset() > Offset(100); });
  ASSERT_LT(ManifestAt(1).chunks.front().max_timestamp, 0);
  threads_.Advance(seconds(5));
  EXPECT_FALSE(Fetch(1, ref_, Offset(0)).error);
}

TEST_F(ArchiveTest, ALeaseOfAnotherCopyStopsAllWritesUntilTheTakeOver) {
  StartAll();
  Create();
  Write(1);
  AwaitArchived();
  const metadata::ImagePtr image = At(1).on(ShardId(0)).cluster.image();
  archive::Chunk other = ManifestAt(1).chunks.front();
  ++other.nonce;
  bucket_[KeyOf(other)] =
      bucket_[archive::LeaseKey(image->cluster_id(), Term(1), image->archive_lease().epoch + 1'000'000)] =
          Bytes::Copy(AsBytes("x"));
  Until([&] { return Health(2).find("chronikctl archive take-over") != std::string::npos; });
  threads_.Advance(seconds(11));
  const sink::TestSink::Bucket before = bucket_;
  Write(30);
  threads_.Advance(3 * kMaxDelay);
  EXPECT_TRUE(bucket_ == before);
  Command(At(2), &controller::Controller::TakeOverArchive, [](const Status& status) { EXPECT_TRUE(status.ok()); });
  AwaitArchived();
  threads_.Advance(seconds(60));
  EXPECT_EQ(Health(2), "");
  EXPECT_TRUE(bucket_.contains(KeyOf(other)));
}

TEST_F(ArchiveTest, AReplicaThatLeavesAndJoinsWhileItIsDownKeepsNoDeletedKey) {
  follower_reads_ = true;
  StartAll();
  Create({{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "100"}, {"delete.retention.ms", "0"}});
  const auto move_to = [this](const std::vector<NodeId>& nodes) {
    At(1)
        .on(ShardId(0))
        .topics.ReassignPartitions({{ref_.topic, ref_.partition, nodes}}, seconds(5),
                                   [](const model::Errors& errors) { EXPECT_FALSE(errors.front()); });
    threads_.Advance(seconds(30));
  };
  Put("deleted", "old");
  Stop(3);
  Put("deleted", std::nullopt);
  Put("kept", "value");
  move_to({NodeId(1), NodeId(2)});
  move_to({NodeId(1), NodeId(2), NodeId(3)});
  Start(3);
  threads_.Advance(seconds(30));
  EXPECT_EQ(FirstRecordAt(3), Offset(2));
}

TEST_F(ArchiveTest, ACorruptEntryThatHasLeftTheOtherDisksComesFromTheirTier) {
  follower_reads_ = true;
  tail_cache_bytes_ = 1000;
  without_sink_ = {3};
  StartAll();
  Create(Tiered());
  Write(60);
  AwaitArchived();
  ASSERT_GT(ReplicaAt(2).first_index(), LogIndex(3));
  nodes_.at(3)->disk->Damage(ref_.group.value, 3);
  ASSERT_TRUE(Fetch(3, ref_, Offset(1)).error);
  threads_.Advance(seconds(10));
  ExpectWhole(3);
}

TEST_F(ArchiveTest, ANodeThatCannotReadItsTierDoesNotLead) {
  StartAll();
  Create(Tiered());
  Write(60);
  AwaitArchived();
  Stop(3);
  without_sink_ = {3};
  Start(3);
  threads_.Advance(seconds(5));
  Command(At(1), &controller::LeadershipTransfers::Transfer, "t", PartitionId(0), NodeId(3), seconds(5),
          [](const auto&) {});
  Until([&] { return ReplicaAt(3).is_ready(); });
  Until([&] { return ReplicaAt(1).is_ready(); }, seconds(3));
  EXPECT_EQ(Partitions(1, "t")->front().remote_faults.at(NodeId(3)), model::ReplicaFault::kUnreadableTier);
}

TEST_F(ArchiveTest, AReadFailureOfADeletedTierIsNotHeldAgainstTheNextTier) {
  const auto unreadable = [&] { return Partitions(1, "t")->front().local->tier_unreadable; };
  StartAll();
  Create(Tiered());
  Write(60);
  AwaitArchived();
  SinkIsDown();
  threads_.Advance(seconds(40));
  ASSERT_TRUE(unreadable());
  ASSERT_FALSE(DeleteRecords(1, ref_, Offset(60)).error);
  fate_ = nullptr;
  Write(60);
  Until([&] { return ReplicaAt(1).first_offset() > Offset(60); });
  EXPECT_FALSE(unreadable());
}

class LeaseTest : public ArchiveFixture {
 protected:
  metadata::ImagePtr Image() { return At(1).on(ShardId(0)).cluster.image(); }
  void PutMarker(uint64_t epoch) {
    bucket_[archive::LeaseKey(Image()->cluster_id(), Term(1), epoch, 1)] = Bytes::Copy(AsBytes("x"));
  }
  void SetFreeBytes(int64_t bytes) {
    adjust_ = [bytes, usual = adjust_](model::Settings& settings, BrokerNode::Environment& environment) {
      usual(settings, environment);
      settings.disk_space = [bytes] { return model::DiskSpace{1 << 30, bytes}; };
    };
  }
};

TEST_F(LeaseTest, FollowersRenewAndReportForALeaderWithoutASink) {
  without_sink_ = {1};
  StartAll();
  ASSERT_TRUE(At(1).replica(kMetaGroup)->is_ready());
  for (int i = 0; i < 3; ++i) {
    const uint64_t epoch = Image()->archive_lease().epoch;
    Until([&] { return Image()->archive_lease().epoch > epoch; }, seconds(25));
  }
  PutMarker(Image()->archive_lease().epoch + 1'000'000);
  threads_.Advance(seconds(12));
  EXPECT_THAT(Health(2), testing::HasSubstr("chronikctl archive take-over"));
}

// The leader hangs just as its followers send it their renewals. One of them leads when these time out.
TEST_F(LeaseTest, ARenewalThatAnElectionInterruptsIsNoFailureOfTheArchive) {
  without_sink_ = {1};
  StartAll();
  Until([&] { return Image()->archive_lease().epoch > 0; });
  ASSERT_TRUE(At(1).replica(kMetaGroup)->is_ready());
  const auto hold_leader = [this](bool held) {
    for (TestThreads::Thread* shard : nodes_.at(1)->shards) shard->Hold(held);
  };
  const Instant overdue = network_thread_.Now() + model::Settings().archive.lease_interval * 3 / 2;
  int renewals = 0;
  fate_ = [&](Call call) {
    if (call == Call::kList && network_thread_.Now() > overdue &&
        requests_.back().find("/renewals/") != std::string::npos) {
      hold_leader(true);
      ++renewals;
    }
    return sink::TestSink::Fate{};
  };
  Until([&] { return renewals == 2; });
  fate_ = nullptr;
  const auto elected = [this] {
    return At(2).replica(kMetaGroup)->is_ready() || At(3).replica(kMetaGroup)->is_ready();
  };
  EXPECT_FALSE(elected());
  Until(elected, seconds(4));
  for (int second = 0; second < 10; ++second) {
    threads_.Advance(seconds(1));
    EXPECT_THAT(Health(2) + Health(3), testing::Not(testing::HasSubstr("the lease")));
  }
  hold_leader(false);
}

TEST_F(LeaseTest, AFollowerThatIsCutOffBlamesNoCopy) {
  StartAll();
  CutOff(3);
  threads_.Advance(seconds(60));
  EXPECT_THAT(Health(3), testing::Not(testing::HasSubstr("take-over")));
}

TEST_F(LeaseTest, RenewalsSpareTheLastFreeSpace) {
  SetFreeBytes(1000);
  StartAll();
  threads_.Advance(seconds(60));
  EXPECT_EQ(Image()->archive_lease().renewals, 0u);
}

TEST_F(LeaseTest, DeletingATopicOfABackupSparesTheOriginalsChunksOfTheSameGroup) {
  StartAll();
  threads_.Advance(seconds(15));
  PutMarker(Image()->archive_lease().epoch + 1'000'000);
  threads_.Advance(seconds(11));
  Create();
  archive::Chunk theirs;
  theirs.uploaded_in = Term(1);
  bucket_[KeyOf(theirs)] = Bytes::Copy(AsBytes("x"));
  Command(At(1), &controller::Controller::TakeOverArchive, [](const Status& status) { EXPECT_TRUE(status.ok()); });
  threads_.Advance(seconds(5));
  Write(1);
  AwaitArchived();
  At(1).on(ShardId(0)).topics.DeleteTopics({{Image()->FindTopic("t")->id}}, seconds(5), [](const model::Errors&) {});
  threads_.Advance(seconds(60));
  EXPECT_EQ(ObjectsOfThePartition(), 1u);
  EXPECT_TRUE(bucket_.contains(KeyOf(theirs)));
}

}  // namespace
}  // namespace chronik::broker
