// SPDX-License-Identifier: Apache-2.0
// Goal: a coordinator begins from a log that was compacted: batches are missing, or have lost records, or all of them.
// Method: batches as the compaction of kernel/records leaves them.
#include "kernel/coordinator/coordinator_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "kernel/records/builder.h"
#include "kernel/records/compaction.h"

namespace chronik::coordinator {
namespace {

const WallTime kNow{std::chrono::milliseconds(1'700'000'000'000)};
constexpr size_t kMapBytes = 1 << 16;

Bytes BatchOf(int64_t offset, const std::vector<std::string>& keys) {
  records::BatchBuilder builder;
  for (const std::string& key : keys) builder.Add(kNow, AsBytes(key), AsBytes(key));
  return builder.Build(Offset(offset));
}

class CompactedLog : public testing::Test {
 protected:
  Status Replay(const std::vector<Bytes>& batches) {
    CoordinatorReplay replay;
    replay.on_record = [this](const records::BatchView& batch, const records::RecordView& record) {
      seen.push_back(std::string(AsText(*record.key)) + '@' +
                     std::to_string((batch.base_offset() + record.offset_delta).value));
      return Status();
    };
    replay.on_marker = [this](const records::BatchView& batch, const records::EndMarker& marker) {
      seen.push_back((marker.commit ? "commit " : "abort ") + std::to_string(batch.producer_id().value));
    };
    ByteChain all;
    for (const Bytes& batch : batches) all.Append(batch);
    return ReplayBatches(all.Flatten(), replay, &next);
  }
  // As the log is after a pass that has seen all of it.
  static std::vector<Bytes> Compact(const std::vector<Bytes>& log) {
    records::OffsetMap newest(kMapBytes, {1, 2});
    for (const Bytes& batch : log) EXPECT_TRUE(*records::AddKeys(*records::BatchView::Parse(batch), 1 << 20, &newest));
    std::vector<Bytes> compacted;
    for (const Bytes& batch : log) {
      const auto out = records::CompactBatch(*records::BatchView::Parse(batch), {.newest = newest, .now = kNow});
      EXPECT_TRUE(out.ok());
      compacted.push_back(out->batch.empty() ? batch : out->batch);
    }
    return compacted;
  }

  std::vector<std::string> seen;
  Offset next{0};
};

TEST_F(CompactedLog, BatchesThatLostSomeOrAllOfTheirRecords) {
  const std::vector<Bytes> log =
      Compact({BatchOf(0, {"a", "b", "c"}), BatchOf(3, {"a"}), BatchOf(4, {"b", "a"}), BatchOf(6, {"d"})});
  EXPECT_EQ(records::BatchView::Parse(log[1])->record_count(), 0);
  ASSERT_TRUE(Replay(log).ok());
  EXPECT_EQ(seen, (std::vector<std::string>{"c@2", "b@4", "a@5", "d@6"}));
  EXPECT_EQ(next, Offset(7));
}

TEST_F(CompactedLog, AnEmptyBatchAtTheEndCountsAsRead) {
  std::vector<Bytes> log = Compact({BatchOf(0, {"a", "b"}), BatchOf(2, {"a", "b"})});
  log.pop_back();
  ASSERT_TRUE(Replay(log).ok());
  EXPECT_TRUE(seen.empty());
  EXPECT_EQ(next, Offset(2));
}

TEST_F(CompactedLog, MissingBatchesAndMarkersInBetween) {
  const Bytes marker = records::BuildEndMarker(ProducerId(7), 1, {true, 3}, kNow);
  ASSERT_TRUE(Replay({BatchOf(0, {"a"}), BatchOf(10, {"b"}), marker}).ok());
  EXPECT_EQ(seen, (std::vector<std::string>{"a@0", "b@10", "commit 7"}));
}

TEST_F(CompactedLog, WhatIsDamagedIsNoCompaction) {
  records::BatchBuilder without_key;
  without_key.Add(kNow, std::nullopt, AsBytes("x"));
  EXPECT_EQ(Replay({without_key.Build()}).error().code, ErrorCode::kCorrupt);
}

}  // namespace
}  // namespace chronik::coordinator
