// SPDX-License-Identifier: Apache-2.0
#include "kernel/stores/placement.h"

#include <random>

#include <gtest/gtest.h>

namespace chronik::stores {
namespace {

Candidate Disk(const char* storage_class, int64_t free) {
  return {.storage_class = storage_class, .space = {1000, free}};
}

TEST(StorePlacementTest, SpreadsAClassByFreeSpace) {
  std::vector stores = {Disk("default", 1000), Disk("fast", 900), Disk("fast", 300)};
  for (int i = 0; i < 40; ++i) ++stores[Placement(stores, 80).Choose({"fast"}).value_or(0)].replicas;
  EXPECT_EQ(stores[1].replicas, 30U);
  EXPECT_EQ(stores[2].replicas, 10U);
}

TEST(StorePlacementTest, OnlyAClassThatTheNodeLacksFallsBack) {
  std::vector stores = {Disk("default", 500), Disk("fast", 900), Disk("default", 900)};
  stores[1].state = model::StoreState::kEmpty;
  const Placement placement(stores, 80);
  EXPECT_EQ(placement.Choose({"fast"}), std::nullopt);
  EXPECT_EQ(placement.Choose({"other"}), 2U);
  EXPECT_EQ(placement.Choose({.storage_class = "default", .internal = true}), kDefaultStore);
}

TEST(StorePlacementTest, ADrainWaitsForAStoreThatSuits) {
  std::vector stores = {Disk("default", 500), Disk("default", 900)};
  stores[0].draining = true;
  stores[1].compacts = false;
  const MovePlan plan = Placement(stores, 80)
                            .Plan({{GroupId(2), 0, {"default"}, 10},
                                   {GroupId(3), 0, {"default", false, true}, 10},
                                   {GroupId(4), 0, {"default"}, 899}},
                                  false);
  ASSERT_EQ(plan.moves.size(), 1U);
  EXPECT_EQ(plan.moves[0].group, GroupId(2));
  EXPECT_EQ(plan.blocked[0], 2U);
}

TEST(StorePlacementTest, ATopicSpreadsWhateverTheStoresHoldAlready) {
  std::vector stores = {Disk("default", 990), Disk("default", 1000)};
  stores[0].replicas = 60;
  for (int i = 0; i < 24; ++i) {
    Candidate& chosen = stores[Placement(stores, 80).Choose({"default"}).value_or(0)];
    ++chosen.replicas;
    ++chosen.siblings;
  }
  EXPECT_NEAR(static_cast<double>(stores[0].siblings), 12, 1);
}

TEST(StorePlacementTest, CopiesReserveTheirRoomOnceForEachDisk) {
  for (const auto& [volume, expected] : {std::pair(1, 3), {2, 6}}) {
    std::vector stores = {Disk("default", 440), Disk("default", 440)};
    stores[0].space.volume = 1;
    stores[1].space.volume = volume;
    Placement placement(stores, 80);
    int copies = 0;
    while (copies < 10 && placement.Reserve({"default"}, 100)) ++copies;
    EXPECT_EQ(copies, expected);
  }
}

TEST(StorePlacementTest, ANeededCopyUsesAnAlmostFullDiskWithSpaceToSpare) {
  constexpr int64_t kMiB = 1 << 20;
  // Each copy takes one percent of a disk that is 92 % full.
  for (const auto& [percent_bytes, expected] : {std::pair(10 * kMiB, 0), {160 * kMiB, 1}, {10'000 * kMiB, 3}}) {
    Candidate store = Disk("default", 8 * percent_bytes);
    store.space.total_bytes = 100 * percent_bytes;
    Placement placement({store}, 80);
    int copies = 0;
    while (copies < 10 && placement.Reserve({"default"}, percent_bytes)) ++copies;
    EXPECT_EQ(copies, expected) << percent_bytes;
  }
}

TEST(StorePlacementTest, AChangeOfClassStopsAtTheHighMark) {
  std::vector<Resident> residents(12, {GroupId(2), 0, {"fast"}, 100});
  const MovePlan plan = Placement({Disk("default", 500), Disk("fast", 900)}, 80).Plan(residents, true);
  EXPECT_EQ(plan.moves.size(), 7U);
  EXPECT_EQ(plan.blocked[0], 5U);
}

TEST(StorePlacementTest, AQuotaIsNotRelievedByAStoreThatSharesIt) {
  std::vector stores = {Disk("default", 900), Disk("default", 900)};
  stores[0].state = model::StoreState::kFull;
  const std::vector<Resident> residents = {{GroupId(2), 0, {"default"}, 10}};
  EXPECT_EQ(Placement(stores, 80).Plan(residents, true).moves.size(), 1U);
  stores[0].space.volume = stores[1].space.volume = 1;
  EXPECT_EQ(Placement(stores, 80).Plan(residents, true).moves.size(), 0U);
}

TEST(StorePlacementTest, PlansEndAndFillNoDisk) {
  size_t moves = 0;
  for (uint32_t seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    std::vector stores = {Disk("default", 1000), Disk("default", 1000), Disk("fast", 1000), Disk("fast", 1000)};
    stores[random() % 4].draining = random() % 2 == 0;
    std::vector<Resident> residents;
    for (uint64_t i = 0; i < 20; ++i) {
      Resident& added =
          residents.emplace_back(Resident{GroupId(i), random() % 4, {random() % 2 == 0 ? "fast" : "default"}});
      added.bytes = random() % (stores[added.store].space.usable_bytes / 2 + 1);
      if (random() % 5 == 0) added.need.pin = random() % 4;
      stores[added.store].space.usable_bytes -= static_cast<int64_t>(added.bytes);
    }
    for (int round = 0;; ++round) {
      ASSERT_LT(round, 10) << seed;
      const MovePlan plan = Placement(stores, 80).Plan(residents, true);
      if (plan.moves.empty()) break;
      for (const auto& [group, to, bytes] : plan.moves) {
        Resident& moved = residents[group.value];
        stores[std::exchange(moved.store, to)].space.usable_bytes += static_cast<int64_t>(moved.bytes);
        ASSERT_GE(stores[to].space.usable_bytes -= static_cast<int64_t>(moved.bytes), moved.bytes > 0 ? 100 : 0)
            << seed;
        ASSERT_EQ(stores[to].storage_class, moved.need.storage_class) << seed;
        ++moves;
      }
    }
  }
  EXPECT_GT(moves, 1000U);
}

}  // namespace
}  // namespace chronik::stores
