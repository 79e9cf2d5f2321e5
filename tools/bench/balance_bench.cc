// SPDX-License-Identifier: Apache-2.0
// The time that one plan of the balancer takes from shard 0, with 100,000 partitions of three replicas.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <cstdlib>
#include <format>
#include <string>
#include <unordered_map>
#include <vector>

#include "features/balancer/pure/test_balance.h"
#include "kernel/planner/layout.h"
#include "tests/bench/micro_bench.h"

namespace chronik::planner {
namespace {

enum Skew : uint8_t { kNewNode, kOneLeader, kStuckByRacks };

constexpr uint64_t kPartitions = 100'000;

struct Shape {
  const char* name;
  uint64_t nodes;
  uint64_t per_topic;
  Skew skew;
};

void Populate(TestBalance& cluster, const Shape& shape) {
  if (shape.nodes < 4) std::abort();  // three replicas, and a node to spare
  for (uint64_t id = 1; id <= shape.nodes; ++id)
    cluster.AddNodes({shape.skew == kStuckByRacks ? std::to_string(std::min<uint64_t>(id, 3)) : ""});
  for (uint64_t first = 0; first < kPartitions; first += shape.per_topic) {
    std::vector<std::vector<uint64_t>> partitions;
    for (uint64_t i = first; i < first + shape.per_topic; ++i) {
      const uint64_t used = shape.skew == kNewNode ? shape.nodes - 1 : shape.nodes;
      std::vector<uint64_t> replicas{1 + (i % used), 1 + ((i + 1) % used), 1 + ((i + 2) % used)};
      if (shape.skew == kOneLeader) std::ranges::sort(replicas);
      if (shape.skew == kStuckByRacks) replicas = {1, 2, 3 + (i % (shape.nodes - 2))};
      partitions.push_back(replicas);
    }
    cluster.AddTopic(std::format("t{}", first), partitions);
  }
}

// Without `plan`, it only reads the metadata as the planner does.
chronik_bench::Measured Measure(const Shape& shape, bool plan) {
  return [shape, plan](benchmark::State& state) {
    TestBalance cluster;
    Populate(cluster, shape);
    // The broker looks each partition up in a hash table.
    std::unordered_map<GroupId, PartitionState> states;
    for (GroupId group; group < cluster.image->next_group_id(); ++group) states[group] = PartitionState::kInSync;
    cluster.condition.state_of = [&states](const metadata::Partition& partition) { return states.at(partition.group); };
    while (state.KeepRunning())
      benchmark::DoNotOptimize(plan ? cluster.Plan().moves.size()
                                    : Layout(*cluster.image, cluster.condition, cluster.options).rows().size());
  };
}

}  // namespace
}  // namespace chronik::planner

void chronik_bench::AddBalance() {
  using chronik::planner::Shape;
  using chronik::planner::Skew;
  for (const Shape& shape :
       {Shape{"a fourth node joins", 4, 100, Skew::kNewNode}, Shape{"a thirtieth node joins", 30, 100, Skew::kNewNode},
        Shape{"uneven leaders, 20,000 topics", 4, 5, Skew::kOneLeader},
        Shape{"racks prevent every move", 30, 100, Skew::kStuckByRacks}}) {
    Compare(std::string("plan 100,000 partitions, ") + shape.name, Measure(shape, true),
            {{"reading them", Measure(shape, false)}});
  }
}
