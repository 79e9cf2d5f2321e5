// SPDX-License-Identifier: Apache-2.0
// Goal: the shares of the memory budget stay within it on any machine. Method: plans for machines of many sizes.
#include "kernel/main/resources.h"
#include "kernel/main/memory_shares.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace chronik::main {
namespace {

constexpr uint64_t kOneMiB = 1 << 20;
constexpr uint64_t kOneGiB = 1 << 30;

config::BrokerSettings Defaults() {
  config::BrokerSettings settings;
  settings.request_bytes_max = 512 * kOneMiB;
  settings.log_cleaner_dedupe_buffer_bytes = 128 * kOneMiB;
  return settings;
}

TEST(Resources, TheBudgetComesFromTheSettingTheCgroupOrTheMachine) {
  config::BrokerSettings settings = Defaults();
  EXPECT_EQ(PlanResources(settings, {4, 16 * kOneGiB, std::nullopt}).budget_bytes, 8 * kOneGiB);
  EXPECT_EQ(PlanResources(settings, {4, 16 * kOneGiB, 4 * kOneGiB}).budget_bytes, 3 * kOneGiB);
  settings.memory_budget_bytes = kOneGiB;
  EXPECT_EQ(PlanResources(settings, {4, 16 * kOneGiB, 4 * kOneGiB}).budget_bytes, kOneGiB);
}

TEST(Resources, ConnectionsAndSendfileTogetherLeaveTheStoreItsDescriptors) {
  config::BrokerSettings settings = Defaults();
  settings.max_connections = 1'000'000;
  for (const uint64_t files : {256, 1024, 4096, 32768, 65536, 524288, 1048576}) {
    for (const uint32_t cpus : {1, 8, 64}) {
      const Resources plan = PlanResources(settings, {cpus, 16 * kOneGiB, std::nullopt, files});
      const uint64_t for_sendfile = files / 32;
      const uint64_t for_the_store = std::min(files / 2, 1024 + uint64_t{16} * plan.shards);
      EXPECT_LE(plan.connections + for_sendfile + for_the_store, files) << cpus << " CPUs";
      EXPECT_LT(plan.connections + (3 * uint64_t{plan.shards}), files) << "the event loops of " << cpus << " CPUs";
      EXPECT_GT(plan.connections, files >= 8 * uint64_t{plan.shards} ? files / 3 : 0) << cpus << " CPUs";
    }
  }
  settings.max_connections = 10'000;
  EXPECT_EQ(PlanResources(settings, {64, 16 * kOneGiB, std::nullopt, 16384}).connections, 10'000u);
}

TEST(Resources, TheSharesFitTheBudgetWhateverTheNumberOfCpus) {
  for (const uint32_t cpus : {1, 2, 64, 256}) {
    for (uint64_t limit = 32 * kOneMiB; limit < 1024 * kOneGiB; limit *= 2) {
      const Resources r = PlanResources(Defaults(), {cpus, 1024 * kOneGiB, limit});
      uint64_t sum = r.state_bytes;
      for (const MemoryShare& share : kMemoryShares) {
        EXPECT_GE(r.*share.bytes, std::min(r.budget_bytes / kBudgetParts * share.parts, 16 * kOneMiB));
        sum += r.*share.bytes;
      }
      EXPECT_LE(sum, r.budget_bytes);
      EXPECT_LE(r.cache_bytes, r.shards * (16 * kOneMiB));
      EXPECT_LE(r.fetch_bytes, r.evictable_bytes);
      EXPECT_TRUE(r.shards >= 1 && r.shards <= cpus) << r.shards;
    }
  }
}

TEST(Resources, AShardOfALargeNodeIsNotShortOfCacheReadsOrThreads) {
  const Resources small = PlanResources(Defaults(), {2, 64 * kOneGiB, std::nullopt});
  const Resources large = PlanResources(Defaults(), {64, 64 * kOneGiB, std::nullopt});
  EXPECT_EQ(large.cache_bytes / large.shards, small.cache_bytes / small.shards);
  EXPECT_GE(large.read_bytes / large.shards, 32 * kOneMiB);
  EXPECT_GT(BlockingThreads(large.shards), large.shards);
}

TEST(Resources, ClientsLeaveDescriptorsForAHundredNodes) {
  config::BrokerSettings settings = Defaults();
  settings.max_connections = 1'000'000;
  constexpr uint64_t kFiles = 8192;
  constexpr uint64_t kForStoreAndSendfile = 1024 + (kFiles / 32);
  const Resources plan = PlanResources(settings, {2, 16 * kOneGiB, std::nullopt, kFiles});
  EXPECT_GE(kFiles - plan.connections - kForStoreAndSendfile, 100U * 10);
}

TEST(Resources, ExplicitShardsAndPartitionsWin) {
  config::BrokerSettings settings = Defaults();
  settings.memory_budget_bytes = 256 * kOneMiB;
  const Machine machine{64, 16 * kOneGiB, std::nullopt};
  EXPECT_EQ(PlanResources(settings, machine).shards, 8u);
  EXPECT_GE(PlanResources(settings, machine).partitions, 10000u);
  settings.shards = 20;
  settings.max_partitions = 5;
  EXPECT_EQ(PlanResources(settings, machine).shards, 20u);
  EXPECT_EQ(PlanResources(settings, machine).partitions, 5u);
}

}  // namespace
}  // namespace chronik::main
