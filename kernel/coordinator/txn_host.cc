// SPDX-License-Identifier: Apache-2.0
#include "kernel/coordinator/txn_host.h"

#include <algorithm>
#include <utility>

#include "kernel/base/log.h"
#include "kernel/records/builder.h"

namespace chronik::coordinator {
namespace {

using txn::TxnError;

constexpr std::chrono::milliseconds kWriteMarkersAgainAfter{100};

Bytes ToBatch(const txn::EncodedRecord& record, WallTime now) {
  records::BatchBuilder builder;
  builder.Add(now, AsBytes(record.key), record.value ? std::optional(AsBytes(*record.value)) : std::nullopt);
  return builder.Build();
}

// For what the coordinator knows of the producer, which takes it for final.
bool IsRefusal(const txn::Response& response) {
  const auto* const verified = std::get_if<txn::VerifyPartitionsReply>(&response);
  if (verified != nullptr && !verified->missing.empty()) return true;
  switch (std::visit([](const auto& reply) { return reply.error; }, response)) {
    case TxnError::kInvalidTxnState:
    case TxnError::kInvalidProducerIdMapping:
    case TxnError::kProducerFenced:
    case TxnError::kTransactionalIdNotFound:
    case TxnError::kTransactionAbortable: return true;
    default: return false;
  }
}

bool OnlyReads(const txn::Request& request) {
  return std::holds_alternative<txn::VerifyPartitions>(request) ||
         std::holds_alternative<txn::DescribeTransaction>(request) ||
         std::holds_alternative<txn::ListTransactions>(request);
}

}  // namespace

// ---- which life it has ----

void TxnHost::OnReady() {
  if (partition_ != nullptr && (state_ == State::kIdle || state_ == State::kUnreadable)) Load(false);
}

void TxnHost::OnLeadershipLost() { Fail(TxnError::kNotCoordinator, State::kIdle); }

void TxnHost::Stop() {
  Fail(TxnError::kNotCoordinator, State::kIdle);
  partition_ = nullptr;
}

void TxnHost::Load(bool again) {
  state_ = State::kLoading;
  ++life_;
  committed_ = 0;
  epoch_ = static_cast<int32_t>(partition_->replica().soft_state().term.value);
  coordinator_ = std::make_unique<txn::Coordinator>(options_);
  txn::Coordinator* const coordinator = coordinator_.get();
  loading_ = std::make_shared<CoordinatorLog>(
      executor_, *partition_,
      CoordinatorReplay{[coordinator](const records::BatchView&, const records::RecordView& record) {
        return coordinator->Replay(*record.key, record.value);
      }},
      [self = weak_from_this()](const Status& loaded) {
        if (const auto host = self.lock()) host->OnLoaded(loaded);
      });
  loading_->Start(again);
}

void TxnHost::OnLoaded(const Status& loaded) {
  loading_.reset();
  if (!loaded.ok()) {
    CHRONIK_LOG(kError) << kTransactionsTopic << '-' << partition_->ref().partition.value
                        << " cannot be read, its transactional ids are not served: " << loaded.error();
    return Fail(TxnError::kCoordinatorNotAvailable, State::kUnreadable);
  }
  state_ = State::kServing;
  txn::Output output;
  coordinator_->Start(Now(), &output);
  renewal_.Start(partition_->replica().log_bytes());
  CarryOut(std::move(output));
}

// ---- requests ----

void TxnHost::Ask(txn::Request request, Callback<txn::Response> done) {
  switch (state_) {
    case State::kIdle: return done(txn::Refused(request, TxnError::kNotCoordinator));
    case State::kLoading: return done(txn::Refused(request, TxnError::kCoordinatorLoadInProgress));
    case State::kUnreadable: return done(txn::Refused(request, TxnError::kCoordinatorNotAvailable));
    case State::kServing: break;
  }
  if (!OnlyReads(request) && partition_->replica().writes_refused())
    return done(txn::Refused(request, TxnError::kCoordinatorNotAvailable));
  if (!appends_.empty()) {
    return appends_.Wait([self = shared_from_this(), request = std::move(request), done = std::move(done)]() mutable {
      self->Ask(std::move(request), std::move(done));
    });
  }
  if (const auto* init = std::get_if<txn::InitProducer>(&request)) {
    if (WaitsForProducer(*init, done)) return;
  } else if (const auto* end = std::get_if<txn::EndTransaction>(&request)) {
    if (WaitsForProducer(*end, done)) return;
  }
  Serve(request, std::move(done));
}

// True: it is served once it has the producer id that it needs, or refused.
template <class RequestType>
bool TxnHost::WaitsForProducer(const RequestType& request, Callback<txn::Response>& done) {
  if (request.new_producer || !coordinator_->NeedsProducerId(request)) return false;
  services_.NewProducer(shard_, [self = shared_from_this(), life = life_, asked = RequestType(request),
                                 done = std::move(done)](const Result<model::NewProducerId>& producer) mutable {
    if (life != self->life_) return done(txn::Refused(asked, TxnError::kNotCoordinator));
    if (!producer.ok()) return done(txn::Refused(asked, TxnError::kCoordinatorNotAvailable));
    asked.new_producer = producer->id;
    self->Ask(std::move(asked), std::move(done));
  });
  return true;
}

void TxnHost::Serve(const txn::Request& request, Callback<txn::Response> done) {
  const uint64_t token = ++last_token_;
  asked_.emplace(token, std::move(done));
  Step(token, request);
}

void TxnHost::Step(uint64_t token, const txn::Request& request) {
  txn::Output output;
  coordinator_->Step(token, request, Now(), &output);
  CarryOut(std::move(output));
}

void TxnHost::CarryOut(txn::Output output) {
  // Held first: an append that fails at once answers them, too.
  for (txn::Reply& reply : output.replies) {
    const uint64_t after = reply.after;
    held_.emplace(after, std::move(reply));
  }
  for (txn::Markers& markers : output.markers) {
    const uint64_t after = markers.after;
    held_markers_.emplace(after, std::move(markers));
  }
  const uint64_t life = life_;
  for (const txn::Append& append : output.appends) {
    Append(append);
    if (life != life_) return;  // it failed
  }
  Release();
  SetTimer();
}

void TxnHost::Append(const txn::Append& append) {
  Bytes batch = ToBatch(append.record, executor_.WallNow());
  const size_t bytes = batch.size();
  renewal_.Appended(bytes);
  auto done = [self = shared_from_this(), life = life_,
               sequence = append.sequence](const model::ProduceOutcome& outcome) {
    if (life == self->life_) self->OnAppended(sequence, outcome.error);
  };
  appends_.Append(append.sequence, bytes, [this, batch = std::move(batch), done = std::move(done)]() mutable {
    partition_->Produce(std::move(batch), model::Acks::kAll, true, {}, std::move(done));
  });
}

void TxnHost::RenewLog() {
  if (state_ != State::kServing || !renewal_.IsDue(committed_)) return;
  txn::Output output;
  const bool begins = renewal_.BeginPortion(partition_->replica().log_end_offset());
  coordinator_->Step(0, txn::Renew{begins}, Now(), &output);
  renewal_.EndPortion(output.appends.empty() ? committed_ : output.appends.back().sequence, output.renewed);
  CarryOut(std::move(output));
}

void TxnHost::OnAppended(uint64_t sequence, const std::optional<Error>& error) {
  if (!error) {
    const uint64_t life = life_;
    committed_ = std::max(committed_, sequence);
    Release();
    if (life == life_) appends_.OnCommitted(committed_);
    if (life != life_) return;
    renewal_.OnCommitted(committed_, *partition_);
    return RenewLog();
  }
  const bool leads = partition_->replica().is_ready();
  CHRONIK_LOG(kWarn) << kTransactionsTopic << '-' << partition_->ref().partition.value
                     << ": an append failed, the coordinator begins again: " << *error;
  Fail(leads ? TxnError::kCoordinatorNotAvailable : TxnError::kNotCoordinator, State::kIdle);
  if (leads) Load(true);
}

void TxnHost::Release() {
  const uint64_t life = life_;
  while (life == life_ && !held_.empty() && held_.begin()->first <= committed_) {
    txn::Reply reply = std::move(held_.begin()->second);
    held_.erase(held_.begin());
    Answer(reply.token, std::move(reply.response));
  }
  while (life == life_ && !held_markers_.empty() && held_markers_.begin()->first <= committed_) {
    txn::Markers markers = std::move(held_markers_.begin()->second);
    held_markers_.erase(held_markers_.begin());
    WriteMarkers(std::move(markers), false);
  }
}

// One that was deposed and does not know it misses what its successor did, so it refuses only once it is proven to
// lead.
void TxnHost::Answer(uint64_t token, txn::Response response) {
  const auto found = asked_.find(token);
  if (found == asked_.end()) return;
  Callback<txn::Response> done = std::move(found->second);
  asked_.erase(found);
  if (!IsRefusal(response)) return done(std::move(response));
  partition_->ProveLeadership([response = std::move(response), done = std::move(done)](const Status& leads) mutable {
    done(leads.ok() ? std::move(response) : txn::Failed(response, TxnError::kNotCoordinator));
  });
}

// ---- markers ----

void TxnHost::WriteMarkers(txn::Markers markers, bool confirmed) {
  services_.WriteMarkers(
      shard_, markers, epoch_,
      [self = shared_from_this(), life = life_, markers, confirmed](TxnHostServices::MarkersWritten outcome) mutable {
        if (life == self->life_) self->OnMarkers(std::move(markers), confirmed, std::move(outcome));
      });
}

// What is not written is tried again for as long as this coordinator lives: nothing else can end the transaction.
void TxnHost::OnMarkers(txn::Markers markers, bool confirmed, TxnHostServices::MarkersWritten outcome) {
  const uint64_t life = life_;
  if (confirmed) outcome.written.merge(outcome.unknown);
  for (const txn::PartitionName& partition : outcome.written) {
    if (markers.partitions.erase(partition) == 0) continue;
    deferred_.Run([this, done = txn::MarkerDone{markers.id, markers.after, partition}] { Step(0, done); });
    if (life != life_) return;
  }
  if (markers.partitions.empty()) return;
  const auto again = [self = shared_from_this(), life, markers = std::move(markers)](bool now_confirmed) {
    if (life == self->life_) self->WriteMarkers(markers, now_confirmed);
  };
  const auto later = [&executor = executor_, again](bool now_confirmed) {
    executor.Schedule(kWriteMarkersAgainAfter, [again, now_confirmed] { again(now_confirmed); });
  };
  if (confirmed || outcome.unknown.empty()) return later(confirmed);
  services_.CatchUpWithMetadata(
      shard_, [again, later](const Status& caught_up) { caught_up.ok() ? again(true) : later(false); });
}

// ---- its end, and time ----

void TxnHost::Fail(TxnError error, State next) {
  ++life_;
  state_ = next;
  CancelTimer();
  if (loading_) std::exchange(loading_, nullptr)->Cancel();
  coordinator_.reset();
  held_markers_.clear();
  for (auto& [after, reply] : std::exchange(held_, {})) Answer(reply.token, txn::Failed(reply.response, error));
  CHRONIK_CHECK(asked_.empty()) << "a request about a transaction has no answer";
  deferred_.Clear();
  appends_.Clear();
}

void TxnHost::SetTimer() {
  if (state_ != State::kServing) return;
  const Instant due = coordinator_->next_deadline();
  if (timer_ != 0 && due == timer_due_) return;
  CancelTimer();
  timer_due_ = due;
  timer_ = executor_.Schedule(std::max(Duration(0), due - executor_.Now()), [self = shared_from_this(), life = life_] {
    if (life != self->life_) return;
    self->deferred_.Run([&host = *self] {
      host.timer_ = 0;
      host.Step(0, txn::Tick{});
    });
  });
}

void TxnHost::CancelTimer() {
  if (timer_ != 0) executor_.Cancel(std::exchange(timer_, 0));
}

}  // namespace chronik::coordinator
