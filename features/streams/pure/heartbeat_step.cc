// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/heartbeat_step.h"

#include <algorithm>
#include <format>
#include <tuple>
#include <utility>

#include "features/streams/pure/admission.h"
#include "features/streams/pure/assignor.h"
#include "features/streams/pure/endpoints.h"
#include "features/streams/pure/events.h"

namespace chronik::streams {
namespace {

int32_t ToMs(Duration time) { return static_cast<int32_t>(time / std::chrono::milliseconds(1)); }

TaskOffsets ToOffsets(const std::vector<HeartbeatRequest::TaskOffset>& reported) {
  TaskOffsets offsets;
  for (const auto& [subtopology, partition, offset] : reported) offsets[{subtopology, partition}] = offset;
  return offsets;
}

// A static member that restarts causes no rebalance, unless these have changed.
auto AssignorFieldsOf(const Member& member) {
  return std::tie(member.topology_epoch, member.rack, member.process, member.tags);
}

Tags AssignmentConfigsOf(const GroupSettings& settings) {
  Tags configs = {{"num.standby.replicas", std::to_string(settings.standby_replicas)}};
  for (const std::string& tag : settings.rack_tags) {
    std::string& list = configs["rack.aware.assignment.tags"];
    list += (list.empty() ? "" : ",") + tag;
  }
  return configs;
}

}  // namespace

HeartbeatStep::HeartbeatStep(groups::Core& core, const groups::Topics& topics, groups::Group& group,
                             const Heartbeat& heartbeat)
    : core_(core),
      topics_(topics),
      group_(group),
      state_(*StreamsGroup::Of(&group)),
      writer_(core, topics, group),
      heartbeat_(heartbeat),
      request_(heartbeat.request),
      settings_(heartbeat.settings),
      id_(request_.member_id),
      owned_(request_.member_epoch >= 0 ? OwnedTasks(request_) : std::nullopt) {}

HeartbeatReply HeartbeatStep::Run() {
  if (request_.shutdown_application && !state_.runtime.shutdown_requested_by)
    state_.runtime.shutdown_requested_by = id_;
  HeartbeatReply reply = request_.member_epoch < 0 ? Leave() : Stay();
  reply.response.member_id = id_;
  return reply;
}

HeartbeatReply HeartbeatStep::Leave() {
  if (request_.member_epoch == groups::kStaticLeavingEpoch) {
    core_.NoteMember(groups::kMemberLeft, group_, id_, "left, and keeps its tasks for its return");
    CurrentAssignment current = state_.CurrentOf(id_);
    current.epoch = groups::kStaticLeavingEpoch;
    current.state = MemberState::kStable;
    for (const Task& task : std::exchange(current.revoking, {}).active) current.active_since.erase(task);
    writer_.Emit(CurrentRecord{id_, std::move(current)});
    writer_.ExtendSession(id_, settings_.session_timeout);
    writer_.TimeRevocation(id_);
  } else {
    core_.NoteMember(groups::kMemberLeft, group_, id_, "left");
    writer_.RemoveMember(id_);
  }
  HeartbeatReply reply;
  reply.response.member_epoch = request_.member_epoch;
  return reply;
}

HeartbeatReply HeartbeatStep::Stay() {
  if (!state_.HasMembers()) state_.runtime.initial_delay_end = core_.now.mono + settings_.initial_rebalance_delay;
  if (SetsTopology(request_, state_)) writer_.Emit(TopologyRecord{request_.topology});
  const Layout& layout = *state_.LayoutIn(topics_);
  const bool member_changed = UpdateMember();
  UpdateSession();
  std::optional<std::string> delay;
  if (core_.takes_records) {
    UpdateEpoch(layout, member_changed);
    delay = UpdateTargets(layout);
  }
  const bool tasks_changed = UpdateCurrent();

  const CurrentAssignment& current = state_.CurrentOf(id_);
  HeartbeatReply reply{{}, layout.missing, state_.value().has_run};
  HeartbeatResponse& response = reply.response;
  response.member_epoch = current.epoch;
  response.heartbeat_interval_ms = ToMs(settings_.heartbeat_interval);
  response.task_offset_interval_ms = ToMs(settings_.task_offset_interval);
  response.acceptable_recovery_lag = settings_.acceptable_recovery_lag;
  response.status = Statuses(layout, delay);
  if (MustSendTasks(tasks_changed)) {
    response.active_tasks = ToIds<HeartbeatResponse::TaskIds>(current.assigned.active);
    response.standby_tasks = ToIds<HeartbeatResponse::TaskIds>(current.assigned.standby);
    response.warmup_tasks.emplace();
  }
  response.endpoint_information_epoch = state_.runtime.endpoint_epoch;
  if (request_.endpoint_information_epoch != state_.runtime.endpoint_epoch)
    response.partitions_by_user_endpoint = PartitionsByEndpoint(state_, layout);
  return reply;
}

bool HeartbeatStep::UpdateMember() {
  const Member member = UpdatedMember(heartbeat_, state_);
  const std::string* const holder = state_.HolderOf(request_.instance_id);
  const std::string old_id = holder != nullptr ? *holder : id_;
  const auto old = state_.members().find(old_id);
  const bool is_new = old == state_.members().end();
  const Member before = is_new ? Member() : old->second;
  if (old_id != id_) {
    Tasks target = state_.TargetOf(old_id);
    writer_.EraseMember(old_id);
    writer_.Emit(TargetRecord{id_, std::move(target)});
  }
  if (is_new || old_id != id_ || member != before) writer_.Emit(MemberRecord{id_, member});
  if (member.endpoint != before.endpoint) writer_.TouchEndpointOf(member.endpoint ? member : before);
  if (joins()) {
    core_.NoteMember(is_new ? groups::kMemberJoined : groups::kMemberRejoined, group_, id_,
                     is_new ? "joined" : "joined again");
    if (state_.CurrentOf(id_).epoch != 0) writer_.Emit(CurrentRecord{id_, CurrentAssignment()});  // it has no tasks
  }
  return is_new || (member.instance ? AssignorFieldsOf(member) != AssignorFieldsOf(before) : member != before);
}

void HeartbeatStep::UpdateSession() {
  writer_.ExtendSession(id_, settings_.session_timeout);
  Session& session = state_.runtime.sessions.at(id_);
  if (request_.task_offsets) writer_.ReplaceOffsets(session.offsets, ToOffsets(*request_.task_offsets));
  if (request_.task_end_offsets) writer_.ReplaceOffsets(session.end_offsets, ToOffsets(*request_.task_end_offsets));
}

void HeartbeatStep::UpdateEpoch(const Layout& layout, bool member_changed) {
  GroupValue value = state_.value();
  value.metadata_hash = state_.layout_hash();
  value.validated_topology_epoch = layout.ready() ? state_.topology()->epoch : kNotValidated;
  value.assignment_configs = AssignmentConfigsOf(settings_);
  value.has_run = value.has_run || layout.ready();
  if (!member_changed && value == state_.value()) return;
  const bool topics_changed = value.metadata_hash != state_.value().metadata_hash;
  if (layout.problem) {
    // Every first start lacks its internal topics for a moment. The handler reports it if it cannot create them.
    if (layout.missing.empty() || value.has_run) core_.Note(kNotReady, group_, layout.problem->status_detail);
  } else if (!member_changed) {
    core_.Note(
        groups::kRebalanced, group_,
        topics_changed ? "a topic of the topology was created or given more partitions" : "its configs have changed");
  }
  writer_.BumpEpoch(std::move(value));
}

std::optional<std::string> HeartbeatStep::UpdateTargets(const Layout& layout) {
  Runtime& runtime = state_.runtime;
  if (core_.now.mono < runtime.initial_delay_end)
    return "Assignment delayed due to the configured initial rebalance delay.";
  if (state_.target_epoch() == state_.value().epoch) return std::nullopt;
  if (runtime.assigned_at && core_.now.mono < *runtime.assigned_at + settings_.assignment_interval)
    return "Assignment delayed due to the configured assignment interval.";
  if (!ReserveMemory(layout))
    return "Assignment delayed, because the tasks take too much memory (broker.memory_budget).";
  Assign(layout);
  runtime.assigned_at = core_.now.mono;
  return std::nullopt;
}

bool HeartbeatStep::ReserveMemory(const Layout& layout) {
  const size_t standbys = std::min(static_cast<size_t>(settings_.standby_replicas), state_.members().size() - 1);
  const size_t needed = layout.AssignmentBytes(standbys);
  const size_t before = state_.Bytes();
  if (needed > core_.options.max_group_bytes || !core_.MayGrow(before, before - state_.AssignmentBytes() + needed))
    return false;
  state_.runtime.reserved_bytes = needed;
  return true;
}

// A crash between two appends leaves a mix of old and new targets under the old epoch. That is safe, because
// Reconcile gives no task to two members, and the next heartbeat assigns again.
void HeartbeatStep::Assign(const Layout& layout) {
  const std::map<std::string, Layout::Part> nothing;
  AssignorInput input{
      layout.ready() ? layout.subtopologies : nothing, {}, settings_.standby_replicas, settings_.rack_tags};
  for (const auto& [id, member] : state_.members())
    input.members.push_back({id, member, state_.TargetOf(id), state_.runtime.sessions.at(id).offsets});
  for (auto& [id, target] : AssignTasks(input)) {
    if (target == state_.TargetOf(id)) continue;
    core_.Split(group_);
    writer_.Emit(TargetRecord{id, std::move(target)});
  }
  writer_.Emit(TargetEpochRecord{state_.value().epoch});
}

bool HeartbeatStep::UpdateCurrent() {
  const CurrentAssignment& before = state_.CurrentOf(id_);
  const auto is_free = [this](const Task& task, Role role) { return state_.IsFreeFor(id_, task, role); };
  CurrentAssignment next = Reconcile({before, state_.target_epoch(), state_.TargetOf(id_), owned_, is_free});
  if (next == before) return false;
  const bool tasks_changed = next.assigned != before.assigned;
  writer_.Emit(CurrentRecord{id_, std::move(next)});
  writer_.TimeRevocation(id_);
  if (tasks_changed) writer_.TouchEndpointOf(state_.members().at(id_));
  return tasks_changed;
}

// A member that has lost a response reports its tasks again. Kafka does not repeat them within an epoch, so a task that
// was assigned in such a response would not run until the next rebalance.
bool HeartbeatStep::MustSendTasks(bool tasks_changed) {
  const CurrentAssignment& current = state_.CurrentOf(id_);
  bool& may_lack_tasks = state_.runtime.sessions.at(id_).may_lack_tasks;
  const bool new_epoch = current.epoch != request_.member_epoch;
  const bool outdated = owned_ && *owned_ != current.assigned && (new_epoch || may_lack_tasks);
  if (owned_ || tasks_changed) may_lack_tasks = !new_epoch && (tasks_changed || outdated);
  return joins() || tasks_changed || outdated;
}

std::vector<GroupStatus> HeartbeatStep::Statuses(const Layout& layout, const std::optional<std::string>& delay) const {
  using enum StatusCode;
  const Member& member = state_.members().at(id_);
  std::vector<GroupStatus> statuses;
  if (member.topology_epoch < state_.topology()->epoch)
    statuses.push_back(
        MakeStatus(kStaleTopology, std::format("The member's topology has epoch {}, but the group's has {}.",
                                               member.topology_epoch, state_.topology()->epoch)));
  if (delay) statuses.push_back(MakeStatus(kAssignmentDelayed, *delay));
  if (layout.problem) statuses.push_back(*layout.problem);
  if (const auto& requester = state_.runtime.shutdown_requested_by)
    statuses.push_back(
        MakeStatus(kShutdownApplication, "Member " + *requester + " has failed, and asks all instances to stop."));
  std::vector<std::string> missing = settings_.rack_tags;
  std::erase_if(missing, [&member](const std::string& tag) { return member.tags.contains(tag); });
  if (!missing.empty() && heartbeat_.version >= 1)
    statuses.push_back(
        MakeStatus(kMissingClientTags, "The group places standby tasks by client tags that this instance lacks: " +
                                           Summary(missing) + ". Set client.tag.NAME for each."));
  return statuses;
}

}  // namespace chronik::streams
