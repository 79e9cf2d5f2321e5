// SPDX-License-Identifier: Apache-2.0
#include "kernel/broker/fetch_operation.h"

#include <algorithm>
#include <utility>

namespace chronik::broker {

FetchOperation::FetchOperation(const ShardMap& shards, ShardState& home, FetchRequest request,
                               Callback<std::vector<FetchOutcome>> done)
    : shards_(shards), home_(home), request_(std::move(request)), done_(std::move(done)) {}

void FetchOperation::Start() {
  const auto self = shared_from_this();
  std::vector<std::optional<size_t>> visit_of(shards_.size());
  for (size_t i = 0; i < request_.items.size(); ++i) {
    ShardState& shard = shards_.of(request_.items[i].partition.group);
    std::optional<size_t>& visit = visit_of[shard.id.value];
    if (!visit) {
      visit = visits_.size();
      visits_.push_back({&shard, {}});
    }
    visits_[*visit].items.push_back(i);
  }
  if (request_.max_wait.count() > 0) {
    timer_ = home_.executor.Schedule(request_.max_wait, [self] {
      self->timer_ = 0;
      self->EndWait();
    });
  } else {
    timed_out_ = true;
  }
  home_.executor.Post([self] { self->ReadRound(); });
  if (request_.followed && !timed_out_) {
    request_.followed->OnEnd([weak = weak_from_this(), &home = home_] {
      home.executor.Post([weak] {
        if (const auto waiting = weak.lock()) waiting->EndWait();
      });
    });
  }
}

void FetchOperation::ReadRound() {
  if (!done_ || reading_) return;
  reading_ = true;
  visit_ = 0;
  bytes_ = 0;
  enough_ = false;
  full_ = false;
  outcomes_.resize(request_.items.size());
  VisitNext();
}

void FetchOperation::VisitNext() {
  if (visit_ == visits_.size()) return RoundDone();
  ShardState& shard = *visits_[visit_].shard;
  item_ = 0;
  if (&shard == &home_) return ReadOn(shard);
  shard.executor.Post([self = shared_from_this(), &shard] { self->ReadOn(shard); });
}

// On the visited shard: its items in order, each with what the earlier ones left of the limit. What is not in memory is
// read for several of them at once; until such a read is back it counts with the most that it may bring. If that leaves
// nothing for the others, they wait for what it did bring, and have their turn if that was less than half of the limit:
// to read of each the little that still fits would cost more than it is worth.
void FetchOperation::ReadOn(ShardState& shard) {
  const std::vector<size_t>& items = visits_[visit_].items;
  cold_reads_ = 1;  // this loop
  for (; item_ < items.size(); ++item_) {
    const uint64_t left = Left();
    if (left == 0 && cold_reads_ > 1) break;
    ReadItem(shard, items[item_], left);
  }
  ReadDone(shard);
}

// A store reads one batch at least, also for a limit that it does not fit: a small rest is not worth asking it.
uint64_t FetchOperation::Left() const {
  if (enough_ || bytes_ >= request_.max_bytes) return 0;
  const uint64_t left = request_.max_bytes - bytes_;
  return left < request_.max_bytes / kSmallRestShare && bytes_ >= request_.min_bytes ? 0 : left;
}

void FetchOperation::ReadItem(ShardState& shard, size_t i, uint64_t left) {
  const FetchItem& item = request_.items[i];
  Partition* partition = shard.Find(item.partition.group);
  if (partition == nullptr) {
    outcomes_[i] = FetchOutcome{};
    outcomes_[i].error = Error{ErrorCode::kNotLeader, "the partition is not open on this broker"};
    return;
  }
  const replica::DataLimit limit{left, bytes_ == 0};
  FetchOutcome outcome;
  if (partition->Fetch(item, limit, outcome)) return Add(i, left, std::move(outcome));
  const uint64_t reserved = std::min<uint64_t>(left, item.max_bytes);
  bytes_ += reserved;
  ++cold_reads_;
  partition->FetchCold(item, limit, std::move(outcome),
                       [self = shared_from_this(), &shard, i, left, reserved](FetchOutcome read) {
                         self->bytes_ -= reserved;
                         self->Add(i, left, std::move(read));
                         self->ReadDone(shard);
                       });
}

void FetchOperation::ReadDone(ShardState& shard) {
  if (--cold_reads_ > 0) return;
  if (item_ < visits_[visit_].items.size()) {
    enough_ = bytes_ >= request_.max_bytes / 2;
    return ReadOn(shard);
  }
  VisitDone();
}

void FetchOperation::Add(size_t item, uint64_t left, FetchOutcome outcome) {
  bytes_ += outcome.records.size();
  full_ |= outcome.more && left < request_.items[item].max_bytes;
  outcomes_[item] = std::move(outcome);
}

void FetchOperation::VisitDone() {
  ++visit_;
  if (visits_[visit_ - 1].shard == &home_) return VisitNext();
  home_.executor.Post([self = shared_from_this()] { self->VisitNext(); });
}

bool FetchOperation::ShouldAnswer() const {
  const uint32_t enough = std::min(request_.min_bytes, request_.max_bytes);
  if (timed_out_ || full_ || bytes_ >= enough || request_.items.empty()) return true;
  return std::any_of(outcomes_.begin(), outcomes_.end(),
                     [](const FetchOutcome& o) { return o.error.has_value() || o.diverging.has_value(); });
}

void FetchOperation::RoundDone() {
  reading_ = false;
  if (ShouldAnswer()) return Finish();
  WatchAll();
}

// Each partition is asked to tell when it has more than this round saw; one that has already wakes at once. Hence what
// was told during the round needs no other answer. What the round read is not kept: the wait may be long, and the next
// round reads again.
void FetchOperation::WatchAll() {
  watching_ = true;
  woken_.store(false);
  const std::vector<FetchOutcome> outcomes = std::exchange(outcomes_, {});
  for (const Visit& visit : visits_) {
    ShardState& shard = *visit.shard;
    struct Seen {
      GroupId group;
      Offset end;
      bool read_committed;
    };
    std::vector<Seen> all_seen;
    all_seen.reserve(visit.items.size());
    for (const size_t i : visit.items) {
      const FetchItem& item = request_.items[i];
      const Offset end = item.read_committed ? outcomes[i].last_stable_offset : outcomes[i].high_watermark;
      all_seen.push_back({item.partition.group, end, item.read_committed});
    }
    auto watch = [self = shared_from_this(), &shard, all_seen = std::move(all_seen)] {
      for (const Seen& seen : all_seen) {
        Partition* partition = shard.Find(seen.group);
        if (partition == nullptr || !partition->Watch(seen.end, seen.read_committed, self)) self->OnData();
      }
    };
    if (&shard == &home_) {
      watch();
    } else {
      shard.executor.Post(std::move(watch));
    }
  }
}

void FetchOperation::OnData() {
  if (woken_.exchange(true)) return;
  home_.executor.Post([self = shared_from_this()] { self->ReadRound(); });
}

void FetchOperation::EndWait() {
  timed_out_ = true;
  ReadRound();
}

void FetchOperation::Finish() {
  if (timer_ != 0) home_.executor.Cancel(std::exchange(timer_, 0));
  if (watching_) {
    for (const Visit& visit : visits_) {
      ShardState& shard = *visit.shard;
      const auto unwatch = [self = shared_from_this(), &shard, &visit] {
        for (const size_t i : visit.items) {
          if (Partition* partition = shard.Find(self->request_.items[i].partition.group))
            partition->Unwatch(self.get());
        }
      };
      if (&shard == &home_) {
        unwatch();
      } else {
        shard.executor.Post(unwatch);
      }
    }
  }
  auto done = std::exchange(done_, nullptr);
  done(std::move(outcomes_));
}

}  // namespace chronik::broker
