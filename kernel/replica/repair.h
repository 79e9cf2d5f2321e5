// SPDX-License-Identifier: Apache-2.0
// What the disk damaged comes back from another replica. An entry is the same wherever its index and term are (Raft,
// §5.3), so whoever can read it may give it; log compaction may have taken out other records there, which are old
// everywhere.
//
// Damage is seen when it is read. The run of damaged entries is found then, asked for, and written in place of the old
// one; meanwhile this replica goes on voting and acknowledging, as a majority may need it, but leaves the lead to
// another. What a start has to read (ReadConfigurations) is repaired before it takes part at all; or if the others have
// dropped it meanwhile, one of them gives its state, and the log begins where theirs does.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "kernel/log/log_store.h"
#include "kernel/replica/snapshot_transfer.h"

namespace chronik::replica {

class Replica;

// What a repair needs of its replica beyond the public interface.
class RepairHost {
 public:
  virtual ~RepairHost() = default;

  // One read of the store, whose failure is not reported to the repair.
  virtual void ReadAsIs(const log::ReadRequest& request, log::ReadCallback done) = 0;
  virtual std::optional<Term> TermAt(LogIndex index) const = 0;
  virtual LogIndex LastRepairable() const = 0;
  virtual bool TakesWrites() const = 0;
  virtual void LetAnotherLead() = 0;
  // The repair needs ticks.
  virtual void Reschedule() = 0;
  virtual void ReplaceDamaged(std::vector<log::Entry> entries, log::DoneCallback done) = 0;
  virtual void OnRepaired() = 0;
};

// Shard thread only.
class Repair {
 public:
  Repair(const Options& options, Replica& replica, RepairHost& host, SnapshotTransfer& transfer)
      : options_(options), replica_(replica), host_(host), transfer_(transfer) {}

  void OnDamage(const log::ReadRequest& read, const Error& error);
  void OnUnreadable(const log::ReadRequest& read, const Error& error);
  void OnFetchedEntries(ReplicaId from, const FetchedEntries& fetched);
  // A snapshot is arriving in place of the entries, so they are not asked for meanwhile.
  void OnSnapshotProgress();
  void Tick(uint32_t count);

  // See Replica::damaged.
  bool damaged() const;
  bool unreadable() const { return unreadable_.has_value(); }
  bool IsDamaged(LogIndex index) const { return damaged_.contains(index); }

  void WaitToStart(LogIndex damaged) { starts_after_repair_of_ = damaged; }
  LogIndex start_waits_for() const { return starts_after_repair_of_; }
  LogIndex EndWaitToStart() { return std::exchange(starts_after_repair_of_, LogIndex{}); }

 private:
  void TryUnreadable();
  bool IsDamage(const Error& error) const;
  void FindDamaged(log::ReadRequest read, LogIndex sound);
  void FindEndOfDamage(LogIndex next);
  void ReadForDamage(const log::ReadRequest& read, UniqueFunction<void(bool damaged)> done);
  void AskForDamaged();
  void OnRepaired(ReplicaId from, LogIndex first, LogIndex last, const Status& status);
  void OnBeyondRepair(LogIndex first, LogIndex last);

  const Options& options_;
  Replica& replica_;
  RepairHost& host_;
  SnapshotTransfer& transfer_;
  std::set<LogIndex> damaged_;                  // entries that the disk damaged, as far as they were found
  std::set<LogIndex> beyond_repair_;            // of them: the store cannot take their copies
  std::optional<log::ReadRequest> unreadable_;  // this fails without being damaged
  uint32_t failed_tries_ = 0;                   // of it, in a row
  uint32_t ticks_to_try_ = 0;                   // again
  bool finding_damage_ = false;                 // more of them
  bool repairing_ = false;                      // what a peer sent is being written
  LogIndex starts_after_repair_of_;             // 0: the group does not wait for a damaged entry to start
  uint32_t asked_for_repair_ = 0;               // times in a row without success
  uint32_t ticks_to_ask_ = 0;                   // again
};

}  // namespace chronik::replica
