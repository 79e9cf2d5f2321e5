// SPDX-License-Identifier: Apache-2.0
#include "features/queues/queue.h"

#include <algorithm>
#include <format>
#include <utility>

#include "features/queues/batch_read.h"
#include "features/queues/queues.h"
#include "features/queues/share_fetch.h"
#include "kernel/base/invariant.h"
#include "kernel/base/mutation.h"
#include "kernel/base/printable.h"
#include "kernel/records/batch.h"

namespace chronik::queues {
namespace {

constexpr uint64_t kQueueReadBytesMin = 16 << 10;
constexpr uint64_t kKeyReadBytesMax = 256 << 10;
constexpr int64_t kKeysReadMin = 1024;   // more than a small window takes, because some records need no room there
constexpr int kKeyReadsPerResponse = 4;  // while records are on offer
constexpr int kReadsPerResponse = 64;
constexpr int64_t kLocksPerKey = 4;  // a key with a backlog takes as much of a checkpoint
constexpr size_t kBlockersListed = 10;
constexpr int64_t kLocksWhenMemoryIsShort = 32;
constexpr std::chrono::seconds kStallToReport{5};
constexpr std::chrono::milliseconds kWaitWithLocksMin{5};

int64_t LocksMax(const QueueContext& context) {
  const int64_t groups = std::max<int64_t>(std::ssize(context.partition.context().state.shares()), 1);
  const int64_t fair = share::kLocksPerPartitionMax / groups / (context.settings.in_key_order ? kLocksPerKey : 1);
  return std::min(context.settings.locks_max, context.memory.exceeded() ? kLocksWhenMemoryIsShort : fair);
}

}  // namespace

Queue::Queue(QueueContext context, const share::ProgressTable::Row& row)
    : context_(std::move(context)),
      id_(row.id),
      term_(context_.partition.replica().soft_state().term),
      delivery_(row.progress()),
      in_key_order_(context_.CurrentSettings().in_key_order) {
  if (const share::Progress stored = row.progress(); in_key_order_ || !stored.backlogs.empty())
    keys_.emplace(stored, in_key_order_);
  commit_due_ = keys_.has_value();
}

void Queue::Start() {
  dead_letters_ = std::make_shared<DeadLetterWriter>(context_, [this](const share::Run& run) {
    delivery_.Bury(run.first, run.end);
    OnData();
  });
  if (Refresh()) {
    dead_letters_->OnCommitted(delivery_.progress(), LocksMax(context_));
    delivery_.RestartPauses(context_.shard.executor.Now());
  }
  Advance();
}

bool Queue::Refresh() {
  if (closed_) return false;
  const partition::PartitionContext& partition = context_.partition.context();
  const share::ProgressTable::Row* const row = partition.state.shares().Find(context_.group);
  Status usable = partition.replica.writable();
  if (usable.ok()) usable = partition.replica.CheckRoom();
  if (row == nullptr || row->id != id_) usable = Error{ErrorCode::kInvalidRecordState, "the group's offset was reset"};
  if (partition.replica.soft_state().term != term_) usable = Error{ErrorCode::kNotLeader, "the leader has changed"};
  if (!usable.ok()) {
    Close(usable.error());
    return false;
  }

  metadata::ShareSettings& settings = context_.settings;
  const bool outdated = std::exchange(image_version_, context_.image->version()) != context_.image->version();
  if (outdated) settings = context_.CurrentSettings();
  // The next queue starts from committed progress and without locks, as the order of keys requires.
  if (settings.in_key_order != in_key_order_) {
    Close({ErrorCode::kInvalidRecordState, "share.ordering has changed, which ends all locks"});
    return false;
  }
  const size_t bytes = delivery_.bytes() + writer_.bytes() + (keys_ ? keys_->bytes() : 0);
  context_.memory.Recount(std::exchange(counted_bytes_, bytes), bytes);
  if (partition.replica.store().cluster_version() >= share::kBacklogVersion) {
    writer_.AllowChanges();
    if (keys_) keys_->AllowBacklogs();
  }
  if (keys_) keys_->SetWindow(LocksMax(context_));
  delivery_.SetRules({settings.lock_duration, settings.deliveries_max, LocksMax(context_),
                      !settings.dead_letter_topic.empty(), settings.backoff, settings.backoff_max});
  if (outdated) delivery_.ShortenPauses(context_.shard.executor.Now());
  delay_.SetDelay(settings.delay);
  delivery_.OnLogStart(partition.log_start_offset());
  if (keys_) keys_->OnLogStart(delivery_, partition.log_start_offset());
  return true;
}

void Queue::Close(const Error& why) {
  if (closed_) return;
  closed_ = why;
  expiry_timer_.Cancel();
  dead_letters_->Stop();
  context_.on_closed();
  context_.partition.reader().Unwatch(this);
  context_.memory.Release(counted_bytes_);
  ReportHoldings({});
  if (stalled_) context_.stalls.Set(context_.partition.context().ref.group, context_.group, "");
  for (const Waiter& waiter : std::exchange(waiters_, {})) waiter.fetch->Settle(waiter.item, 0, {why});
  for (auto* const callbacks : {&in_flight_, &gathered_}) {
    for (Callback<Status>& done : std::exchange(*callbacks, {})) done(why);
  }
}

// Advances in a task of its own, outside the replica's step.
void Queue::OnData() {
  context_.shard.executor.Post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Advance();
  });
}

// Does all that is possible now. Every event ends here.
void Queue::Advance() {
  if (advancing_ || !Refresh()) return;
  const auto self = shared_from_this();  // a step of the replica may end the leadership
  ReportHoldings(delivery_.holdings());
  advancing_ = true;
  while (!closed_ && !reading_ && ServeNext()) {
  }
  advancing_ = false;
  if (closed_) return;

  partition::PartitionReader& reader = context_.partition.reader();
  const bool committed_only = context_.settings.read_committed;
  if (!waiters_.empty()) reader.Watch(reader.EndFor(committed_only), committed_only, self);
  ReportStall();
  ScheduleExpiry();
  commit_due_ |= delivery_.TakeChanged();
  commit_due_ |= keys_ && keys_->TakeChanged();
  if (!committing_ && (commit_due_ || !gathered_.empty())) Commit();
}

void Queue::ReportHoldings(std::vector<share::Holding> holdings) {
  context_.holdings.Update(holdings_, holdings);
  holdings_ = std::move(holdings);
}

// A stall that a short pause will end is not reported.
void Queue::ReportStall() {
  const Offset end = ReadableEnd();
  const bool stalled = (keys_ ? keys_->IsStalledByPauses(delivery_, end) : delivery_.IsStalledByPauses(end)) &&
                       (stalled_ || delivery_.next_expiry() >= context_.shard.executor.Now() + kStallToReport);
  if (std::exchange(stalled_, stalled) == stalled) return;
  const partition::PartitionContext& partition = context_.partition.context();
  const std::string text =
      std::format("share group '{}' gets no new records of {}, because resting ones have used up its {} locks",
                  Printable(context_.group), partition.name(), LocksMax(context_));
  context_.stalls.Set(partition.ref.group, context_.group, stalled ? text : "");
}

// One timer serves locks, pauses and the delay.
void Queue::ScheduleExpiry() {
  const Instant next =
      std::min(delivery_.next_expiry().value_or(Instant::max()), delay_.opens().value_or(Instant::max()));
  if (next == Instant::max() || (expiry_timer_.pending() && expiry_ <= next)) return;
  expiry_ = next;
  expiry_timer_.Start(std::max(Duration(0), expiry_ - context_.shard.executor.Now()), [this] {
    if (!Refresh()) return;
    delivery_.Expire(context_.shard.executor.Now());
    delay_.Expire(context_.shard.executor.Now());
    Advance();
  });
}

// --- fetches

void Queue::Enqueue(Waiter waiter) {
  if (closed_) return void(waiter.fetch->Settle(waiter.item, 0, {closed_}));
  if (keys_) ShortenWait(*waiter.fetch);
  waiters_.push_back(std::move(waiter));
  Advance();
}

void Queue::Dequeue(const ShareFetch& fetch) {
  waiters_.remove_if([&fetch](const Waiter& waiter) { return waiter.fetch.get() == &fetch; });
}

Offset Queue::ReadableEnd() const { return context_.partition.reader().EndFor(context_.settings.read_committed); }

Offset Queue::DeliverableEnd() const {
  const Offset end = delay_.Limit(ReadableEnd());
  return keys_ ? keys_->Limit(end) : end;
}

bool Queue::HasOffer() const {
  return !closed_ && (delivery_.Next(share::kNewcomer, Offset(0), DeliverableEnd()) || NextKeyRead());
}

std::vector<share::Held> Queue::ListHeld() const {
  if (closed_) return {};
  const Instant now = context_.shard.executor.Now();
  std::vector<share::Held> held = delivery_.ListHeld(now);
  const share::Acquired delayed{delay_.Limit(ReadableEnd()), ReadableEnd()};
  if (delayed.first < delayed.end)
    held.push_back({delayed, share::Held::Why::kDelayed, delay_.opens().value_or(now) - now});
  return held;
}

// Begins a read for the first waiter that can get records. False if there is none.
bool Queue::ServeNext() {
  if (waiters_.empty() || !HasOffer()) return false;
  if (keys_ && PrepareKeys(key_reads_ < kKeyReadsPerResponse)) return true;
  const Offset end = DeliverableEnd();
  const int64_t sharers = keys_ ? std::ssize(waiters_) : 1;
  for (auto at = waiters_.begin(); at != waiters_.end(); ++at) {
    const model::ShareFetchRequest& request = at->fetch->request();
    const auto offer = delivery_.Next(request.holder, at->floor, end);
    const int64_t records = offer ? at->fetch->Reserve(share::EqualShare(offer->records, sharers), offer->alone) : 0;
    if (!offer || records == 0) continue;

    const bool exact = request.exact || keys_;
    const share::Demand demand{request.holder, {offer->from, records, offer->alone}, exact, request.range_size};
    Serving serving{std::move(*at), records, demand};
    waiters_.erase(at);
    reading_ = true;
    key_reads_ = 0;
    ReadFor(std::move(serving));
    return true;
  }
  return keys_ && PrepareKeys(true);
}

void Queue::ReadFor(Serving serving) {
  const share::Offer offer = serving.demand.offer;
  const uint64_t expected = std::max(static_cast<uint64_t>(offer.records) * record_bytes_ / 8 * 9, kQueueReadBytesMin);
  const uint64_t max_bytes = std::min(expected, serving.waiter.fetch->request().max_bytes);
  auto on_read = [weak = weak_from_this(),
                  serving = std::move(serving)](const Result<std::vector<Bytes>>& read) mutable {
    const auto self = weak.lock();
    const bool open = self && self->Refresh();
    const bool has_read = read.ok() && !read->empty();
    if (open && has_read && self->Acquire(serving, *read)) return self->ReadFor(std::move(serving));
    if (open && (has_read || !serving.outcome.acquired.empty())) {
      self->EndServing(std::move(serving));
    } else {
      serving.waiter.fetch->Settle(serving.waiter.item, serving.reserved, {ErrorOf(read)});
    }
    if (!self) return;
    self->reading_ = false;
    self->Advance();
  };
  ReadBatches(context_, offer.from, max_bytes, std::move(on_read));
}

// Describes the batches of a read, up to the first that is delayed.
std::vector<share::Batch> Queue::Admit(Offset from, const std::vector<Bytes>& read) {
  CHRONIK_CHECK(reading_ && !closed_) << "a queue gets batches that it is not reading";
  const records::TransactionIndex& transactions = context_.partition.context().state.producers().transactions();
  const share::DelayGate::Moment now{context_.shard.executor.Now(), context_.shard.executor.WallNow(),
                                     context_.partition.replica().high_watermark()};
  std::vector<share::Batch> batches;
  uint64_t bytes = 0;
  uint64_t offsets = 0;
  for (const Bytes& one : read) {
    const records::BatchView batch = *records::BatchView::Parse(one);
    const bool hidden = context_.settings.read_committed && transactions.IsAborted(batch) &&
                        !CHRONIK_MUTANT(queues_deliver_aborted_records);
    bytes += one.size();
    offsets += static_cast<uint64_t>(batch.next_offset() - batch.base_offset());
    const bool deliverable = !hidden && !batch.is_control() && batch.record_count() > 0;
    if (!batches.empty()) from = batches.back().end;
    if (deliverable && !delay_.Admit(from, batch.next_offset(), batch.max_timestamp(), now)) break;
    batches.push_back({batch.base_offset(), batch.next_offset(), deliverable});
  }
  record_bytes_ = bytes / std::max<uint64_t>(offsets, 1) + 1;
  return batches;
}

// Returns whether another read should follow. Otherwise a key that is far behind would get every response to itself.
bool Queue::Acquire(Serving& serving, const std::vector<Bytes>& read) {
  Waiter& waiter = serving.waiter;
  share::Demand& demand = serving.demand;
  std::vector<share::Batch> batches = Admit(demand.offer.from, read);
  if (keys_) {
    keys_->Clip(batches);
    // librdkafka does not acknowledge a lock on a removed record, which would then block its key for all its
    // deliveries.
    for (size_t i = 0; i < batches.size(); ++i) {
      const share::Batch& batch = batches[i];
      std::vector<share::Range> gaps;
      if (batch.deliverable) gaps = keyed_batches_.FindGaps(read[i], batch.end);
      const share::Range before{i == 0 ? demand.offer.from : batches[i - 1].end,
                                batch.deliverable ? batch.first : batch.end};
      if (before.first < before.end) gaps.push_back(before);
      delivery_.GiveUpGaps(gaps);
    }
  }

  std::vector<size_t> sent;
  const auto acquired = delivery_.Acquire(demand, batches, context_.shard.executor.Now(), [&](size_t i) {
    if (!waiter.fetch->TakeBytes(read[i].size())) return false;
    sent.push_back(i);
    waiter.floor = records::BatchView::Parse(read[i])->next_offset();
    return true;
  });
  // In key order, a whole batch would travel once for each record of its most frequent key.
  for (const size_t i : sent) serving.outcome.records.Append(keys_ ? keyed_batches_.Cut(read[i], acquired) : read[i]);
  for (const share::Acquired& range : acquired) {
    serving.outcome.acquired.push_back(range);
    demand.offer.records -= range.end - range.first;
  }
  ReportHoldings(delivery_.holdings());

  if (!keys_ || acquired.empty() || demand.offer.records <= 0) return false;
  if (++serving.reads == kReadsPerResponse || keyed_batches_.is_exhausted()) return false;
  const std::optional<share::Offer> more = delivery_.Next(demand.holder, waiter.floor, DeliverableEnd());
  if (!more || more->alone) return false;
  demand.offer = {more->from, std::min(more->records, demand.offer.records)};
  return true;
}

void Queue::EndServing(Serving serving) {
  if (!serving.outcome.acquired.empty())
    return HandOut(std::move(serving.waiter), serving.reserved, std::move(serving.outcome));
  if (serving.waiter.fetch->Unreserve(serving.reserved)) waiters_.push_front(std::move(serving.waiter));
}

// A deposed leader would hand out records that its successor has seen accepted.
void Queue::HandOut(Waiter waiter, int64_t reserved, model::ShareFetchOutcome outcome) {
  const bool confirmed = waiter.fetch->request().items[waiter.item].confirmed;
  auto settle = [weak = weak_from_this(), waiter = std::move(waiter), reserved,
                 outcome = std::move(outcome)](const Status& leads) mutable {
    if (!leads.ok()) outcome = {leads.error()};
    const bool wants_more = waiter.fetch->Settle(waiter.item, reserved, std::move(outcome));
    const auto self = weak.lock();
    if (!wants_more || !self || self->closed_) return;
    self->waiters_.push_back(std::move(waiter));
    self->OnData();
  };
  confirmed ? settle({}) : context_.partition.reader().ConfirmRead(std::move(settle));
}

// --- key order

std::optional<Offset> Queue::NextKeyRead() const {
  return keys_ ? keys_->NextRead(delivery_, delay_.Limit(ReadableEnd())) : std::nullopt;
}

// Lets the shard's other tasks run, or begins a read of keys. False if neither is due.
bool Queue::PrepareKeys(bool may_read) {
  const std::optional<Offset> from = may_read ? NextKeyRead() : std::nullopt;
  if (!from && !keyed_batches_.is_exhausted()) return false;
  reading_ = true;
  const auto then_advance = [weak = weak_from_this()](auto step) {
    return [weak, step](const auto&... results) {
      const auto self = weak.lock();
      if (!self || !self->Refresh()) return;
      step(*self, results...);
      self->reading_ = false;
      self->Advance();
    };
  };
  if (keyed_batches_.is_exhausted()) {
    context_.shard.executor.Post(then_advance([](Queue& self) { self.keyed_batches_.RenewBudget(); }));
    return true;
  }
  const uint64_t expected = static_cast<uint64_t>(std::max(keys_->room(), kKeysReadMin)) * record_bytes_;
  ++key_reads_;
  ReadBatches(context_, *from, std::clamp(expected, kQueueReadBytesMin, kKeyReadBytesMax),
              then_advance([from = *from](Queue& self, const auto& read) { self.OnKeysRead(from, read); }));
  return true;
}

// A read that fails ends the wait of one fetch, like a read of its records, so that the queue does not spin.
void Queue::OnKeysRead(Offset from, const Result<std::vector<Bytes>>& read) {
  if (read.ok() && !read->empty()) {
    const auto most = static_cast<size_t>(std::max(keys_->room(), kKeysReadMin));
    const KeyedBatches::Keys keys = keyed_batches_.ReadKeys(*read, Admit(from, *read), from, most);
    keys_->Learn(delivery_, from, keys.records, keys.end);
  } else if (!waiters_.empty()) {
    key_reads_ = kKeyReadsPerResponse;
    waiters_.front().fetch->Settle(waiters_.front().item, 0, {ErrorOf(read)});
    waiters_.pop_front();
  }
}

// A client that fetches ahead cannot acknowledge until that fetch ends, so it would wait for records that it blocks
// itself. The wait grows with the age of its locks, so that a long job costs few requests.
void Queue::ShortenWait(ShareFetch& fetch) const {
  if (const std::optional<Instant> locked = delivery_.LastLockedAt(fetch.request().holder))
    fetch.ShortenWait(std::max<Duration>(context_.shard.executor.Now() - *locked, kWaitWithLocksMin));
}

std::vector<share::Blocker> Queue::ListBlockers() const {
  return keys_ && !closed_ ? keys_->ListBlockers(kBlockersListed) : std::vector<share::Blocker>();
}

// --- acknowledgements

// Even one that changes nothing waits for a commit: it may repeat one that is not committed yet.
void Queue::Acknowledge(const model::ShareAcknowledgeItem& item, Callback<Status> done) {
  if (closed_) return done(*closed_);
  const bool refused = !context_.settings.renewable &&
                       std::ranges::count(item.ranges, share::Verdict::kRenew, &share::Acknowledgement::verdict) != 0;
  const Status status = refused ? Error{ErrorCode::kInvalidRecordState, "share.renew.acknowledge.enable is false"}
                                : delivery_.Acknowledge(item.holder, item.ranges, context_.shard.executor.Now());
  if (item.releases_rest) delivery_.ReleaseAll(item.holder, context_.shard.executor.Now());
  const bool waits = status.ok() && !item.ranges.empty() && !CHRONIK_MUTANT(share_acks_before_commit);
  waits ? gathered_.push_back(std::move(done)) : done(status);
  Advance();
}

// Unchanged progress needs only a proof of leadership. Otherwise renewals would grow the log without end.
void Queue::Commit() {
  CHRONIK_CHECK(!committing_ && in_flight_.empty()) << "a queue has two entries in flight";
  committing_ = true;
  commit_due_ = false;
  in_flight_ = std::exchange(gathered_, {});
  share::Progress progress = keys_ ? keys_->BeginCommit(delivery_) : delivery_.progress();
  if (keys_ && CHRONIK_MUTANT(keys_are_freed_before_commit)) {
    keys_->OnCommitted(delivery_);
    OnData();
  }
  std::optional<Bytes> entry = writer_.Write(progress, context_.partition.replica().applied().index);
  auto done = [weak = weak_from_this(), progress = std::move(progress)](const Status& status) {
    if (const auto self = weak.lock()) self->OnCommitted(status, progress);
  };
  if (!entry) return context_.partition.reader().ConfirmRead(std::move(done));
  CommitShareEntry(context_.partition, *std::move(entry), std::move(done));
}

void Queue::OnCommitted(const Status& status, const share::Progress& progress) {
  if (!status.ok()) Close(status.error());
  if (!Refresh()) return;
  committing_ = false;
  if (keys_) keys_->OnCommitted(delivery_);
  for (Callback<Status>& done : std::exchange(in_flight_, {})) done({});
  dead_letters_->OnCommitted(progress, LocksMax(context_));
  OnData();
}

}  // namespace chronik::queues
