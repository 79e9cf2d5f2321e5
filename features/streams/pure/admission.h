// SPDX-License-Identifier: Apache-2.0
// Decides whether a heartbeat is served. It runs before any change, so a refused heartbeat leaves no record.
#pragma once

#include <optional>

#include "features/streams/pure/requests.h"
#include "features/streams/pure/streams_group.h"

namespace chronik::streams {

// `group` has the heartbeat's group id, or is null.
std::optional<Refusal> Admit(const Heartbeat& heartbeat, groups::Group* group, const groups::Core& core,
                             const groups::Topics& topics);

// The first member of a group sets its topology. Kafka refuses a changed one even then, which leaves an application no
// way to change but to give up its offsets.
bool SetsTopology(const HeartbeatRequest& request, const StreamsGroup& group);
// The member as it is after the heartbeat. A field that the heartbeat omits keeps its value.
Member UpdatedMember(const Heartbeat& heartbeat, const StreamsGroup& group);
// The tasks that the member reports, if it does.
std::optional<Tasks> OwnedTasks(const HeartbeatRequest& request);

}  // namespace chronik::streams
