// SPDX-License-Identifier: Apache-2.0
#include "features/queues/pure/share_protocol.h"
#include "kernel/base/invariant.h"

#include <algorithm>
#include <format>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace chronik::groups {
namespace {

// Members hear of started partitions at their next heartbeat, so that comes early.
constexpr Milliseconds kIntervalWhileStarting{100};
// A member is overdue after two heartbeat intervals and this time.
constexpr Milliseconds kHeartbeatGrace{1000};
// This applies until a member's first heartbeat to a new coordinator, unless the group has its own.
constexpr Milliseconds kFirstSessionTimeout{45000};

ConsumerGroupHeartbeatReply ShareRefusal(GroupError error, std::string why) {
  ConsumerGroupHeartbeatReply reply;
  reply.error = error;
  reply.message = std::move(why);
  return reply;
}

// FNV-1a.
int64_t HashOfPartitions(const std::vector<TopicPartitions>& topics) {
  uint64_t hash = 0xCBF29CE484222325;
  const auto add = [&hash](auto value) { hash = (hash ^ static_cast<uint64_t>(value)) * 0x100000001B3; };
  for (const TopicPartitions& topic : topics) {
    std::ranges::for_each(topic.topic.bytes, add);
    std::ranges::for_each(topic.partitions, add);
  }
  return static_cast<int64_t>(hash);
}

// Adds all that an assignment depends on, so that the epoch rises when one may have changed. A sole member has every
// partition in any case.
void AddPlacements(const ShareRuntime& runtime, std::vector<TopicPartitions>& hashed) {
  if (runtime.placements.empty()) return;
  std::vector<int32_t>& values = hashed.emplace_back().partitions;
  for (const auto& [name, topic] : runtime.topics) {
    for (const ShareTopic::Partition& partition : topic.started)
      values.insert(values.end(), {static_cast<int32_t>(partition.leader.value), partition.backlog ? 1 : 0,
                                   partition.neglected ? 1 : 0});
  }
  for (const auto& [id, placement] : runtime.placements) {
    values.insert(values.end(), id.begin(), id.end());
    for (const NodeId leader : placement.leaders) values.push_back(static_cast<int32_t>(leader.value));
  }
}

ShareTopic WithLoads(const ShareRuntime& runtime, const TopicId& id, const std::vector<int32_t>& started) {
  ShareTopic topic{id, {}};
  for (const int32_t index : started) {
    const auto known = runtime.loads.find({id, index});
    const ShareLoad load = known != runtime.loads.end() ? known->second : ShareLoad();
    topic.started.push_back({index, load.leader(), load.busy(), load.backlog(), load.neglected()});
  }
  return topic;
}

ShareMemberValue Updated(ShareMemberValue member, const ShareGroupHeartbeat& request) {
  member.client_id = request.client.id;
  member.client_host = request.client.host;
  if (request.rack) member.rack = request.rack;
  if (request.topics) {
    const std::set<std::string> sorted(request.topics->begin(), request.topics->end());
    member.topics.assign(sorted.begin(), sorted.end());
  }
  return member;
}

const char* MistakeOf(const ShareGroupHeartbeat& request) {
  if (request.member.empty() || request.member.size() > kMaxNameBytes) return "the member id is empty or too long";
  if (request.group.empty()) return "the group id is empty";
  if (request.rack && request.rack->empty()) return "the rack id is empty";
  if (request.epoch < kLeavingEpoch) return "the member epoch is invalid";
  if (request.epoch == kJoiningEpoch && (!request.topics || request.topics->empty()))
    return "a joining member must name its topics";
  return nullptr;
}

}  // namespace

void ShareProtocol::Start(Group& group) {
  ShareGroup& state = *group.share();
  ShareRuntime& runtime = RuntimeOf(state);
  const Instant end = core_.now.mono + topics_.SessionTimeoutOf(group.name, kShareType).value_or(kFirstSessionTimeout);
  for (const auto& [id, member] : state.members) runtime.sessions[id] = {end, end};
  orders_.SendIn(group, Duration(0));
}

void ShareProtocol::Step(uint64_t token, const Request& request) {
  if (const auto* const beat = std::get_if<ShareGroupHeartbeat>(&request)) return Beat(token, *beat);
  if (const auto* const describe = std::get_if<ShareGroupDescribe>(&request)) return Describe(token, *describe);
  if (const auto* const list = std::get_if<ShareOffsets>(&request)) return orders_.List(token, *list);
  if (const auto* const reported = std::get_if<SharesReported>(&request)) return orders_.OnReported(*reported);
  if (const auto* const alter = std::get_if<AlterShareOffsets>(&request)) return orders_.Alter(token, *alter);
  if (const auto* const copy = std::get_if<CopyOffsets>(&request)) return orders_.Copy(token, *copy);
  const auto* const deletion = std::get_if<DeleteShareOffsets>(&request);
  CHRONIK_CHECK(deletion != nullptr) << "request " << request.index() << " does not concern share groups";
  orders_.Delete(token, *deletion);
}

void ShareProtocol::Wake(Group& group, Output& output) {
  ShareGroup& state = *group.share();
  ShareRuntime& runtime = RuntimeOf(state);
  for (const auto& [id, session] : std::map(runtime.sessions)) {
    if (session.end <= core_.now.mono) {
      core_.NoteMember(kMemberTimedOut, group, id, "sent no heartbeat within its session timeout");
      Remove(group, id);
    } else if (session.overdue && *session.overdue <= core_.now.mono) {
      runtime.sessions[id].overdue.reset();
      state.topics_version.reset();
    }
  }
  Refresh(group, false);
  if (runtime.next_orders && *runtime.next_orders <= core_.now.mono) {
    runtime.next_orders.reset();
    output.orders_due.push_back(group.name);
  }
  core_.SetWake(group, runtime.next_orders);
  for (const auto& [id, session] : runtime.sessions) core_.WakeBy(group, session.overdue.value_or(session.end));
  core_.End(&group);
}

std::optional<ShareProtocol::BeatReply> ShareProtocol::Refusal(const ShareGroupHeartbeat& request) const {
  using enum GroupError;
  if (const char* const mistake = MistakeOf(request)) return ShareRefusal(kInvalidRequest, mistake);
  const bool joins = request.epoch == kJoiningEpoch;
  Group* const group = orders_.Find(request.group);
  const GroupError of_name = orders_.CheckName(request.group);
  if (of_name == kInvalidGroupId) return ShareRefusal(of_name, "the group id is longer than 1000 bytes");
  if (of_name == kGroupIdNotFound) return ShareRefusal(of_name, "a group of another type has this id");
  if (group == nullptr && !joins) return ShareRefusal(kGroupIdNotFound, "there is no such share group");
  if (of_name != kNone) return ShareRefusal(of_name, "this coordinator takes no more groups (broker.max_groups)");

  const ShareGroup none;
  const ShareGroup* const stored = group != nullptr ? group->share() : nullptr;
  const ShareGroup& state = stored != nullptr ? *stored : none;
  const bool known = state.members.contains(request.member);
  if (!known && !joins) return ShareRefusal(kUnknownMemberId, "not a member of the group");
  const ShareMemberValue before = known ? state.members.at(request.member) : ShareMemberValue();
  if (request.epoch > 0 && request.epoch != before.epoch && request.epoch != before.previous_epoch)
    return ShareRefusal(kFencedMemberEpoch, "the member's epoch is not that of the coordinator; it must join again");

  const ShareMemberValue after = Updated(before, request);
  if (!core_.takes_records && (request.epoch <= 0 || after != before))
    return ShareRefusal(kCoordinatorNotAvailable, "nothing can be written now");
  if (!known && state.members.size() >= core_.options.max_share_group_size)
    return ShareRefusal(kGroupMaxSizeReached,
                        std::format("a share group has at most {} members", state.members.size()));
  const size_t bytes = state.bytes + BytesOf(request.member, after) - (known ? BytesOf(request.member, before) : 0);
  if (bytes > core_.options.max_group_bytes / 4 || !core_.MayGrow(state.bytes, bytes))
    return ShareRefusal(kGroupMaxSizeReached, "the group's members take too much memory (broker.memory_budget)");
  return std::nullopt;
}

void ShareProtocol::Beat(uint64_t token, const ShareGroupHeartbeat& request) {
  BeatReply reply;
  if (auto refusal = Refusal(request)) {
    reply = *std::move(refusal);
  } else if (request.epoch == kLeavingEpoch) {
    core_.NoteMember(kMemberLeft, *core_.Find(request.group), request.member, "left");
    Remove(*core_.Find(request.group), request.member);
    reply.member = request.member;
    reply.epoch = kLeavingEpoch;
  } else {
    reply = KeepAlive(request, orders_.FindOrCreate(request.group));
  }
  core_.Answer(token, std::move(reply));
  core_.End(core_.Find(request.group));
}

ShareProtocol::BeatReply ShareProtocol::KeepAlive(const ShareGroupHeartbeat& request, Group& group) {
  ShareGroup& state = *group.share();
  ShareRuntime& runtime = RuntimeOf(state);
  runtime.assignment_interval = request.assignment_interval;
  if (state.members.empty()) orders_.SendIn(group, Duration(0));
  const ShareMemberValue before =
      state.members.contains(request.member) ? state.members.at(request.member) : ShareMemberValue();
  ShareMemberValue member = Updated(before, request);
  if (member != before) core_.Emit(ShareMemberRecord{group.name, request.member, member});
  if (member.topics != before.topics) core_.NoteSubscription(group, request.member, before.epoch == 0);
  ShareRuntime::Session& session = runtime.sessions[request.member];
  if (!session.overdue) state.topics_version.reset();
  const Instant overdue =
      core_.now.mono + std::min(request.session_timeout, 2 * request.heartbeat_interval + kHeartbeatGrace);
  session.end = core_.now.mono + request.session_timeout;
  session.overdue = overdue;
  core_.WakeBy(group, overdue);
  if (before.epoch == 0 && state.members.size() > 1) orders_.SendIn(group, kShareLoadInterval);

  BeatReply reply{GroupError::kNone, "", request.member, request.epoch, request.heartbeat_interval, std::nullopt};
  if (!core_.takes_records) return reply;
  if (!Refresh(group, member.topics != before.topics))
    return ShareRefusal(GroupError::kGroupMaxSizeReached, "the group has too many partitions (broker.memory_budget)");
  const auto refused =
      std::ranges::find_if(member.topics, [&](const std::string& topic) { return runtime.refusals.contains(topic); });
  if (refused != member.topics.end())
    return ShareRefusal(GroupError::kGroupMaxSizeReached,
                        std::format("topic '{}': {}", *refused, runtime.refusals.at(*refused)));
  if (runtime.starting) reply.heartbeat_interval = kIntervalWhileStarting;
  const auto pause = std::chrono::ceil<Milliseconds>(PauseForMove(state, request.member, core_.now.mono));
  const bool pauses = pause > Milliseconds(0);
  if (pauses) reply.heartbeat_interval = std::min(reply.heartbeat_interval, pause);
  const bool has_partitions = member.assignment_hash != HashOfPartitions({});
  if (request.epoch == state.value.epoch && !request.topics && has_partitions) return reply;

  std::vector<TopicPartitions> assignment;
  if (!pauses) assignment = AssignmentOf(state, request.member);
  if (member.epoch != state.value.epoch) member.previous_epoch = std::exchange(member.epoch, state.value.epoch);
  member.assignment_hash = HashOfPartitions(assignment);
  if (member != state.members.at(request.member)) core_.Emit(ShareMemberRecord{group.name, request.member, member});
  reply.epoch = member.epoch;
  if (request.topics || request.epoch != before.epoch || member.assignment_hash != before.assignment_hash)
    reply.assignment = std::move(assignment);
  return reply;
}

// Brings ShareRuntime::topics, the placements and the epoch up to date. False: a topic could not be started.
bool ShareProtocol::Refresh(Group& group, bool members_changed) {
  ShareGroup& state = *group.share();
  ShareRuntime& runtime = RuntimeOf(state);
  if (!members_changed && (state.members.empty() || state.topics_version == topics_.Version())) return true;
  std::set<std::string> names;
  for (const auto& [id, member] : state.members) names.insert(member.topics.begin(), member.topics.end());
  runtime.topics.clear();
  bool complete = true;
  std::vector<TopicPartitions> hashed;
  for (const std::string& name : names) {
    const std::optional<Topics::Topic> topic = topics_.Find(name);
    if (!topic) continue;
    const auto started = orders_.StartTopic(group, *topic);
    complete &= started.has_value();
    if (!started) continue;
    runtime.topics[name] = WithLoads(runtime, topic->id, *started);
    // As in Kafka, the epoch rises when a partition appears, and again when it has started.
    hashed.push_back({topic->id, *started});
    hashed.back().partitions.push_back(topic->partitions);
  }
  const bool placed_late = PlaceMembers(state, core_.now.mono);
  state.topics_version = complete && !runtime.placement_due ? std::optional(topics_.Version()) : std::nullopt;
  if (state.members.size() > 1) AddPlacements(runtime, hashed);
  const int64_t hash = HashOfPartitions(hashed);
  if (members_changed || placed_late || hash != state.value.metadata_hash)
    core_.Emit(ShareGroupRecord{group.name, ShareGroupValue{state.value.epoch % INT32_MAX + 1, hash}});
  return complete;
}

// The start offsets are saved when the last member goes.
void ShareProtocol::Remove(Group& group, const std::string& member) {
  core_.Emit(ShareMemberRecord{group.name, member, std::nullopt});
  RuntimeOf(*group.share()).sessions.erase(member);
  Refresh(group, true);
  core_.Split(group);
  if (!group.HasMembers()) orders_.SendIn(group, Duration(0));
}

void ShareProtocol::Describe(uint64_t token, const ShareGroupDescribe& request) {
  Group* const group = orders_.Find(request.group);
  ConsumerGroupDescribeReply reply;
  auto& out = reply.groups.emplace_back();
  out.id = request.group;
  out.error = request.group.empty() ? GroupError::kInvalidGroupId : GroupError::kGroupIdNotFound;
  if (group != nullptr) {
    ShareGroup& state = *group->share();
    out = {GroupError::kNone, group->name, std::string(state.StateName()), state.value.epoch, state.value.epoch,
           "simple",          {}};
    for (const auto& [id, member] : state.members) {
      out.members.push_back({id,
                             std::nullopt,
                             member.rack,
                             member.epoch,
                             member.client_id,
                             member.client_host,
                             member.topics,
                             std::nullopt,
                             {},
                             {}});
      for (const auto& [topic_id, partitions] : AssignmentOf(state, id)) {
        if (const auto topic = topics_.Find(topic_id))
          out.members.back().assignment.push_back({topic_id, topic->name, partitions});
      }
    }
  }
  core_.Answer(token, std::move(reply));
  core_.End(group);
}

}  // namespace chronik::groups
