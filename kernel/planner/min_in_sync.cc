// SPDX-License-Identifier: Apache-2.0
#include "kernel/planner/min_in_sync.h"

#include <algorithm>
#include <vector>

namespace chronik::planner {

MinInSync MinInSyncOf(const metadata::MetadataImage& image, const metadata::Topic& topic,
                      const metadata::Partition& partition, const metadata::TopicSettings& settings) {
  const bool is_own = topic.configs.contains("min.insync.replicas");
  const auto cap = [&](const std::vector<NodeId>& replicas, const std::vector<NodeId>& learners) {
    const auto voters = static_cast<int32_t>(replicas.size() - learners.size());
    const auto may_count = [&](NodeId learner) { return is_own && !image.IsGivenUp(learner); };
    return voters + static_cast<int32_t>(std::ranges::count_if(learners, may_count));
  };
  const int32_t configured = settings.min_insync_replicas;
  MinInSync out{is_own ? configured : std::min(configured, static_cast<int32_t>(partition.replicas.size())),
                std::min(configured, cap(partition.replicas, partition.learners))};
  if (partition.moving()) out.enforced = std::min(out.enforced, cap(partition.previous, partition.previous_learners));
  return out;
}

}  // namespace chronik::planner
