// SPDX-License-Identifier: Apache-2.0
// One replica of one Raft group: carries out what the pure core decides. It persists through the log store, keeps the
// newest entries in the tail cache, speaks to the other replicas, applies what is committed, and answers those who wait
// for it.
//
// The state may run ahead of the log: one that was pulled from a peer holds everything up to an entry that the log gets
// only afterwards, and a follower may apply what is committed before it is on its own disk. It is committed state all
// the same; entries up to applied_ are skipped when they come.
//
// Reader's order: this file, replica.cc (start, steps, what is proposed), ticks.cc, persist.cc (the disk), apply.cc
// (what is committed, who waits, checkpoints), messages.cc (the other replicas), snapshots.cc (offering, installing,
// truncating), bootstrap.cc (catching up from the archive), reads.cc, rewrite.cc (log compaction),
// deferred_sync.cc.
//
// Shard thread only. Destroy it only after Close called back.
#pragma once

#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/base/ring.h"
#include "kernel/log/log_store.h"
#include "kernel/log/tail_cache.h"
#include "kernel/raft/raft.h"
#include "kernel/replica/catch_up.h"
#include "kernel/replica/checkpoint.h"
#include "kernel/replica/checkpoint_schedule.h"
#include "kernel/replica/full_followers.h"
#include "kernel/replica/in_sync.h"
#include "kernel/replica/repair.h"
#include "kernel/replica/state_machine.h"

namespace chronik::replica {

// Something new for the log.
struct Proposal {
  raft::EntryKind kind = raft::EntryKind::kData;
  uint32_t offset_count = 0;
  int64_t max_timestamp = -1;
  // kData: one record batch of which the proposer holds the only reference; offset and leader epoch are patched into
  // it.
  Bytes body;
  std::optional<WallTime> log_append_time;  // kData: stamped into the batch
};

// What a proposer waits for.
enum class WaitFor : uint8_t { kNothing, kDurable, kCommitted };

// How much a reader of data wants.
struct DataLimit {
  uint64_t max_bytes = 0;
  bool at_least_one = true;                            // the first batch comes even if it is larger (KIP-74)
  Offset before{std::numeric_limits<int64_t>::max()};  // only batches that begin below
};

// What it gets: whole record batches, committed ones only.
struct DataRead {
  ByteChain batches;      // a part may hold many
  Offset next;            // of the first record that is not in it
  bool has_gaps = false;  // markers may be missing
  uint64_t bytes() const { return batches.size(); }
};

// Puts that together. Log compaction leaves hollow batches, headers without records. Clients get past a gap by
// themselves, but take an answer of nothing else for a message that is too large (librdkafka) or for an error
// (kafka-python): they get one only if nothing but such follows, or so many that they
// would not wait for their end.
class DataGathering {
 public:
  DataGathering(Offset from, DataLimit limit) : limit_(limit), out_{{}, from} {}
  // In order. False: neither this one nor any that follows.
  bool Add(const log::Entry& entry);
  const DataLimit& limit() const { return limit_; }
  bool empty() const { return out_.batches.empty(); }
  Offset next() const { return out_.next; }
  DataRead Take();

 private:
  bool AddWhole(const log::Entry& entry);

  DataLimit limit_;
  DataRead out_;
  std::optional<log::Entry> last_hollow_;  // or gap
};

class Replica final : private Ticked, private RepairHost, private CatchUpHost {
 public:
  Replica(Executor& executor, log::LogStore& store, log::TailCache& cache, StateMachine& machine, Options options,
          log::OpenedGroup opened);
  ~Replica() override;
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // Restores the checkpoint, then takes part in the group: at once if nothing follows it in the log, else as soon as
  // that was searched for configurations, and repaired where it is damaged. A group of one elects itself at once.
  Status Start();
  // Of an owner without a schedule: one tick passed.
  void Tick();
  // From another replica; ignored while this one has no working disk, or if it is for another life of this node.
  void Receive(PeerMessage message);
  void Send(ReplicaId to, decltype(PeerMessage::body) body);
  // The other members of the group, learners included.
  std::vector<ReplicaId> Others() const;
  // As the core sees them, but without those whose nodes have shut down. The group must have started.
  std::vector<raft::PeerStatus> RunningPeers() const;
  // The connection to that node's process broke.
  void PeerLost(NodeId node);
  // See raft::Wake.
  void Wake(const raft::Wake& wake);
  // It takes no part any more, and writes no checkpoint. Also for its state machine, if that cannot read an entry: the
  // next start meets the entry again.
  void FailForGood(Error error);
  // With a schedule: every tick counts, and StateMachine::OnTicked is called, also if the group itself needs none.
  void SetAlwaysTicked(bool always);

  // The answer says where the entry will stand; `done` tells when it is what `wait` asked for, or that it is unknown
  // whether it ever will be (kTimedOut, kStorage). On an error nothing was appended and `done` is dropped;
  // kRecordTooLarge: see Options::entry_bytes_max.
  Result<raft::Proposed> Propose(Proposal proposal, WaitFor wait, log::DoneCallback done);

  // Only the leader can; see raft.h for what they answer.
  Result<LogIndex> ChangeConfiguration(std::vector<ReplicaId> voters, std::vector<ReplicaId> learners);
  // Called every so often by a leader's owner: begins the next change of configuration on the way to these, if none is
  // under way. Members of an earlier life than one that is in it already are not asked back.
  void AlignConfiguration(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& learners);
  // Whether that would begin one.
  bool NeedsAlignment(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& learners) const;
  // Goes on as the only voter, as an operator says that the others are lost: raft.h, RecoverAlone.
  // A state that was pulled may be ahead of the log, and nobody is left to send the rest. Then the state goes back
  // to `fallback`, if one is given, and the log is applied from there. The log begins anew if it lacks that place.
  Status RecoverAlone(raft::RecoverAlone how = {}, const std::optional<Checkpoint>& fallback = std::nullopt);
  // Exactly these vote and learn, and that is committed.
  bool IsSettled(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& learners) const;
  // See raft::Options::priority.
  void SetPriority(uint32_t priority);
  void TransferLeadership(ReplicaId target);
  // A leader with others in its group hands over to whoever has most of the log; takes no proposals meanwhile. False:
  // there is nothing to hand over. The voters on `preferred` nodes come first if they have all that is committed.
  bool HandOver(const std::vector<NodeId>& preferred = {});
  // Writes the hard state again, to see whether the lane works: see LogStore::ProgressOf. False if it cannot now.
  bool ProbeLane();
  // Ends raft::Options::awaits_floor.
  void SetFloor(const raft::Floor& floor);
  // For a replica on `asker` that awaits its floor. Empty if this one cannot report yet.
  std::optional<raft::LogReport> ReportTo(NodeId asker);
  // See raft::DeferSyncs. Batches of transactions are always synced, as is everything in a store that cannot defer.
  void SetDefersSyncs(bool on);
  // See raft::CampaignNow.
  void Campaign(Term from = {});
  void ResumeLeadership();
  // Calls back once this replica is proven to lead and has applied all that was committed when it was asked; with
  // kNotLeader if it does not.
  void ReadBarrier(log::DoneCallback done);
  // Drops the entries before `first`, which are applied: first <= applied() + 1. The present state is made durable
  // first, because the reason for the truncation may be an entry behind `first`.
  void TruncatePrefix(LogIndex first, log::DoneCallback done);
  // Makes the present state durable. kOverloaded, inside the call, if that cannot begin now.
  void SaveCheckpoint(log::DoneCallback done);
  bool truncating() const { return static_cast<bool>(truncated_); }

  log::GroupHandle handle() const { return handle_; }
  bool is_ready() const { return ready_; }
  bool Alone() const;  // in its group; ask once Start was called
  raft::SoftState soft_state() const;
  const std::vector<raft::TermStart>& term_table() const { return raft_ ? raft_->term_table() : opened_.terms; }
  const raft::RaftGroup* raft() const { return raft_.get(); }  // null while it starts
  raft::EntryId applied() const { return applied_; }
  bool IsLive(NodeId node) const { return options_.live_nodes == nullptr || options_.live_nodes->Contains(node); }
  LogIndex durable_index() const { return durable_; }
  raft::EntryId log_begin() const { return log_begin_; }  // the entry before the first one
  LogIndex first_index() const { return log_begin_.index + 1; }
  Offset high_watermark() const { return high_watermark_; }
  Offset log_end_offset() const { return raft_ ? raft_->next_offset() : opened_.bounds.next_offset; }
  Offset first_offset() const { return first_offset_; }
  // Of the bodies that are on disk, about; asks the store.
  uint64_t log_bytes() const { return store_.PayloadBytes(handle_); }
  // With indexes, and deleted entries that are still in files.
  uint64_t disk_bytes() const { return store_.DiskBytes(handle_); }
  log::LogStore& store() const { return store_; }
  // A message for a follower waits for a recovery rate, or for its turn.
  bool throttled() const;
  bool failed() const { return failed_; }
  // Its log store failed a write, for a reason that may pass: it takes no records until the store does.
  bool writes_refused() const { return shortage_ && !failed_; }
  // Likewise, as it has no room. What may make some is written all the same: entries without offsets, truncations.
  bool disk_full() const { return writes_refused() && shortage_->code == ErrorCode::kNoSpace; }
  bool has_full_follower() const { return !full_followers_.empty(); }
  // It cannot serve something of its log: what it read from its disk was damaged and is not repaired yet, or the disk
  // does not give it.
  bool damaged() const { return repair_.damaged(); }
  // Why every entry is refused: not leader, failed disk, full disk; ok() if they are not. See also disk_full().
  Status writable() const;
  // Whether the disks of a majority take clients' entries. The replica must be writable.
  Status CheckRoom() const;

  // Close was called: it reads nothing from the store any more.
  bool closing() const { return closing_; }

  // Batches from the one that holds `from` up to the high watermark. nullopt: not in memory, use ReadCold.
  std::optional<DataRead> ReadCached(Offset from, DataLimit limit) const;
  void ReadCold(Offset from, DataLimit limit, UniqueFunction<void(Result<DataRead>)> done);
  // The first committed entry that `by` and `key` ask for; none: empty.
  void FindEntry(log::ReadBy by, int64_t key, UniqueFunction<void(Result<std::optional<log::Entry>>)> done);

  // --- log compaction, which each replica does for itself: the same entries, other bodies
  bool can_rewrite() const { return store_.can_rewrite(); }
  // The entries from `from` on that are committed, applied and on disk here: none, or at least one.
  void ReadEntries(LogIndex from, uint64_t max_bytes, UniqueFunction<void(Result<std::vector<log::Entry>>)> done);
  // Gives entries that ReadEntries gave other bodies and max_timestamps, or replaces them with gaps. One call at a
  // time.
  void Rewrite(std::vector<log::Entry> entries, log::DoneCallback done);

  // Writes a checkpoint if anything was applied since the last one, waits for what is in flight, and calls back once.
  void Close(Task done);

 private:
  struct Waiter {
    LogIndex index;
    Term term;
    log::DoneCallback done;
  };
  using Waiters = Ring<Waiter>;
  // An AppendRequest whose answer is awaited, for StateMachine::OnRoundTrip.
  struct Watched {
    ReplicaId peer;
    LogIndex through;
    Instant sent;
  };
  // The replica has started with a raft::Doubt, and its log has not reached the floor yet.
  struct InDoubt {
    raft::Doubt doubt;
    std::optional<Instant> requested;  // a floor, last
  };
  // A follower that was told to read from the archive.
  struct Referral {
    LogIndex next;             // the entry that it was told last
    Instant unreadable_until;  // it is fed from the log until then
  };

  // ticks.cc
  void OnDue() override;
  void TickBy(uint32_t count);
  void CatchUpWithTicks();
  void Reschedule() override;
  bool needs_ticks() const;
  bool NeedsEveryTick() const;
  void MaybeQuiesce();
  void ReportLapse();

  // replica.cc
  Status RestoreCheckpoint();
  bool IsCommittedPrefix(const log::OpenedGroup& opened) const;
  void OpenGroup(log::OpenedGroup opened, std::vector<raft::ConfigurationAt> configurations);
  void ReadConfigurations(LogIndex next);
  const raft::Configuration& configuration() const;
  std::optional<Term> TermAt(LogIndex index) const override;
  Status CollectConfigurations(const std::vector<log::Entry>& entries);
  void StartGroup();
  bool IsAheadOfLog() const;
  Status ReturnTo(raft::RecoverAlone how, const Checkpoint& fallback);
  Status GoOnBehindState(raft::RecoverAlone how);
  Status GoOnAlone(raft::RecoverAlone how);
  void Step(raft::Input input);
  void CarryOut();
  bool StateIsOfAnotherHistory();
  void Disown();
  void OnStepped(const std::optional<raft::SoftState>& soft_state, bool committed);

  // persist.cc
  void Persist(const raft::Persist& persist);
  void PersistReset(const raft::Persist& persist);
  log::Entry MakeEntry(const raft::EntryMeta& meta, const raft::Configuration* configuration);
  log::Entry MakeProposed(const raft::EntryMeta& meta);
  void OnPersisted(uint64_t generation, uint64_t sequence, Status status);
  void OnAppendFailed(const Error& error);
  void OnOtherFailed(const Error& error);
  void ProbeLater();
  void Probe();
  void OnProbed(const Status& status);
  void StartOver();
  void TellDiskStatus(ReplicaId leader);
  bool DropUnstorable(RaftMessage& append);
  bool AdmitCatchUp(const RaftMessage& append);
  void UnblockLog();
  void LetOneWithRoomLead();
  void EndShortage();
  void OperationDone();

  // apply.cc
  void ApplyCommitted();
  void ApplyOne(const log::Entry& entry);
  void ReadForApply(LogIndex next);
  void AfterApply();
  void CompleteWaiters();
  static void Complete(Waiters& waiters, LogIndex reached, const raft::RaftGroup& raft);
  void FailWaiters(const Error& error);
  void AnswerBarriers(const std::vector<uint64_t>& passed, const std::vector<uint64_t>& failed);
  void MaybeCheckpoint();
  void WriteCheckpoint();
  Bytes EncodeState(Bytes local = {}) const;
  void OnCheckpoint(LogIndex applied, const Status& status);

  // deferred_sync.cc
  static bool HasTransaction(const std::vector<log::Entry>& entries);
  void NoteDoubt();
  void RequestFirstFloor();
  void RequestLowerFloor();

  // reads.cc
  LogIndex Readable() const;
  void ReadStore(log::ReadRequest request, log::ReadCallback done);
  void ReadCold(DataGathering data, Instant since, UniqueFunction<void(Result<DataRead>)> done);

  // rewrite.cc
  void RewriteNext();

  // RepairHost
  void ReadAsIs(const log::ReadRequest& request, log::ReadCallback done) override;
  LogIndex LastRepairable() const override { return raft_ ? std::min(Readable(), durable_) : durable_; }
  bool TakesWrites() const override { return !closing_ && !failed_ && !refused_; }
  void LetAnotherLead() override;
  void ReplaceDamaged(std::vector<log::Entry> entries, log::DoneCallback done) override;
  void OnRepaired() override;

  // messages.cc
  void SendRaft(raft::Message message);
  void SendEntries(RaftMessage out);
  void NoteRoundTrip(ReplicaId from, const raft::AppendResponse& response);
  void NoteLoss(ReplicaId from, const raft::AppendResponse& response);
  void FillFromCache(RaftMessage& out, LogIndex last, uint64_t max_bytes) const;
  bool MaySend(const raft::Message& append) const;
  void ReadForFollower(raft::Message append, uint64_t max_bytes, UniqueFunction<void(RaftMessage)> done) override;
  void SendToFollower(RaftMessage append, uint64_t bytes) override;
  void UpdateCatchUps();
  void SendDurable(uint64_t sequence);
  void OnFetchEntries(ReplicaId from, const FetchEntries& fetch);
  void OnRaftMessage(RaftMessage message);

  // bootstrap.cc
  bool ReferToArchive(const raft::Message& append) override;
  void OnArchivedAppend(ReplicaId from, const ArchivedAppend& append);
  void OnArchiveUnreadable(ReplicaId from);

  // snapshots.cc
  void OnFetchSnapshot(ReplicaId from, const raft::FetchSnapshot& fetch);
  void OnPullSnapshot(const raft::Message& offer);
  void OnSnapshotChunk(ReplicaId from, const SnapshotChunk& chunk);
  void InstallPulled();
  void EndInstall();
  void OnPulledIsDurable();
  void OfferSnapshot(ReplicaId to);
  void ReceiveBeforeStart(const PeerMessage& message);
  void StartBehind(const raft::InstallSnapshot& offer, std::vector<raft::ConfigurationAt> configurations);
  void TruncateNow();
  void OnTruncated(const Status& status);

  Executor& executor_;
  log::LogStore& store_;
  StateMachine& machine_;
  Options options_;
  const log::GroupHandle handle_;
  std::optional<TickSchedule::Slot> slot_;
  uint64_t ticked_ = 0;  // the schedule's time up to which the core has its ticks
  bool always_ticked_ = false;
  log::OpenedGroup opened_;                            // until raft_ is made
  std::vector<raft::ConfigurationAt> configurations_;  // likewise
  log::CachedTail tail_;
  std::unique_ptr<raft::RaftGroup> raft_;
  std::unique_ptr<raft::Floor> floor_;  // for each start of raft_; null unless it was awaited
  std::unique_ptr<InDoubt> in_doubt_;
  raft::Output out_;
  Ring<Proposal> proposals_;                        // of the Step that runs
  std::vector<log::Entry> incoming_;                // likewise: what an AppendRequest brought
  uint64_t generation_ = 0;                         // counts starts of raft_; answers of an earlier one are stale
  Ring<std::pair<uint64_t, raft::Message>> after_;  // promises that wait for a Persist, by sequence
  raft::EntryId log_begin_;                         // the entry before the log's first one
  raft::EntryId applied_;
  Offset high_watermark_{0};
  Offset first_offset_{0};
  bool state_is_ahead_ = false;  // of a snapshot that was pulled: the log has not shown yet that it comes to that
  LogIndex durable_;
  Waiters durable_waiters_;
  Waiters commit_waiters_;
  std::map<uint64_t, log::DoneCallback> barriers_;
  uint64_t next_barrier_ = 1;
  bool ready_ = false;
  bool applying_ = false;
  bool reading_for_apply_ = false;
  std::optional<Error> refused_;      // why the store takes nothing now
  std::optional<Error> shortage_;     // why it takes no records, though the group may have started over
  bool failed_ = false;               // for good
  Instant leads_until_{};             // at least, though its disk damaged entries
  bool starts_over_at_once_ = false;  // without a probe, as a leader needs to hear from it
  Term lacks_records_of_;             // the term of the leader whose records it has dropped for lack of room
  FullFollowers full_followers_;
  Executor::TimerId retry_timer_ = 0;
  uint32_t operations_ = 0;    // in flight at the store
  LogIndex checkpoint_index_;  // what the durable checkpoint covers
  CheckpointSchedule checkpoints_{executor_};
  bool checkpoint_in_flight_ = false;
  SnapshotTransfer transfer_{options_};
  Repair repair_{options_, *this, *this, transfer_};
  std::optional<Checkpoint> to_install_;
  Instant installing_since_{};
  std::optional<Watched> watched_;
  std::map<ReplicaId, std::shared_ptr<CatchUp>> catch_ups_;
  std::map<ReplicaId, Referral> referrals_;
  bool reading_archive_ = false;
  std::map<ReplicaId, uint32_t> lossy_;  // how often in a row each said that it lacks what it acknowledged
  struct Rewriting {
    std::vector<log::Entry> entries;
    log::DoneCallback done;
  };
  Ring<Rewriting> rewrites_;   // the first is under way
  LogIndex truncate_to_;       // 0: nothing is to be truncated
  LogIndex truncation_state_;  // the checkpoint must reach this entry before that
  log::DoneCallback truncated_;
  bool closing_ = false;
  Task closed_;
};

}  // namespace chronik::replica
