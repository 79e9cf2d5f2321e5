// SPDX-License-Identifier: Apache-2.0
// Goal: a replica that is its group's only voter answers proposers by what the disk took, serves what is committed
// whatever the disk does, and starts over from what is durable. Method: a store with faults to order, a recording state
// machine, one virtual clock. Groups of several voters are the simulator's.
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/test_executor.h"
#include "kernel/log/test_log_store.h"
#include "kernel/records/builder.h"
#include "kernel/records/compaction.h"
#include "kernel/records/split.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {
namespace {

constexpr GroupId kGroup(7);

struct Recorder : StateMachine {
  Status RestoreCheckpoint(ByteView checkpoint) override {
    applied.clear();
    for (const uint8_t index : checkpoint) applied.push_back(index);
    restored = true;
    return {};
  }
  Bytes EncodeCheckpoint() const override {
    return Bytes::Copy({reinterpret_cast<const char*>(applied.data()), applied.size()});
  }
  void Apply(const log::Entry& entry) override {
    if (auto first = std::exchange(before_next, nullptr)) first();
    applied.push_back(static_cast<uint8_t>(entry.meta.index.value));
  }
  void OnHighWatermark(Offset offset) override { high_watermark = offset; }
  void OnPendingLost() override { ++pending_lost; }
  void OnReadOnly() override { read_only = true; }
  void OnSoftState(const raft::SoftState&) override { read_only = false; }
  void OnReady() override {
    ++ready;
    read_only = false;
  }

  std::vector<uint8_t> applied;  // entries, by index
  std::function<void()> before_next;
  Offset high_watermark{0};
  bool restored = false;
  bool read_only = false;
  int ready = 0;
  int pending_lost = 0;
};

struct Silence : Peers {
  void Send(GroupId, PeerMessage) override {}
};

class ReplicaTest : public testing::Test {
 protected:
  ReplicaTest() : disk_thread_(threads_.Add()), shard_(threads_.Add()), disk_(disk_thread_) { Start(); }
  ~ReplicaTest() override { Stop(); }

  void Start(std::vector<ReplicaId> voters = {ReplicaId(1)}) {
    const Status started = TryStart(std::move(voters));
    ASSERT_TRUE(started.ok()) << started.error();
    threads_.Run();
  }
  Status TryStart(std::vector<ReplicaId> voters = {ReplicaId(1)}) {
    store_ = std::make_unique<log::LogStore>(std::vector<Executor*>{&shard_});
    CHRONIK_RETURN_IF_ERROR(store_->Attach(log::TestLogStore::table(), &disk_));
    disk_.Start(store_->sink());
    auto opened = store_->OpenGroup(kGroup, ShardId(0), true);
    if (!opened.ok()) return opened.error();
    handle_ = opened->handle;
    machine_ = Recorder();
    Options options;
    options.group = kGroup;
    options.raft.self = ReplicaId(1);
    options.voters = std::move(voters);
    options.peers = &silence_;
    options.recovery = &throttle_;
    replica_ = std::make_unique<Replica>(shard_, *store_, cache_, machine_, options, *std::move(opened));
    return replica_->Start();
  }
  void Stop() {
    bool closed = false;
    replica_->Close([&closed] { closed = true; });
    threads_.Run();
    ASSERT_TRUE(closed);
    replica_.reset();
    store_->CloseGroup(handle_);
  }

  // A batch of one record; its verdict arrives in the result.
  std::shared_ptr<std::optional<Status>> Propose(const std::string& value) {
    records::BatchBuilder builder;
    builder.Add(shard_.WallNow(), std::nullopt, AsBytes(value));
    auto verdict = std::make_shared<std::optional<Status>>();
    Proposal proposal;
    proposal.offset_count = 1;
    proposal.body = builder.Build();
    const auto proposed = replica_->Propose(std::move(proposal), WaitFor::kCommitted,
                                            [verdict](Status status) { *verdict = std::move(status); });
    if (!proposed.ok()) *verdict = Status(proposed.error());
    return verdict;
  }
  Status Produce(const std::string& value) {
    const auto verdict = Propose(value);
    threads_.Run();
    return verdict->value_or(Error{ErrorCode::kTimedOut, "no verdict"});
  }
  // An entry without offsets, as DeleteRecords and retention write it.
  std::shared_ptr<std::optional<Status>> ProposeLogStart() {
    auto verdict = std::make_shared<std::optional<Status>>();
    Proposal proposal;
    proposal.kind = raft::EntryKind::kLogStart;
    proposal.body = Bytes::Copy(std::string_view("start"));
    const auto proposed = replica_->Propose(std::move(proposal), WaitFor::kCommitted,
                                            [verdict](Status status) { *verdict = std::move(status); });
    if (!proposed.ok()) *verdict = Status(proposed.error());
    return verdict;
  }
  Status MoveLogStart() {
    const auto verdict = ProposeLogStart();
    threads_.Run();
    return verdict->value_or(Error{ErrorCode::kTimedOut, "no verdict"});
  }
  // How many batches can be read from `from` on, from memory or from the store.
  uint64_t Readable(Offset from) {
    uint64_t bytes = 0;
    if (const auto cached = replica_->ReadCached(from, {1 << 20, true})) return cached->bytes();
    replica_->ReadCold(from, {1 << 20, true}, [&bytes](Result<DataRead> read) {
      ASSERT_TRUE(read.ok()) << read.error();
      bytes = read->bytes();
    });
    threads_.Run();
    return bytes;
  }

  TestThreads threads_;
  TestThreads::Thread& disk_thread_;
  TestThreads::Thread& shard_;
  log::TestLogStore disk_;
  log::TailCache cache_{1 << 20};
  std::unique_ptr<log::LogStore> store_;
  Recorder machine_;
  Silence silence_;
  log::GroupHandle handle_ = nullptr;
  RecoveryLimits limits_{0};
  RecoveryThrottle throttle_{shard_, limits_};
  std::unique_ptr<Replica> replica_;
};

TEST_F(ReplicaTest, AnswersOnceTheDiskHasTheEntryAndNotBefore) {
  disk_thread_.Hold(true);
  const auto verdict = Propose("a");
  threads_.Run();
  EXPECT_FALSE(verdict->has_value());
  EXPECT_EQ(replica_->high_watermark(), Offset(0));
  disk_thread_.Hold(false);
  threads_.Run();
  ASSERT_TRUE(verdict->has_value());
  EXPECT_TRUE((*verdict)->ok());
  EXPECT_EQ(machine_.high_watermark, Offset(1));
  EXPECT_GT(Readable(Offset(0)), 0u);
}

TEST_F(ReplicaTest, AStateMachineMayProposeWhileItApplies) {
  machine_.before_next = [this] {
    for (int i = 0; i < 100; ++i) Propose("more than there was room for");
    std::vector<std::string> reused;  // the memory that was given back for it
    for (size_t size = 64; size < 16384; size += 16) reused.emplace_back(size, '\xff');
  };
  ASSERT_TRUE(Produce("a").ok());
  ASSERT_GT(machine_.applied.size(), 100u);
  for (size_t i = 0; i < machine_.applied.size(); ++i) EXPECT_EQ(machine_.applied[i], machine_.applied[0] + i);
}

// A producer's state counts as committed only then, and what is not is dropped by the next election.
TEST_F(ReplicaTest, AFollowerThatReadsItsLogAfterARestartTellsHowFarItIsCommitted) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  disk_.FailWith(CHR_E_NO_SPACE);  // no checkpoint
  Stop();
  disk_.FailWith(CHR_OK);
  Start({ReplicaId(1), ReplicaId(2), ReplicaId(3)});
  ASSERT_FALSE(machine_.restored);
  ASSERT_GT(replica_->high_watermark(), Offset(0)) << "it must have known that something is committed";
  EXPECT_EQ(machine_.high_watermark, replica_->high_watermark());
}

TEST_F(ReplicaTest, AFullDiskRefusesProduceAndTellsThatOnlyReadsGoOn) {
  ASSERT_TRUE(Produce("a").ok());
  disk_.FailWith(CHR_E_NO_SPACE);
  const Status refused = Produce("b");
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kNoSpace);
  EXPECT_TRUE(machine_.read_only);
  EXPECT_TRUE(replica_->disk_full());
  EXPECT_EQ(replica_->high_watermark(), Offset(1));
  EXPECT_GT(Readable(Offset(0)), 0u);
  EXPECT_EQ(Readable(Offset(1)), 0u);
}

TEST_F(ReplicaTest, WhatWasAckedStaysReadableWhileTheGroupStartsOverOnADiskThatIsStillFull) {
  ASSERT_TRUE(Produce("a").ok());
  ASSERT_TRUE(Produce("b").ok());
  disk_.FailEntriesWith(CHR_E_NO_SPACE);
  ASSERT_FALSE(Produce("c").ok());
  // There is room for the hard state, so the group starts over; its first entry does not fit.
  for (int i = 0; i < 3; ++i) {
    threads_.Advance(std::chrono::seconds(1));
    EXPECT_TRUE(machine_.read_only);
    EXPECT_EQ(replica_->high_watermark(), Offset(2));
    EXPECT_GT(Readable(Offset(0)), 0u);
    EXPECT_GT(Readable(Offset(1)), 0u) << "acked and unreadable after start " << i;
  }
}

TEST_F(ReplicaTest, ARestartOnAFullDiskServesTheLastAckedRecord) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  disk_.FailWith(CHR_E_NO_SPACE);
  Stop();
  Start();
  EXPECT_TRUE(machine_.read_only);
  EXPECT_EQ(replica_->high_watermark(), Offset(3));
}

TEST_F(ReplicaTest, TakesProduceAgainOnceThereIsRoom) {
  ASSERT_TRUE(Produce("a").ok());
  disk_.FailWith(CHR_E_NO_SPACE);
  ASSERT_FALSE(Produce("b").ok());
  disk_.FailWith(CHR_OK);
  EXPECT_FALSE(Produce("c").ok()) << "the group has not started over yet";
  threads_.Advance(std::chrono::seconds(1));
  EXPECT_TRUE(Produce("d").ok());
  EXPECT_EQ(replica_->high_watermark(), Offset(2)) << "b and c were refused and must not appear";
}

TEST_F(ReplicaTest, ADiskThatStaysFullTakesWhatMakesRoomAndIsNotFilledByNewStarts) {
  ASSERT_TRUE(Produce("a").ok());
  disk_.FailClientsWith(CHR_E_NO_SPACE);
  ASSERT_FALSE(Produce("b").ok());
  threads_.Advance(std::chrono::seconds(1));
  const size_t written = disk_.appends();
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(Produce("c").error().code, ErrorCode::kNoSpace);
    threads_.Advance(std::chrono::seconds(1));
  }
  EXPECT_TRUE(replica_->disk_full());
  EXPECT_EQ(disk_.appends(), written);
  EXPECT_TRUE(MoveLogStart().ok());
  disk_.FailClientsWith(CHR_OK);
  threads_.Advance(std::chrono::seconds(1));
  EXPECT_FALSE(replica_->disk_full());
  EXPECT_TRUE(Produce("d").ok());
}

TEST_F(ReplicaTest, WhatIsWrittenWhileItAsksForRoomIsNotRefusedWithTheQuestion) {
  disk_.FailClientsWith(CHR_E_NO_SPACE);
  ASSERT_FALSE(Produce("a").ok());
  threads_.Advance(std::chrono::seconds(1));
  ASSERT_TRUE(replica_->is_ready());
  disk_thread_.Hold(true);
  threads_.Advance(std::chrono::seconds(1));  // it asks
  const auto moved = ProposeLogStart();
  threads_.Run();
  disk_thread_.Hold(false);
  threads_.Run();
  ASSERT_TRUE(moved->has_value());
  EXPECT_TRUE((*moved)->ok()) << (*moved)->error();
}

TEST_F(ReplicaTest, WaitsOutAStoreThatIsLateBusyOrWithoutMemory) {
  for (const chr_status status : {CHR_E_TIMEOUT, CHR_E_BUSY, CHR_E_NO_MEMORY}) {
    disk_.FailWith(status);
    EXPECT_FALSE(Produce("a").ok());
    EXPECT_TRUE(replica_->writes_refused());
    EXPECT_FALSE(replica_->disk_full());
    disk_.FailWith(CHR_OK);
    threads_.Advance(std::chrono::seconds(1));
    EXPECT_FALSE(replica_->writes_refused());
    EXPECT_TRUE(Produce("b").ok()) << "after status " << status;
  }
}

TEST_F(ReplicaTest, AnyOtherFailureOfTheDiskIsFinal) {
  ASSERT_TRUE(Produce("a").ok());
  disk_.FailWith(CHR_E_IO);
  EXPECT_EQ(Produce("b").error().code, ErrorCode::kStorage);
  disk_.FailWith(CHR_OK);
  threads_.Advance(std::chrono::minutes(1));
  EXPECT_TRUE(replica_->failed());
  EXPECT_EQ(Produce("c").error().code, ErrorCode::kStorage);
}

TEST_F(ReplicaTest, ServesWhatIsNotDamagedAndSaysThatSomethingIs) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  EXPECT_FALSE(replica_->damaged());
  disk_.Damage(kGroup.value, replica_->applied().index.value - 1);
  const auto read = [this](Offset from) {
    std::optional<Result<DataRead>> out;
    replica_->ReadCold(from, {1 << 20, true}, [&out](Result<DataRead> got) { out = std::move(got); });
    threads_.Run();
    return *std::move(out);
  };
  const auto before = read(Offset(0));
  ASSERT_TRUE(before.ok()) << before.error();
  EXPECT_EQ(before->next, Offset(1));
  EXPECT_FALSE(replica_->damaged()) << "nobody has asked for it yet";
  const auto there = read(Offset(1));
  ASSERT_FALSE(there.ok());
  EXPECT_EQ(there.error().code, ErrorCode::kCorrupt);
  EXPECT_TRUE(replica_->damaged());
  EXPECT_TRUE(read(Offset(2)).ok());
  EXPECT_TRUE(Produce("d").ok()) << "nobody else is there to take it";
}

class JoinedReadTest : public ReplicaTest {
 protected:
  JoinedReadTest() { disk_.JoinReads(); }
  DataRead Read(DataLimit limit) {
    DataRead read;
    replica_->ReadCold(Offset(0), limit, [&read](Result<DataRead> got) { read = *std::move(got); });
    threads_.Run();
    return read;
  }
};

TEST_F(JoinedReadTest, ManyBatchesAreOnePart) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  const DataRead read = Read({1 << 20});
  EXPECT_EQ(read.next, Offset(3));
  EXPECT_EQ(read.batches.parts().size(), 1U);
  EXPECT_EQ(records::SplitBatches(read.batches)->size(), 3U);
}

TEST_F(JoinedReadTest, SmallBatchesInMemoryAreJoinedToo) {
  for (const size_t bytes : {1, 2, 3, 2000, 4, 5}) ASSERT_TRUE(Produce(std::string(bytes, 'v')).ok());
  const DataRead all = replica_->ReadCached(Offset(0), {1 << 20}).value_or(DataRead{});
  EXPECT_EQ(all.batches.parts().size(), 3U);
  for (uint64_t max_bytes = 1; max_bytes < all.bytes() + 30; max_bytes += 23) {
    for (const int64_t stable : {0, 2, 5, 6}) {
      const DataLimit limit{.max_bytes = max_bytes, .before = Offset(stable)};
      const DataRead cached = replica_->ReadCached(Offset(0), limit).value_or(DataRead{});
      EXPECT_EQ(cached.batches, Read(limit).batches) << max_bytes << " bytes before offset " << stable;
      EXPECT_EQ(cached.next, Read(limit).next);
    }
  }
}

TEST_F(JoinedReadTest, TheLastStableOffsetMayLieWithinAJoinedEntry) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  const uint64_t batch_bytes = Read({1}).bytes();
  for (const uint64_t batches : {0U, 1U, 2U, 3U}) {
    const Offset stable(static_cast<int64_t>(batches));
    const DataRead read = Read({.max_bytes = 1 << 20, .before = stable});
    EXPECT_EQ(read.next, stable);
    EXPECT_EQ(read.bytes(), batches * batch_bytes);
  }
}

TEST_F(JoinedReadTest, AJoinedEntryIsCutAtTheByteLimit) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  log::Entry joined{.meta = {}, .body = Read({1 << 20}).batches.Flatten()};
  joined.meta.kind = raft::EntryKind::kData;
  joined.meta.offset_count = 3;
  joined.meta.bytes = static_cast<uint32_t>(joined.body.size());
  const auto next_with = [&joined](DataLimit limit) {
    DataGathering data(Offset(0), limit);
    EXPECT_FALSE(data.Add(joined));
    return data.next();
  };
  EXPECT_EQ(next_with({joined.body.size() - 1}), Offset(2));
  EXPECT_EQ(next_with({.max_bytes = 1, .at_least_one = true}), Offset(1));
  EXPECT_EQ(next_with({.max_bytes = 1, .at_least_one = false}), Offset(0));
}

TEST_F(JoinedReadTest, AHollowBatchBetweenOthersIsLeftOut) {
  ASSERT_TRUE(Produce("a").ok());
  Proposal hollow;
  hollow.offset_count = 1;
  hollow.body = records::BuildEmptyBatch(1);
  ASSERT_TRUE(replica_->Propose(std::move(hollow), WaitFor::kNothing, [](const Status&) {}).ok());
  ASSERT_TRUE(Produce("b").ok());
  const DataRead read = Read({1 << 20});
  EXPECT_EQ(read.next, Offset(3));
  EXPECT_EQ(records::SplitBatches(read.batches)->size(), 2U);
}

// Log compaction leaves batches without records, any number of them in a row.
TEST_F(ReplicaTest, AReaderIsAnsweredBeforeItGivesUpOnBatchesWithoutRecords) {
  for (int i = 0; i < 4; ++i) {
    Proposal hollow;
    hollow.offset_count = 1;
    hollow.body = Bytes::Copy(records::BatchBuilder().Add(WallTime{}, {}, {}).Build().view().first(61));
    ASSERT_TRUE(replica_->Propose(std::move(hollow), WaitFor::kNothing, [](const Status&) {}).ok());
  }
  ASSERT_TRUE(Produce("a record").ok());
  const auto read = [this](Duration disk_takes) {
    disk_.HoldReads();
    Offset next;
    replica_->ReadCold(Offset(0), {1, true}, [&next](const Result<DataRead>& got) { next = got->next; });
    threads_.Advance(disk_takes);
    disk_.LetReadsGo();
    threads_.Run();
    return next;
  };
  EXPECT_EQ(read(std::chrono::seconds(1)), Offset(5));
  EXPECT_EQ(read(std::chrono::seconds(10)), Offset(1)) << "it asks on from there";
}

TEST_F(ReplicaTest, ARestartGoesOnFromTheCheckpointAndAppliesNothingTwice) {
  ASSERT_TRUE(Produce("a").ok());
  ASSERT_TRUE(Produce("b").ok());
  const std::vector<uint8_t> before = machine_.applied;
  Stop();
  Start();
  EXPECT_TRUE(machine_.restored);
  ASSERT_GE(machine_.applied.size(), before.size());
  for (size_t i = 0; i < machine_.applied.size(); ++i) EXPECT_EQ(machine_.applied[i], i + 1);
  EXPECT_EQ(replica_->high_watermark(), Offset(2));
  EXPECT_TRUE(Produce("c").ok());
}

TEST_F(ReplicaTest, AnEntryThatTheStateMachineCannotReadIsNotSkippedByTheNextStart) {
  ASSERT_TRUE(Produce("a").ok());
  const std::vector<uint8_t> before = machine_.applied;
  machine_.before_next = [this] { replica_->FailForGood({ErrorCode::kUnsupportedVersion, "of a later release"}); };
  EXPECT_FALSE(Produce("b").ok());
  EXPECT_FALSE(Produce("c").ok());
  machine_.applied = before;  // it made nothing of it
  Stop();
  Start();
  ASSERT_GT(machine_.applied.size(), before.size());
  EXPECT_EQ(machine_.applied[before.size()], before.back() + 1);
}

TEST_F(ReplicaTest, ARestartFindsTheStateThatAskedForATruncation) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  for (const uint64_t first : {2, 3}) {
    ASSERT_TRUE(Produce("the reason").ok());
    replica_->TruncatePrefix(LogIndex(first), [](const Status& status) { EXPECT_TRUE(status.ok()); });
    threads_.Run();
  }
  const raft::EntryId asked_at = replica_->applied();
  disk_.FailWith(CHR_E_NO_SPACE);  // no checkpoint at the stop
  Stop();
  disk_.FailWith(CHR_OK);
  const auto opened = store_->OpenGroup(kGroup, ShardId(0), false);
  EXPECT_EQ((*CheckpointOf(*opened))->applied, asked_at);
  store_->CloseGroup(opened->handle);
  Start();
}

TEST_F(ReplicaTest, ALogThatWasCutOffDoesNotStartWithoutItsCheckpoint) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  replica_->TruncatePrefix(replica_->applied().index, [](Status) {});
  threads_.Run();
  ASSERT_GT(replica_->first_index(), LogIndex(1));
  Stop();
  Start();
  ASSERT_TRUE(Produce("d").ok());
  for (const auto lose : {&log::TestLogStore::DamageCheckpoint, &log::TestLogStore::LoseCheckpoint}) {
    Stop();
    (disk_.*lose)(kGroup.value);
    const Status started = TryStart();
    ASSERT_FALSE(started.ok());
    EXPECT_EQ(started.error().code, ErrorCode::kCorrupt);
  }
}

// Its leader, node 2, offers a snapshot, has sent entries 2 to 5 before it is pulled, and their beginning is cut off.
TEST_F(ReplicaTest, ASnapshotThatEntriesOvertookDoesNotReplaceANewerCheckpoint) {
  Stop();
  Start({ReplicaId(1), ReplicaId(2)});
  const auto receive = [this](auto body) {
    replica_->Receive({ReplicaId(2), ReplicaId(1), RaftMessage{{ReplicaId(2), ReplicaId(1), Term(9), body}}});
  };
  const raft::Configuration members{{ReplicaId(1), ReplicaId(2)}, {}};
  const auto pull = [&](raft::EntryId last) {
    const Bytes bytes = EncodeCheckpoint({last, Offset(0), false, {{LogIndex(0), members}}, Bytes()});
    const auto size = static_cast<uint32_t>(bytes.size());
    replica_->Receive({ReplicaId(2), ReplicaId(1), SnapshotChunk{{last, 0, size, size, false}, bytes}});
  };
  const raft::EntryId overtaken{LogIndex(3), Term(9)};
  receive(raft::InstallSnapshot{overtaken, Offset(0), members});
  RaftMessage entries{{ReplicaId(2), ReplicaId(1), Term(9),
                       raft::AppendRequest{{LogIndex(1), Term(1)}, Offset(0), {}, LogIndex(5), LogIndex(0)}}};
  for (uint64_t i = 2; i <= 5; ++i)
    entries.entries.push_back({{LogIndex(i), Term(9), Offset(0), 0, 0, raft::EntryKind::kNoop}, -1, Bytes()});
  replica_->Receive({ReplicaId(2), ReplicaId(1), entries});
  threads_.Run();
  replica_->TruncatePrefix(LogIndex(5), [](const Status& status) { EXPECT_TRUE(status.ok()) << status.error(); });
  threads_.Run();
  ASSERT_EQ(replica_->first_index(), LogIndex(5));
  pull(overtaken);
  threads_.Run();
  Stop();
  Start({ReplicaId(1), ReplicaId(2)});

  // And one that is needed does not make a truncation wait for ever.
  const raft::EntryId needed{LogIndex(9), Term(9)};
  receive(raft::InstallSnapshot{needed, Offset(0), members});
  disk_thread_.Hold(true);
  pull(needed);
  bool answered = false;
  replica_->TruncatePrefix(LogIndex(6), [&answered](const Status&) { answered = true; });
  disk_thread_.Hold(false);
  threads_.Run();
  EXPECT_TRUE(answered);
  EXPECT_EQ(replica_->first_index(), LogIndex(10));
}

// It pulled a snapshot that holds all up to entry 8, and was sent entries 4 and 5 of those that follow its beginning.
class StateAheadOfLogTest : public ReplicaTest {
 protected:
  StateAheadOfLogTest() {
    Stop();
    Start({ReplicaId(1), ReplicaId(2)});
    const raft::Configuration members{{ReplicaId(1), ReplicaId(2)}, {}};
    const raft::EntryId begin{LogIndex(3), Term(9)};
    Receive(RaftMessage{{ReplicaId(2), ReplicaId(1), Term(9), raft::InstallSnapshot{begin, Offset(0), members}}});
    const Bytes bytes = EncodeCheckpoint(
        {{LogIndex(8), Term(9)}, Offset(0), false, {{LogIndex(0), members}}, Bytes::Copy(std::string_view("\x08"))});
    const auto size = static_cast<uint32_t>(bytes.size());
    Receive(SnapshotChunk{{begin, 0, size, size, false}, bytes});
    RaftMessage entries{
        {ReplicaId(2), ReplicaId(1), Term(9), raft::AppendRequest{begin, Offset(0), {}, LogIndex(5), LogIndex(0)}}};
    for (const uint64_t i : {4, 5})
      entries.entries.push_back({{LogIndex(i), Term(9), Offset(0), 0, 0, raft::EntryKind::kNoop}, -1, Bytes()});
    Receive(std::move(entries));
    EXPECT_EQ(replica_->applied().index, LogIndex(8));
    EXPECT_EQ(replica_->raft()->last_index(), LogIndex(5));
  }
  void Receive(decltype(PeerMessage::body) body) {
    replica_->Receive({ReplicaId(2), ReplicaId(1), std::move(body)});
    threads_.Run();
  }
  static Checkpoint FallbackAt(uint64_t index) {
    return {{LogIndex(index), Term(9)}, Offset(0), false, {}, Bytes::Copy(std::string_view("\x77"))};
  }
  // What is applied afterwards, and after a restart.
  void GoOnAlone(const std::optional<Checkpoint>& fallback, const std::vector<uint8_t>& applied) {
    EXPECT_FALSE(replica_->RecoverAlone({}, fallback).ok()) << "it knows a leader";
    EXPECT_EQ(replica_->applied().index, LogIndex(8));
    replica_->PeerLost(NodeId(2));
    ASSERT_TRUE(replica_->RecoverAlone({}, fallback).ok());
    threads_.Run();
    for (const char* value : {"a", "b", "c", "d"}) ASSERT_TRUE(Produce(value).ok());
    EXPECT_EQ(machine_.applied, applied);
    Stop();
    Start();
    EXPECT_EQ(machine_.applied.size(), applied.size() + 1) << "its start is an entry";
    EXPECT_TRUE(Produce("e").ok());
  }
};

TEST_F(StateAheadOfLogTest, WhoGoesOnAloneHasTheStateThatFollowsFromItsLog) {
  GoOnAlone(FallbackAt(3), {0x77, 4, 5, 6, 7, 8, 9, 10, 11});
  EXPECT_EQ(replica_->first_index(), LogIndex(4));
}

TEST_F(StateAheadOfLogTest, OrItsLogBeginsBehindAStateThatCannotBeginAnew) {
  GoOnAlone(std::nullopt, {8, 9, 10, 11, 12, 13, 14});
  EXPECT_EQ(replica_->first_index(), LogIndex(9));
}

TEST_F(StateAheadOfLogTest, TheLogBeginsBehindAFallbackThatItDoesNotReach) {
  GoOnAlone(FallbackAt(7), {0x77, 8, 9, 10, 11, 12, 13});
  EXPECT_EQ(replica_->first_index(), LogIndex(8));
}

TEST_F(StateAheadOfLogTest, NobodyLeadsWhoseReturnToTheLogIsNotOnDisk) {
  replica_->PeerLost(NodeId(2));
  disk_.FailWith(CHR_E_NO_SPACE);
  ASSERT_TRUE(replica_->RecoverAlone({}, FallbackAt(3)).ok());
  threads_.Run();
  EXPECT_EQ(replica_->soft_state().role, raft::Role::kFollower);
  disk_.FailWith(CHR_OK);
  threads_.Advance(std::chrono::seconds(2));
  EXPECT_FALSE(replica_->is_ready());
  ASSERT_TRUE(replica_->RecoverAlone({}, FallbackAt(3)).ok());
  threads_.Run();
  ASSERT_TRUE(replica_->is_ready());
  disk_.FailWith(CHR_E_NO_SPACE);  // no newer checkpoint
  Stop();
  disk_.FailWith(CHR_OK);
  Start();
  EXPECT_EQ(machine_.applied.front(), 0x77);
}

TEST_F(ReplicaTest, AWholeLogDoesWithoutItsCheckpoint) {
  for (const char* value : {"a", "b", "c"}) ASSERT_TRUE(Produce(value).ok());
  for (const auto lose : {&log::TestLogStore::DamageCheckpoint, &log::TestLogStore::LoseCheckpoint}) {
    Stop();
    (disk_.*lose)(kGroup.value);
    Start();
    EXPECT_FALSE(machine_.restored);
    EXPECT_EQ(replica_->high_watermark(), Offset(3));
    for (size_t i = 0; i < machine_.applied.size(); ++i) EXPECT_EQ(machine_.applied[i], i + 1);
  }
}

TEST_F(ReplicaTest, AnEntryThatCannotBeReadForItsApplicationIsReadAgain) {
  const raft::EntryId first = replica_->applied();
  const raft::EntryId second{first.index + 1, Term(5)};
  const auto restart_and_receive = [this](raft::EntryId previous, std::vector<log::Entry> entries, chr_status reads) {
    Stop();
    Start({ReplicaId(1), ReplicaId(2)});
    disk_.FailReadsWith(reads);
    const raft::AppendRequest request{previous, Offset(0), {}, previous.index, {}};
    RaftMessage message{{ReplicaId(2), ReplicaId(1), Term(5), request}};
    message.entries = std::move(entries);
    replica_->Receive({ReplicaId(2), ReplicaId(1), std::move(message)});
    threads_.Run();
  };
  disk_.FailWith(CHR_E_NO_SPACE);  // no checkpoint, which would name the only voter
  Stop();
  disk_.FailWith(CHR_OK);
  Start({ReplicaId(1), ReplicaId(2)});
  restart_and_receive(first, {{{second.index, second.term, Offset(0)}, -1, Bytes()}}, CHR_OK);
  restart_and_receive(second, {}, CHR_E_IO);
  ASSERT_EQ(replica_->applied(), first);
  ASSERT_FALSE(replica_->failed());

  disk_.FailReadsWith(CHR_OK);
  for (int tick = 0; tick < 20; ++tick) {
    replica_->Tick();
    threads_.Run();
  }
  EXPECT_EQ(replica_->applied(), second);
}

TEST_F(ReplicaTest, ASearchForDamageGoesOnWhileTheGroupStartsOver) {
  raft::EntryId last = replica_->applied();
  Stop();
  disk_.LoseCheckpoint(kGroup.value);
  Start({ReplicaId(1), ReplicaId(2)});
  // From a leader; what comes last is not committed, so the next start has to read it.
  const auto receive = [&](int count) {
    raft::AppendRequest request{last, Offset(0), {}, LogIndex(3), {}};
    RaftMessage message{{ReplicaId(2), ReplicaId(1), Term(5), request}};
    for (int i = 0; i < count; ++i) {
      last = {last.index + 1, Term(5)};
      message.entries.push_back({{last.index, last.term, Offset(0)}, -1, Bytes()});
    }
    replica_->Receive({ReplicaId(2), ReplicaId(1), std::move(message)});
    threads_.Run();
  };
  receive(3);
  ASSERT_EQ(replica_->applied().index + 1, replica_->durable_index());
  disk_.FailWith(CHR_E_NO_SPACE);
  receive(1);
  ASSERT_FALSE(replica_->writable().ok());
  disk_.FailWith(CHR_OK);

  disk_.Damage(kGroup.value, 2);
  disk_.HoldReads();
  replica_->ReadEntries(LogIndex(2), 1000, [](const auto&) {});
  for (int answered = 0; answered < 2; ++answered) {  // all of them, the first one: now the damage's end is looked for
    disk_.LetReadsGo();
    disk_.HoldReads();
    threads_.Run();
  }
  threads_.Advance(std::chrono::seconds(1));
  ASSERT_EQ(replica_->raft(), nullptr);
  disk_.LetReadsGo();
  threads_.Run();
  EXPECT_NE(replica_->raft(), nullptr);
  EXPECT_TRUE(replica_->damaged());
}

TEST_F(ReplicaTest, CloseWaitsForTheDiskAndAnswersWhoStillWaits) {
  disk_thread_.Hold(true);
  const auto verdict = Propose("a");
  bool closed = false;
  replica_->Close([&closed] { closed = true; });
  threads_.Run();
  EXPECT_FALSE(closed);
  disk_thread_.Hold(false);
  threads_.Run();
  EXPECT_TRUE(closed);
  EXPECT_TRUE(verdict->has_value());
  replica_.reset();
  store_->CloseGroup(handle_);
  Start();
}

}  // namespace
}  // namespace chronik::replica
