// SPDX-License-Identifier: Apache-2.0
// The bodies of the groups::FeatureRequest and groups::FeatureReply of streams groups.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "features/streams/pure/group_config.h"
#include "features/streams/pure/topology.h"
#include "kernel/groups/request.h"
#include "kernel/protocol/generated/streams_group_describe.h"
#include "kernel/protocol/generated/streams_group_heartbeat.h"

namespace chronik::streams {

inline constexpr std::string_view kStreamsType = "streams";

using HeartbeatRequest = protocol::StreamsGroupHeartbeatRequest;
using HeartbeatResponse = protocol::StreamsGroupHeartbeatResponse;
using DescribedGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;

struct Heartbeat {
  HeartbeatRequest request;
  int16_t version = HeartbeatRequest::kHighestVersion;
  groups::Client client = {};
  GroupSettings settings = {};
};

struct HeartbeatReply {
  HeartbeatResponse response;
  std::vector<InternalTopic> missing_topics = {};  // the handler creates them, with the member's rights
  bool were_in_use = false;                        // they were deleted while the application ran
};

// The reply is a DescribedGroup.
struct Describe {
  std::string group;
};

struct Refusal {
  groups::GroupError error = groups::GroupError::kNone;
  std::string message;
};

}  // namespace chronik::streams
