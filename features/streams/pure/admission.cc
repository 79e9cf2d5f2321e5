// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/admission.h"

#include <format>
#include <string>
#include <utility>

#include "features/streams/pure/request_check.h"

namespace chronik::streams {
namespace {

using enum groups::GroupError;
using std::to_string;

bool Joins(const HeartbeatRequest& request) { return request.member_epoch == groups::kJoiningEpoch; }

// The member whose place the sender has or takes. Its id differs if a static member returns.
const std::string& PredecessorOf(const HeartbeatRequest& request, const StreamsGroup& group) {
  const std::string* const holder = group.HolderOf(request.instance_id);
  return holder != nullptr ? *holder : request.member_id;
}

// A join creates the group, or converts a classic group without members.
std::optional<Refusal> CheckGroup(const HeartbeatRequest& request, groups::Group* group, const groups::Core& core) {
  const std::string name = "'" + request.group_id + "'";
  if (StreamsGroup::Of(group) != nullptr) return std::nullopt;
  if (group != nullptr && group->classic() == nullptr)
    return Refusal{kGroupIdNotFound, std::format("{} is a {} group, not a streams group", name, group->TypeName())};
  if (!Joins(request)) return Refusal{kGroupIdNotFound, "there is no streams group " + name};
  if (group != nullptr && group->HasMembers())
    return Refusal{kGroupIdNotFound,
                   name + " is a classic group with members; stop them before changing group.protocol"};
  if (group == nullptr && !core.HasRoomForGroup())
    return Refusal{kPolicyViolation, "this coordinator takes no more groups (broker.max_groups)"};
  return std::nullopt;
}

std::optional<Refusal> CheckInstance(const HeartbeatRequest& request, const StreamsGroup& group) {
  const std::string* const holder = group.HolderOf(request.instance_id);
  if (!request.instance_id || (holder != nullptr ? *holder == request.member_id : Joins(request))) return std::nullopt;
  const std::string instance = "instance id '" + *request.instance_id + "'";
  if (holder == nullptr) return Refusal{kUnknownMemberId, "no member has the " + instance};
  if (!Joins(request))
    return Refusal{kFencedInstanceId, std::format("member '{}' has taken over the {}", *holder, instance)};
  if (group.CurrentOf(*holder).epoch == groups::kStaticLeavingEpoch) return std::nullopt;
  return Refusal{kUnreleasedInstanceId, std::format("member '{}' has the {} and has not left", *holder, instance)};
}

std::optional<Refusal> CheckEpoch(const HeartbeatRequest& request, const StreamsGroup& group) {
  if (Joins(request)) return std::nullopt;
  if (!group.members().contains(request.member_id))
    return Refusal{kUnknownMemberId,
                   std::format("Member {} is not a member of group {}.", request.member_id, request.group_id)};
  const CurrentAssignment& current = group.CurrentOf(request.member_id);
  if (request.member_epoch < 0 || request.member_epoch == current.epoch) return std::nullopt;
  // The response with the new epoch may have been lost. That is harmless if the member has no task of another.
  if (request.member_epoch < current.epoch && request.member_epoch == current.previous_epoch) {
    const std::optional<Tasks> owned = OwnedTasks(request);
    if (owned && current.assigned.Includes(*owned)) return std::nullopt;
  }
  return Refusal{
      kFencedMemberEpoch,
      std::format("the member has epoch {}, but the coordinator {}; it must give up its tasks and join again",
                  to_string(request.member_epoch), to_string(current.epoch))};
}

std::optional<Refusal> CheckTopology(const HeartbeatRequest& request, const StreamsGroup& group,
                                     const groups::Core& core) {
  if (!request.topology) return std::nullopt;
  const Topology& topology = *request.topology;
  if (!SetsTopology(request, group)) {
    if (AreEquivalent(topology, *group.topology()) || topology.epoch < group.topology()->epoch) return std::nullopt;
    return Refusal{kInvalidRequest,
                   "the topology differs from that of the group's members; stop them before changing it"};
  }
  const size_t limit = core.options.max_group_bytes / 4;
  if (BytesOf(topology) <= limit) return std::nullopt;
  return Refusal{kStreamsInvalidTopology, std::format("the topology takes {} bytes; the limit is {}",
                                                      to_string(BytesOf(topology)), to_string(limit))};
}

std::optional<Refusal> CheckTasks(const std::optional<std::vector<HeartbeatRequest::TaskIds>>& owned,
                                  const Layout& layout) {
  if (!owned || !layout.ready()) return std::nullopt;
  for (const auto& [id, partitions] : *owned) {
    const auto part = layout.subtopologies.find(id);
    if (part == layout.subtopologies.end())
      return Refusal{kInvalidRequest, "the topology has no subtopology '" + id + "'"};
    for (const int32_t partition : partitions) {
      if (partition < 0 || partition >= part->second.tasks)
        return Refusal{kInvalidRequest, std::format("subtopology '{}' has no task {}", id, to_string(partition))};
    }
  }
  return std::nullopt;
}

std::optional<Refusal> CheckLayout(const HeartbeatRequest& request, const Result<Layout>& layout,
                                   const groups::Core& core) {
  if (!layout.ok()) return Refusal{kStreamsInvalidTopology, layout.error().message};
  if (const size_t bytes = layout->AssignmentBytes(0); bytes > core.options.max_group_bytes)
    return Refusal{kStreamsInvalidTopology,
                   std::format("the topology has too many tasks: they take {} bytes, and the limit is {}",
                               to_string(bytes), to_string(core.options.max_group_bytes))};
  for (const auto* const owned : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (auto refusal = CheckTasks(*owned, *layout)) return refusal;
  }
  return std::nullopt;
}

std::optional<Refusal> CheckRoom(const Heartbeat& heartbeat, const StreamsGroup& group, const groups::Core& core) {
  const HeartbeatRequest& request = heartbeat.request;
  const auto old = group.members().find(PredecessorOf(request, group));
  const bool is_new = old == group.members().end();
  if (is_new && std::cmp_greater_equal(group.members().size(), heartbeat.settings.max_group_size))
    return Refusal{kGroupMaxSizeReached,
                   "the group has " + to_string(group.members().size()) + " members (streams.max_group_size)"};
  const size_t removed = is_new ? 0 : BytesOf(old->first, old->second);
  const size_t added = BytesOf(request.member_id, UpdatedMember(heartbeat, group)) +
                       (SetsTopology(request, group) ? BytesOf(*request.topology) : 0);
  const size_t after = group.Bytes() - removed + added;
  const bool fits =
      after - group.AssignmentBytes() <= core.options.max_group_bytes && core.MayGrow(group.Bytes(), after);
  if (added <= removed || fits) return std::nullopt;
  return Refusal{kGroupMaxSizeReached, "the group's members take too much memory (broker.memory_budget)"};
}

// Changes of topics and configs do not count: they wait until the disk has room.
bool NeedsRecords(const Heartbeat& heartbeat, const StreamsGroup& group) {
  const std::string& id = heartbeat.request.member_id;
  return heartbeat.request.member_epoch <= 0 || group.CurrentOf(id).state != MemberState::kStable ||
         group.CurrentOf(id).epoch != group.target_epoch() || UpdatedMember(heartbeat, group) != group.members().at(id);
}

std::optional<Refusal> CheckStay(const Heartbeat& heartbeat, StreamsGroup& group, const groups::Core& core,
                                 const groups::Topics& topics) {
  const HeartbeatRequest& request = heartbeat.request;
  if (!request.topology && !group.topology())
    return Refusal{kUnknownMemberId, "the group has no topology; the member must join again"};
  if (auto refusal = CheckTopology(request, group, core)) return refusal;
  auto refusal = SetsTopology(request, group) ? CheckLayout(request, LayOut(*request.topology, topics), core)
                                              : CheckLayout(request, group.LayoutIn(topics), core);
  return refusal ? refusal : CheckRoom(heartbeat, group, core);
}

}  // namespace

std::optional<Refusal> Admit(const Heartbeat& heartbeat, groups::Group* group, const groups::Core& core,
                             const groups::Topics& topics) {
  const HeartbeatRequest& request = heartbeat.request;
  if (auto refusal = CheckRequest(request)) return refusal;
  if (auto refusal = CheckGroup(request, group, core)) return refusal;
  StreamsGroup none(request.group_id);
  StreamsGroup& state = StreamsGroup::Of(group) != nullptr ? *StreamsGroup::Of(group) : none;
  if (auto refusal = CheckInstance(request, state)) return refusal;
  if (auto refusal = CheckEpoch(request, state)) return refusal;
  if (auto refusal = request.member_epoch >= 0 ? CheckStay(heartbeat, state, core, topics) : std::nullopt)
    return refusal;
  if (!core.takes_records && NeedsRecords(heartbeat, state))
    return Refusal{kCoordinatorNotAvailable, "nothing can be written now"};
  return std::nullopt;
}

bool SetsTopology(const HeartbeatRequest& request, const StreamsGroup& group) {
  if (!request.topology) return false;
  return !group.topology() || (!group.HasMembers() && !AreEquivalent(*request.topology, *group.topology()));
}

Member UpdatedMember(const Heartbeat& heartbeat, const StreamsGroup& group) {
  const HeartbeatRequest& request = heartbeat.request;
  const auto old = group.members().find(PredecessorOf(request, group));
  Member member = old != group.members().end() ? old->second : Member();
  // A join says everything, and a static member may have restarted with other settings.
  if (Joins(request)) member = {.instance = member.instance};
  member.client_id = heartbeat.client.id;
  member.client_host = heartbeat.client.host;
  if (request.instance_id) member.instance = request.instance_id;
  if (request.rack_id) member.rack = request.rack_id;
  if (request.rebalance_timeout_ms >= 0) member.rebalance_timeout = groups::Milliseconds(request.rebalance_timeout_ms);
  if (request.topology) member.topology_epoch = request.topology->epoch;
  if (request.process_id) member.process = *request.process_id;
  if (request.user_endpoint) member.endpoint = request.user_endpoint;
  if (request.client_tags) {
    member.tags.clear();
    for (const auto& [key, value] : *request.client_tags) member.tags[key] = value;
  }
  return member;
}

std::optional<Tasks> OwnedTasks(const HeartbeatRequest& request) {
  if (!request.active_tasks || !request.standby_tasks) return std::nullopt;
  return Tasks{ToTaskSet(*request.active_tasks), ToTaskSet(*request.standby_tasks)};
}

}  // namespace chronik::streams
