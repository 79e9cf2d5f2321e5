// SPDX-License-Identifier: Apache-2.0
// Goal: a snapshot repeats exactly the recent tombstones, in bounded memory and batches. Method: logs of single
// records.
#include "kernel/coordinator/recent_tombstones.h"

#include <gtest/gtest.h>

#include "kernel/coordinator/coordinator_log.h"
#include "kernel/records/builder.h"

namespace chronik::coordinator {
namespace {

using std::chrono::hours;
using Keys = std::vector<std::string>;

WallTime AtHour(int hour) { return WallTime(hours(500'000 + hour)); }

Bytes Record(int hour, const std::string& key, std::optional<ByteView> value = std::nullopt) {
  return records::BatchBuilder().Add(AtHour(hour), AsBytes(key), value).Build();
}

// Returns the keys of the records.
Keys Feed(RecentTombstones& tombstones, const std::vector<Bytes>& log) {
  Keys keys;
  CoordinatorReplay replay{[&](const records::BatchView& batch, const records::RecordView& record) {
    tombstones.OnRecord(batch, record);
    keys.emplace_back(AsText(*record.key));
    return Status();
  }};
  Offset next;
  for (const Bytes& batch : log) EXPECT_TRUE(ReplayBatches(batch, replay, &next).ok());
  return keys;
}

TEST(RecentTombstones, ALaterValueEndsTheRepetition) {
  RecentTombstones first(1 << 20);
  RecentTombstones next(1 << 20);
  Feed(first, {Record(0, "back"), Record(1, "gone", AsBytes("v")), Record(2, "gone"), Record(3, "back", AsBytes(""))});
  EXPECT_EQ(Feed(next, first.Repeat(AtHour(4), hours(24), 1000)), Keys{"gone"});
}

TEST(RecentTombstones, TheNextCoordinatorCountsFromTheDeletion) {
  RecentTombstones first(1 << 20);
  RecentTombstones next(1 << 20);
  Feed(first, {Record(0, "old"), Record(10, "new")});
  EXPECT_EQ(Feed(next, first.Repeat(AtHour(20), hours(24), 1000)), (Keys{"old", "new"}));
  EXPECT_EQ(Feed(first, next.Repeat(AtHour(30), hours(24), 1000)), Keys{"new"});
  EXPECT_TRUE(next.Repeat(AtHour(35), hours(24), 1000).empty());
}

TEST(RecentTombstones, ChurnKeepsTheNewestInSmallBatches) {
  RecentTombstones churned(size_t{100} * (160 + 5));
  for (int i = 10'000; i < 20'000; ++i) Feed(churned, {Record(i, std::to_string(i))});
  const std::vector<Bytes> batches = churned.Repeat(AtHour(20'000), std::chrono::milliseconds::max(), 500);
  for (const Bytes& batch : batches) EXPECT_LE(batch.size(), 500U);
  RecentTombstones next(1 << 20);
  const Keys keys = Feed(next, batches);
  ASSERT_EQ(keys.size(), 100U);
  EXPECT_EQ(keys.front(), "19900");
  EXPECT_TRUE(next.Repeat(AtHour(20'000), hours(24), 100).empty()) << "no batch can take a tombstone";
}

}  // namespace
}  // namespace chronik::coordinator
