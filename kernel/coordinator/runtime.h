// SPDX-License-Identifier: Apache-2.0
// Runs a pure coordinator on one partition of its topic. While the local replica leads, the runtime replays the log,
// steps the coordinator with requests and timers, appends its records and holds each response until they are committed.
// If an append fails, the coordinator is discarded and loaded again.
//
// `Traits` names the coordinator's types; the subclass adds what only one kind of coordinator needs.
//
// The partition's shard only. Callbacks may run inside the calls.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>

#include "kernel/base/async.h"
#include "kernel/base/event.h"
#include "kernel/base/log.h"
#include "kernel/base/timer.h"
#include "kernel/coordinator/append_queue.h"
#include "kernel/coordinator/coordinator_log.h"
#include "kernel/coordinator/deferred_writes.h"
#include "kernel/coordinator/log_renewal.h"
#include "kernel/coordinator/partition_log.h"
#include "kernel/coordinator/prefix_cutter.h"
#include "kernel/coordinator/recent_tombstones.h"

namespace chronik::coordinator {

template <class Traits>
class CoordinatorRuntime : public std::enable_shared_from_this<CoordinatorRuntime<Traits>> {
 public:
  using Request = typename Traits::Request;
  using Response = typename Traits::Response;
  using Output = typename Traits::Output;
  using Code = typename Traits::Code;
  static constexpr const char* kTopic = Traits::kTopic;

  virtual ~CoordinatorRuntime() = default;

  // The replica leads, and has applied all committed entries.
  void OnReady() {
    if (partition_ && (state_ == State::kIdle || state_ == State::kUnreadable)) Load(false);
  }

  void OnLeadershipLost() { Unload(Code::kNotCoordinator, State::kIdle); }

  // Before the partition closes.
  void Stop() {
    OnLeadershipLost();
    partition_.reset();
  }

  void Ask(Request request, Callback<Response> done) {
    CHRONIK_CHECK_THREAD(executor_);
    if (const std::optional<Code> refusal = Refusal(Writes(request))) return done(Refused(request, *refusal));
    if (appends_.empty()) return Serve(std::move(request), std::move(done));
    appends_.Wait([self = this->shared_from_this(), request = std::move(request), done = std::move(done)]() mutable {
      self->Ask(std::move(request), std::move(done));
    });
  }

 protected:
  // `partition` outlives Stop.
  CoordinatorRuntime(Executor& executor, PartitionLog partition, size_t tombstone_bytes)
      : executor_(executor),
        partition_(partition),
        deferred_(executor, partition),
        tombstones_(tombstone_bytes),
        cutter_(executor, partition),
        erase_timer_(executor),
        timer_(executor) {}

  // Sets coordinator_, and returns how to replay the log into it.
  virtual CoordinatorReplay CreateCoordinator() = 0;
  // The log has been replayed.
  virtual void StartCoordinator() = 0;
  // Such a request is refused on a full disk, where a failed append would unload the whole coordinator.
  virtual bool Writes(const Request& request) const = 0;
  // Obtains whatever the request needs first, then calls Admit.
  virtual void Serve(Request request, Callback<Response> done) = 0;
  // Calls Enqueue or EnqueueBatch.
  virtual void Append(const typename Traits::Append& append) = 0;
  // Whether a tombstone of this key is worth a snapshot, which erases the key's values.
  virtual bool IsWorthErasing(ByteView /*key*/) const { return false; }
  virtual void BeforeStep() {}
  // Takes the parts of the output that wait for a commit and are not responses.
  virtual void Hold(Output&) {}
  virtual void OnCommitted() {}
  virtual void Respond(Response response, Callback<Response> done) { done(std::move(response)); }
  // The coordinator is about to be discarded. Adds the responses to the requests that wait inside it.
  virtual void Abandon(Code code, Output& output) = 0;

  bool serving() const { return state_ == State::kServing; }
  // Why a request cannot be served now.
  std::optional<Code> Refusal(bool writes) const {
    if (state_ == State::kIdle) return Code::kNotCoordinator;
    if (state_ == State::kLoading) return Code::kCoordinatorLoadInProgress;
    if (!serving() || (writes && partition_->writes_refused())) return Code::kCoordinatorNotAvailable;
    return std::nullopt;
  }

  // Returns a function that keeps this object alive, and tells whether the present coordinator is still loaded.
  auto StillLoaded() {
    return [self = this->shared_from_this(), load = load_] { return self->load_ == load; };
  }

  void Admit(const Request& request, Callback<Response> done) {
    asked_.emplace(++last_token_, std::move(done));
    Step(last_token_, request);
  }

  // `token` is 0 for an input without a response.
  void Step(uint64_t token, const Request& request) {
    Output output;
    BeforeStep();
    coordinator_->Step(token, request, Now(), &output);
    CarryOut(std::move(output));
  }

  void CarryOut(Output output) {
    // Responses are held first, so that an append that fails at once fails them too.
    for (typename Traits::Reply& reply : output.replies) {
      const uint64_t after = reply.after;
      held_.emplace(after, std::move(reply));
    }
    for (Event& event : output.events) RecordEvent(std::move(event));
    Hold(output);
    const uint64_t load = load_;
    for (const auto& append : output.appends) {
      Append(append);
      if (load != load_) return;
    }
    Release();
    SetTimer();
  }

  // Runs `write(done)` in order, once the partition has room.
  template <class Write>
  void Enqueue(uint64_t sequence, size_t bytes, Write write) {
    renewal_.Appended(bytes);
    enqueued_ = sequence;
    auto done = [this, loaded = StillLoaded(), sequence](const std::optional<Error>& error) {
      if (loaded()) OnAppended(sequence, error);
    };
    appends_.Append(sequence, bytes,
                    [write = std::move(write), done = std::move(done)]() mutable { write(std::move(done)); });
  }

  void EnqueueBatch(uint64_t sequence, Bytes batch, bool transactional) {
    NoteTombstones(batch);
    const size_t bytes = batch.size();
    Enqueue(sequence, bytes, [this, batch = std::move(batch), transactional](auto done) mutable {
      auto on_produced = [done = std::move(done)](const model::ProduceOutcome& outcome) { done(outcome.error); };
      if (transactional) return partition_->AppendForProducer(std::move(batch), std::move(on_produced));
      partition_->Append(std::move(batch), std::move(on_produced));
    });
  }

  typename Traits::Now Now() const {
    return {executor_.Now(), partition_ ? partition_->AgreedNow() : executor_.WallNow()};
  }
  uint64_t enqueued() const { return enqueued_; }
  uint64_t committed() const { return committed_; }

  Executor& executor_;
  std::optional<PartitionLog> partition_;  // empty once stopped
  std::unique_ptr<typename Traits::Coordinator> coordinator_;
  AppendQueue appends_;
  DeferredWrites deferred_;

 private:
  enum class State : uint8_t { kIdle, kLoading, kServing, kUnreadable };
  static constexpr std::chrono::seconds kEraseDelay{60};  // collects deletions, as a snapshot writes the whole state
  static constexpr std::chrono::seconds kPortionInterval{1};

  void Load(bool after_failure) {
    state_ = State::kLoading;
    ++load_;
    committed_ = enqueued_ = 0;
    renewal_ = {};
    CoordinatorReplay replay = CreateCoordinator();
    replay.on_record = [this, apply = std::move(replay.on_record)](const records::BatchView& batch,
                                                                   const records::RecordView& record) mutable {
      NoteRecord(batch, record);
      return apply(batch, record);
    };
    loading_ = std::make_shared<CoordinatorLog>(executor_, *partition_, std::move(replay),
                                                [weak = this->weak_from_this()](const Status& loaded) {
                                                  if (const auto self = weak.lock()) self->OnLoaded(loaded);
                                                });
    loading_->Start(after_failure);
  }

  void OnLoaded(const Status& loaded) {
    loading_.reset();
    if (!loaded.ok()) {
      CHRONIK_LOG(kError) << kTopic << '-' << partition_->ref().partition.value << " cannot be read, its "
                          << Traits::kKeys << " are not served: " << loaded.error();
      return Unload(Code::kCoordinatorNotAvailable, State::kUnreadable);
    }
    state_ = State::kServing;
    renewal_.Start(partition_->log_bytes());
    EraseLater();
    StartCoordinator();
  }

  void OnAppended(uint64_t sequence, const std::optional<Error>& error) {
    if (error) {
      const bool leads = partition_->is_ready();
      CHRONIK_LOG(kWarn) << kTopic << '-' << partition_->ref().partition.value
                         << ": an append failed, the coordinator begins again: " << *error;
      Unload(leads ? Code::kCoordinatorNotAvailable : Code::kNotCoordinator, State::kIdle);
      if (leads) Load(true);
      return;
    }
    const uint64_t load = load_;
    committed_ = std::max(committed_, sequence);
    Release();
    if (load == load_) appends_.OnCommitted(committed_);
    if (load == load_) ContinueRenewal();
  }

  void ContinueRenewal() {
    if (repeating_ > 0) return;
    if (const auto replaced = renewal_.OnCommitted(committed_, partition_->last_stable_offset()))
      cutter_.CutLater(*replaced);
    RenewLog();
  }

  void Release() {
    while (!held_.empty() && held_.begin()->first <= committed_) {
      auto held = held_.extract(held_.begin());
      Answer(held.mapped().token, std::move(held.mapped().response));
    }
    OnCommitted();
  }

  void Answer(uint64_t token, Response response) {
    if (auto asked = asked_.extract(token)) Respond(std::move(response), std::move(asked.mapped()));
  }

  // Decision 14.
  void RenewLog() {
    if (!serving() || !renewal_.IsDue(committed_)) return;
    Output output;
    const bool begins = renewal_.BeginPortion(partition_->log_end_offset());
    if (begins) RepeatTombstones();
    if (!serving()) return;
    coordinator_->Step(0, typename Traits::Renew{begins}, Now(), &output);
    renewal_.EndPortion(output.appends.empty() ? committed_ : output.appends.back().sequence, output.renewed);
    CarryOut(std::move(output));
  }

  void EraseLater() {
    if (!renewal_.has_deleted() || erase_timer_.pending()) return;
    erase_timer_.Start(kEraseDelay, [this] { deferred_.Run([this] { Erase(true); }); });
  }

  // Drives a snapshot to its end without the appends of clients, which would otherwise pace it.
  void Erase(bool may_begin) {
    const uint64_t load = load_;
    if (renewal_.is_in_progress() || (may_begin && renewal_.has_deleted())) {
      renewal_.Hurry();
      if (appends_.empty()) ContinueRenewal();
      if (load != load_) return;
    }
    if (!renewal_.is_in_progress()) return EraseLater();
    erase_timer_.Start(kPortionInterval, [this] { deferred_.Run([this] { Erase(false); }); });
  }

  void NoteRecord(const records::BatchView& batch, const records::RecordView& record) {
    tombstones_.OnRecord(batch, record);
    if (RecentTombstones::IsOriginal(record) && IsWorthErasing(*record.key)) renewal_.NoteDeletion();
  }

  void NoteTombstones(ByteView appended) {
    CoordinatorReplay note{[this](const records::BatchView& batch, const records::RecordView& record) {
      NoteRecord(batch, record);
      return Status();
    }};
    Offset next;
    CHRONIK_CHECK(ReplayBatches(appended, note, &next).ok()) << "a coordinator's own batch cannot be read";
    EraseLater();
  }

  // The coordinator has no sequences for these appends, so they take that of the append before them.
  void RepeatTombstones() {
    constexpr int32_t kRepeatedBatchBytes = 256 << 10;
    const auto batch_bytes = static_cast<size_t>(std::min(kRepeatedBatchBytes, partition_->max_message_bytes()));
    for (Bytes& batch : tombstones_.Repeat(executor_.WallNow(), partition_->delete_retention(), batch_bytes)) {
      if (!serving()) return;
      ++repeating_;
      const size_t bytes = batch.size();
      Enqueue(enqueued_, bytes, [this, batch = std::move(batch)](auto done) mutable {
        partition_->Append(std::move(batch), [this, loaded = StillLoaded(),
                                              done = std::move(done)](const model::ProduceOutcome& outcome) {
          if (loaded()) --repeating_;
          done(outcome.error);
        });
      });
    }
  }

  void SetTimer() {
    if (!serving()) return;
    const std::optional<Instant> due = coordinator_->next_deadline();
    if (due == timer_due_) return;
    timer_due_ = due;
    if (!due) return timer_.Cancel();
    timer_.Start(std::max(Duration(0), *due - executor_.Now()), [this] {
      deferred_.Run([this] {
        timer_due_.reset();
        Step(0, typename Traits::Tick{});
      });
    });
  }

  void Unload(Code code, State next) {
    ++load_;
    state_ = next;
    timer_.Cancel();
    timer_due_.reset();
    cutter_.Cancel();
    erase_timer_.Cancel();
    tombstones_.Clear();
    repeating_ = 0;
    if (loading_) std::exchange(loading_, nullptr)->Cancel();
    Output abandoned;
    if (coordinator_) Abandon(code, abandoned);
    coordinator_.reset();
    for (auto& [after, reply] : std::exchange(held_, {})) Answer(reply.token, Failed(reply.response, code));
    for (auto& reply : abandoned.replies) Answer(reply.token, std::move(reply.response));
    CHRONIK_CHECK(asked_.empty()) << "a request to a coordinator of " << kTopic << " has no response";
    deferred_.Clear();
    appends_.Clear();
  }

  State state_ = State::kIdle;
  uint64_t load_ = 0;  // changes with each load and unload, which makes earlier callbacks stale
  std::shared_ptr<CoordinatorLog> loading_;
  uint64_t last_token_ = 0;
  std::unordered_map<uint64_t, Callback<Response>> asked_;  // by token
  std::multimap<uint64_t, typename Traits::Reply> held_;    // by the append that they wait for
  uint64_t committed_ = 0;                                  // the last committed append
  uint64_t enqueued_ = 0;                                   // the last append
  LogRenewal renewal_;
  RecentTombstones tombstones_;
  size_t repeating_ = 0;  // the uncommitted batches of repeated tombstones, for which the snapshot waits
  PrefixCutter cutter_;
  Timer erase_timer_;
  Timer timer_;
  std::optional<Instant> timer_due_;
};

}  // namespace chronik::coordinator
