// SPDX-License-Identifier: Apache-2.0
// Turns what a client asked for into a metadata command, or says why not. Pure: image and settings in, command out.
#pragma once

#include <optional>

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/image.h"
#include "kernel/model/settings.h"
#include "kernel/model/topic_requests.h"
#include "kernel/planner/cluster_condition.h"

namespace chronik::planner {

// Most partitions of one topic; the same as the metadata command's own bound would allow is far too many for one node.
inline constexpr int32_t kPartitionsPerTopicMax = 20000;

// `id` becomes the topic's id. `start`: see metadata::AssignReplicas. Errors
// as CreateTopics answers them.
Result<metadata::CreateTopic> PlanTopic(const metadata::MetadataImage& image, const ClusterCondition& condition,
                                        const model::Settings& settings, const model::NewTopic& topic, TopicId id,
                                        uint64_t start);
Result<metadata::AddPartitions> PlanPartitions(const metadata::MetadataImage& image, const ClusterCondition& condition,
                                               const model::BalancerOptions& options,
                                               const model::NewPartitions& request);

}  // namespace chronik::planner
