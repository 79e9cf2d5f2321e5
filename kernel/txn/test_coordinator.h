// SPDX-License-Identifier: Apache-2.0
// A coordinator with a clock, a log and markers of its own for tests. What it appends is committed at once, unless a
// test holds it back. After every step another coordinator replays what was appended, and must hold the same.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kernel/txn/coordinator.h"

namespace chronik::txn {

using namespace std::chrono_literals;

class TestCoordinator {
 public:
  explicit TestCoordinator(Options options = {}, const std::vector<Record>& log = {}) : options_(options) {
    for (const Record& record : log) log_.push_back(EncodeRecord(record));
    Begin();
  }

  // ---- requests: the answer, which must come at once ----
  template <class ReplyType, class RequestType>
  ReplyType Ask(RequestType request) {
    const auto response = Take(Send(std::move(request)));
    EXPECT_TRUE(response.has_value()) << "no answer";
    return response ? std::get<ReplyType>(*response) : ReplyType{};
  }
  template <class RequestType>
  uint64_t Send(RequestType request) {
    if constexpr (requires { request.new_producer; }) {
      if (coordinator_->NeedsProducerId(request)) request.new_producer = ProducerId(++last_producer_);
    }
    const uint64_t token = ++last_token_;
    Step(token, request);
    return token;
  }
  std::optional<Response> Take(uint64_t token) {
    const auto found = answers_.find(token);
    if (found == answers_.end()) return std::nullopt;
    std::optional<Response> response(std::move(found->second));
    answers_.erase(found);
    return response;
  }

  InitProducerReply Init(const std::string& id, std::optional<ProducerAndEpoch> has = std::nullopt,
                         Milliseconds timeout = 60s) {
    return Ask<InitProducerReply>(InitProducer{id, timeout, has, std::nullopt});
  }
  TxnError Add(const std::string& id, ProducerAndEpoch producer, std::set<PartitionName> partitions,
               int16_t client_version = 0) {
    return Ask<AddPartitionsReply>(AddPartitions{id, producer, std::move(partitions), client_version}).error;
  }
  EndTransactionReply End(const std::string& id, ProducerAndEpoch producer, bool commit, int16_t client_version = 0) {
    return Ask<EndTransactionReply>(EndTransaction{id, producer, commit, client_version, std::nullopt});
  }
  Transaction Describe(const std::string& id) {
    return Ask<DescribeTransactionReply>(DescribeTransaction{id}).transaction;
  }

  // ---- markers ----
  // Those to be written, in order; none whose decision is not committed.
  std::vector<Markers> TakeMarkers() {
    std::vector<Markers> ready;
    std::erase_if(markers_, [&](Markers& m) {
      if (m.after != 0 && m.after + log_at_start_ > committed_) return false;
      ready.push_back(std::move(m));
      return true;
    });
    return ready;
  }
  void WriteMarkers() {
    for (const Markers& m : TakeMarkers()) {
      for (const PartitionName& p : m.partitions) Step(0, MarkerDone{m.id, m.after, p});
    }
  }
  void Written(const Markers& m, const PartitionName& p) { Step(0, MarkerDone{m.id, m.after, p}); }

  // ---- time ----
  void Advance(Duration duration) {
    const Instant end = now_.mono + duration;
    while (coordinator_->next_deadline() <= end) {
      MoveTo(coordinator_->next_deadline());
      Step(0, Tick{});
      ASSERT_GT(coordinator_->next_deadline(), now_.mono) << "a deadline that a tick does not settle";
    }
    MoveTo(end);
  }

  // ---- the log ----
  void HoldCommits() { holding_ = true; }
  void Commit() {
    holding_ = false;
    committed_ = log_.size();
    Deliver();
  }
  // The partition moves: of what was not committed the first `kept` records survive; another coordinator replays.
  void Fail(size_t kept = 0) {
    for (Reply& reply : held_) answers_[reply.token] = Failed(reply.response, TxnError::kNotCoordinator);
    held_.clear();
    markers_.clear();
    log_.resize(std::min(log_.size(), committed_ + kept));
    Begin();
  }
  // A forced recovery, from a replica that has only the first `kept` records.
  void Recover(size_t kept) {
    markers_.clear();
    log_.resize(kept);
    Begin(true);
  }
  // A portion is written anew. True: it was the last, what was before the first one went, and another coordinator
  // replayed.
  bool RenewSome() {
    Commit();
    const bool begins = !renewal_begin_;
    if (begins) renewal_begin_ = log_.size();
    Step(0, Renew{begins});
    if (!renewed_) return false;
    Commit();
    log_.erase(log_.begin(), log_.begin() + static_cast<long>(*renewal_begin_));
    committed_ = log_.size();
    const std::map<std::string, Transaction> known = coordinator_->DurableState();
    Fail();
    EXPECT_EQ(coordinator_->DurableState(), known);
    return true;
  }
  size_t uncommitted() const { return log_.size() - committed_; }
  const std::vector<EncodedRecord>& log() const { return log_; }
  const Coordinator& coordinator() const { return *coordinator_; }

 private:
  std::unique_ptr<Coordinator> Replayed(bool before_recovery = false) const {
    auto coordinator = std::make_unique<Coordinator>(options_);
    for (const EncodedRecord& r : log_) {
      const Status done = coordinator->Replay(AsBytes(r.key), r.value ? std::optional(AsBytes(*r.value)) : std::nullopt,
                                              before_recovery);
      EXPECT_TRUE(done.ok()) << done.error();
    }
    return coordinator;
  }

  void Begin(bool after_recovery = false) {
    coordinator_ = Replayed(after_recovery);
    log_at_start_ = committed_ = log_.size();
    renewal_begin_.reset();
    Output output;
    coordinator_->Start(now_, &output);
    CarryOut(std::move(output));
  }
  void Step(uint64_t token, const Request& request) {
    Output output;
    coordinator_->Step(token, request, now_, &output);
    CarryOut(std::move(output));
  }
  void CarryOut(Output output) {
    renewed_ = output.renewed;
    for (Append& append : output.appends) {
      ASSERT_EQ(append.sequence, log_.size() - log_at_start_ + 1);
      log_.push_back(std::move(append.record));
    }
    if (!holding_) committed_ = log_.size();
    for (Markers& m : output.markers) markers_.push_back(std::move(m));
    for (Reply& reply : output.replies) held_.push_back(std::move(reply));
    Deliver();
    EXPECT_EQ(coordinator_->DurableState(), Replayed()->DurableState());
  }
  void Deliver() {
    std::erase_if(held_, [&](Reply& reply) {
      if (reply.after != 0 && reply.after + log_at_start_ > committed_) return false;
      EXPECT_FALSE(answers_.contains(reply.token)) << "two answers";
      answers_[reply.token] = std::move(reply.response);
      return true;
    });
  }
  void MoveTo(Instant instant) {
    now_.wall += std::chrono::floor<Milliseconds>(instant - now_.mono);
    now_.mono = instant;
  }

  const Options options_;
  Now now_{Instant(1h), WallTime(Milliseconds(1700000000000))};
  std::unique_ptr<Coordinator> coordinator_;
  std::vector<EncodedRecord> log_;
  size_t log_at_start_ = 0;
  size_t committed_ = 0;
  bool holding_ = false;
  std::optional<size_t> renewal_begin_;  // in the log
  bool renewed_ = false;                 // said the last step
  std::vector<Markers> markers_;
  std::vector<Reply> held_;
  std::map<uint64_t, Response> answers_;
  uint64_t last_token_ = 0;
  int64_t last_producer_ = 100;
};

}  // namespace chronik::txn
