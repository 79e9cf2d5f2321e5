// SPDX-License-Identifier: Apache-2.0
// Goal: a record is offered exactly when the earlier ones of its key are committed as done, whatever other keys do.
// Method: examples, and seeded random steps against a model that knows only which jobs are done. Leaders start from the
// entries that were stored.
#include "features/queues/pure/key_gate.h"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "features/queues/pure/progress_writer.h"

namespace chronik::share {
namespace {

using namespace std::chrono_literals;
using Offsets = std::vector<int64_t>;

// The log is one batch, with a letter for the key of each record. '-' has no key, and '.' is no record.
struct KeyRig {
  explicit KeyRig(std::string keys, Rules given = {}, bool is_upgraded = true)
      : log(std::move(keys)), rules(given), upgraded(is_upgraded) {
    Store(ProgressTable::StartEntry("g", 1, {Offset(0)}));
    ChangeLeader();
  }

  void Store(const Bytes& entry) {
    EXPECT_TRUE(table.Apply(LogIndex(entries.size() + 1), entry).ok());
    entries.push_back(entry);
  }
  Progress stored() const { return table.Find("g")->progress(); }
  void ChangeLeader() {
    in_flight.reset();
    delivery = Delivery(stored());
    gate = KeyGate(stored(), ordered);
    writer = ProgressWriter(LogIndex(1));
    Refresh();
    delivery.RestartPauses(now);
    Commit();
  }
  void Refresh() {
    if (upgraded) gate.AllowBacklogs();
    if (upgraded) writer.AllowChanges();
    delivery.SetRules(rules);
    gate.SetWindow(rules.locks_max);
    delivery.OnLogStart(log_start);
    gate.OnLogStart(delivery, log_start);
  }
  Offset end() const { return Offset(std::ssize(log)); }
  char KeyAt(int64_t offset) const { return log.at(static_cast<size_t>(offset)); }

  bool ReadKeys(int64_t offsets) {
    const std::optional<Offset> from = gate.NextRead(delivery, end());
    if (!from) return false;
    EXPECT_GE(*from, log_start);
    const Offset to = std::min(*from + offsets, end());
    std::vector<KeyedRecord> records;
    for (Offset at = *from; at < to; ++at) {
      const char key = KeyAt(at.value);
      if (key != '.') records.push_back({at, key == '-' ? std::nullopt : std::optional(static_cast<Key>(key))});
    }
    gate.Learn(delivery, *from, records, to);
    return true;
  }
  Offsets Acquire(Holder holder, int64_t most) {
    std::optional<Offer> offer = delivery.Next(holder, Offset(0), gate.Limit(end()));
    if (!offer) return {};
    offer->records = std::min(offer->records, most);
    std::vector<Batch> batches{{Offset(0), end()}};
    gate.Clip(batches);
    Offsets offsets;
    for (const Acquired& range : delivery.Acquire({holder, *offer, true}, batches, now, [](size_t) { return true; })) {
      for (Offset at = range.first; at < range.end; ++at) offsets.push_back(at.value);
    }
    return offsets;
  }
  Offsets Fetch() {
    while (ReadKeys(1000)) {
    }
    return Acquire(1, 500);
  }
  bool Ack(int64_t offset, Verdict verdict = Verdict::kAccept, Holder holder = 1) {
    const Acknowledgement one{Offset(offset), Offset(offset + 1), verdict};
    return delivery.Acknowledge(holder, {&one, 1}, now).ok();
  }
  void BeginCommit() { in_flight = gate.BeginCommit(delivery); }
  void StoreInFlight() {
    if (const auto entry = writer.Write(*in_flight, LogIndex(entries.size()))) Store(*entry);
    in_flight->snapshot = stored().snapshot;
    EXPECT_EQ(stored(), *in_flight);
    EXPECT_TRUE(upgraded || (in_flight->snapshot == 0 && in_flight->backlogs.empty()));
    in_flight.reset();
  }
  void Commit() {
    BeginCommit();
    StoreInFlight();
    gate.OnCommitted(delivery);
  }
  void Finish(int64_t offset, Verdict verdict = Verdict::kAccept) {
    EXPECT_TRUE(Ack(offset, verdict));
    Commit();
  }

  std::string log;
  Offset log_start{0};
  Rules rules;
  bool upgraded;
  bool ordered = true;
  Instant now;

  std::vector<Bytes> entries;
  ProgressTable table;
  Delivery delivery{Progress()};
  KeyGate gate{Progress(), true};
  ProgressWriter writer{LogIndex(1)};
  std::optional<Progress> in_flight;
};

TEST(KeyGate, ASuccessorWaitsForTheCommit) {
  KeyRig rig("aab--b");
  EXPECT_EQ(rig.Fetch(), (Offsets{0, 2, 3, 4}));
  EXPECT_TRUE(rig.Ack(0));
  EXPECT_EQ(rig.Fetch(), Offsets{});
  rig.Commit();
  EXPECT_EQ(rig.Fetch(), Offsets{1});
}

TEST(KeyGate, ARestingRecordBlocksOnlyItsKeyAlsoUnderANewLeader) {
  KeyRig rig("abab", {.backoff = 1s, .backoff_max = 1s});
  rig.Fetch();
  rig.Finish(0, Verdict::kRelease);
  rig.Finish(1);
  rig.ChangeLeader();
  EXPECT_EQ(rig.Fetch(), Offsets{3});
  rig.delivery.Expire(rig.now += 2s);
  EXPECT_EQ(rig.Fetch(), Offsets{0});
}

TEST(KeyGate, ADeadRecordBlocksItsKeyUntilItIsBuried) {
  KeyRig rig("aa", {.dead_letters = true});
  rig.Fetch();
  rig.Finish(0, Verdict::kReject);
  EXPECT_EQ(rig.Fetch(), Offsets{});
  rig.delivery.Bury(Offset(0), Offset(1));
  rig.Commit();
  EXPECT_EQ(rig.Fetch(), Offsets{1});
}

TEST(KeyGate, BeforeTheUpgradeAHotKeyHoldsUpOthersOnceItFillsTheWindow) {
  KeyRig rig("aaabcad", {.locks_max = 4}, /*is_upgraded=*/false);
  EXPECT_EQ(rig.Fetch(), (Offsets{0, 3}));
  rig.Finish(3);
  EXPECT_EQ(rig.Fetch(), Offsets{4});
  rig.Finish(4);
  EXPECT_EQ(rig.Fetch(), Offsets{});
  EXPECT_EQ(rig.gate.ListBlockers(10), (std::vector<Blocker>{{Offset(0), 3, 4}}));
  rig.Finish(0);
  EXPECT_EQ(rig.Fetch(), (Offsets{1, 6}));
}

TEST(KeyGate, DeletedRecordsFreeTheirKey) {
  KeyRig rig("aaaa");
  rig.Fetch();
  rig.log_start = Offset(2);
  rig.Refresh();
  rig.Commit();
  EXPECT_EQ(rig.Fetch(), Offsets{2});
}

TEST(KeyGate, MemoryFollowsTheUnfinishedRecords) {
  KeyRig rig(std::string(1000, '-'), {.locks_max = 100});
  Offsets offsets = rig.Fetch();
  EXPECT_GE(rig.gate.bytes(), 100 * sizeof(KeyedRecord));
  for (; !offsets.empty(); offsets = rig.Fetch()) {
    EXPECT_LE(rig.gate.bytes(), 100 * 64U);
    for (const int64_t offset : offsets) rig.Ack(offset);
    rig.Commit();
  }
  EXPECT_EQ(rig.gate.bytes(), 0U);
}

TEST(KeyGate, AMillionWaitingRecordsTakeNoRoom) {
  KeyRig rig(std::string(1'000'000, 'a') + "bab", {.locks_max = 2});
  EXPECT_EQ(rig.Fetch(), (Offsets{0, 1'000'000}));
  rig.Finish(1'000'000);
  EXPECT_EQ(rig.Fetch(), Offsets{1'000'002});
  rig.Finish(1'000'002);
  EXPECT_EQ(rig.gate.ListBlockers(10), (std::vector<Blocker>{{Offset(0), 1'000'000, 2}}));
  EXPECT_EQ(rig.stored().Lag(Offset(0), rig.end()), 1'000'001U);
  EXPECT_LT(rig.gate.bytes() + rig.delivery.bytes(), 2000U);
  EXPECT_LT(rig.entries.back().size(), 50U);
}

TEST(KeyGate, AJobAddsFewBytesHoweverManyKeysWait) {
  std::string keys;
  for (int i = 0; i < 5000; ++i) keys += static_cast<char>('0' + i * i % 79);
  KeyRig rig(keys);
  for (Offsets offsets = rig.Fetch(); !offsets.empty(); offsets = rig.Fetch()) {
    for (const int64_t offset : offsets) rig.Finish(offset);
  }
  EXPECT_EQ(rig.stored().start, rig.end());
  size_t bytes = 0;
  for (const Bytes& entry : rig.entries) bytes += entry.size();
  EXPECT_LT(bytes, 30 * keys.size());
}

// Drives a rig at random. Its model is the set of jobs that are done, from the verdicts that were committed.
class RandomWork {
 public:
  explicit RandomWork(uint32_t seed)
      : random_(seed),
        deletes_(seed % 5 == 0),
        switches_order_(seed % 3 == 0),
        rig_("", {.deliveries_max = 100, .dead_letters = seed % 2 == 0, .backoff = 1s, .backoff_max = 2s},
             seed % 4 != 0) {}

  void Step() {
    const int64_t step = Draw(24);
    if (step < 3) return Produce();
    if (step < 6) return void(rig_.ReadKeys(1 + Draw(Draw(2) == 0 ? 5 : 300)));
    if (step < 10) return Fetch(static_cast<Holder>(1 + Draw(3)));
    if (step < 15) return Acknowledge(static_cast<Verdict>(1 + Draw(3)));
    if (step < 20) return rig_.in_flight ? EndCommit() : BeginCommit();
    if (step == 20) return rig_.delivery.Expire(rig_.now += 10s);
    if (step == 21) return Bury();
    if (step == 22) return Reconfigure();
    if (Draw(3) == 0) Crash();
  }

  // Finishes all jobs but those of `stuck`, whose worker keeps its lock.
  void Drain(char stuck) {
    switches_order_ = false;
    if (rig_.in_flight) EndCommit();
    rig_.upgraded = rig_.ordered = true;
    rig_.rules.locks_max = 2;
    Crash();
    rig_.delivery.Expire(rig_.now += 1min);
    for (int idle = 0; idle < 2; ++idle) {
      Bury();
      for (const int64_t offset : rig_.Fetch()) {
        ExpectItsTurn(offset);
        if (rig_.KeyAt(offset) != stuck) Acknowledge(offset, Verdict::kAccept, 1);
      }
      const Progress before = rig_.stored();
      BeginCommit();
      EndCommit();
      if (rig_.stored() != before) idle = -1;
    }
    for (int64_t offset = 0; offset < rig_.end().value; ++offset)
      EXPECT_TRUE(IsOver(offset) || rig_.KeyAt(offset) == stuck) << offset << " has not run";
  }

  void ExpectAllDone() const {
    const Progress stored = rig_.stored();
    EXPECT_EQ(stored.start, rig_.end());
    EXPECT_TRUE(stored.backlogs.empty());
    uint64_t never_accepted = 0;
    for (int64_t offset = 0; offset < rig_.end().value; ++offset)
      never_accepted += rig_.KeyAt(offset) != '.' && !accepted_.contains(offset) ? 1U : 0U;
    // Deleted offsets count even if they had no record.
    EXPECT_GE(stored.given_up, never_accepted);
    EXPECT_TRUE(deletes_ || stored.given_up == never_accepted);
  }

 private:
  int64_t Draw(int64_t below) { return static_cast<int64_t>(random_() % static_cast<uint64_t>(below)); }
  bool IsOver(int64_t offset) const {
    return rig_.KeyAt(offset) == '.' || Offset(offset) < rig_.log_start || done_.contains(offset);
  }

  void Produce() {
    const size_t count = Draw(100) == 0 ? Backlogs::kListedMax + 20 : 1;
    rig_.log.append(count, "aaabbcd-."[Draw(9)]);
  }

  void ExpectItsTurn(int64_t offset) const {
    EXPECT_FALSE(IsOver(offset)) << offset << " comes again";
    if (!rig_.ordered || rig_.KeyAt(offset) == '-') return;
    for (int64_t earlier = 0; earlier < offset; ++earlier) {
      if (rig_.KeyAt(earlier) != rig_.KeyAt(offset)) continue;
      EXPECT_TRUE(IsOver(earlier)) << offset << " overtakes " << earlier;
    }
  }

  void Fetch(Holder holder) {
    for (const int64_t offset : rig_.Acquire(holder, 1 + Draw(4))) {
      ExpectItsTurn(offset);
      held_[offset] = holder;
    }
  }

  void Acknowledge(Verdict verdict) {
    if (held_.empty()) return;
    const auto lock = held_.extract(std::next(held_.begin(), Draw(std::ssize(held_))));
    Acknowledge(lock.key(), verdict, lock.mapped());
  }
  void Acknowledge(int64_t offset, Verdict verdict, Holder holder) {
    if (!rig_.Ack(offset, verdict, holder) || Offset(offset) < rig_.log_start) return;
    if (verdict == Verdict::kAccept || (verdict == Verdict::kReject && !rig_.rules.dead_letters))
      finished_[offset] = verdict;
  }

  // A dead record is buried only once that state is committed, so no leader delivers it again.
  void Bury() {
    for (const Run& run : rig_.stored().runs) {
      if (!run.is_dead()) continue;
      rig_.delivery.Bury(run.first, run.end);
      for (Offset at = run.first; at < run.end; ++at) done_.insert(at.value);
    }
  }

  void BeginCommit() {
    rig_.BeginCommit();
    committing_ = std::exchange(finished_, {});
  }
  void StoreInFlight() {
    rig_.StoreInFlight();
    for (const auto& [offset, verdict] : committing_) {
      done_.insert(offset);
      if (verdict == Verdict::kAccept) accepted_.insert(offset);
    }
    ExpectLag();
  }
  void EndCommit() {
    StoreInFlight();
    rig_.gate.OnCommitted(rig_.delivery);
  }

  void ExpectLag() const {
    const Progress stored = rig_.stored();
    uint64_t unfinished = 0;
    for (int64_t offset = 0; offset < rig_.end().value; ++offset) {
      if (IsOver(offset)) continue;
      ++unfinished;
      EXPECT_LE(stored.start, Offset(offset));
    }
    EXPECT_GE(stored.Lag(rig_.log_start, rig_.end()), unfinished);
  }

  void Reconfigure() {
    rig_.rules.locks_max = 1 + Draw(12);
    rig_.upgraded |= Draw(20) == 0;
    if (deletes_ && Draw(4) == 0) rig_.log_start = std::min(rig_.log_start + Draw(40), rig_.end());
    rig_.Refresh();
  }

  // The new leader has replayed a log from which compaction has removed what it may.
  void Crash() {
    if (rig_.in_flight && Draw(2) == 0) StoreInFlight();
    ProgressTable replayed;
    for (size_t i = 0; i < rig_.entries.size(); ++i) {
      if (rig_.table.IsReplaced(rig_.entries[i]) && Draw(2) == 0) continue;
      EXPECT_TRUE(replayed.Apply(LogIndex(i + 1), rig_.entries[i]).ok());
    }
    EXPECT_EQ(replayed.Find("g")->progress(), rig_.stored());
    if (switches_order_ && Draw(2) == 0) rig_.ordered = !rig_.ordered;
    finished_.clear();
    held_.clear();
    rig_.ChangeLeader();
  }

  std::mt19937 random_;
  const bool deletes_;
  bool switches_order_;
  KeyRig rig_;
  std::map<int64_t, Holder> held_;
  std::map<int64_t, Verdict> finished_;  // since the last commit began
  std::map<int64_t, Verdict> committing_;
  std::set<int64_t> done_;
  std::set<int64_t> accepted_;
};

TEST(KeyGate, RandomStepsKeepTheOrderAndLoseNoJob) {
  for (uint32_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomWork work(seed);
    for (int step = 0; step < 800; ++step) work.Step();
    work.Drain(/*stuck=*/'a');
    work.Drain(/*stuck=*/0);
    work.ExpectAllDone();
  }
}

}  // namespace
}  // namespace chronik::share
