// SPDX-License-Identifier: Apache-2.0
#include "kernel/replica/repair.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/base/mutation.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {
namespace {

using log::Entry;

constexpr size_t kDamagedMax = 1000;     // entries that are found before they are asked for
constexpr uint32_t kAskAgainTicks = 10;  // and to read again
constexpr uint32_t kAskAgainTicksMax = 1000;
constexpr uint32_t kTriesOfABadBlock = 3;  // a read that fails so often in a row will not pass by itself
constexpr uint32_t kAskAllTicks = 20;      // by one that waits to start, as the others may need its vote
constexpr uint32_t kSilentTicks = 200;     // whoever sends a snapshot and says nothing for so long is given up
constexpr uint32_t kHopefulRounds = 60;    // so many times all are asked before an operator is
constexpr uint32_t kAloneTimeouts = 10;    // of elections, for which a replica that knows no other waits for one

Error DamagedIndex() {
  return {ErrorCode::kCorrupt, "the index of its log is damaged, and this replica has to be replaced"};
}

log::ReadRequest OneEntry(LogIndex index) {
  return {.by = log::ReadBy::kIndex,
          .key = static_cast<int64_t>(index.value),
          .end_index = index + 1,
          .max_bytes = 1,
          .max_entries = 1};
}

}  // namespace

bool Repair::damaged() const {
  return unreadable_ || (!damaged_.empty() && replica_.first_index() <= *damaged_.rbegin());
}

void Repair::OnSnapshotProgress() { ticks_to_ask_ = kSilentTicks; }

// `read`, for one entry, found it damaged.
void Repair::OnDamage(const log::ReadRequest& read, const Error& error) {
  if (!damaged() || (error.code == ErrorCode::kStorage && damaged_.empty())) {
    const char* const next = !replica_.can_rewrite() ? "its log store cannot repair it: this replica has to be replaced"
                             : replica_.Alone()      ? "there is no other replica that could have it"
                                                     : "it will come from another replica";
    CHRONIK_LOG(kError) << "group " << options_.group << ": " << error << "; " << next;
  }
  host_.LetAnotherLead();
  if (read.by == log::ReadBy::kIndex) damaged_.insert(LogIndex(static_cast<uint64_t>(read.key)));
  if (std::exchange(finding_damage_, true)) return;
  if (read.by == log::ReadBy::kIndex) return FindEndOfDamage(LogIndex(static_cast<uint64_t>(read.key)) + 1);
  FindDamaged(read, replica_.first_index());
}

// A disk that does not give its data, for a reason that may pass.
void Repair::OnUnreadable(const log::ReadRequest& read, const Error& error) {
  if (error.code == ErrorCode::kOffsetOutOfRange || error.code == ErrorCode::kShuttingDown ||
      error.code == ErrorCode::kOverloaded) {
    return;
  }
  host_.LetAnotherLead();
  if (unreadable_) return;
  CHRONIK_LOG(kError) << "group " << options_.group << ": " << error << "; this replica cannot serve all of its log";
  unreadable_ = read;
  unreadable_->max_entries = 1;
  ticks_to_try_ = kAskAgainTicks;
  host_.Reschedule();
}

// A disk answers for a bad sector with an error, and so do btrfs and ZFS for a wrong checksum.
bool Repair::IsDamage(const Error& error) const {
  const bool bad_block = failed_tries_ >= kTriesOfABadBlock && replica_.can_rewrite() && !replica_.Alone();
  return error.code == ErrorCode::kCorrupt ||
         (error.code == ErrorCode::kStorage && bad_block && !CHRONIK_MUTANT(bad_sector_is_never_repaired));
}

void Repair::TryUnreadable() {
  ticks_to_try_ = kAskAgainTicksMax;
  host_.ReadAsIs(*unreadable_, [this](const Result<std::vector<Entry>>& entries) {
    ticks_to_try_ = kAskAgainTicks;
    const ErrorCode code = entries.ok() ? ErrorCode::kOffsetOutOfRange : entries.error().code;
    if (code == ErrorCode::kOffsetOutOfRange) {
      CHRONIK_LOG(kInfo) << "group " << options_.group << ": its log can be read again";
      unreadable_.reset();
      failed_tries_ = 0;
      return host_.OnRepaired();
    }
    if (code == ErrorCode::kStorage) ++failed_tries_;
    if (IsDamage(entries.error())) {  // by now it may be an entry that can be repaired
      ticks_to_try_ = kAskAgainTicksMax;
      OnDamage(*unreadable_, entries.error());
    }
  });
}

// By bisection: `read` fails as it is, and would not if it ended at `sound`.
void Repair::FindDamaged(log::ReadRequest read, LogIndex sound) {
  if (read.end_index <= sound + 1) {
    return ReadForDamage(OneEntry(sound), [this, read, sound](bool damaged) {
      if (damaged) return FindEndOfDamage(sound);
      finding_damage_ = false;
      OnUnreadable(read, DamagedIndex());
    });
  }
  log::ReadRequest half = read;
  half.end_index = sound + (read.end_index - sound) / 2;
  ReadForDamage(half, [this, read, half, sound](bool damaged) {
    damaged ? FindDamaged(half, sound) : FindDamaged(read, half.end_index);
  });
}

void Repair::FindEndOfDamage(LogIndex next) {
  const LogIndex last = host_.LastRepairable();
  if (next > last || next < replica_.first_index() || damaged_.size() >= kDamagedMax) {
    finding_damage_ = false;
    return AskForDamaged();
  }
  ReadForDamage(OneEntry(next), [this, next](bool damaged) {
    if (damaged) {
      damaged_.insert(next);
      return FindEndOfDamage(next + 1);
    }
    finding_damage_ = false;
    AskForDamaged();
  });
}

void Repair::ReadForDamage(const log::ReadRequest& read, UniqueFunction<void(bool damaged)> done) {
  if (replica_.closing() || replica_.failed()) {
    finding_damage_ = false;
    return;
  }
  host_.ReadAsIs(read, [this, done = std::move(done)](const Result<std::vector<Entry>>& entries) mutable {
    done(!entries.ok() && IsDamage(entries.error()));
  });
}

// One member after the other is asked for a run of them; for the next run, if none has the first. In measured steps:
// the question may show others that they have the same damage, and make them ask.
void Repair::AskForDamaged() {
  damaged_.erase(damaged_.begin(), damaged_.lower_bound(replica_.first_index()));
  if (damaged_.empty() || ticks_to_ask_ > 0 || repairing_ || !host_.TakesWrites() || !replica_.can_rewrite()) return;
  const std::vector<ReplicaId> others = replica_.Others();
  if (others.empty()) return;
  std::vector<FetchEntries> runs;
  for (const LogIndex index : damaged_) {
    if (beyond_repair_.contains(index)) continue;
    if (runs.empty() || runs.back().last + 1 != index) runs.push_back({index, index});
    runs.back().last = index;
  }
  if (runs.empty()) return;
  const auto members = static_cast<uint32_t>(others.size());
  const uint32_t rounds = asked_for_repair_ / members;
  ticks_to_ask_ = replica_.raft() ? std::min(kAskAgainTicks << std::min(rounds, 10u), kAskAgainTicksMax)
                                  : std::max(kAskAllTicks / members, 1u);
  if (!replica_.raft() && asked_for_repair_ == kHopefulRounds * members) {
    CHRONIK_LOG(kError) << "group " << options_.group << ": nobody gave entry " << starts_after_repair_of_
                        << ", which is damaged and needed to start; if no other replica comes back that has it, this "
                           "one has to be replaced";
  }
  replica_.Send(others[asked_for_repair_++ % members], runs[rounds % runs.size()]);
  host_.Reschedule();
}

void Repair::Tick(uint32_t count) {
  ticks_to_try_ -= std::min(ticks_to_try_, count);
  if (unreadable_ && ticks_to_try_ == 0) TryUnreadable();
  if (damaged_.empty()) return;
  // The damage may hide that others have joined. Their leader would have been heard by now.
  if (!replica_.raft() && replica_.Alone() && !repairing_ && !transfer_.pulling()) {
    asked_for_repair_ += count;
    if (asked_for_repair_ > kAloneTimeouts * options_.raft.election_ticks)
      return replica_.FailForGood({ErrorCode::kCorrupt, "entry " + std::to_string(damaged_.begin()->value) +
                                                            " fails its checksum, and there is no other replica"});
  }
  // It would lead without being able to serve.
  if (damaged_.contains(replica_.applied().index + 1)) host_.LetAnotherLead();
  ticks_to_ask_ -= std::min(ticks_to_ask_, count);
  if (ticks_to_ask_ > 0 || finding_damage_) return;
  if (!replica_.raft() && transfer_.pulling()) transfer_.StopPulling();
  AskForDamaged();
}

void Repair::OnFetchedEntries(ReplicaId from, const FetchedEntries& fetched) {
  if (repairing_) return;  // an answer that came late, of another replica
  std::vector<Entry> entries;
  const LogIndex durable = replica_.durable_index();
  for (Entry entry : fetched.entries) {
    const auto damaged = damaged_.lower_bound(entry.meta.first_index());
    if (damaged == damaged_.end() || *damaged > std::min(entry.meta.index, durable)) continue;
    // A replica that has started waits for the rest of the gap instead.
    if (entry.meta.index > durable && !replica_.raft()) entry.meta.EndAt(durable, replica_.log_end_offset());
    if (entry.meta.index <= durable && host_.TermAt(entry.meta.index) == entry.meta.term)
      entries.push_back(std::move(entry));
  }
  if (entries.empty()) return;
  const LogIndex first = entries.front().meta.first_index();
  const LogIndex last = entries.back().meta.index;
  repairing_ = true;
  host_.ReplaceDamaged(std::move(entries), [=, this](const Status& status) { OnRepaired(from, first, last, status); });
}

void Repair::OnRepaired(ReplicaId from, LogIndex first, LogIndex last, const Status& status) {
  repairing_ = false;
  if (!status.ok() && status.error().code == ErrorCode::kCorrupt) return OnBeyondRepair(first, last);
  if (!status.ok()) {  // it tries again, and says so ever more rarely
    if (std::has_single_bit(asked_for_repair_)) {
      CHRONIK_LOG(kWarn) << "group " << options_.group << ": repairing entries " << first << " to " << last << ": "
                         << status.error();
    }
    return;
  }
  CHRONIK_LOG(kWarn) << "group " << options_.group << ": entries " << first << " to " << last
                     << " were damaged and are repaired with those of node " << from;
  damaged_.erase(damaged_.lower_bound(first), damaged_.upper_bound(last));
  asked_for_repair_ = ticks_to_ask_ = 0;
  if (beyond_repair_.empty()) ticks_to_try_ = std::min(ticks_to_try_, kAskAgainTicks);
  AskForDamaged();
  host_.OnRepaired();
}

void Repair::OnBeyondRepair(LogIndex first, LogIndex last) {
  for (auto at = damaged_.lower_bound(first); at != damaged_.end() && *at <= last; ++at) beyond_repair_.insert(*at);
  if (beyond_repair_.contains(starts_after_repair_of_)) return replica_.FailForGood(DamagedIndex());
  OnUnreadable(OneEntry(first), DamagedIndex());
}

}  // namespace chronik::replica
