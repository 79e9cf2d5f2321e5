// SPDX-License-Identifier: Apache-2.0
// Goal: a store with CHR_LOG_CAP_GAPS keeps LS-36 to LS-40. Method: one case for each rule, compared with GapModel
// before and after a restart; then seeded histories with restarts, and with kills of a child.
#include <sys/wait.h>

#include <gtest/gtest.h>

#include "sdk/conformance/common/kit_child.h"
#include "sdk/conformance/log_store/gap_model.h"
#include "sdk/conformance/log_store/options.h"
#include "sdk/conformance/log_store/process.h"

namespace chronik_conformance {
namespace {

chr_status RunOrRewrite(Instance& store, const Group& group, const Op& op) {
  return op.opcode == kRewriteOpcode ? store.Rewrite(group, op.entries) : store.Run(group, op).status;
}

class Gaps : public testing::Test {
 protected:
  void SetUp() override {
    if ((store_->caps().flags & CHR_LOG_CAP_GAPS) == 0) GTEST_SKIP() << "the store takes no gaps";
    ASSERT_NE(store_->caps().flags & CHR_LOG_CAP_REWRITE, 0U) << "LS-36";
    Do(model_.Append(1, 10, 1));
  }
  void Do(const Op& op) { ASSERT_EQ(RunOrRewrite(*store_, group_, op), CHR_OK); }
  void Restart() {
    if (!store_->durable()) return;
    store_.reset();
    store_ = std::make_unique<Instance>(dir_.path());
    group_ = store_->Open(1);
  }
  std::vector<Entry> Stored() { return store_->ReadContents(group_).entries.entries; }
  void ExpectModel() { EXPECT_EQ(model_.DifferenceTo(store_->ReadContents(group_)), ""); }
  void ExpectModelOverARestart() {
    ExpectModel();
    SCOPED_TRACE("after a restart");
    Restart();
    ExpectModel();
  }
  // Reads from `index` to `end` by that index, by its offset and by its timestamp.
  void ExpectReads(uint64_t index, uint64_t end, const std::vector<Entry>& stored) {
    const Entry& entry = model_.log().entries().at(index - model_.log().first_index());
    chr_log_read what = ByIndex(index, end);
    what.max_entries = 3;
    const auto expect = [&](uint32_t by, int64_t key) {
      what.by = by;
      what.key = key;
      EXPECT_TRUE(Answers(store_->Read(group_, what), model_.Read(what, stored)))
          << "LS-38: by " << by << ", key " << key << ", end_index " << end;
    };
    expect(CHR_LOG_BY_INDEX, what.key);
    if (entry.offset_count > 0) expect(CHR_LOG_BY_OFFSET, entry.base_offset + entry.offset_count - 1);
    expect(CHR_LOG_BY_TIMESTAMP, std::max<int64_t>(entry.max_timestamp, 0));
  }
  void TruncateAt(uint64_t index) {
    const ReadAnswer covering = store_->Read(group_, ByIndex(index, index + 1));
    ASSERT_EQ(covering.entries.size(), 1U);
    model_.Truncate(covering.entries.front().first_index());
    Do(TruncateOp(index));
  }

  const sdk::testing::TempDir dir_;
  std::unique_ptr<Instance> store_ = std::make_unique<Instance>(dir_.path());
  Group group_ = store_->Open(1);
  GapModel model_;
};

TEST_F(Gaps, FollowWithTheirFirstIndexWhereATermBegins) {
  EXPECT_EQ(store_->Run(group_, model_.AppendGap(11, 20, 2)).last_index, 30U);
  Do(model_.AppendGap(31, 1, 3));
  ExpectModelOverARestart();
  Do(model_.Append(32, 2, 3));
  ExpectModel();
}

TEST_F(Gaps, ThatLeaveAHoleAreRejected) {
  Op op = GapModel(model_).AppendGap(11, 20, 1);
  --op.entries.front().span;
  const GroupOp one{&group_, &op};
  std::vector<uint64_t> tags;
  EXPECT_EQ(store_->TrySubmit(0, {&one, 1}, &tags), CHR_E_INVALID);
  ExpectModel();
}

TEST_F(Gaps, ReplaceASuffixAndStayWhenTheNextIsReplaced) {
  Do(model_.AppendGap(8, 20, 2));
  Do(model_.Append(28, 5, 2));
  ExpectModelOverARestart();
  Do(model_.Append(28, 2, 3));
  ExpectModelOverARestart();
}

TEST_F(Gaps, AreFoundByEveryKeyAndReturnedWhole) {
  Do(model_.AppendGap(11, 7, 1));
  Do(model_.AppendGap(18, 1, 1));
  Do(model_.Append(19, 2, 1));
  Do(model_.AppendGap(21, 4, 2));
  for (int run = 0; run < 2; ++run, Restart()) {
    const std::vector<Entry> stored = Stored();
    for (uint64_t index = 9; index < model_.end_index(); ++index) {
      for (uint64_t end = index + 1; end <= model_.end_index(); ++end) ExpectReads(index, end, stored);
    }
  }
}

TEST_F(Gaps, AreNotCutByATruncation) {
  Do(model_.AppendGap(11, 10, 2));
  for (const uint64_t index : {15, 20}) {
    TruncateAt(index);
    ExpectModelOverARestart();
  }
  Do(model_.Truncate(21));
  ExpectModelOverARestart();
}

TEST_F(Gaps, MaySpanBillionsOfEntries) {
  constexpr uint32_t kSpan = 2'000'000'000;
  Op op;
  op.entries = {{10 + kSpan, 1, model_.log().next_offset(), -1, kSpan, 9, "gap", kSpan}};
  Do(op);
  Restart();
  EXPECT_EQ(store_->Bounds(group_).last_index, 10 + kSpan);
  EXPECT_EQ(store_->Read(group_, ByIndex(kSpan / 2, kSpan / 2 + 1)).entries.at(0).payload, "gap");
  Do(TruncateOp(11 + kSpan));
  EXPECT_EQ(store_->Bounds(group_).bytes, 0U);
}

class GapRewrites : public Gaps {
 protected:
  void SetUp() override {
    Gaps::SetUp();
    if (IsSkipped() || HasFailure()) return;
    if (store_->Rewritable(group_) < model_.end_index())
      GTEST_SKIP() << "new entries are not rewritable at once: gaps in rewrites are NOT covered";
  }
  void Rewrite(const std::vector<Entry>& entries) {
    EXPECT_EQ(store_->Rewrite(group_, entries), CHR_OK);
    ExpectModelOverARestart();
  }
};

TEST_F(GapRewrites, ReplaceEntriesAndShorterGaps) {
  Do(model_.Append(11, 500, 1));
  Rewrite({model_.Remove(1, 3), model_.Replace(4), model_.Remove(6, 6), model_.Remove(20, 400)});
  Rewrite({model_.Remove(1, 510)});
  EXPECT_LT(Stored().size(), 50U) << "the removed entries are still kept one by one";
}

TEST_F(GapRewrites, ShortenTheGapsThatTheyOverlap) {
  Do(model_.AppendGap(11, 40, 1));
  Do(model_.Append(51, 5, 1));
  Rewrite({model_.Remove(9, 13), model_.Remove(48, 52)});
  Rewrite({model_.Remove(20, 22), model_.Replace(23), model_.Replace(30), model_.Replace(47)});
}

TEST_F(GapRewrites, PassOverADroppedPrefix) {
  Do(TruncateOp(6));
  const std::vector<Entry> gaps{model_.Remove(1, 2), model_.Remove(4, 8)};
  model_.Truncate(6);
  Rewrite(gaps);
}

TEST_F(GapRewrites, ChangeNoTermAndNoOffset) {
  std::vector<Entry> wrong(3, GapModel(model_).Remove(3, 7));
  ++wrong[0].term;
  ++wrong[1].base_offset;
  ++wrong[2].offset_count;
  for (const Entry& gap : wrong) EXPECT_EQ(store_->Rewrite(group_, {gap}), CHR_E_INVALID);
  ExpectModel();
}

class GapHistories : public GapRewrites {};

TEST_F(GapHistories, MatchTheModel) {
  std::mt19937_64 random(Options().seed);
  for (int step = 0; step < 250 && !HasFailure(); ++step) {
    SCOPED_TRACE("--seed " + std::to_string(Options().seed) + ", step " + std::to_string(step));
    Do(model_.RandomChange(random));
    const auto any_index = [&] { return Draw(random, model_.log().first_index(), model_.log().last_index()); };
    if (Draw(random, 0, 19) == 0) TruncateAt(any_index());
    if (Draw(random, 0, 29) == 0) Restart();
    const Contents contents = store_->ReadContents(group_);
    ASSERT_EQ(model_.DifferenceTo(contents), "");
    const uint64_t index = any_index();
    ExpectReads(index, Draw(random, index + 1, model_.end_index()), contents.entries.entries);
  }
}

// Kills a child once it has completed `steps`. Returns how many it had completed when it died.
uint64_t KillGapWriter(const std::string& dir, uint64_t seed, uint64_t steps) {
  KitChild child(ChildFlags("gaps", dir, {seed}));
  Report report{};
  uint64_t completed = 0;
  while (child.Next(&report, std::chrono::steady_clock::now() + kPatience)) {
    completed = report.position;
    if (completed == steps) child.Kill();
  }
  child.Kill();
  const int status = child.Wait();
  EXPECT_TRUE(completed >= steps && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
      << child.Errors() << "wait status " << status;
  return completed;
}

TEST_F(GapHistories, SurviveAKill) {
  if (!store_->durable()) GTEST_SKIP() << "the store is volatile";
  for (uint64_t round = 0; round < Options().crash_rounds && !HasFailure(); round += 3) {
    const sdk::testing::TempDir dir;
    const uint64_t seed = Options().seed * 1000 + round;
    const uint64_t completed = KillGapWriter(dir.path(), seed, 10 + seed * 7 % 50);
    std::mt19937_64 random(seed);
    GapModel done;
    for (uint64_t step = 0; step < completed; ++step) done.RandomChange(random);
    Instance store(dir.path());
    const Contents contents = store.ReadContents(store.Open(1));
    GapModel next = done;
    if (next.RandomChange(random).opcode == kRewriteOpcode) done.AdoptRewritten(contents.entries.entries, next);
    if (next.DifferenceTo(contents).empty()) continue;
    EXPECT_EQ(done.DifferenceTo(contents), "")
        << "--seed " << Options().seed << ", round " << round << ", step " << completed;
  }
}

}  // namespace

int RunGapWriter() {
  Instance store(Options().data_dir);
  const Group group = store.Open(1);
  std::mt19937_64 random(Options().resume.at(0));
  GapModel model;
  for (uint64_t step = 1; RunOrRewrite(store, group, model.RandomChange(random)) == CHR_OK; ++step)
    Send(Report::kCompleted, 0, step);
  return 1;
}

}  // namespace chronik_conformance
