// SPDX-License-Identifier: Apache-2.0
// What the disk damaged comes back from another replica. An entry is the same wherever its index and term are (Raft,
// §5.3), so whoever can read it may give it; log compaction may have taken out other records there, which are old
// everywhere.
//
// Damage is seen when it is read. The run of damaged entries is found then, asked for, and written in place of the old
// one; meanwhile this replica goes on voting and acknowledging, as a majority may need it, but leaves the lead to
// another. What a start has to read (ReadConfigurations) is repaired before it takes part at all; or if the others have
// dropped it meanwhile, one of them gives its state, and the log begins where theirs does.
#include <algorithm>
#include <bit>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {
namespace {

using log::Entry;

constexpr size_t kDamagedMax = 1000;     // entries that are found before they are asked for
constexpr uint32_t kAskAgainTicks = 10;  // and to read again
constexpr uint32_t kAskAgainTicksMax = 1000;
constexpr uint32_t kAskAllTicks = 20;    // by one that waits to start, as the others may need its vote
constexpr uint32_t kSilentTicks = 200;   // whoever sends a snapshot and says nothing for so long is given up
constexpr uint32_t kHopefulRounds = 60;  // so many times all are asked before an operator is
constexpr uint32_t kAloneTimeouts = 10;  // of elections, for which a replica that knows no other waits for one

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

// `read`, for one entry, found it damaged.
void Replica::OnDamage(const log::ReadRequest& read, const Error& error) {
  if (!damaged()) {
    const char* const next = !store_.can_rewrite() ? "its log store cannot repair it: this replica has to be replaced"
                             : Alone()             ? "there is no other replica that could have it"
                                                   : "it will come from another replica";
    CHRONIK_LOG(kError) << "group " << options_.group << ": " << error << "; " << next;
  }
  LetAnotherLead();
  if (read.by == log::ReadBy::kIndex) damaged_.insert(LogIndex(static_cast<uint64_t>(read.key)));
  if (std::exchange(finding_damage_, true)) return;
  if (read.by == log::ReadBy::kIndex) return FindEndOfDamage(LogIndex(static_cast<uint64_t>(read.key)) + 1);
  FindDamaged(read, first_index());
}

// A disk that does not give its data, for a reason that may pass.
void Replica::OnUnreadable(const log::ReadRequest& read, const Error& error) {
  if (error.code == ErrorCode::kOffsetOutOfRange || error.code == ErrorCode::kShuttingDown ||
      error.code == ErrorCode::kOverloaded) {
    return;
  }
  LetAnotherLead();
  if (unreadable_) return;
  CHRONIK_LOG(kError) << "group " << options_.group << ": " << error << "; this replica cannot serve all of its log";
  unreadable_ = read;
  unreadable_->max_entries = 1;
  ticks_to_try_ = kAskAgainTicks;
  Reschedule();
}

void Replica::TryUnreadable() {
  ticks_to_try_ = kAskAgainTicksMax;
  ++operations_;
  store_.Read(options_.shard, handle_, *unreadable_, [this](const Result<std::vector<Entry>>& entries) {
    ticks_to_try_ = kAskAgainTicks;
    const ErrorCode code = entries.ok() ? ErrorCode::kOffsetOutOfRange : entries.error().code;
    if (code == ErrorCode::kOffsetOutOfRange) {
      CHRONIK_LOG(kInfo) << "group " << options_.group << ": its log can be read again";
      unreadable_.reset();
    } else if (code == ErrorCode::kCorrupt) {  // by now it may be an entry that can be repaired
      ticks_to_try_ = kAskAgainTicksMax;
      OnDamage(*unreadable_, entries.error());
    }
    OperationDone();
  });
}

// Theirs may be damaged, too, and leadership must not go round and round.
void Replica::LetAnotherLead() {
  constexpr std::chrono::seconds kBetweenHandOvers{10};
  const Instant now = executor_.Now();
  if (now >= leads_until_ && HandOver()) leads_until_ = now + kBetweenHandOvers;
}

// By bisection: `read` fails as it is, and would not if it ended at `sound`.
void Replica::FindDamaged(log::ReadRequest read, LogIndex sound) {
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

void Replica::FindEndOfDamage(LogIndex next) {
  const LogIndex last = raft_ ? std::min(Readable(), durable_) : durable_;
  if (next > last || next < first_index() || damaged_.size() >= kDamagedMax) {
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

void Replica::ReadForDamage(const log::ReadRequest& read, UniqueFunction<void(bool damaged)> done) {
  if (closing_ || failed_) {
    finding_damage_ = false;
    return;
  }
  ++operations_;
  store_.Read(options_.shard, handle_, read,
              [this, done = std::move(done)](const Result<std::vector<Entry>>& entries) mutable {
                done(!entries.ok() && entries.error().code == ErrorCode::kCorrupt);
                OperationDone();
              });
}

std::vector<ReplicaId> Replica::Others() const {
  if (options_.peers == nullptr) return {};
  std::vector<ReplicaId> others = raft::Members(configuration());
  std::erase(others, options_.raft.self);
  return others;
}

// One member after the other is asked for a run of them; for the next run, if none has the first. In measured steps:
// the question may show others that they have the same damage, and make them ask.
void Replica::AskForDamaged() {
  damaged_.erase(damaged_.begin(), damaged_.lower_bound(first_index()));
  if (damaged_.empty() || ticks_to_ask_ > 0 || repairing_ || closing_ || failed_ || refused_ || !store_.can_rewrite())
    return;
  const std::vector<ReplicaId> others = Others();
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
  ticks_to_ask_ = raft_ ? std::min(kAskAgainTicks << std::min(rounds, 10u), kAskAgainTicksMax)
                        : std::max(kAskAllTicks / members, 1u);
  if (!raft_ && asked_for_repair_ == kHopefulRounds * members) {
    CHRONIK_LOG(kError) << "group " << options_.group << ": nobody gave entry " << starts_after_repair_of_
                        << ", which is damaged and needed to start; if no other replica comes back that has it, this "
                           "one has to be replaced";
  }
  Send(others[asked_for_repair_++ % members], runs[rounds % runs.size()]);
  Reschedule();
}

void Replica::TickRepair(uint32_t count) {
  ticks_to_try_ -= std::min(ticks_to_try_, count);
  if (unreadable_ && ticks_to_try_ == 0) TryUnreadable();
  if (damaged_.empty()) return;
  // The damage may hide that others have joined. Their leader would have been heard by now.
  if (!raft_ && Alone() && !repairing_ && !pull_.active()) {
    asked_for_repair_ += count;
    if (asked_for_repair_ > kAloneTimeouts * options_.raft.election_ticks)
      return FailForGood({ErrorCode::kCorrupt, "entry " + std::to_string(damaged_.begin()->value) +
                                                   " fails its checksum, and there is no other replica"});
  }
  // It would lead without being able to serve.
  if (damaged_.contains(applied_.index + 1)) LetAnotherLead();
  ticks_to_ask_ -= std::min(ticks_to_ask_, count);
  if (ticks_to_ask_ > 0 || finding_damage_) return;
  if (!raft_ && pull_.active()) pull_.Abandon();
  AskForDamaged();
}

// Also what is not known to be committed: that may take the one who asks.
void Replica::OnFetchEntries(ReplicaId from, const FetchEntries& fetch) {
  if (fetch.first < first_index()) OfferSnapshot(from);
  const LogIndex first = std::max(fetch.first, first_index());
  const LogIndex last = std::min(fetch.last, durable_);
  if (first > last || damaged_.contains(first)) return;
  ++operations_;
  ReadStore({.by = log::ReadBy::kIndex,
             .key = static_cast<int64_t>(first.value),
             .end_index = last + 1,
             .max_bytes = options_.raft.max_append_bytes},
            [this, from](Result<std::vector<Entry>> entries) {
              if (entries.ok() && !entries->empty() && !closing_) Send(from, FetchedEntries{*std::move(entries)});
              OperationDone();
            });
}

void Replica::OnFetchedEntries(ReplicaId from, const FetchedEntries& fetched) {
  if (repairing_) return;  // an answer that came late, of another replica
  std::vector<Entry> entries;
  for (const Entry& entry : fetched.entries) {
    if (damaged_.contains(entry.meta.index) && TermAt(entry.meta.index) == entry.meta.term) entries.push_back(entry);
  }
  if (entries.empty()) return;
  const LogIndex first = entries.front().meta.index;
  const LogIndex last = entries.back().meta.index;
  repairing_ = true;
  Rewrite(std::move(entries), [=, this](const Status& status) { OnRepaired(from, first, last, status); });
}

void Replica::OnRepaired(ReplicaId from, LogIndex first, LogIndex last, const Status& status) {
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
  machine_.OnRepaired();
  if (closing_ || failed_) return;
  AskForDamaged();
  if (starts_after_repair_of_ > LogIndex{} && !damaged_.contains(starts_after_repair_of_))
    ReadConfigurations(std::exchange(starts_after_repair_of_, LogIndex{}));
  if (!raft_) return;
  ApplyCommitted();  // may have waited for them
  CompleteWaiters();
}

void Replica::OnBeyondRepair(LogIndex first, LogIndex last) {
  for (auto at = damaged_.lower_bound(first); at != damaged_.end() && *at <= last; ++at) beyond_repair_.insert(*at);
  if (beyond_repair_.contains(starts_after_repair_of_)) return FailForGood(DamagedIndex());
  OnUnreadable(OneEntry(first), DamagedIndex());
}

// --- a start without what nobody has any more

// Of no term, as this replica need not lead: a group that has started takes no notice.
void Replica::OfferSnapshot(ReplicaId to) {
  if (!raft_) return;
  const auto* held = raft_->configurations().ForSnapshotAt(log_begin_.index, raft_->commit_index());
  if (held == nullptr) return;
  const raft::InstallSnapshot offer{log_begin_, first_offset_, *held};
  Send(to, RaftMessage{{options_.raft.self, to, Term{}, offer}});
}

void Replica::ReceiveBeforeStart(const PeerMessage& message) {
  if (starts_after_repair_of_ == LogIndex{}) return;
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message.body)) {
    OnSnapshotChunk(message.from, *chunk);
  } else if (const auto* raft = std::get_if<RaftMessage>(&message.body)) {
    const auto* offer = std::get_if<raft::InstallSnapshot>(&raft->message.body);
    // The damage may hide the configurations that have replaced all the members known here.
    if (std::holds_alternative<raft::HeartbeatRequest>(raft->message.body) &&
        std::ranges::count(Others(), message.from) == 0)
      Send(message.from, FetchEntries{starts_after_repair_of_, starts_after_repair_of_});
    if (offer == nullptr || raft->message.from != message.from || offer->last.index < starts_after_repair_of_) return;
    OnPullSnapshot(raft->message);
  } else {
    return;
  }
  if (pull_.active() || to_install_) ticks_to_ask_ = kSilentTicks;
}

// The state has all up to there. What the log holds behind it was promised, and stays; unless it is another log, of
// which nothing there was committed: the rule of InstallSnapshot (Raft, figure 13).
void Replica::StartBehind(const raft::InstallSnapshot& offer, std::vector<raft::ConfigurationAt> configurations) {
  CHRONIK_LOG(kWarn) << "group " << options_.group << ": entry " << std::exchange(starts_after_repair_of_, LogIndex{})
                     << " was damaged, and others have dropped it: the log begins behind entry " << offer.last.index
                     << " now, as theirs";
  if (configurations.empty()) configurations.emplace_back();
  configurations.front().configuration = offer.configuration;
  log::DoneCallback done = [this, configurations = std::move(configurations)](const Status& status) mutable {
    if (!status.ok())  // the damage is met again, and what follows
      CHRONIK_LOG(kWarn) << "group " << options_.group << ": dropping damaged entries: " << status.error();
    auto opened = store_.Reload(handle_);
    if (!opened.ok()) {
      FailForGood(opened.error());
    } else if (!closing_ && !failed_) {
      OpenGroup(*std::move(opened), std::move(configurations));
    }
    OperationDone();
  };
  ++operations_;
  if (TermAt(offer.last.index) == offer.last.term)
    return store_.TruncatePrefix(options_.shard, handle_, offer.last.index + 1, std::move(done));
  raft::HardState hard_state = opened_.bounds.hard_state;
  if (hard_state.term < offer.last.term) {  // first, as a log must have no later one after a crash in between either
    hard_state = {offer.last.term, ReplicaId{}, hard_state.commit};
    store_.Submit(options_.shard, handle_, {hard_state, {}}, [](const Status&) {});
  }
  hard_state.commit = offer.last.index;
  store_.Reset(options_.shard, handle_, offer.last, offer.next_offset, hard_state, std::move(done));
}

}  // namespace chronik::replica
