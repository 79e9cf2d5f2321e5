// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/metadata_voters.h"

#include <algorithm>
#include <utility>

#include <tuple>
#include "kernel/planner/datacenter_rule.h"

namespace chronik::planner {
namespace {

constexpr size_t kMetadataVoters = 3;

CountByDatacenter MetadataVoterCounts(const metadata::MetadataImage& image) {
  if (!image.stretched()) return {{"", image.metadata_voters().size()}};
  const DatacenterRule rule(image);
  const CountByDatacenter& capacity = rule.capacity();
  CountByDatacenter counts;
  for (const auto& [name, brokers] : capacity) {
    if (image.replication_mode() == metadata::ReplicationMode::kSync && capacity.size() > 1) {
      const bool pairs = capacity.size() == 2 && capacity.begin()->second > 1 && capacity.rbegin()->second > 1;
      counts[name] = pairs ? 2 : 1;
    } else if (name == image.primary_datacenter()) {
      counts[name] = std::min(brokers, kMetadataVoters);
    }
  }
  return counts;
}

bool VotesOnMetadata(const metadata::MetadataImage& image, const Target& node) {
  return std::ranges::binary_search(image.metadata_voters(), node.id);
}

// Removes the best of `candidates` for a place beside `chosen`. A node that does not work replaces nobody.
Target TakeNextVoter(const metadata::MetadataImage& image, std::vector<Target>& candidates,
                     const std::vector<Target>& chosen) {
  const auto best = std::ranges::min_element(candidates, {}, [&](const Target& node) {
    const bool is_new = !VotesOnMetadata(image, node);
    const bool excluded = node.excluded != Rule::kNone;
    const bool dead = node.excluded == Rule::kDead;
    return std::tuple(is_new && excluded, dead, dead ? 0 : std::ranges::count(chosen, node.rack, &Target::rack), is_new,
                      excluded, node.room.IsAbove(model::DiskRoom::kFullPercent));
  });
  const Target next = *best;
  candidates.erase(best);
  return next;
}

}  // namespace

std::vector<NodeId> ChooseMetadataVoters(const metadata::MetadataImage& image, const ClusterCondition& condition) {
  Targets candidates = TargetsOf(image, condition);
  std::erase_if(candidates.nodes, [&image](const Target& node) {
    return node.excluded == Rule::kLeaving || node.excluded == Rule::kDatacenter || image.IsGivenUp(node.id);
  });
  CountByDatacenter left = MetadataVoterCounts(image);
  bool tie_breaker = left.size() == 1 && left.begin()->second % 2 == 0;
  std::vector<Target> chosen;
  std::vector<NodeId> voters;
  while (!candidates.nodes.empty()) {
    const Target node = TakeNextVoter(image, candidates.nodes, chosen);
    const auto places = left.find(candidates.datacenters[node.datacenter]);
    if (places == left.end() ? !std::exchange(tie_breaker, false) : places->second == 0) continue;
    if (places != left.end()) --places->second;
    chosen.push_back(node);
    voters.push_back(node.id);
  }
  std::ranges::sort(voters);
  return voters;
}

NodeId MetadataSuccessor(const metadata::MetadataImage& image, const ClusterCondition& condition, NodeId leaving) {
  if (!std::ranges::binary_search(image.metadata_voters(), leaving)) return {};
  std::vector<Target> staying;
  std::vector<Target> candidates;
  for (const Target& node : TargetsOf(image, condition).nodes) {
    if (VotesOnMetadata(image, node)) {
      if (node.id != leaving) staying.push_back(node);
    } else if (node.excluded == Rule::kNone || node.excluded == Rule::kMaintenance) {
      candidates.push_back(node);
    }
  }
  return candidates.empty() ? NodeId{} : TakeNextVoter(image, candidates, staying).id;
}

}  // namespace chronik::planner
