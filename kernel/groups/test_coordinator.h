// SPDX-License-Identifier: Apache-2.0
// A coordinator with a clock and a log of its own for tests. Everything that it appends is committed at once, unless a
// test holds it back. After every step a second coordinator replays what was appended, and must hold the same; and
// whenever a coordinator begins, others that replay what compaction leaves of the log.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/groups/coordinator.h"
#include "kernel/groups/test_topics.h"

namespace chronik::groups {

using namespace std::chrono_literals;

class TestCoordinator {
 public:
  explicit TestCoordinator(Options options = {}, GroupTypes types = {}) : options_(options), types_(std::move(types)) {
    Begin();
  }

  // ---- requests ----
  // The answer, which must come at once.
  template <class ReplyType, class RequestType>
  ReplyType Ask(const RequestType& request) {
    const uint64_t token = Send(request);
    const std::optional<Response> response = Take(token);
    EXPECT_TRUE(response.has_value()) << "no answer";
    return response ? std::get<ReplyType>(*response) : ReplyType{};
  }
  uint64_t Send(const Request& request) {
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
  template <class ReplyType>
  std::optional<ReplyType> TakeAs(uint64_t token) {
    const std::optional<Response> response = Take(token);
    return response ? std::optional(std::get<ReplyType>(*response)) : std::nullopt;
  }
  void Tell(const Request& request) { Step(0, request); }

  // ---- time ----
  // Ticks at every deadline on the way, as a driver does.
  void Advance(Duration duration) {
    const Instant end = now_.mono + duration;
    while (true) {
      const std::optional<Instant> due = coordinator_->next_deadline();
      if (!due || *due > end) break;
      MoveTo(std::max(*due, now_.mono));
      Step(0, Tick{});
      const std::optional<Instant> next = coordinator_->next_deadline();
      ASSERT_TRUE(!next || *next > now_.mono) << "a deadline that a tick does not settle";
    }
    MoveTo(end);
  }
  Now now() const { return now_; }

  // ---- the log ----
  void HoldCommits() { holding_ = true; }
  void Commit() {
    holding_ = false;
    committed_ = appended_;
    Deliver();
  }
  // The partition moves: what was not committed is lost, another coordinator replays.
  void Fail(GroupError error = GroupError::kNotCoordinator) {
    Output last;
    coordinator_->Abandon(error, &last);
    for (Reply& reply : last.replies) answers_[reply.token] = std::move(reply.response);
    for (Reply& reply : held_) answers_[reply.token] = Failed(reply.response, error);
    held_.clear();
    log_.resize(committed_);
    Begin();
  }
  // A portion is written anew. True: nothing before the first one is needed any more, it went, and another coordinator
  // replayed.
  bool RenewSome() {
    Commit();
    const bool begins = !renewal_begin_;
    if (begins) renewal_begin_ = log_.size();
    if (!renewed_) Step(0, Renew{begins});
    if (!renewed_ || StableEnd() < *renewal_begin_) return false;
    Commit();
    log_.erase(log_.begin(), log_.begin() + static_cast<long>(*renewal_begin_));
    committed_ = log_.size();
    const std::map<std::string, std::string> known = shadow_->DurableState();
    Fail();
    EXPECT_EQ(shadow_->DurableState(), known);
    return true;
  }
  const std::vector<Append>& log() const { return log_; }
  // The records of the last append, decoded.
  std::vector<Record> LastRecords() const {
    std::vector<Record> records;
    for (const EncodedRecord& r : log_.back().records) records.push_back(Decoded(r));
    return records;
  }
  static Record Decoded(const EncodedRecord& r) {
    const auto decoded = DecodeRecord(AsBytes(r.key), r.value ? std::optional(AsBytes(*r.value)) : std::nullopt);
    EXPECT_TRUE(decoded.ok() && decoded->has_value());
    return **decoded;
  }
  Coordinator& coordinator() { return *coordinator_; }
  bool checks_replay = true;
  TestTopics topics;

 private:
  std::unique_ptr<Coordinator> Make() {
    return std::make_unique<Coordinator>(
        options_, topics, [this] { return "u" + std::to_string(++last_uuid_); }, types_);
  }

  static void Replay(Coordinator& to, const Append& append) {
    if (append.marker) return to.ReplayMarker(*append.producer, append.marker->commit);
    for (const EncodedRecord& r : append.records) {
      const auto value = r.value ? std::optional(AsBytes(*r.value)) : std::nullopt;
      const Status done = append.producer ? to.ReplayTransactional(*append.producer, AsBytes(r.key), value)
                                          : to.Replay(AsBytes(r.key), value);
      ASSERT_TRUE(done.ok()) << done.error();
    }
  }

  // Where the first transaction that is open begins.
  size_t StableEnd() const {
    std::map<ProducerId, size_t> open;
    for (size_t i = 0; i < log_.size(); ++i) {
      if (!log_[i].producer) continue;
      if (log_[i].marker) {
        open.erase(*log_[i].producer);
      } else {
        open.emplace(*log_[i].producer, i);
      }
    }
    size_t end = log_.size();
    for (const auto& [producer, begin] : open) end = std::min(end, begin);
    return end;
  }

  // Below the last stable offset only the newest record of a key stays, and none of transactions that were aborted; a
  // batch stays all the same. Tombstones go some time later.
  std::vector<Append> Compacted(bool tombstones_go) const {
    std::map<ProducerId, std::vector<size_t>> open;
    std::set<size_t> aborted;
    for (size_t i = 0; i < log_.size(); ++i) {
      if (!log_[i].producer) continue;
      std::vector<size_t>& batches = open[*log_[i].producer];
      if (!log_[i].marker) {
        batches.push_back(i);
        continue;
      }
      if (!log_[i].marker->commit) aborted.insert(batches.begin(), batches.end());
      open.erase(*log_[i].producer);
    }
    const size_t stable_end = StableEnd();
    std::map<std::string, std::pair<size_t, size_t>> newest;
    for (size_t i = 0; i < stable_end; ++i) {
      for (size_t k = 0; k < log_[i].records.size() && !aborted.contains(i); ++k)
        newest[log_[i].records[k].key] = {i, k};
    }
    std::vector<Append> compacted = log_;
    for (size_t i = 0; i < stable_end; ++i) {
      compacted[i].records.clear();
      for (size_t k = 0; k < log_[i].records.size(); ++k) {
        const EncodedRecord& record = log_[i].records[k];
        const auto kept = newest.find(record.key);
        const bool is_newest = kept != newest.end() && kept->second == std::pair(i, k);
        if (is_newest && (record.value || !tombstones_go)) compacted[i].records.push_back(record);
      }
    }
    return compacted;
  }

  void CheckCompaction() {
    for (const bool tombstones_go : {false, true}) {
      const std::unique_ptr<Coordinator> other = Make();
      for (const Append& append : Compacted(tombstones_go)) Replay(*other, append);
      EXPECT_EQ(other->DurableState(), shadow_->DurableState()) << "tombstones " << (tombstones_go ? "gone" : "kept");
    }
  }

  void Begin() {
    coordinator_ = Make();
    shadow_ = Make();
    settled_.clear();
    appended_ = committed_ = 0;
    for (const Append& append : log_) {
      Replay(*coordinator_, append);
      Replay(*shadow_, append);
    }
    CheckCompaction();
    log_at_start_ = committed_ = appended_ = log_.size();
    renewal_begin_.reset();
    renewed_ = false;
    coordinator_->Start(now_);
    Check();
  }

  void Step(uint64_t token, const Request& request) {
    Output output;
    coordinator_->Step(token, request, now_, &output);
    renewed_ |= output.renewed;
    for (Append& append : output.appends) {
      ASSERT_EQ(append.sequence, log_.size() - log_at_start_ + 1);
      Replay(*shadow_, append);
      log_.push_back(std::move(append));
    }
    appended_ = log_.size();
    if (!holding_) committed_ = appended_;
    for (Reply& reply : output.replies) held_.push_back(std::move(reply));
    Deliver();
    if (checks_replay) Check();
  }

  void Deliver() {
    std::vector<Reply> still;
    for (Reply& reply : held_) {
      if (reply.after + log_at_start_ > committed_ && reply.after != 0) {
        still.push_back(std::move(reply));
      } else {
        EXPECT_FALSE(answers_.contains(reply.token)) << "two answers";
        answers_[reply.token] = std::move(reply.response);
      }
    }
    held_ = std::move(still);
  }

  // A group that is rebalancing is, to who replays, what it last was.
  void Check() {
    std::map<std::string, std::string> live = coordinator_->DurableState();
    std::map<std::string, std::string> replayed = shadow_->DurableState();
    for (auto& [key, value] : live) {
      if (value == "rebalancing" && settled_.contains(key)) value = settled_[key];
    }
    for (auto* state : {&live, &replayed})
      std::erase_if(*state, [](const auto& entry) { return entry.second == "rebalancing"; });
    EXPECT_EQ(live, replayed);
    settled_ = std::move(live);
  }

  void MoveTo(Instant instant) {
    wall_rest_ += instant - now_.mono;
    const auto ms = std::chrono::floor<Milliseconds>(wall_rest_);
    now_.wall += ms;
    wall_rest_ -= ms;
    now_.mono = instant;
  }

  const Options options_;
  const GroupTypes types_;
  Now now_{Instant(1h), WallTime(Milliseconds(1700000000000))};
  Duration wall_rest_{0};
  std::unique_ptr<Coordinator> coordinator_;
  std::unique_ptr<Coordinator> shadow_;
  std::map<std::string, std::string> settled_;
  std::vector<Append> log_;
  size_t log_at_start_ = 0;
  size_t appended_ = 0;
  size_t committed_ = 0;
  bool holding_ = false;
  std::optional<size_t> renewal_begin_;  // in the log
  bool renewed_ = false;                 // all is, but maybe for transactions that were open
  std::vector<Reply> held_;
  std::map<uint64_t, Response> answers_;
  uint64_t last_token_ = 0;
  uint64_t last_uuid_ = 0;
};

// ---- requests as clients send them ----

// A subscription of the "consumer" protocol, version 1.
inline std::string Subscription(const std::vector<std::string>& topics) {
  std::string bytes("\0\1\0\0\0", 5);
  bytes.push_back(static_cast<char>(topics.size()));
  for (const std::string& topic : topics) {
    bytes.push_back('\0');
    bytes.push_back(static_cast<char>(topic.size()));
    bytes += topic;
  }
  return bytes + std::string("\xff\xff\xff\xff\0\0\0\0", 8);
}

inline JoinGroup JoinOf(const std::string& member, std::vector<std::string> protocols = {"range"}) {
  JoinGroup join;
  join.group = "g";
  join.member = member;
  join.client = {"client", "/host"};
  join.session_timeout = 10s;
  join.rebalance_timeout = 30s;
  join.protocol_type = "consumer";
  for (const std::string& protocol : protocols) join.protocols.push_back({protocol, Subscription({"t"})});
  return join;
}

inline JoinGroup StaticJoinOf(const std::string& instance, const std::string& member = "") {
  JoinGroup join = JoinOf(member);
  join.instance = instance;
  return join;
}

inline OffsetCommit CommitOf(const std::string& topic, int32_t partition, int64_t offset) {
  OffsetCommit commit;
  commit.group = "g";
  commit.topics = {{topic, {{partition, offset, 3, "m"}}}};
  return commit;
}

inline OffsetFetch FetchOf(const std::string& topic, int32_t partition, bool require_stable = false) {
  OffsetFetch fetch;
  fetch.group = "g";
  fetch.require_stable = require_stable;
  fetch.topics = {{topic, {partition}}};
  return fetch;
}

}  // namespace chronik::groups
