// SPDX-License-Identifier: Apache-2.0
// Turns a change of a topic's configs that a client asks for into a metadata command, or says why not. Pure.
#pragma once

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/image.h"
#include "kernel/model/topic_requests.h"

namespace chronik::planner {

// kUnknownTopic; kInvalidArgument: a config named twice, or without a value where it needs one; kInvalidConfig: what
// would come of it cannot be.
Result<metadata::SetTopicConfigs> PlanConfigs(const metadata::MetadataImage& image,
                                              const model::TopicConfigChange& change);

}  // namespace chronik::planner
