// SPDX-License-Identifier: Apache-2.0
// Goal: a copy keeps offsets, and refuses what does not continue it. Method: fetches made by hand. The swarm has
// faults.
#include <gtest/gtest.h>

#include <gmock/gmock.h>
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "features/links/pure/batches.h"
#include "features/links/pure/copy.h"
#include "kernel/base/crc32c.h"
#include "kernel/records/assign.h"
#include "kernel/records/builder.h"
#include "kernel/records/control.h"

namespace chronik::link {
namespace {

using namespace std::chrono_literals;

std::string At(int64_t offset, Bytes batch = records::BatchBuilder().Add({}, {}, {}).Add({}, {}, {}).Build(),
               int32_t epoch = 3) {
  records::AssignOffsets({batch.unsafe_mutable_data(), batch.size()}, Offset(offset), epoch);
  return std::string(batch.text());
}

// Changes one byte, and keeps the checksum right.
std::string With(std::string batch, size_t at, uint8_t value) {
  batch[at] = static_cast<char>(value);
  StoreBig<uint32_t>(reinterpret_cast<uint8_t*>(&batch[records::kCrcAt]),
                     Crc32c(AsBytes(batch).subspan(records::kAttributesAt)));
  return batch;
}

struct CopyTest : testing::Test {
  // The entries as text, or the error.
  std::string Fetch(const std::string& batches, int64_t start = 0, int64_t end = 100) {
    copy.OnLog(log, now);
    asked = copy.Next(now);
    const auto entries =
        copy.OnFetched(log, {{}, 0, Offset(start), Offset(end), Bytes::Copy(AsBytes(batches)), true}, now);

    std::string text;
    for (const Entry& entry : entries.ok() ? *entries : copy.OnRefused(entries.error())) {
      if (const auto* const state = std::get_if<CopyState>(&entry)) {
        const uint32_t last_batch = log.state.value_or(CopyState()).last_batch;
        log.state = *DecodeCopyState(EncodeCopyState(*state));
        log.state->last_batch = last_batch;
        text += state->forgets_producers ? "forget " : "epoch" + std::to_string(state->epoch) + " ";
      } else if (const auto* const moved = std::get_if<LogStart>(&entry)) {
        text += "start" + std::to_string((log.start = moved->offset).value) + " ";
      } else {
        const auto batch = *records::BatchView::Parse(std::get<Bytes>(entry));
        EXPECT_TRUE(batch.crc_matches());
        text += (batch.record_count() == 0 ? "gap@" : "data@") + std::to_string(log.end.value) + " ";
        log.stable = log.end = log.end + batch.last_offset_delta() + 1;
      }
    }
    copy.OnLog(log, now);
    return entries.ok() ? text : entries.error().message;
  }

  WallTime now{1000h};
  Copy copy;
  Position asked;
  LocalLog log{
      Offset(0), Offset(10), Offset(10), CopyState{Offset(0), 3, now}, {.link = metadata::LinkPhase::kCopying}};
};

TEST_F(CopyTest, GapsAndEmptyMarkersBecomeEmptyBatches) {
  const std::string empty_marker = With(At(12, records::BuildEmptyBatch(1)), records::kAttributesAt + 1, 0x30);
  EXPECT_EQ(Fetch(At(10) + empty_marker + At(20) + At(22).substr(0, 40)), "data@10 gap@12 gap@13 data@20 ");
  EXPECT_EQ(Fetch(At(3'000'000'000, records::BuildEndMarker(ProducerId(1), 0, {}, {}), 5), 0, 4'000'000'000),
            "epoch5 gap@22 gap@2147483669 data@3000000000 ");
  EXPECT_EQ(copy.Next(now).epoch, 5);
}

TEST_F(CopyTest, ItFollowsALogStartInsideABatch) {
  Fetch("", 0, 10);
  EXPECT_EQ(Fetch("", 31), "");
  EXPECT_EQ(Fetch(At(30), 31), "forget gap@10 start30 epoch-1 epoch3 data@30 ");
  EXPECT_EQ(std::pair(asked.offset.value, asked.epoch), std::pair(int64_t{31}, -1));
  EXPECT_EQ(Fetch("", 31, 32), "start31 epoch3 ");
}

TEST_F(CopyTest, OffsetsThatTheSourceDeletedFirstAreReportedUntilTheyAreAccepted) {
  const auto overtake = [this](int64_t start) {
    Fetch("", start);
    Fetch(At(start), start);
    return copy.Report(now).missed;
  };
  copy.SetKeepRules(KeepRules{.counts_missed = true});
  EXPECT_EQ(overtake(10), 0);
  EXPECT_EQ(overtake(30), 18);
  EXPECT_EQ(overtake(40), 26);
  copy.SetKeepRules(KeepRules{.releases = 1, .counts_missed = true});
  EXPECT_EQ(copy.Report(now).missed, 0);
  EXPECT_EQ(overtake(50), 8);
}

TEST_F(CopyTest, NothingIsSkippedIfTheLogStartGoesBack) {
  Fetch("", 0, 10);
  Fetch("", 30);
  EXPECT_EQ(Fetch(At(30), 0), "");
  EXPECT_EQ(Fetch(At(10), 0), "data@10 ");
}

TEST_F(CopyTest, BadDataAppendsNothingAndNamesItsCause) {
  std::string flipped = At(12);
  flipped.back() ^= 1;
  for (const auto& [bad, cause] : std::map<std::string, std::string>{
           {flipped, "checksum"},
           {With(At(12), records::kMagicAt, 1), "magic"},
           {At(11), "base offset 11"},
           {At(99), "base offset 99"},
           {With(At(12), records::kLastOffsetDeltaAt + 3, 0), "out of order"},
           {With(At(12), records::kAttributesAt + 1, 0x20), "no transaction"},
           {With(At(12), records::kRecordCountAt + 3, 3), "offset 12 cannot be copied"}}) {
    EXPECT_THAT(Fetch(At(10) + bad), testing::HasSubstr(cause));
  }
  EXPECT_THAT(Fetch(With(At(10), records::kBatchLengthAt, 1)), testing::HasSubstr("no whole batch"));
  EXPECT_THAT(Fetch("", 0, 9), testing::HasSubstr("the copy ends at 10"));
  log.state.reset();
  EXPECT_THAT(Fetch(At(10)), testing::HasSubstr("restored"));
  log.state = SealAt(log.end);
  EXPECT_EQ(Fetch(At(10)), "");
}

TEST_F(CopyTest, ItGoesOnOnlyIfTheSourceStillHasItsLastBatch) {
  const std::string last = At(8);
  log.state = CopyState{.epoch = 3, .last_batch = Fingerprint(*records::BatchView::Parse(AsBytes(last)))};
  EXPECT_THAT(Fetch(With(last, records::kMaxTimestampAt, 1)), testing::HasSubstr("another record at offset 9"));
  std::string flipped = last;
  flipped[records::kRecordCountAt] ^= 1;
  for (const std::string& damaged : {flipped, last.substr(0, 40)})
    EXPECT_THAT(Fetch(damaged), testing::HasSubstr("damaged"));
  EXPECT_EQ(Fetch(last + At(10)), "");
  EXPECT_EQ(Fetch(At(10) + At(12), 0, 12), "epoch3 data@10 ");
  copy.OnInterruption();
  EXPECT_EQ(copy.Next(now).offset, Offset(11));
}

TEST_F(CopyTest, RecordsThatTheSourceHasLostOutliveItsRetention) {
  Fetch("", 0, 9);
  EXPECT_THAT(Fetch("", 0, 9), testing::HasSubstr("truncated"));
  EXPECT_TRUE(asked.exact_end);
  copy = {};
  EXPECT_THAT(Fetch("", 30), testing::HasSubstr("truncated"));
  EXPECT_THAT(Fetch(At(10), 10), testing::HasSubstr("truncated"));
  // The source has them again.
  EXPECT_EQ(Fetch(At(10)), "epoch3 data@10 ");
  EXPECT_EQ(Fetch("", 12, 12), "start12 epoch3 ");
}

TEST_F(CopyTest, ALeaderThatIsBehindForAMomentStopsNothing) {
  Fetch("", 0, 9);
  Fetch("", 0, 10);
  Fetch("", 0, 9);
  EXPECT_FALSE(asked.exact_end);
  EXPECT_EQ(Fetch("", 10, 10), "start10 epoch3 ");
}

TEST_F(CopyTest, ADivergenceOutlivesTheCompactionOfItsEvidence) {
  const std::string last = At(8);
  log.state = CopyState{.epoch = 3, .last_batch = Fingerprint(*records::BatchView::Parse(AsBytes(last)))};
  EXPECT_THAT(Fetch(With(last, records::kMaxTimestampAt, 1)), testing::HasSubstr("another record"));
  EXPECT_THAT(Fetch(At(10)), testing::HasSubstr("compacted offset 9"));
  EXPECT_EQ(Fetch(last), "");
  EXPECT_EQ(Fetch(At(10)), "epoch3 data@10 ");
}

TEST_F(CopyTest, ADivergenceStaysIfNothingCanBeCompared) {
  log.state = CopyState{.diverged = true};
  EXPECT_THAT(Fetch(At(10)), testing::HasSubstr("truncated"));
}

TEST_F(CopyTest, ItReportsHowFastItCatchesUp) {
  Fetch(At(10));
  now += 4s;
  Fetch(At(50));
  now += 4s;
  copy.OnLog(log, now);
  EXPECT_EQ(copy.Report(now).lag, 48);
  EXPECT_EQ(copy.Report(now).gain_per_second, 10);
}

TEST_F(CopyTest, ALateCopyStopsWhereCompactionMayHaveRemovedTombstones) {
  log.settings.compact = true;
  now += 23h;
  EXPECT_EQ(Fetch(At(11)), "gap@10 data@11 ");
  now += 2h;
  EXPECT_EQ(Fetch(At(13)), "data@13 ");
  EXPECT_THAT(Fetch(At(16)), testing::HasSubstr("delete.retention.ms"));
}

TEST_F(CopyTest, AnOpenTransactionIsNotCarriedOverAMissingMarker) {
  log.settings.compact = true;
  log.settings.delete_retention_ms = 1000;
  now += 12s;
  EXPECT_EQ(Fetch(At(11)), "gap@10 data@11 ");
  log.stable = Offset(11);
  EXPECT_THAT(Fetch(At(14)), testing::HasSubstr("delete.retention.ms"));
}

TEST_F(CopyTest, ABatchThatHasLostItsTransactionalFlagIsStillTheSame) {
  const std::string copied = With(At(8), records::kAttributesAt + 1, records::kTransactionalBit);
  log.state = CopyState{.epoch = 3, .last_batch = Fingerprint(*records::BatchView::Parse(AsBytes(copied)))};
  copy = {};
  EXPECT_EQ(Fetch(At(8)), "");
  EXPECT_EQ(Fetch(At(10)), "data@10 ");
}

TEST_F(CopyTest, ANewLeaderKnowsThatAnIdleCopyWasComplete) {
  log.settings.compact = true;
  for (int hours = 0; hours < 100; ++hours, now += 1h) Fetch("", 0, 10);
  copy = {};
  EXPECT_EQ(Fetch(At(11)), "gap@10 data@11 ");
}

TEST_F(CopyTest, ItIsDrainedWhenTheSourceRestsWithoutOpenTransactions) {
  log.settings.link = metadata::LinkPhase::kDraining;
  Fetch("", 0, 10);
  now += 3s;
  Fetch(At(10), 0, 12);
  EXPECT_FALSE(copy.Report(now).drained);
  now += 3s;
  for (const int64_t stable : {10, 12}) {
    log.stable = Offset(stable);
    Fetch("", 0, 12);
    EXPECT_EQ(copy.Report(now).drained, stable == 12);
  }
}

TEST_F(CopyTest, RecordsThatWereDeletedUnseenStayUntilTheyAreReleased) {
  const LocalLog original = log;
  for (const KeepRules releasing : {KeepRules{.releases = 1}, KeepRules{.retention_ms = 1000}}) {
    log = original;
    copy = Copy();
    EXPECT_EQ(Fetch("", 30), "epoch3 ");
    Fetch("", 30);
    EXPECT_EQ(Fetch(At(30), 30), "forget gap@10 epoch3 data@30 ");
    now += 1h;
    EXPECT_EQ(copy.Report(now).kept_before, Offset(10));
    copy.SetKeepRules(releasing);
    EXPECT_EQ(Fetch("", 30, 32), "start30 epoch3 ");
  }
}

TEST_F(CopyTest, ADeletionThatWasWatchedIsFollowed) {
  Fetch("", 0, 10);
  EXPECT_EQ(Fetch("", 10, 10), "start10 epoch3 ");
}

TEST_F(CopyTest, AProtectedTopicKeepsWhatTheSourceDeletesEvenIfTheLinkIsReleased) {
  copy.SetKeepRules(KeepRules{.is_protected = true});
  Fetch("", 0, 10);
  EXPECT_EQ(Fetch("", 4, 10), "epoch3 ");
  copy.SetKeepRules(KeepRules{.releases = 1, .is_protected = true});
  now += 1000h;
  Fetch("", 30);
  EXPECT_EQ(Fetch(At(30), 30), "forget gap@10 epoch3 data@30 ");
  EXPECT_EQ(copy.Report(now).kept_before, Offset(4));
  copy.SetKeepRules(KeepRules{.releases = 1});
  EXPECT_EQ(Fetch("", 30, 32), "start30 epoch3 ");
}

TEST_F(CopyTest, AProtectedTopicTrailsItsSourceByItsRetention) {
  copy.SetKeepRules(KeepRules{.retention_ms = 1000, .is_protected = true});
  Fetch("", 0, 10);
  EXPECT_EQ(Fetch("", 4, 10), "epoch3 ");
  EXPECT_EQ(Fetch("", 8, 10), "");
  EXPECT_EQ(copy.Report(now).kept_before, Offset(-1));
  now += 2s;
  EXPECT_EQ(Fetch("", 8, 10), "start4 epoch3 ");
  Fetch("", 8, 10);
  EXPECT_EQ(Fetch("", 8, 10), "");
  now += 2s;
  EXPECT_EQ(Fetch("", 8, 10), "start8 epoch3 ");
}

TEST_F(CopyTest, WithoutItsSeedAFailbackKeepsTheWholeFirstBatch) {
  log = {.settings = {.link = metadata::LinkPhase::kCopying}};
  copy.SetKeepRules(KeepRules{.lost_seed = true});
  Fetch("", 31);
  EXPECT_EQ(Fetch(At(30), 31), "forget gap@0 start30 epoch-1 epoch3 data@30 ");
  EXPECT_EQ(Fetch("", 31, 32), "");
}

TEST_F(CopyTest, AFastClockOfAProducerHidesNoLag) {
  const auto batch = [this](int64_t offset) {
    return At(offset, records::BatchBuilder().Add(now + 10min, {}, {}).Build());
  };
  Fetch(batch(10));
  now += 20s;
  Fetch(batch(11));
  EXPECT_EQ(copy.Report(now).lag_ms, 20'000);
}

TEST_F(CopyTest, NoLagIsUnknownAfterAWhile) {
  Fetch("", 0, 10);
  EXPECT_EQ(copy.Report(now).lag, 0);
  EXPECT_EQ(copy.Report(now + 1min).lag, -1);
}

}  // namespace
}  // namespace chronik::link
