// SPDX-License-Identifier: Apache-2.0
// Goal: which offsets are decided and which transactions were aborted follows from the log alone, whatever is appended,
// committed, lost, cut off or restored from a snapshot. Method: cases; random histories compared with a model that
// walks the whole log each time.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <vector>

#include "kernel/base/crc32c.h"
#include "kernel/base/endian.h"
#include "kernel/records/builder.h"
#include "kernel/records/control.h"
#include "kernel/records/producer_state.h"
#include "kernel/records/recompress.h"

namespace chronik::records {
namespace {

constexpr ProducerId kPid{7};

ProducerBatch Data(ProducerId pid, int16_t epoch, int32_t sequence, int64_t offset) {
  return {pid, epoch, sequence, sequence, Offset(offset), kNoTimestamp, BatchKind::kTransactional};
}

ProducerBatch Marker(ProducerId pid, int16_t epoch, bool commit, int64_t offset, int32_t coordinator_epoch = 0) {
  return {pid,
          epoch,
          kNoSequence,
          kNoSequence,
          Offset(offset),
          kNoTimestamp,
          commit ? BatchKind::kCommit : BatchKind::kAbort,
          coordinator_epoch};
}

ErrorCode CodeOf(const Result<SequenceCheck>& check) { return check.ok() ? ErrorCode::kInternal : check.error().code; }

TEST(EndMarker, RoundTripsAndTakesOneOffset) {
  for (const bool commit : {false, true}) {
    const Bytes bytes = BuildEndMarker(kPid, 3, {commit, 12}, WallTime(std::chrono::milliseconds(5)));
    const auto batch = BatchView::Parse(bytes);
    ASSERT_TRUE(batch.ok());
    EXPECT_TRUE(batch->is_control() && batch->is_transactional() && batch->crc_matches());
    EXPECT_EQ(batch->record_count(), 1);
    EXPECT_EQ(batch->base_sequence(), kNoSequence);
    const auto marker = ParseEndMarker(*batch);
    ASSERT_TRUE(marker.ok()) << marker.error();
    EXPECT_EQ(*marker, (EndMarker{commit, 12}));
    EXPECT_EQ(ToProducerBatch(*batch, kNoTimestamp)->kind, commit ? BatchKind::kCommit : BatchKind::kAbort);
  }
}

TEST(EndMarker, IsReadHoweverItsTopicStoredIt) {
  const Bytes marker = BuildEndMarker(kPid, 3, {true, 12}, kNoTimestamp);
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const auto stored = Recompress(*BatchView::Parse(marker), codec, std::nullopt, 1000);
    ASSERT_TRUE(stored.ok());
    const auto read = ParseEndMarker(*BatchView::Parse(*stored));
    ASSERT_TRUE(read.ok()) << read.error();
    EXPECT_EQ(*read, (EndMarker{true, 12}));
  }
}

TEST(EndMarker, AnotherControlBatchIsNone) {
  BatchOptions options;
  options.control = true;
  options.producer_id = kPid;
  const std::vector<uint8_t> key{0, 0, 0, 2};  // of a later type
  const std::vector<uint8_t> value(6);
  const Bytes other = BatchBuilder(options).Add(kNoTimestamp, ByteView(key), ByteView(value)).Build();
  EXPECT_EQ(ParseEndMarker(*BatchView::Parse(other)).error().code, ErrorCode::kCorrupt);
  const Bytes bare = BatchBuilder(options).Add(kNoTimestamp, std::nullopt, std::nullopt).Build();
  EXPECT_EQ(ParseEndMarker(*BatchView::Parse(bare)).error().code, ErrorCode::kCorrupt);
}

TEST(Transactions, AMarkerWithAnEpochOfItsOwnBeginsTheSequencesAnew) {
  ProducerStateTable table;
  table.AppendPending(Data(kPid, 0, 0, 0));
  EXPECT_TRUE(table.HasOpenTransaction(kPid, 0));
  EXPECT_FALSE(table.HasOpenTransaction(kPid, 1));
  table.AppendPending(Marker(kPid, 1, true, 1));
  EXPECT_FALSE(table.HasOpenTransaction(kPid, 0));
  EXPECT_EQ(CodeOf(table.Check(kPid, 0, 1, 1, true)), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(CodeOf(table.Check(kPid, 1, 1, 1, true)), ErrorCode::kOutOfOrderSequence);
  EXPECT_TRUE(table.Check(kPid, 1, 0, 0, true).ok());
}

TEST(Transactions, AMarkerOfTheSameEpochKeepsTheSequences) {
  ProducerStateTable table;
  table.AppendPending(Data(kPid, 0, 0, 0));
  EXPECT_EQ(CodeOf(table.Check(kPid, 0, 1, 1, false)), ErrorCode::kInvalidTransaction);
  table.AppendPending(Marker(kPid, 0, true, 1));
  EXPECT_EQ(CodeOf(table.Check(kPid, 0, 0, 1, true)), ErrorCode::kOutOfOrderSequence);
  EXPECT_TRUE(table.Check(kPid, 0, 1, 1, true).ok());
}

TEST(Transactions, OldMarkersAreFencedAndRepeatedOnesRecognised) {
  ProducerStateTable table;
  table.AppendPending(Data(kPid, 2, 0, 0));
  EXPECT_EQ(CodeOf(table.CheckMarker(kPid, 1, 0, false)), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(table.CheckMarker(kPid, 2, 5, false)->verdict, SequenceVerdict::kAccept);
  table.AppendPending(Marker(kPid, 2, true, 1, 5));
  EXPECT_EQ(CodeOf(table.CheckMarker(kPid, 2, 4, false)), ErrorCode::kTransactionCoordinatorFenced);
  EXPECT_EQ(table.CheckMarker(kPid, 2, 5, false)->verdict, SequenceVerdict::kDuplicatePending);
  EXPECT_EQ(table.CheckMarker(kPid, 2, 5, false)->base_offset, Offset(1));
  table.Commit(Offset(2));
  EXPECT_EQ(table.CheckMarker(kPid, 2, 6, false)->verdict, SequenceVerdict::kDuplicateCommitted);
  EXPECT_EQ(table.CheckMarker(kPid, 3, 6, false)->verdict, SequenceVerdict::kAccept) << "it brings an epoch";
}

TEST(Transactions, ALateMarkerEndsNoLaterOneIfItsEpochWasMadeForIt) {
  ProducerStateTable table;
  table.AppendPending(Data(kPid, 0, 0, 0));
  EXPECT_EQ(table.CheckMarker(kPid, 1, 0, true)->verdict, SequenceVerdict::kAccept);
  table.AppendPending(Marker(kPid, 1, true, 1));
  EXPECT_EQ(table.CheckMarker(kPid, 1, 0, true)->verdict, SequenceVerdict::kDuplicatePending);
  table.AppendPending(Data(kPid, 1, 0, 2));
  EXPECT_EQ(CodeOf(table.CheckMarker(kPid, 1, 0, true)), ErrorCode::kInvalidProducerEpoch);
  table.Commit(Offset(3));
  EXPECT_EQ(CodeOf(table.CheckMarker(kPid, 1, 0, true)), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(table.CheckMarker(kPid, 2, 0, true)->verdict, SequenceVerdict::kAccept);
  EXPECT_EQ(table.CheckMarker(kPid, 1, 0, false)->verdict, SequenceVerdict::kAccept) << "of V1 they share an epoch";
}

TEST(Transactions, AnOpenOneIsNeitherForgottenNorExpired) {
  ProducerStateTable table(2);
  for (int i = 0; i < 5; ++i) table.AppendPending(Data(ProducerId(i), 0, 0, i));
  table.Commit(Offset(5));
  EXPECT_EQ(table.committed_producers(), 5u);
  EXPECT_EQ(table.Expire(WallTime(std::chrono::hours(1)), std::chrono::milliseconds(1)), 0u);
  EXPECT_EQ(ProducerStateTable::Decode(table.Encode(), 2)->transactions().open(), 5u);
  for (int i = 0; i < 5; ++i) table.AppendPending(Marker(ProducerId(i), 0, true, 5 + i));
  table.Commit(Offset(10));
  EXPECT_EQ(table.committed_producers(), 2u);
  EXPECT_EQ(table.transactions().LastStableOffset(Offset(10)), Offset(10));
}

TEST(Transactions, GoingBackKeepsUncommittedRecordsBeforeThatPlaceHidden) {
  ProducerStateTable table;
  for (int i = 0; i < 5; ++i) table.AppendPending(Data(ProducerId(i), 0, 0, i));
  table.AppendPending(Marker(ProducerId(0), 0, true, 5));
  for (const int i : {1, 2, 4}) table.AppendPending(Marker(ProducerId(i), 0, false, 5 + i));
  table.Commit(Offset(10));
  const auto back = ProducerStateTable::Decode(table.OnlyAbortedBefore(Offset(4)).Encode());
  ASSERT_TRUE(back.ok()) << back.error();
  std::vector<int64_t> hidden;
  for (const AbortedTransaction& aborted : back->transactions().Aborted(Offset(0), Offset(4)))
    hidden.push_back(aborted.producer_id.value);
  EXPECT_EQ(hidden, (std::vector<int64_t>{1, 2, 3}));
  EXPECT_TRUE(back->transactions().Aborted(Offset(4), Offset(10)).empty());
}

template <class T>
void Put(std::vector<uint8_t>* out, T value) {
  out->resize(out->size() + sizeof value);
  StoreLittle(out->data() + out->size() - sizeof value, value);
}

TEST(Transactions, ASnapshotOfBeforeThemIsRead) {
  std::vector<uint8_t> old;
  Put<uint32_t>(&old, 0x53504843);
  Put<uint32_t>(&old, 1);
  Put<int64_t>(&old, 10);  // committed end
  Put<uint32_t>(&old, 1);
  Put<int64_t>(&old, kPid.value);
  Put<int64_t>(&old, 1000);  // ms
  Put<int16_t>(&old, 3);
  Put<uint8_t>(&old, 1);
  Put<int64_t>(&old, 8);
  Put<int32_t>(&old, 5);
  Put<int32_t>(&old, 6);
  Put<uint32_t>(&old, Crc32c(old));
  const auto table = ProducerStateTable::Decode(old);
  ASSERT_TRUE(table.ok()) << table.error();
  EXPECT_EQ(table->Check(kPid, 3, 5, 6)->verdict, SequenceVerdict::kDuplicateCommitted);
  EXPECT_TRUE(table->Check(kPid, 3, 7, 7).ok());
  EXPECT_TRUE(table->Check(ProducerId(kPid.value + 1), 0, 7, 7).ok()) << "it may have been forgotten before";
  EXPECT_EQ(table->transactions().LastStableOffset(Offset(10)), Offset(10));
  const auto again = ProducerStateTable::Decode(table->Encode());
  ASSERT_TRUE(again.ok()) << again.error();
  EXPECT_EQ(again->Encode().text(), table->Encode().text());
}

// The whole log; every question walks it.
struct Model {
  std::vector<ProducerBatch> log;
  Offset committed;
  Offset log_start;

  std::map<ProducerId, Offset> Open(Offset end) const {
    std::map<ProducerId, Offset> open;
    for (const ProducerBatch& batch : log) {
      if (batch.base_offset >= end) break;
      if (batch.is_marker()) open.erase(batch.producer_id);
      if (batch.kind == BatchKind::kTransactional) open.try_emplace(batch.producer_id, batch.base_offset);
    }
    return open;
  }
  Offset LastStable() const {
    Offset stable = committed;
    for (const auto& [pid, first] : Open(committed)) stable = std::min(stable, first);
    return stable;
  }
  // Producer, first offset, last offset.
  using Aborted = std::vector<std::tuple<int64_t, int64_t, int64_t>>;
  Aborted AbortedIn(Offset from, Offset end) const {
    Aborted aborted;
    for (const ProducerBatch& batch : log) {
      if (batch.base_offset >= committed) break;
      if (batch.kind != BatchKind::kAbort) continue;
      const auto open = Open(batch.base_offset);
      const auto found = open.find(batch.producer_id);
      if (found == open.end() || batch.base_offset < std::max(from, log_start) || found->second >= end) continue;
      aborted.emplace_back(batch.producer_id.value, found->second.value, batch.base_offset.value);
    }
    return aborted;
  }
};

Model::Aborted Of(const std::vector<AbortedTransaction>& found) {
  Model::Aborted aborted;
  for (const AbortedTransaction& a : found)
    aborted.emplace_back(a.producer_id.value, a.first_offset.value, a.last_offset.value);
  return aborted;
}

class History {
 public:
  explicit History(uint32_t seed) : random_(seed) {}

  void Step() {
    const uint32_t dice = Random(24);
    if (dice < 3) return Commit();
    if (dice == 3) return Lose();
    if (dice == 4) return Restore();
    if (dice == 5) return Trim();
    Write();
  }
  void Compare() {
    ASSERT_EQ(table_.transactions().LastStableOffset(model_.committed), model_.LastStable());
    const Offset stable = model_.LastStable();
    const Offset from(static_cast<int64_t>(Random(static_cast<uint32_t>(stable.value) + 1)));
    if (from < model_.log_start) return;
    const Offset end(from.value + static_cast<int64_t>(Random(static_cast<uint32_t>((stable - from) + 1))));
    ASSERT_EQ(Of(table_.transactions().Aborted(from, end)), model_.AbortedIn(from, end)) << from << " to " << end;
    const auto open = model_.Open(Offset(end_));
    for (const auto& [pid, writer] : writers_)
      ASSERT_EQ(table_.HasOpenTransaction(pid, writer.epoch), open.contains(pid)) << pid.value;
  }
  size_t aborted() const { return model_.AbortedIn(Offset(0), model_.committed).size(); }

 private:
  struct Writer {
    int16_t epoch = 0;
    int32_t sequence = 0;
  };

  uint32_t Random(uint32_t below) { return static_cast<uint32_t>(random_() % below); }
  void Commit() {
    if (model_.log.empty()) return;
    const Offset to = model_.log[Random(static_cast<uint32_t>(model_.log.size()))].base_offset + 1;
    model_.committed = std::max(model_.committed, to);
    table_.Commit(to);
  }
  // Another leader never had the end of the log; the producers begin again, as the coordinator has them do.
  void Lose() {
    std::erase_if(model_.log, [this](const ProducerBatch& b) { return b.base_offset >= model_.committed; });
    end_ = model_.committed.value;
    table_.DropPending();
    for (auto& [pid, writer] : writers_) {
      if (model_.Open(Offset(end_)).contains(pid)) Append(Marker(pid, ++writer.epoch, false, end_));
      ++writer.epoch;
      writer.sequence = 0;
    }
  }
  void Restore() {
    auto restored = ProducerStateTable::Decode(table_.Encode());
    ASSERT_TRUE(restored.ok()) << restored.error();
    for (const ProducerBatch& batch : model_.log) {
      if (batch.base_offset >= restored->committed_end()) restored->AppendPending(batch);
    }
    table_ = *std::move(restored);
  }
  void Trim() {
    const Offset to(static_cast<int64_t>(Random(static_cast<uint32_t>(model_.LastStable().value) + 1)));
    model_.log_start = std::max(model_.log_start, to);
    table_.TrimTransactions(model_.log_start);
  }
  void Write() {
    const ProducerId pid(1 + Random(4));
    Writer& writer = writers_[pid];
    if (pid == ProducerId(4)) {  // takes part in no transaction
      ProducerBatch plain = Data(pid, 0, writer.sequence++, end_);
      plain.kind = BatchKind::kData;
      return Append(plain);
    }
    if (Random(4) != 0) return Append(Data(pid, writer.epoch, writer.sequence++, end_));
    const bool v2 = pid != ProducerId(3);
    if (v2) writer = {static_cast<int16_t>(writer.epoch + 1), 0};
    Append(Marker(pid, writer.epoch, Random(2) == 0, end_));  // there may be nothing to end
  }
  void Append(const ProducerBatch& batch) {
    table_.AppendPending(batch);
    model_.log.push_back(batch);
    ++end_;
  }

  std::mt19937 random_;
  ProducerStateTable table_;
  Model model_;
  std::map<ProducerId, Writer> writers_;
  int64_t end_ = 0;
};

TEST(Transactions, AgreeWithAModelThatWalksTheWholeLog) {
  size_t aborted = 0;
  for (uint32_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    History history(seed);
    for (int step = 0; step < 250; ++step) {
      history.Step();
      ASSERT_NO_FATAL_FAILURE(history.Compare()) << "step " << step;
    }
    aborted += history.aborted();
  }
  EXPECT_GT(aborted, 100u);
}

}  // namespace
}  // namespace chronik::records
