// SPDX-License-Identifier: Apache-2.0
// The time that one plan of the balancer takes from shard 0, with 100,000 partitions of three replicas.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/planner/test_balance.h"

namespace chronik::planner {
namespace {

enum Skew : uint8_t { kNewNode, kOneLeader, kStuckByRacks };

// Arguments: nodes, partitions of each topic, Skew.
void PlanBalanceOf100000(benchmark::State& state) {
  constexpr uint64_t kPartitions = 100'000;
  const auto nodes = static_cast<uint64_t>(state.range(0));
  const auto per_topic = static_cast<uint64_t>(state.range(1));
  const int64_t skew = state.range(2);
  TestBalance cluster;
  for (uint64_t id = 1; id <= nodes; ++id)
    cluster.AddNodes({skew == kStuckByRacks ? std::to_string(std::min<uint64_t>(id, 3)) : ""});
  for (uint64_t first = 0; first < kPartitions; first += per_topic) {
    std::vector<std::vector<uint64_t>> partitions;
    for (uint64_t i = first; i < first + per_topic; ++i) {
      const uint64_t used = skew == kNewNode ? nodes - 1 : nodes;
      std::vector<uint64_t> replicas{1 + (i % used), 1 + ((i + 1) % used), 1 + ((i + 2) % used)};
      if (skew == kOneLeader) std::ranges::sort(replicas);
      if (skew == kStuckByRacks) replicas = {1, 2, 3 + (i % (nodes - 2))};
      partitions.push_back(replicas);
    }
    cluster.AddTopic("t" + std::to_string(first), partitions);
  }
  // The broker looks each partition up in a hash table.
  std::unordered_map<GroupId, PartitionState> states;
  for (GroupId group; group < cluster.image->next_group_id(); ++group) states[group] = PartitionState::kInSync;
  cluster.condition.state_of = [&states](const metadata::Partition& partition) { return states.at(partition.group); };
  while (state.KeepRunning()) state.counters["moves"] = static_cast<double>(cluster.Plan().moves.size());
}
BENCHMARK(PlanBalanceOf100000)
    ->Args({4, 100, kNewNode})
    ->Args({4, 100, kOneLeader})
    ->Args({4, 5, kOneLeader})
    ->Args({30, 100, kNewNode})
    ->Args({30, 100, kStuckByRacks})
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace chronik::planner
