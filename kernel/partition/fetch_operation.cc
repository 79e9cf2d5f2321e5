// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/fetch_operation.h"

#include <algorithm>
#include <utility>

#include "kernel/base/mutation.h"

namespace chronik::partition {
namespace {

// The other partitions of a Fetch wait no longer for the sink. The client asks again, and finds the block cached.
constexpr std::chrono::milliseconds kFetchPatience{500};

model::FetchOutcome NotOpenHere() {
  model::FetchOutcome outcome;
  outcome.error = Error{ErrorCode::kNotLeader, "the partition is not open on this broker"};
  return outcome;
}

}  // namespace

FetchOperation::FetchOperation(const ShardMap& shards, ShardState& home, model::FetchRequest request,
                               Callback<std::vector<model::FetchOutcome>> done)
    : shards_(shards),
      home_(home),
      id_((++home.fetches_begun * shards.size()) + home.id.value),
      request_(std::move(request)),
      done_(std::move(done)) {}

void FetchOperation::Start() {
  const auto self = shared_from_this();
  std::vector<std::optional<size_t>> visit_of(shards_.size());
  for (size_t i = 0; i < request_.items.size(); ++i) {
    ShardState& shard = shards_.of(request_.items[i].partition.group);
    std::optional<size_t>& visit = visit_of[shard.id.value];
    if (!visit) {
      visit = visits_.size();
      visits_.push_back({&shard, {}, {}});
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
  item_ = 0;
  bytes_ = 0;
  enough_ = false;
  full_ = false;
  outcomes_.resize(request_.items.size());
  cold_.assign(request_.items.size(), 0);
  pending_ = 1;  // for this call
  for (Visit& visit : visits_) {
    visit.to_read = visit.shard->ends.AnswerCaughtUp(SelectionOf(visit), outcomes_);
    if (visit.shard == &home_ || visit.to_read.empty()) continue;
    ++pending_;
    visit.shard->executor.Post([self = shared_from_this(), &visit] {
      self->ReadCachedOn(visit);
      self->home_.executor.Post([self] { self->OnShardRead(); });
    });
  }
  for (const Visit& visit : visits_) {
    if (visit.shard == &home_) ReadCachedOn(visit);
  }
  OnShardRead();
}

// On the visited shard. Each shard may fill the whole limit: cached batches are shared, not copied.
void FetchOperation::ReadCachedOn(const Visit& visit) {
  uint64_t bytes = 0;
  for (const size_t i : visit.to_read) {
    const model::FetchItem& item = request_.items[i];
    Partition* const partition = visit.shard->Find(item.partition.group);
    if (partition == nullptr) {
      outcomes_[i] = NotOpenHere();
      continue;
    }
    const uint64_t left = request_.max_bytes - std::min<uint64_t>(bytes, request_.max_bytes);
    cold_[i] = partition->reader().Fetch(item, {left, bytes == 0}, outcomes_[i]) ? 0 : 1;
    bytes += outcomes_[i].records.size();
    if (!outcomes_[i].error) partition->reader().PublishIn(visit.shard->ends);
  }
}

void FetchOperation::OnShardRead() {
  if (--pending_ > 0) return;
  quota_ = StoreBytesWanted();
  sink_wait_ = {home_.executor.Now() + kFetchPatience,
                std::ranges::any_of(outcomes_, [](const model::FetchOutcome& o) { return !o.records.empty(); })};
  if (quota_ == 0) return Allot();
  home_.reads.Acquire(quota_, [self = shared_from_this()] {
    self->quota_timer_ = self->home_.executor.Schedule(ReadQuota::kHeldMax, [self] { self->ReleaseQuota(); });
    self->Allot();
  });
}

void FetchOperation::ReleaseQuota() {
  home_.executor.Cancel(std::exchange(quota_timer_, 0));
  home_.reads.Release(std::exchange(quota_, 0));
}

uint64_t FetchOperation::StoreBytesWanted() const {
  uint64_t wanted = 0;
  for (size_t i = 0; i < cold_.size(); ++i) {
    if (cold_[i] != 0 && !outcomes_[i].error) wanted += std::max<uint64_t>(request_.items[i].max_bytes, 1);
  }
  return wanted == 0 ? 0 : std::max(std::min<uint64_t>(wanted, request_.max_bytes), ReadQuota::kReadBytesMin);
}

// Gives each item what the earlier ones left of the limit. Several reads run at once; until one is back it counts with
// the most that it may bring. If that leaves nothing for the next items, they wait for what it did bring.
void FetchOperation::Allot() {
  for (; item_ < outcomes_.size(); ++item_) {
    model::FetchOutcome& outcome = outcomes_[item_];
    const bool cold = cold_[item_] != 0;
    if (!cold && outcome.records.empty() && !outcome.more) continue;
    const uint64_t left = Left();
    const bool fits =
        bytes_ == 0 || outcome.records.size() <= std::min<uint64_t>(left, request_.items[item_].max_bytes);
    if (!cold && fits) {
      Count(item_, left);
    } else if (left > 0 || bytes_ == 0 || outcome.error) {  // an error here: the leader has to confirm it
      ReadAgain(item_, left);
    } else if (pending_ > 0) {
      break;
    } else {
      outcome.records = ByteChain();
      outcome.aborted.clear();
      outcome.more = true;
      Count(item_, left);
    }
  }
  if (pending_ == 0) RoundDone();
}

// A store reads one batch at least, also for a limit that it does not fit: a small rest is not worth asking it.
uint64_t FetchOperation::Left() const {
  if (enough_ || bytes_ >= request_.max_bytes) return 0;
  const uint64_t left = request_.max_bytes - bytes_;
  return left < request_.max_bytes / kSmallRestShare && bytes_ >= request_.min_bytes ? 0 : left;
}

// Reads the item on its shard with its final limit, from the log store if need be.
void FetchOperation::ReadAgain(size_t i, uint64_t left) {
  const model::FetchItem& item = request_.items[i];
  const replica::DataLimit limit{left, bytes_ == 0};
  // At least a byte, so that only one read may exceed the limits.
  const uint64_t reserved = outcomes_[i].error ? 0 : std::max<uint64_t>(std::min<uint64_t>(left, item.max_bytes), 1);
  bytes_ += reserved;
  ++pending_;
  auto report = [self = shared_from_this(), i, left, reserved](model::FetchOutcome read) {
    self->home_.executor.Post([self, i, left, reserved, read = std::move(read)]() mutable {
      self->OnReadAgain(i, left, reserved, std::move(read));
    });
  };
  ShardState& shard = shards_.of(item.partition.group);
  if (CHRONIK_MUTANT(each_partition_waits_for_the_sink)) sink_wait_ = {home_.executor.Now() + kFetchPatience};
  shard.executor.Post([&shard, &item, limit, wait = sink_wait_, report = std::move(report)]() mutable {
    Partition* const partition = shard.Find(item.partition.group);
    if (partition == nullptr) return report(NotOpenHere());
    model::FetchOutcome outcome;
    if (partition->reader().Fetch(item, limit, outcome)) return report(std::move(outcome));
    partition->reader().FetchCold(item, limit, wait, std::move(outcome), std::move(report));
  });
}

// The remaining items get a turn only if the reads brought less than half of the limit: to read of each the little that
// still fits would cost more than it is worth.
void FetchOperation::OnReadAgain(size_t item, uint64_t left, uint64_t reserved, model::FetchOutcome outcome) {
  bytes_ -= reserved;
  outcomes_[item] = std::move(outcome);
  Count(item, left);
  if (--pending_ > 0) return;
  enough_ = bytes_ > 0 && bytes_ >= request_.max_bytes / 2;
  Allot();
}

void FetchOperation::Count(size_t item, uint64_t left) {
  bytes_ += outcomes_[item].records.size();
  // Waiting for min_bytes would only hold up a partition that has more than it may send.
  full_ |= outcomes_[item].more && (left < request_.items[item].max_bytes || !outcomes_[item].records.empty());
}

bool FetchOperation::ShouldAnswer() const {
  const uint32_t enough = std::min(request_.min_bytes, request_.max_bytes);
  if (timed_out_ || full_ || bytes_ >= enough || request_.items.empty()) return true;
  return std::any_of(outcomes_.begin(), outcomes_.end(),
                     [](const model::FetchOutcome& o) { return o.error.has_value() || o.diverging.has_value(); });
}

void FetchOperation::RoundDone() {
  reading_ = false;
  ShouldAnswer() ? Finish() : WatchAll();
  // By now the connection has sent the records or accounts for them.
  if (quota_ > 0) ReleaseQuota();
}

// Each partition is asked to tell when it has more than this round saw; one that has already wakes at once. Hence what
// was told during the round needs no other answer. What the round read is not kept: the wait may be long, and the next
// round reads again.
void FetchOperation::WatchAll() {
  watching_ = true;
  woken_.store(false);
  const std::vector<model::FetchOutcome> outcomes = std::exchange(outcomes_, {});
  const std::shared_ptr<DataWatcher> self = shared_from_this();
  const auto watch = [&](const Visit& visit) { return visit.shard->ends.Watch(SelectionOf(visit), outcomes, self); };
  if (!std::ranges::all_of(visits_, watch)) OnData();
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
    for (const Visit& visit : visits_) visit.shard->ends.Unwatch(SelectionOf(visit));
  }
  auto done = std::exchange(done_, nullptr);
  done(std::move(outcomes_));
}

}  // namespace chronik::partition
