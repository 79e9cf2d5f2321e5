// SPDX-License-Identifier: Apache-2.0
// One partition on its shard: what produce, fetch and offset queries mean in terms of its replica's log, and the state
// of its idempotent producers, which is a function of that log.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include <utility>
#include "kernel/base/async.h"
#include "kernel/base/clock.h"
#include "kernel/log/log_store.h"
#include "kernel/log/tail_cache.h"
#include "kernel/metadata/topic_config.h"
#include "kernel/model/data_requests.h"
#include "kernel/model/partition_ref.h"
#include "kernel/model/transaction_requests.h"
#include "kernel/partition/log_compaction.h"
#include "kernel/partition/log_start.h"
#include "kernel/partition/move_progress.h"
#include "kernel/partition/partition_archive.h"
#include "kernel/partition/partition_events.h"
#include "kernel/partition/raft_metrics.h"
#include "kernel/partition/refused_batches.h"
#include "kernel/partition/remote_replicas.h"
#include "kernel/partition/transaction_gate.h"
#include "kernel/partition/transactions.h"
#include "kernel/partition/write_queue.h"
#include "kernel/records/producer_share.h"
#include "kernel/records/producer_state.h"
#include "kernel/records/validate.h"
#include "kernel/replica/replica.h"
#include "kernel/replica/state_machine.h"

namespace chronik::partition {

// Woken once when a partition gets more committed data; see Partition::Watch.
class DataWatcher {
 public:
  virtual ~DataWatcher() = default;
  virtual void OnData() = 0;
};

// Shard thread only.
class Partition final : public replica::StateMachine {
 public:
  Partition(Executor& executor, log::LogStore& store, log::TailCache& cache, PartitionEvents& events,
            RaftMetrics& metrics, const RefusedBatches& refused, records::ProducerPool& producers,
            model::PartitionRef ref, std::string topic, metadata::TopicSettings settings, replica::Options options,
            replica::InSyncReplicas::Limits in_sync, log::OpenedGroup opened, ShardArchive* archive);

  Status Start() { return replica_.Start(); }
  void Receive(replica::PeerMessage message);
  void PeerLost(NodeId peer) { replica_.PeerLost(peer); }
  // The bytes that clients have written and read at this leader since the previous call.
  uint64_t TakeClientBytes() { return std::exchange(client_bytes_, 0); }
  bool ProbeLane() { return replica_.ProbeLane(); }
  void Wake(const raft::Wake& wake) { replica_.Wake(wake); }
  // For the scrubber: see Replica::ReadEntries, which has damage repaired.
  void ReadEntries(LogIndex from, uint64_t max_bytes, Callback<Result<std::vector<log::Entry>>> done) {
    replica_.ReadEntries(from, max_bytes, std::move(done));
  }
  // Committed data is served while another replica leads, too (KIP-392).
  void ServeFollowerReads() { follower_reads_ = true; }
  // Who shall vote and learn; while this replica leads, it sees to that.
  void SetMembers(const model::LocalReplica& assignment);
  // How far the datacenter of `nodes` is behind. Only while leads_stretched().
  model::CopyLag LagOf(const std::vector<NodeId>& nodes) const;
  bool leads_stretched() const { return remote_ && replica_.is_ready(); }
  // What SetMembers said last is not older than this replica's leadership in that term.
  void ConfirmMembers(Term led);
  // See replica.h.
  Status RecoverAlone(raft::RecoverAlone how);
  // What is waited for counts from now on by these, too.
  void SetSettings(const metadata::TopicSettings& settings);
  void SetFloor(const raft::Floor& floor) { replica_.SetFloor(floor); }
  bool HandOver() { return remote_ ? replica_.HandOver(remote_->roles().home) : replica_.HandOver(); }
  // Well: this replica leads, also as most others see it.
  void ProveLeadership(Callback<Status> done) { replica_.ReadBarrier(std::move(done)); }
  // Calls `done` with OK if the state that was read before this call was current, or with kNotLeader. A sole replica
  // has no successor, so it needs no proof and can be read on a full disk.
  void ConfirmRead(Callback<Status> done);
  // Begins once that node's replica is level, if it is in time.
  void TransferLeadership(NodeId to, Duration patience);
  const replica::Replica& replica() const { return replica_; }  // for reports
  // The preferred leader of a new partition does not wait until nobody was heard for long: it asks for votes every
  // `pause` until the others have opened it, too, or somebody was elected.
  void CampaignSoon(std::chrono::milliseconds pause, uint32_t attempts);
  const model::PartitionRef& ref() const { return ref_; }
  const metadata::TopicSettings& settings() const { return settings_; }
  const std::string& topic() const { return topic_; }
  std::string name() const { return topic_ + "-" + std::to_string(ref_.partition.value); }
  Executor& executor() const { return executor_; }
  log::GroupHandle handle() const { return replica_.handle(); }

  // Whom to ask about transactions that write here for the first time. Without it they are refused.
  void AskAboutTransactions(ShardId here, TransactionCoordinators& coordinators) {
    gate_ = std::make_shared<TransactionGate>(executor_, here, coordinators);
  }

  // Back-pressure: a client's batch for which MustWait is true goes to WaitForRoom, and is produced from there.
  bool MustWait(size_t bytes) const { return !replica_.closing() && writes_.MustWait(bytes, MemoryIsShort()); }
  void WaitForRoom(size_t bytes, WriteQueue::Write write) { writes_.Push(bytes, std::move(write)); }
  // `done` runs once, possibly inside the call.
  void Produce(Bytes records, model::Acks acks, bool zstd_allowed, const model::ProduceTransaction& transaction,
               Callback<model::ProduceOutcome> done);
  // Committed batches from item.offset on. False: they are not in memory, or the offset is above the end; `out` has the
  // rest, and FetchCold, called at once, completes it.
  bool Fetch(const model::FetchItem& item, replica::DataLimit limit, model::FetchOutcome& out);
  void FetchCold(const model::FetchItem& item, replica::DataLimit limit, SinkWait wait, model::FetchOutcome out,
                 Callback<model::FetchOutcome> done);
  void ListOffset(const model::ListOffsetItem& item, Callback<model::ListOffsetOutcome> done);
  model::EpochOutcome OffsetForLeaderEpoch(const model::EpochQuery& query) const;

  // --- transactions: partition_transactions.cc
  // `done` once a majority has the marker, also if it had it before.
  void WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done);
  // Whether WriteMarker would append something, would just answer well, or would refuse.
  Result<records::SequenceCheck> CheckMarker(const model::TransactionMarker& marker) const;
  // A batch that a coordinator on this partition wrote as part of a producer's transaction, which was found open.
  void AppendForProducer(Bytes batch, Callback<model::ProduceOutcome> done);
  // Answers at once if the producer has written in this transaction before, else once the coordinator said so.
  void VerifyTransaction(ProducerId producer, int16_t epoch, const model::ProduceTransaction& transaction,
                         Callback<Status> done);
  Offset last_stable_offset() const { return producers_.transactions().LastStableOffset(replica_.high_watermark()); }
  std::vector<records::ProducerStateTable::Description> DescribeProducers() const { return producers_.Describe(); }

  // Of the first record that is there for readers.
  Offset log_start_offset() const;
  // Answers once a majority has decided it, or with what is known of it when leadership is lost.
  void DeleteRecords(Offset before, Callback<model::DeleteRecordsOutcome> done);
  // Called every so often: drops what is older or more than is to be retained, if this replica leads.
  void Retain();
  // Applies the local retention of a tiered topic. With `all`, nothing that is archived stays on the disk.
  void CutOffArchived(bool all = false);
  LogCompaction& compaction() { return compaction_; }
  const LogCompaction& compaction() const { return compaction_; }
  PartitionArchive& archive() { return archive_; }
  const PartitionArchive& archive() const { return archive_; }

  // `watcher` is told once when the high watermark, for `read_committed` the last stable offset, passes `offset` or the
  // role changes. False: it has passed already.
  bool Watch(Offset offset, bool read_committed, std::shared_ptr<DataWatcher> watcher);
  void Unwatch(const DataWatcher* watcher) { watchers_.erase(watcher); }

  // Calls back once nothing is in flight; then the partition may be destroyed and its group closed.
  void Close(Task done);

  Status RestoreCheckpoint(ByteView checkpoint) override;
  Bytes EncodeCheckpoint() const override {
    return EncodePartitionState(log_start_, archive_.manifest(), producers_.Encode());
  }
  void Apply(const log::Entry& entry) override;
  void OnHighWatermark(Offset high_watermark) override;
  void OnPendingLost() override;
  void OnReadOnly() override;
  void OnSoftState(const raft::SoftState& state) override;
  void OnReady() override;
  void OnFailed(const Error&) override {
    archive_.StopArchiving();
    events_.OnFailed(ref_.group);
  }
  void OnRepaired() override { compaction_.StartOver(); }
  void OnTicked() override;
  bool MayQuiesce() const override;
  void OnQuietUntilNow() override { LookWhoIsInSync(); }
  std::optional<replica::ArchivedEntries> FindArchived(LogIndex index) override { return archive_.FindArchived(index); }
  void ReadArchived(ByteView location, LogIndex from, Callback<Result<std::vector<log::Entry>>> done) override {
    archive_.ReadArchived(location, from, std::move(done));
  }
  void OnSnapshotInstalled(uint64_t bytes, Duration took) override;
  void OnRoundTrip(Duration took) override { metrics_.OnRoundTrip(took); }
  void OnAppendFailed(bool rejected) override { metrics_.OnAppendFailed(rejected); }

 private:
  // Committed, and waits for more voters than a majority (min.insync.replicas).
  struct PendingInSync {
    LogIndex index;
    Callback<model::ProduceOutcome> done;
    model::ProduceOutcome outcome;
  };
  struct PendingDuplicate {
    Offset base_offset;
    model::Acks acks;
    Callback<model::ProduceOutcome> done;
  };
  struct Watching {
    Offset offset;
    bool read_committed;
    std::shared_ptr<DataWatcher> watcher;
  };

  void Append(Bytes records, const records::BatchInfo& info, model::Acks acks, Callback<model::ProduceOutcome> done);
  model::ProduceOutcome Refusal(Error error) const;
  bool AnswerKnown(const records::BatchInfo& info, model::Acks acks, Callback<model::ProduceOutcome>& done);
  bool MemoryIsShort() const;
  void ResumeWrites();
  SequenceGap RefusedBefore(const records::BatchInfo& info) const;
  void AnswerWhenCommitted(Offset base_offset, model::Acks acks, Callback<model::ProduceOutcome> done);
  bool MayHaveOvertaken(const records::BatchInfo& info) const;
  void RefuseSequence(Error error, Callback<model::ProduceOutcome> done);
  model::ProduceOutcome Accepted(Offset base_offset, int64_t log_append_time_ms) const;
  Error WhyNotServing() const;
  void KeepTicking();
  void AlignMembers();
  std::vector<ReplicaId> WantedLearners() const;
  bool HasFinishedMove() const;
  bool IsMoveStalled(const std::vector<raft::PeerStatus>& peers, std::vector<ReplicaId> in_sync);
  void LookWhoIsInSync();
  void TransferIfLevel();
  size_t CopiesOf(LogIndex index) const;
  void Acknowledge(model::ProduceOutcome outcome, Callback<model::ProduceOutcome> done);
  void FailPendingInSync();
  void AnswerInSync();

  // partition_reads.cc
  Status CheckEpoch(int32_t current_leader_epoch) const;
  Status CheckReadable(int32_t current_leader_epoch, bool as_follower = false) const;
  bool FollowsALeader() const;
  void FillIn(const model::FetchItem& item, Offset end, replica::DataRead read, model::FetchOutcome& out) const;
  model::EpochEnd EndOfEpoch(int32_t epoch) const;
  int32_t EpochAt(Offset offset) const;
  Error OutOfRange(Offset offset) const;
  void AnswerTimestamp(const model::ListOffsetItem& item, Result<std::optional<log::Entry>> entry,
                       model::ListOffsetOutcome out, Callback<model::ListOffsetOutcome> done);
  Status LookInto(const log::Entry& entry, const model::ListOffsetItem& item, model::ListOffsetOutcome& out) const;
  void SearchOn(const model::ListOffsetItem& item, LogIndex next, Instant until, model::ListOffsetOutcome out,
                Callback<model::ListOffsetOutcome> done);
  void AnswerFound(const model::ListOffsetItem& item, const Status& status, model::ListOffsetOutcome out,
                   Callback<model::ListOffsetOutcome> done) const;
  void ReadBatches(Offset from, replica::DataLimit limit, SinkWait wait, Callback<Result<replica::DataRead>> done);
  model::ListOffsetOutcome OffsetWithEpoch(Offset offset) const;

  // partition_tier.cc
  void ReadArchivedBatches(Offset from, replica::DataLimit limit, SinkWait wait,
                           Callback<Result<replica::DataRead>> done);
  void SearchArchive(const model::ListOffsetItem& item, Offset from, int64_t timestamp, model::ListOffsetOutcome out,
                     Callback<Result<model::ListOffsetOutcome>> done);
  void SearchBothTiers(const model::ListOffsetItem& item, model::ListOffsetOutcome local,
                       Callback<model::ListOffsetOutcome> done);
  archive::LocalLog local_log() const {
    return {replica_.first_index(), replica_.first_offset(), replica_.log_bytes(), archive_.has_tier()};
  }

  // partition_transactions.cc
  void ProduceInTransaction(Bytes records, const records::BatchInfo& info, model::Acks acks,
                            const model::ProduceTransaction& transaction, Callback<model::ProduceOutcome> done);
  bool MayBegin(const records::BatchInfo& info, const model::ProduceTransaction& transaction,
                Callback<model::ProduceOutcome>& done);
  Offset EndFor(bool read_committed) const { return read_committed ? last_stable_offset() : replica_.high_watermark(); }

  // partition_log_start.cc
  void MoveLogStart(Offset to, log::DoneCallback done);
  void ApplyLogStart(const log::Entry& entry);
  void RetainByAge(int64_t oldest);
  void RetainBySize(Offset start);
  void DropOldest(LogIndex next, uint64_t dropped, Offset start);
  void DropDamaged(LogIndex damaged, Offset start);
  void RetainFrom(Offset start);
  bool NeedsCutOff() const { return cut_off_ < log_start_ && log_start_ >= replica_.first_offset(); }
  void CutOff();
  void CutOffBefore(LogIndex first, Offset start);
  model::LeaderInfo leader() const;
  void WakeAllWatchers();
  TopicTraffic& traffic() const { return *(traffic_ ? traffic_ : traffic_ = metrics_.traffic().Of(topic_)); }

  Executor& executor_;
  PartitionEvents& events_;
  RaftMetrics& metrics_;
  const RefusedBatches& refused_;
  const replica::TickSchedule& ticks_;
  const log::TailCache& cache_;
  std::unique_ptr<LedPartitionMetrics> led_metrics_;  // while it leads
  mutable std::shared_ptr<TopicTraffic> traffic_;     // from the first client on, so that idle topics have no series
  mutable uint64_t client_bytes_ = 0;
  std::optional<Instant> leaderless_since_;
  const model::PartitionRef ref_;
  const std::string topic_;
  const ReplicaId self_;
  std::vector<ReplicaId> members_;
  std::optional<uint32_t> move_;  // the one under way, to members_
  Term confirmed_in_;             // see ConfirmMembers
  MoveProgress move_progress_;
  bool claimed_ = false;  // others were told that this replica leads, with the next two
  bool reconfiguring_ = false;
  bool move_stalled_ = false;
  bool follower_reads_ = false;
  metadata::TopicSettings settings_;
  Offset log_start_{0};  // what was decided; the log may begin earlier, until it is cut off
  Offset cut_off_{0};    // the log begins as late as this allows
  bool cutting_off_ = false;
  bool retaining_ = false;
  std::shared_ptr<TransactionGate> gate_;  // questions under way hold on to it
  records::ProducerStateTable producers_;
  records::ProducerShare producer_share_;
  Offset producers_end_{0};                 // batches below are in producers_, pending ones included
  std::list<PendingDuplicate> duplicates_;  // ascending base_offset
  std::map<const DataWatcher*, Watching> watchers_;
  Executor::TimerId campaign_timer_ = 0;
  WriteQueue writes_;
  Executor::TimerId resume_timer_ = 0;
  Timer local_retention_timer_{executor_};
  replica::InSyncReplicas in_sync_;           // of the voters
  std::unique_ptr<RemoteReplicas> remote_;    // null unless the cluster is stretched
  uint64_t looked_ = 0;                       // when it looked who is in sync, in ticks
  std::list<PendingInSync> pending_in_sync_;  // ascending
  NodeId successor_;                          // who shall lead instead; 0: nobody
  Instant successor_until_{};
  PartitionArchive archive_;
  LogCompaction compaction_;
  replica::Replica replica_;  // last: it calls the rest
};

}  // namespace chronik::partition
