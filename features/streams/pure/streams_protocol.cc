// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/streams_protocol.h"

#include <algorithm>
#include <any>
#include <format>
#include <memory>
#include <utility>
#include <vector>

#include "features/streams/pure/admission.h"
#include "features/streams/pure/describe.h"
#include "features/streams/pure/events.h"
#include "features/streams/pure/heartbeat_step.h"

namespace chronik::streams {

using groups::Group;
using groups::GroupError;

groups::MakeGroupType StreamsProtocol::Maker(Duration first_session_timeout) {
  return [first_session_timeout](groups::Core& core, const groups::Topics& topics) {
    return std::make_unique<StreamsProtocol>(core, topics, first_session_timeout);
  };
}

Status StreamsProtocol::Replay(ByteView key, std::optional<ByteView> value) {
  const auto decoded = DecodeRecord(key, value);
  if (!decoded.ok()) return decoded.error();
  if (!*decoded) return {};
  const auto& [name, record] = **decoded;
  Group& group = core_.FindOrMake(name);
  if (value && StreamsGroup::Of(&group) == nullptr) group.state = std::make_unique<StreamsGroup>(name);
  if (StreamsGroup* const state = StreamsGroup::Of(&group)) {
    state->Apply(record);
    if (!value && std::holds_alternative<GroupRecord>(record)) core_.DropState(group);
  }
  core_.Forget(name);
  return {};
}

void StreamsProtocol::Start(Group& group) {
  StreamsGroup& state = *StreamsGroup::Of(&group);
  GroupWriter writer(core_, topics_, group);
  for (const auto& [id, member] : state.members()) {
    writer.ExtendSession(id, topics_.SessionTimeoutOf(group.name, kStreamsType).value_or(first_session_timeout_));
    writer.TimeRevocation(id);
  }
  state.runtime.reserved_bytes = state.AssignmentBytes();
  // Members know an endpoint epoch of the previous coordinator, which this one must not use for another table.
  state.runtime.endpoint_epoch = static_cast<int32_t>(core_.now.wall.time_since_epoch().count() % INT32_MAX);
}

void StreamsProtocol::Step(uint64_t token, const groups::Request& request) {
  const std::any& body = std::get<groups::FeatureRequest>(request).body;
  if (const auto* const heartbeat = std::any_cast<Heartbeat>(&body)) return Serve(token, *heartbeat);
  Serve(token, std::any_cast<const Describe&>(body));
}

void StreamsProtocol::Serve(uint64_t token, const Heartbeat& heartbeat) {
  Group* group = core_.Find(heartbeat.request.group_id);
  HeartbeatReply reply;
  if (std::optional<Refusal> refusal = Admit(heartbeat, group, core_, topics_)) {
    reply = Refuse(heartbeat, group, *std::move(refusal));
  } else {
    group = &FindOrConvert(heartbeat.request.group_id);
    reply = HeartbeatStep(core_, topics_, *group, heartbeat).Run();
  }
  core_.Answer(token, groups::FeatureReply{.body = std::move(reply)});
  core_.End(group);
}

HeartbeatReply StreamsProtocol::Refuse(const Heartbeat& heartbeat, Group* group, Refusal refusal) {
  // A member is not at fault for a full disk, so its deadlines begin again.
  if (refusal.error == GroupError::kCoordinatorNotAvailable && heartbeat.request.member_epoch > 0) {
    GroupWriter writer(core_, topics_, *group);
    writer.ExtendSession(heartbeat.request.member_id, heartbeat.settings.session_timeout);
    writer.TimeRevocation(heartbeat.request.member_id);
  }
  const bool is_fatal =
      refusal.error == GroupError::kInvalidRequest || refusal.error == GroupError::kStreamsInvalidTopology;
  if (is_fatal && StreamsGroup::Of(group) != nullptr)
    core_.Note(kMemberRefused, *group,
               std::format("a client at {} was refused: {}", heartbeat.client.host, refusal.message));
  HeartbeatReply reply;
  reply.response.error_code = static_cast<int16_t>(refusal.error);
  reply.response.error_message = std::move(refusal.message);
  return reply;
}

// The offsets of a classic group stay, so an application that changes its protocol goes on where it was.
Group& StreamsProtocol::FindOrConvert(const std::string& name) {
  Group& group = core_.FindOrMake(name);
  if (group.classic() == nullptr) return group;
  if (group.classic()->generation > 0) core_.EmitTombstones(group);
  core_.DropState(group);
  group.state = std::make_unique<StreamsGroup>(name);
  return group;
}

void StreamsProtocol::Serve(uint64_t token, const Describe& request) {
  Group* const group = core_.Find(request.group);
  StreamsGroup* const state = StreamsGroup::Of(group);
  DescribedGroup described;
  if (state != nullptr) {
    described = DescribeGroup(*state, topics_);
  } else if (request.group.empty()) {
    described.error_code = static_cast<int16_t>(GroupError::kInvalidGroupId);
  } else {
    described.error_code = static_cast<int16_t>(GroupError::kGroupIdNotFound);
    described.error_message = "there is no streams group '" + request.group + "'";
  }
  core_.Answer(token,
               groups::FeatureReply{.body = std::move(described), .bytes = state != nullptr ? state->Bytes() : 0});
  core_.End(group);
}

void StreamsProtocol::Wake(Group& group, groups::Output& /*output*/) {
  StreamsGroup& state = *StreamsGroup::Of(&group);
  std::vector<std::string> expired;
  for (const auto& [id, session] : state.runtime.sessions) {
    const Instant deadline = std::min(session.end, session.revocation_end.value_or(session.end));
    if (deadline > core_.now.mono) {
      core_.WakeBy(group, deadline);
      continue;
    }
    core_.NoteMember(groups::kMemberTimedOut, group, id,
                     deadline == session.end ? "sent no heartbeat within its session timeout"
                                             : "did not give up its tasks in time (max.poll.interval.ms)");
    expired.push_back(id);
  }
  for (const std::string& id : expired) GroupWriter(core_, topics_, group).RemoveMember(id);
  core_.End(&group);
}

void StreamsProtocol::RestartMembers(Group& group) {
  const StreamsGroup& state = *StreamsGroup::Of(&group);
  while (state.HasMembers())
    GroupWriter(core_, topics_, group).RemoveMember(std::string(state.members().begin()->first));
}

}  // namespace chronik::streams
