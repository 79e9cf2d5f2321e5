// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/request_check.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/groups/consumer_group.h"

namespace chronik::streams {
namespace {

using groups::GroupError;

bool IsBlank(const std::string& text) { return text.find_first_not_of(" \t\r\n") == std::string::npos; }

bool RepeatsTask(const std::optional<std::vector<HeartbeatRequest::TaskOffset>>& offsets) {
  std::set<std::pair<std::string_view, int32_t>> tasks;
  return offsets && !std::ranges::all_of(*offsets, [&tasks](const HeartbeatRequest::TaskOffset& one) {
           return tasks.emplace(one.subtopology_id, one.partition).second;
         });
}

const char* MistakeOfJoin(const HeartbeatRequest& request) {
  const auto is_empty = [](const auto& tasks) { return tasks && tasks->empty(); };
  const auto has_pattern = [](const Subtopology& one) { return !one.source_topic_regex.empty(); };
  if (request.rebalance_timeout_ms < 0) return "a joining member must send its rebalance timeout";
  if (!is_empty(request.active_tasks) || !is_empty(request.standby_tasks) || !is_empty(request.warmup_tasks))
    return "a joining member must send empty lists of tasks";
  if (!request.topology) return "a joining member must send its topology";
  if (request.topology->epoch < 0) return "the topology epoch is negative";
  if (std::ranges::any_of(request.topology->subtopologies, has_pattern))
    return "streams groups do not support source topics that are given by a pattern; use group.protocol=classic";
  return nullptr;
}

const char* MistakeOf(const HeartbeatRequest& request) {
  if (IsBlank(request.member_id)) return "the member id is empty";
  if (request.member_id.size() > groups::kMaxNameBytes) return "the member id is longer than 32767 bytes";
  if (IsBlank(request.group_id)) return "the group id is empty";
  if (request.instance_id && IsBlank(*request.instance_id)) return "the instance id is empty";
  if (request.rack_id && IsBlank(*request.rack_id)) return "the rack id is empty";
  if (RepeatsTask(request.task_offsets) || RepeatsTask(request.task_end_offsets)) return "a task has two offsets";
  if (request.member_epoch == groups::kJoiningEpoch) return MistakeOfJoin(request);
  if (request.member_epoch < groups::kStaticLeavingEpoch) return "the member epoch is below -2";
  if (request.member_epoch == groups::kStaticLeavingEpoch && !request.instance_id)
    return "only a member with an instance id can leave with epoch -2";
  const bool has_tasks = request.active_tasks.has_value();
  if (request.standby_tasks.has_value() != has_tasks || request.warmup_tasks.has_value() != has_tasks)
    return "a member must send all three lists of tasks, or none";
  return request.topology ? "only a joining member may send a topology" : nullptr;
}

}  // namespace

std::optional<Refusal> CheckRequest(const HeartbeatRequest& request) {
  if (const char* const mistake = MistakeOf(request)) return Refusal{GroupError::kInvalidRequest, mistake};
  if (request.group_id.size() > groups::kMaxGroupNameBytes)
    return Refusal{GroupError::kInvalidGroupId, "the group id is longer than 1000 bytes"};
  if (!request.topology) return std::nullopt;
  if (auto defect = FindDefect(*request.topology))
    return Refusal{GroupError::kStreamsInvalidTopology, *std::move(defect)};
  return std::nullopt;
}

}  // namespace chronik::streams
