// SPDX-License-Identifier: Apache-2.0
// A streams group as StreamsGroupDescribe shows it.
#pragma once

#include "features/streams/pure/requests.h"
#include "features/streams/pure/streams_group.h"

namespace chronik::streams {

// Leaves the group's id to the caller.
DescribedGroup DescribeGroup(StreamsGroup& group, const groups::Topics& topics);

}  // namespace chronik::streams
