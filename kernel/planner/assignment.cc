// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/assignment.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "kernel/metadata/command.h"

namespace chronik::planner {
namespace {

// One broker of each rack in turn, so that leaders which follow one another sit in different racks.
std::vector<Target> AlternateRacks(std::vector<Target> brokers) {
  std::sort(brokers.begin(), brokers.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  std::map<uint32_t, size_t> seen;
  std::vector<std::pair<size_t, Target>> rounds;
  for (Target& broker : brokers) {
    const size_t round = seen[broker.rack]++;
    rounds.emplace_back(round, broker);
  }
  std::stable_sort(rounds.begin(), rounds.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<Target> out;
  out.reserve(rounds.size());
  for (auto& [round, broker] : rounds) out.push_back(broker);
  return out;
}

class Placement {
 public:
  Placement(std::vector<Target> ring, size_t replication_factor, const Constraints& constraints)
      : ring_(std::move(ring)),
        replication_factor_(replication_factor),
        constraints_(constraints),
        held_(ring_.size(), 0),
        follows_(ring_.size() * ring_.size(), 0) {}

  std::vector<NodeId> Next(uint64_t start, uint64_t partition) {
    const size_t leader = PickLeader(start, partition);
    std::vector<size_t> chosen{leader};
    ++held_[leader];
    while (chosen.size() < replication_factor_) {
      const size_t follower = PickFollower(chosen);
      chosen.push_back(follower);
      ++held_[follower];
      ++follows_[leader * ring_.size() + follower];
    }
    std::vector<NodeId> replicas;
    replicas.reserve(chosen.size());
    for (const size_t at : chosen) replicas.push_back(ring_[at].id);
    for (const size_t at : chosen) ++ring_[at].replicas;
    return replicas;
  }

 private:
  using Cost = std::tuple<Breaches, uint32_t, uint32_t>;

  size_t PickLeader(uint64_t start, uint64_t partition) const {
    std::vector<size_t> best;
    for (size_t at = 0; at < ring_.size(); ++at) {
      if (!best.empty() && Judge({}, at) < Judge({}, best.front())) best.clear();
      if (best.empty() || Judge({}, at) == Judge({}, best.front())) best.push_back(at);
    }
    return best[(start % best.size() + partition) % best.size()];
  }

  // The constraints beat few replicas, which beat having seldom followed this leader: when a broker dies, its load
  // spreads over many.
  size_t PickFollower(const std::vector<size_t>& chosen) const {
    size_t best = ring_.size();
    Cost best_cost;
    for (size_t step = 1; step < ring_.size(); ++step) {
      const size_t at = (chosen.front() + step) % ring_.size();
      if (std::find(chosen.begin(), chosen.end(), at) != chosen.end()) continue;
      const Cost cost{Judge(chosen, at), held_[at], follows_[chosen.front() * ring_.size() + at]};
      if (best == ring_.size() || cost < best_cost) {
        best = at;
        best_cost = cost;
      }
    }
    return best;
  }

  Breaches Judge(const std::vector<size_t>& chosen, size_t at) const {
    const auto mates = std::ranges::count_if(chosen, [&](size_t c) { return ring_[c].rack == ring_[at].rack; });
    return constraints_.Judge(ring_[at], static_cast<size_t>(mates));
  }

  std::vector<Target> ring_;
  size_t replication_factor_;
  Constraints constraints_;
  std::vector<uint32_t> held_;     // replicas given to each broker so far
  std::vector<uint32_t> follows_;  // [leader * brokers + follower]: partitions that have this pair
};

}  // namespace

Result<std::vector<std::vector<NodeId>>> AssignReplicas(std::vector<Target> brokers, int32_t partitions,
                                                        int32_t replication_factor, uint64_t start,
                                                        int32_t first_partition, const Constraints& constraints) {
  if (partitions <= 0 || static_cast<size_t>(partitions) > metadata::kMaxPartitionsPerCommand || first_partition < 0) {
    return Error{ErrorCode::kInvalidPartitionCount, "the number of new partitions must be 1 to " +
                                                        std::to_string(metadata::kMaxPartitionsPerCommand) + ", not " +
                                                        std::to_string(partitions)};
  }
  const size_t most = std::min(brokers.size(), metadata::kMaxReplicas);
  if (replication_factor < 1 || static_cast<size_t>(replication_factor) > most) {
    return Error{ErrorCode::kInvalidReplicationFactor, "replication factor " + std::to_string(replication_factor) +
                                                           " with " + std::to_string(brokers.size()) + " brokers"};
  }
  Placement placement(AlternateRacks(std::move(brokers)), static_cast<size_t>(replication_factor), constraints);
  std::vector<std::vector<NodeId>> out;
  out.reserve(static_cast<size_t>(partitions));
  for (uint64_t i = 0; i < static_cast<uint64_t>(partitions); ++i) {
    out.push_back(placement.Next(start, static_cast<uint64_t>(first_partition) + i));
  }
  return out;
}

}  // namespace chronik::planner
