// SPDX-License-Identifier: Apache-2.0
// The conditions that a heartbeat's response reports without failing. Clients log their details.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/joined.h"
#include "kernel/protocol/generated/streams_group_heartbeat.h"

namespace chronik::streams {

using GroupStatus = protocol::StreamsGroupHeartbeatResponse::GroupStatus;

// The numbers are Kafka's.
enum class StatusCode : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,  // from version 1 on
};

inline GroupStatus MakeStatus(StatusCode code, std::string detail) {
  return {static_cast<int8_t>(code), std::move(detail)};
}

// Lists the first few items, so that a detail stays short.
inline std::string Summary(const std::vector<std::string>& items) {
  constexpr size_t kShown = 3;
  return JoinedAtMost(items, kShown);
}

}  // namespace chronik::streams
