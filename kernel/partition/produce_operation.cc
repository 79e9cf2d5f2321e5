// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/produce_operation.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "kernel/partition/write_pause.h"

namespace chronik::partition {
namespace {

constexpr Duration kExpiryCheckInterval = std::chrono::milliseconds(250);

void CheckExpiry(ShardState& home) {
  const Instant now = home.executor.Now();
  for (auto at = home.produces.begin(); at != home.produces.end();) {
    const std::shared_ptr<ProduceOperation> operation = *at++;  // Expire takes it off the list
    if (operation->IsOverdue(now)) operation->Expire();
  }
  if (!home.produces.empty()) {
    home.produce_timer.Start(kExpiryCheckInterval, [&home] { CheckExpiry(home); });
  }
}

// A producer with acks=0 never hears that its batch was refused, so only the metric shows the loss.
void CountUnheardRefusal(Partition* partition, const model::ProduceOutcome& outcome) {
  if (partition == nullptr || !outcome.error) return;
  const bool may_be_stored = outcome.in_doubt || outcome.error->code == ErrorCode::kTimedOut;
  partition->context().metrics.OnStrayBatch(may_be_stored ? StrayFate::kUnknown : StrayFate::kDropped);
}

}  // namespace

ProduceOperation::ProduceOperation(const ShardMap& shards, ShardState& home, model::ProduceRequest request,
                                   Callback<std::vector<model::ProduceOutcome>> done)
    : shards_(shards),
      home_(home),
      request_(std::move(request)),
      done_(std::move(done)),
      deadline_(DeadlineFrom(home.executor.Now())),
      outcomes_(request_.items.size()),
      missing_(request_.items.size()) {}

void ProduceOperation::Start() {
  const auto self = shared_from_this();
  std::vector<std::vector<size_t>> by_shard(shards_.size());
  for (size_t i = 0; i < request_.items.size(); ++i) {
    by_shard[shards_.of(request_.items[i].partition.group).id.value].push_back(i);
  }
  for (uint32_t s = 0; s < by_shard.size(); ++s) {
    if (by_shard[s].empty()) continue;
    ShardState& shard = shards_.at(ShardId(s));
    if (&shard == &home_) {
      AppendOn(shard, by_shard[s]);
    } else {
      shard.executor.Post([self, &shard, items = std::move(by_shard[s])] { self->AppendOn(shard, items); });
    }
  }
  starting_ = false;
  if (missing_ == 0) {
    home_.executor.Post([self] { self->Finish(); });
    return;
  }
  listed_ = home_.produces.insert(home_.produces.end(), self);
  if (!home_.produce_timer.pending()) {
    home_.produce_timer.Start(kExpiryCheckInterval, [&home = home_] { CheckExpiry(home); });
  }
}

Instant ProduceOperation::DeadlineFrom(Instant now) const {
  return now + std::max(request_.timeout, std::chrono::milliseconds(1));
}

// An answer to a queued request would let its client send more, and the queue would grow without bound. With acks=0 a
// failure ends the connection.
bool ProduceOperation::IsOverdue(Instant now) const {
  return request_.acks != model::Acks::kNone && queued_.load() == 0 && deadline_.load() <= now;
}

// Only an item's own shard touches it from here on.
void ProduceOperation::AppendOn(ShardState& shard, const std::vector<size_t>& items) {
  for (const size_t i : items) {
    WritePause* const pause = WritePause::Find(shard, request_.items[i].partition.group);
    if (pause == nullptr) {
      Admit(shard, i);
      continue;
    }
    ++queued_;
    pause->Hold([self = shared_from_this(), &shard, i] {
      self->OnWaited(shard);
      self->Admit(shard, i);
    });
  }
}

void ProduceOperation::Admit(ShardState& shard, size_t item) {
  const size_t bytes = request_.items[item].records.size();
  Partition* const partition = shard.Find(request_.items[item].partition.group);
  if (partition == nullptr || !partition->writer().MustWait(bytes)) return Append(shard, partition, item);
  ++queued_;
  partition->writer().WaitForRoom(bytes, [self = shared_from_this(), &shard, partition, item](bool open) {
    self->OnWaited(shard);
    self->Append(shard, open ? partition : nullptr, item);
  });
}

void ProduceOperation::OnWaited(const ShardState& shard) {
  deadline_ = DeadlineFrom(shard.executor.Now());
  --queued_;
}

void ProduceOperation::Append(ShardState& shard, Partition* partition, size_t i) {
  model::ProduceItem& item = request_.items[i];
  const auto answer = [self = shared_from_this(), i, &shard,
                       sent = SentBatch::Of(item.records)](model::ProduceOutcome outcome) {
    if (outcome.error)
      shard.refused.Note(self->request_.items[i].partition.group, sent, outcome.error->code, shard.executor.Now());
    self->OnOutcome(shard, i, std::move(outcome));
  };
  if (partition != nullptr) {
    // With acks=0 the item keeps its batch, which may have to be forwarded.
    Bytes records = request_.acks == model::Acks::kNone ? item.records : std::move(item.records);
    partition->writer().Produce(std::move(records), request_.acks, request_.zstd_allowed, request_.transaction, answer,
                                request_.sender);
  } else {
    answer({.error = Error{ErrorCode::kNotLeader, "the partition is not open on this broker"},
            .base_offset = Offset(-1),
            .log_start_offset = Offset(-1),
            .leader = {}});
  }
}

// A stray batch keeps its request unanswered until it is forwarded, which bounds how many a connection can have.
void ProduceOperation::OnOutcome(ShardState& shard, size_t item, model::ProduceOutcome outcome) {
  if (outcome.error) BoundBadRecords(outcome.bad_records);
  if (!outcome.error || request_.acks != model::Acks::kNone) return AnswerAtHome(shard, item, std::move(outcome));
  if (!outcome.misdirected() || request_.transaction.id || !shard.forward) {
    CountUnheardRefusal(shard.Find(request_.items[item].partition.group), outcome);
    return AnswerAtHome(shard, item, std::move(outcome));
  }
  model::StrayBatch stray{request_.items[item].partition, std::move(request_.items[item].records),
                          request_.zstd_allowed, request_.sender ? std::optional(*request_.sender) : std::nullopt,
                          outcome.in_doubt};
  shard.forward(std::move(stray), [self = shared_from_this(), &shard, item, outcome = std::move(outcome)]() mutable {
    self->AnswerAtHome(shard, item, std::move(outcome));
  });
}

void ProduceOperation::AnswerAtHome(const ShardState& shard, size_t item, model::ProduceOutcome outcome) {
  if (&shard == &home_) return Answered(item, std::move(outcome));
  home_.executor.Post([self = shared_from_this(), item, outcome = std::move(outcome)]() mutable {
    self->Answered(item, std::move(outcome));
  });
}

// For one request: it may name a partition any number of times.
void ProduceOperation::BoundBadRecords(std::vector<records::BadRecord>& bad) {
  if (bad_records_.fetch_add(bad.size()) + bad.size() > records::kBadRecordsMax)
    bad = std::vector<records::BadRecord>();  // its memory, too
}

void ProduceOperation::Answered(size_t item, model::ProduceOutcome outcome) {
  if (!done_ || outcomes_[item].has_value()) return;  // expired before
  outcomes_[item] = std::move(outcome);
  if (--missing_ == 0 && !starting_) Finish();
}

void ProduceOperation::Expire() {
  for (auto& outcome : outcomes_) {
    if (outcome.has_value()) continue;
    outcome = model::ProduceOutcome{
        .error = Error{ErrorCode::kTimedOut, "not durable within the request's timeout; it may still become so"},
        .base_offset = Offset(-1),
        .log_start_offset = Offset(-1),
        .leader = {}};
  }
  Finish();
}

void ProduceOperation::Finish() {
  const auto self = shared_from_this();
  if (listed_) home_.produces.erase(*std::exchange(listed_, std::nullopt));
  std::vector<model::ProduceOutcome> outcomes;
  outcomes.reserve(outcomes_.size());
  for (auto& outcome : outcomes_) outcomes.push_back(std::move(*outcome));
  auto done = std::exchange(done_, nullptr);
  done(std::move(outcomes));
}

}  // namespace chronik::partition
