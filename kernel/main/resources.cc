// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/resources.h"
#include "kernel/base/invariant.h"
#include "kernel/main/memory_shares.h"

#include <algorithm>

namespace chronik::main {
namespace {

constexpr uint64_t kMiB = 1 << 20;
constexpr uint64_t kBudgetMin = 64 * kMiB;
constexpr uint64_t kBudgetPerShard = 32 * kMiB;  // a shard has a thread, a journal buffer and a malloc arena
constexpr uint64_t kCachePerShard = 16 * kMiB;
constexpr uint64_t kReadsPerShard = 32 * kMiB;
constexpr uint32_t kDefaultShardsMax = 64;
constexpr uint64_t kBudgetPerPartition = 24 << 10;  // an idle replica takes less than half of it
constexpr uint64_t kBudgetPerGroup = 4 << 10;
constexpr uint64_t kKafkaFetchMaxBytes = 57671680;

// The rest is left to the page cache, which serves consumers that lag.
uint64_t DefaultBudget(const Machine& machine) {
  return machine.memory_limit_bytes ? *machine.memory_limit_bytes / 4 * 3 : machine.physical_memory_bytes / 2;
}

// The descriptors that client connections must leave to the rest of the node.
uint64_t ReservedDescriptors(uint64_t open_files, uint64_t shards, uint64_t stores) {
  constexpr uint64_t kPerNode = 1024;  // open segments, the sink, HTTP and the admin socket
  constexpr uint64_t kPerShard = 32;   // the event loop, journal files and reads in progress
  constexpr uint64_t kSendfileShare =
      32;  // log_wal keeps up to this share open for responses that wait for their client
  constexpr uint64_t kForPeers = 10 << 10;  // up to ten connections with each of 1,024 nodes
  const uint64_t for_peers = std::min(open_files / 8, kForPeers);
  const uint64_t indispensable =
      std::min(open_files - 1, (3 * shards) + std::min<uint64_t>(128, open_files / 4));  // each event loop has three
  const uint64_t wanted = std::min(open_files / 2, ((kPerNode + kPerShard * shards) * stores) + for_peers) +
                          std::min(open_files / 4, open_files / kSendfileShare * stores);
  return std::max(wanted, indispensable);
}

// Sets each share to the size beyond which it gains nothing.
void SetUsefulSizes(const config::BrokerSettings& settings, Resources& resources) {
  resources.log_store_bytes = resources.budget_bytes / 4;
  resources.request_bytes = settings.request_bytes_max;
  resources.serving_bytes = 384 * kMiB;
  resources.cache_bytes = kCachePerShard * resources.shards;
  resources.read_bytes = std::max(256 * kMiB, kReadsPerShard * resources.shards);
  resources.producer_bytes = resources.budget_bytes / 8;
  resources.peer_bytes = 128 * kMiB;
  resources.cleaner_bytes = settings.log_cleaner_dedupe_buffer_bytes;
  resources.archive_bytes = 128 * kMiB;
  resources.link_bytes = 32 * kMiB;
  resources.share_bytes = resources.budget_bytes / 16;
  resources.fetch_session_bytes = resources.budget_bytes / 16;
  // With thousands of handshakes under way, each step waits behind all others, and all time out together.
  resources.lobby_bytes = 64 * kMiB * resources.shards;
  resources.feature_bytes = 128 * kMiB;
  resources.free_heap_bytes = 64 * kMiB * resources.shards;
}

// Weighted max-min fairness: a share that needs less than its parts leaves the rest to the others.
void FitShares(uint64_t available, Resources& resources) {
  auto shares = kMemoryShares;
  std::ranges::sort(shares, {}, [&](const MemoryShare& share) { return resources.*share.bytes / share.parts; });
  uint64_t parts = kBudgetParts / 2;
  for (const MemoryShare& share : shares) {
    CHRONIK_CHECK(share.parts <= parts) << "the shares of the memory budget exceed it";
    uint64_t& bytes = resources.*share.bytes;
    bytes = std::min(bytes, available / parts * share.parts);
    available -= bytes;
    parts -= share.parts;
  }
}

}  // namespace

// Each shard may have a rewrite under way, and reads must not wait for those.
size_t BlockingThreads(size_t shards) { return std::max<size_t>(4, shards + 2); }

Resources PlanResources(const config::BrokerSettings& settings, const Machine& machine, size_t stores) {
  const uint64_t budget =
      std::max(kBudgetMin, settings.memory_budget_bytes != 0 ? settings.memory_budget_bytes : DefaultBudget(machine));
  Resources resources;
  resources.budget_bytes = budget;
  resources.shards = settings.shards;
  if (resources.shards == 0)
    resources.shards =
        static_cast<uint32_t>(std::min<uint64_t>({machine.cpus, kDefaultShardsMax, budget / kBudgetPerShard}));
  resources.state_bytes = budget / 2;
  SetUsefulSizes(settings, resources);
  FitShares(budget - resources.state_bytes, resources);
  resources.evictable_bytes = std::min(settings.request_bytes_max / 4, std::max(resources.request_bytes / 4, 2 * kMiB));
  resources.request_weight = std::min(256 * kMiB, budget / 4);
  resources.fetch_bytes =
      static_cast<uint32_t>(std::clamp(resources.evictable_bytes / 2, 2 * kMiB, kKafkaFetchMaxBytes));
  resources.partitions = settings.max_partitions != 0 ? settings.max_partitions : budget / kBudgetPerPartition;
  resources.groups = settings.max_groups != 0 ? settings.max_groups : budget / kBudgetPerGroup;
  resources.connections = std::min<uint64_t>(
      settings.max_connections, machine.open_files - ReservedDescriptors(machine.open_files, resources.shards, stores));
  return resources;
}

}  // namespace chronik::main
