// SPDX-License-Identifier: Apache-2.0
// Goal: wherever the archives of the partitions end, a restore keeps exactly the commits before the first broken one.
#include "features/archive/restore/transaction_cut.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

namespace chronik::restore {
namespace {

using std::chrono::milliseconds;
using Tails = std::map<txn::PartitionName, ArchivedTail>;

constexpr ProducerId kBank{7};
constexpr int kTransfers = 5;
constexpr milliseconds kLag = std::chrono::minutes(31);

WallTime TimeOf(int64_t number) { return WallTime(std::chrono::hours(1000)) + milliseconds(10 * number); }

txn::Transaction StateOf(ProducerId producer, txn::State state, WallTime time) {
  txn::Transaction value;
  value.producer = producer;
  value.epoch = 0;
  value.state = state;
  value.updated = time;
  return value;
}

// Transfer `n` has its markers at offset `n` of both partitions. All have one epoch, unless `bumps`.
struct Transfers {
  void Log(txn::State state, int number, WallTime time) {
    txn::Transaction value = StateOf(kBank, state, time);
    value.epoch = EpochOf(number);
    if (state == txn::State::kPrepareCommit) value.partitions = {{"credits", 0}, {"debits", 0}};
    cut.AddRecord(PartitionId(0), time, {"bank", value});
  }
  void Decide(int count) {
    Log(txn::State::kEmpty, -1, TimeOf(-1));
    for (int number = 0; number < count; ++number) {
      Log(txn::State::kPrepareCommit, number, TimeOf(number));
      Log(txn::State::kCompleteCommit, number, TimeOf(number) + milliseconds(4));
    }
  }
  ArchivedTail Markers(int count, milliseconds skew = {}) const {
    ArchivedTail tail;
    for (int number = 0; number < count; ++number)
      tail.markers.push_back({Offset(number), kBank, EpochOf(number), true, TimeOf(number) + milliseconds(2) + skew});
    return tail;
  }
  int16_t EpochOf(int number) const { return static_cast<int16_t>(bumps ? number + 1 : 0); }
  Cut Find(const ArchivedTail& debits, const ArchivedTail& credits, WallTime flushed = {}) const {
    return cut.Find({{{"debits", 0}, debits}, {{"credits", 0}, credits}}, {.whole_until = flushed, .upload_lag = kLag});
  }

  bool bumps = false;
  TransactionCut cut = {};
};

std::set<Offset> OffsetsIn(int from, int to) {
  std::set<Offset> offsets;
  for (int offset = from; offset < to; ++offset) offsets.emplace(offset);
  return offsets;
}

void ExpectCut(bool bumps, milliseconds skew, int decided, int debited, int credited) {
  SCOPED_TRACE(testing::Message() << bumps << " " << skew.count() << " " << decided << " " << debited << " "
                                  << credited);
  Transfers bank{bumps};
  if (decided >= 0) bank.Decide(decided);
  Cut cut = bank.Find(bank.Markers(debited, skew), bank.Markers(credited));
  const int whole = std::min({std::max(decided, 0), debited, credited});
  EXPECT_EQ((cut.undone[{"debits", 0}]), OffsetsIn(whole, debited));
  EXPECT_EQ((cut.undone[{"credits", 0}]), OffsetsIn(whole, credited));
}

TEST(TransactionCut, KeepsTheCommitsThatEveryArchiveHas) {
  constexpr int kEnds = kTransfers + 1;
  for (const bool bumps : {false, true}) {
    for (const int skew : {0, -35, 35}) {
      for (int ends = 0; ends < kEnds * kEnds * (kEnds + 1); ++ends)
        ExpectCut(bumps, milliseconds(skew), ends / kEnds / kEnds - 1, ends / kEnds % kEnds, ends % kEnds);
    }
  }
}

TEST(TransactionCut, MatchesByTimeWhereALogHasLostItsBeginning) {
  Transfers bank;
  bank.Log(txn::State::kCompleteCommit, 0, TimeOf(0) + milliseconds(4));
  for (int number = 1; number < kTransfers; ++number) {
    bank.Log(txn::State::kPrepareCommit, number, TimeOf(number));
    bank.Log(txn::State::kCompleteCommit, number, TimeOf(number) + milliseconds(4));
  }
  ArchivedTail credits = bank.Markers(4);
  credits.from_first_offset = false;
  credits.markers.erase(credits.markers.begin(), credits.markers.begin() + 2);
  EXPECT_EQ(bank.Find(bank.Markers(kTransfers), credits).undone, (decltype(Cut::undone){{{"debits", 0}, {Offset(4)}}}));
}

TEST(TransactionCut, AlsoAbortsTheLaterCommitsOfOtherProducers) {
  Transfers bank;
  bank.Decide(1);
  ArchivedTail debits = bank.Markers(1);
  for (const int number : {-3, 3}) {
    const ProducerId other(100 + number);
    txn::Transaction value = StateOf(other, txn::State::kPrepareCommit, TimeOf(number));
    value.partitions = {{"debits", 0}};
    bank.cut.AddRecord(PartitionId(0), TimeOf(number), {std::to_string(number), value});
    debits.markers.push_back({Offset(100 + number), other, 0, true, TimeOf(number) + milliseconds(1)});
  }
  EXPECT_EQ((bank.Find(debits, {}).undone[{"debits", 0}]), (std::set{Offset(0), Offset(103)}));
}

TEST(TransactionCut, AMarkerThatWasDeletedIsNotMissing) {
  Transfers bank;
  bank.Decide(1);
  EXPECT_FALSE(
      bank.Find(bank.Markers(1), {.from_first_offset = false, .all_deleted = true, .written = TimeOf(1)}).time);
  EXPECT_TRUE(
      bank.Find(bank.Markers(1), {.from_first_offset = false, .all_deleted = true, .written = TimeOf(-1)}).time);
  EXPECT_FALSE(bank.Find(bank.Markers(1), {}, TimeOf(1)).time) << "a flush has vouched for the empty partition";
}

TEST(TransactionCut, ExpectsAnyLagBehindTheHorizon) {
  const WallTime much_later = TimeOf(0) + 10 * kLag;
  const CutLimits limits{.upload_lag = kLag, .horizon = TimeOf(-1)};
  const auto undone = [&](Transfers& bank, const ArchivedTail& credits) {
    bank.cut.AddRecord(PartitionId(1), much_later, {"another", std::nullopt});
    return bank.cut.Find({{{"debits", 0}, bank.Markers(2)}, {{"credits", 0}, credits}}, limits).undone[{"debits", 0}];
  };
  Transfers known;
  known.Decide(2);
  ArchivedTail backlog = known.Markers(1);
  backlog.written = much_later;
  EXPECT_EQ(undone(known, backlog), OffsetsIn(1, 2));
  EXPECT_EQ(undone(known, {}), OffsetsIn(0, 2)) << "it was never uploaded";
  Transfers unknown;
  EXPECT_EQ(undone(unknown, backlog), OffsetsIn(0, 2)) << "its coordinator was never uploaded";
}

TEST(TransactionCut, KeepsTheCommitsOfForgottenProducers) {
  Transfers bank;
  ArchivedTail inherited = bank.Markers(1);
  inherited.markers.front().inherited = true;
  EXPECT_FALSE(bank.Find(inherited, {}).time);
  bank.cut.AddRecord(PartitionId(0), TimeOf(0) + 2 * kLag, {"bank", std::nullopt});
  EXPECT_FALSE(bank.Find(bank.Markers(2), bank.Markers(2)).time);
}

}  // namespace
}  // namespace chronik::restore
