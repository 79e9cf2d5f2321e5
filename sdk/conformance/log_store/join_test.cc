// SPDX-License-Identifier: Apache-2.0
// Goal: a store with CHR_LOG_CAP_JOIN joins only what LS-45 allows, and changes nothing else of a read. Method: a log
// with every reason not to join is read from each entry with several limits, and compared with the model.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "sdk/conformance/log_store/instance.h"

namespace chronik_conformance {
namespace {

constexpr uint32_t kJoinBytesMin = 100;
constexpr uint64_t kJoinEntries = 60;

// Within a term, one entry is too small, one is of another kind and one has no offsets.
Op MixedAppend(const ModelLog& log) {
  Op op = AppendOp(log, log.last_index() + 1, 20, kJoinBytesMin, log.last_term() + 1);
  op.entries[4].payload.pop_back();
  op.entries[9].kind = 2;
  op.entries[14].offset_count = 0;
  for (size_t i = 15; i < op.entries.size(); ++i)
    op.entries[i].base_offset = op.entries[i - 1].base_offset + op.entries[i - 1].offset_count;
  op.hard_state = HardState{op.entries.back().term, 0, op.entries.back().index};
  return op;
}

Entry JoinedOf(std::span<const Entry> stored) {
  Entry joined = stored.front();
  for (const Entry& entry : stored.subspan(1)) {
    joined.index = entry.index;
    joined.max_timestamp = std::max(joined.max_timestamp, entry.max_timestamp);
    joined.offset_count += entry.offset_count;
    joined.payload += entry.payload;
  }
  joined.span = static_cast<uint32_t>(stored.size());
  return joined;
}

bool MayBeJoined(std::span<const Entry> stored) {
  return std::ranges::all_of(stored, [&](const Entry& entry) {
    return entry.term == stored.front().term && entry.kind == stored.front().kind && entry.offset_count > 0 &&
           entry.payload.size() >= kJoinBytesMin;
  });
}

void ExpectJoinedRead(Instance& store, const Group& group, const ModelLog& log, chr_log_read what) {
  const ReadAnswer wanted = log.Read(what);
  CHR_LOG_JOIN_BYTES_MIN(what) = kJoinBytesMin;
  const ReadAnswer got = store.Read(group, what);
  ASSERT_EQ(got.status, wanted.status);
  ASSERT_EQ(got.entries.empty(), wanted.entries.empty()) << "LS-24";
  std::span<const Entry> left = wanted.entries;
  for (const Entry& entry : got.entries) {
    const size_t count = std::max(entry.span, 1U);
    ASSERT_LE(count, left.size()) << "LS-45: entry " << entry.index << " goes beyond the limits of the read";
    const std::span<const Entry> stored = left.first(count);
    EXPECT_TRUE(entry.span == 0 || MayBeJoined(stored)) << "LS-45: entry " << entry.index;
    EXPECT_TRUE(entry == (entry.span == 0 ? stored.front() : JoinedOf(stored))) << "LS-45: entry " << entry.index;
    left = left.subspan(count);
  }
}

void ExpectJoinedReads(Instance& store, const ModelLog& log) {
  const Group group = store.Open(1);
  for (const Entry& first : log.entries()) {
    const chr_log_read all{sizeof all, CHR_LOG_BY_OFFSET, first.base_offset, kJoinEntries + 1, 1 << 20, 0, 0, 0};
    std::vector<chr_log_read> reads(5, all);
    reads[1].max_bytes = 1;
    reads[2].max_bytes = 3 * kJoinBytesMin - 1;
    reads[3].max_entries = 2;
    reads[4].end_index = std::min(first.index + 3, all.end_index);
    for (const chr_log_read& what : reads) ExpectJoinedRead(store, group, log, what);
  }
  store.Close(group);
}

TEST(Join, AJoinedEntryStandsForTheEntriesOfThePlainRead) {
  const sdk::testing::TempDir dir;
  auto store = std::make_unique<Instance>(dir.path());
  if ((store->caps().flags & CHR_LOG_CAP_JOIN) == 0) return;  // the capability is optional
  const Group group = store->Open(1);
  ModelLog log;
  while (log.last_index() < kJoinEntries) {
    const Op op = MixedAppend(log);
    ASSERT_EQ(store->Run(group, op).status, CHR_OK);
    log.Apply(op);
  }
  // A store may join only what is in its files. A rewrite, here without a change, brings entries there.
  if (store->Rewritable(group) > 1) {
    ASSERT_EQ(store->Rewrite(group, {log.entries().front()}), CHR_OK);
  }
  store->Close(group);
  ExpectJoinedReads(*store, log);
  if (!store->durable()) return;
  store.reset();
  store = std::make_unique<Instance>(dir.path());
  ExpectJoinedReads(*store, log);
}

}  // namespace
}  // namespace chronik_conformance
