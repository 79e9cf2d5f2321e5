// SPDX-License-Identifier: Apache-2.0
// A stream thread for tests. Like the Java client, it reports its tasks only after a change or a failure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "features/streams/pure/requests.h"
#include "features/streams/pure/tasks.h"

namespace chronik::streams {

inline Subtopology Reading(std::string id, std::vector<std::string> sources, const std::string& changelog = "") {
  Subtopology part{std::move(id), std::move(sources), {}, {}, {}, {}, {}};
  if (!changelog.empty()) part.state_changelog_topics.push_back({changelog, 0, 0, {{"cleanup.policy", "compact"}}});
  return part;
}

struct TestMember {
  std::string group;
  std::string id;
  std::string process;
  Topology topology;
  std::optional<std::string> instance = {};

  int32_t epoch = 0;
  Tasks running = {};
  bool must_report = true;

  HeartbeatRequest Request() const {
    HeartbeatRequest request;
    request.group_id = group;
    request.member_id = id;
    request.member_epoch = epoch;
    request.instance_id = instance;
    if (epoch == 0) {
      request.rebalance_timeout_ms = 30'000;
      request.topology = topology;
      request.process_id = process;
    }
    if (epoch == 0 || must_report) {
      request.active_tasks = ToIds<HeartbeatRequest::TaskIds>(running.active);
      request.standby_tasks = ToIds<HeartbeatRequest::TaskIds>(running.standby);
      request.warmup_tasks.emplace();
    }
    return request;
  }

  void OnResponse(const HeartbeatResponse& response) {
    using enum groups::GroupError;
    const auto error = static_cast<groups::GroupError>(response.error_code);
    must_report = error != kNone || response.active_tasks;
    if (error == kFencedMemberEpoch || error == kUnknownMemberId) Restart();
    if (error != kNone) return;
    epoch = response.member_epoch;
    if (response.active_tasks) running = {ToTaskSet(*response.active_tasks), ToTaskSet(*response.standby_tasks)};
  }

  void Restart() {
    epoch = 0;
    running = {};
  }

  groups::OffsetCommit Commit(const std::string& topic, int32_t partition, int64_t offset) const {
    return {group, id, instance, epoch, 10, std::nullopt, {{topic, {{partition, offset, -1, ""}}}}};
  }
};

}  // namespace chronik::streams
