// SPDX-License-Identifier: Apache-2.0
// The routing table of interactive queries: the partitions whose state each instance's `application.server` has.
#pragma once

#include <vector>

#include "features/streams/pure/requests.h"
#include "features/streams/pure/streams_group.h"

namespace chronik::streams {

// Has an entry for each member with an endpoint.
std::vector<HeartbeatResponse::EndpointToPartitions> PartitionsByEndpoint(const StreamsGroup& group,
                                                                          const Layout& layout);

}  // namespace chronik::streams
