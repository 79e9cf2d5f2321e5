// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/consumer_classic_members.h"

#include <algorithm>

#include "kernel/groups/migration.h"

namespace chronik::groups {
namespace {

// A protocol of its that all other classic members know, too: they may have to go on without the coordinator's help.
bool SharesProtocol(const JoinGroup& request, const ConsumerGroup& group) {
  return std::ranges::any_of(request.protocols, [&](const Protocol& protocol) {
    return std::ranges::all_of(group.members, [&](const auto& entry) {
      const auto& [id, member] = entry;
      const bool is_itself = id == request.member || (request.instance && request.instance == member.instance);
      const auto knows = [&](const Protocol& theirs) { return theirs.name == protocol.name; };
      return is_itself || !member.classic || std::ranges::any_of(member.classic->protocols, knows);
    });
  });
}

// A member that is giving up partitions has joined already, and stays at its old epoch until it has done so.
bool IsBehind(const ConsumerGroup& group, const std::string& id) {
  const CurrentAssignmentValue current = group.Current(id);
  return current.epoch < group.epoch && current.state != MemberState::kUnrevokedPartitions;
}

// All that it waits for has become free.
bool CanGetMore(const ConsumerGroup& group, const std::string& id) {
  if (group.Current(id).state != MemberState::kUnreleasedPartitions) return false;
  return std::ranges::all_of(group.Target(id), [&](const TopicPartition& partition) {
    const auto owner = group.owners.find(partition);
    return owner == group.owners.end() || owner->second == id;
  });
}

ConsumerMemberValue ValueOf(const JoinGroup& request, const ConsumerSubscription& subscription) {
  const std::set<std::string> sorted(subscription.topics.begin(), subscription.topics.end());
  return {request.instance,
          subscription.rack,
          request.client.id,
          request.client.host,
          {sorted.begin(), sorted.end()},
          std::nullopt,
          request.rebalance_timeout,
          std::nullopt,
          ClassicMemberMetadata{request.session_timeout, request.protocols}};
}

// KIP-394; nothing is kept of such a member until it comes again.
bool AsksForId(const JoinGroup& request) {
  return request.member.empty() && !request.instance && request.knows_member_id_required;
}

// The leader of a group that stays stable when `replaced` becomes `value`. It is another member, because a leader's
// JoinGroup starts a rebalance.
std::optional<std::string> LeaderIfStable(const ConsumerGroup& group, const std::string& replaced,
                                          const ConsumerMemberValue& value) {
  const ConsumerMemberValue& old = group.members.at(replaced);
  if (group.StateName() != "Stable" || old.topics != value.topics || old.topic_pattern) return std::nullopt;
  const auto other = std::ranges::find_if(group.members, [&](const auto& member) { return member.first != replaced; });
  return other != group.members.end() ? std::optional(other->first) : std::nullopt;
}

}  // namespace

GroupError ConsumerClassicMembers::CheckMember(const ConsumerGroup& group, const std::string& id,
                                               const std::optional<std::string>& instance, int32_t generation) {
  if (instance) {
    const auto owner = group.static_members.find(*instance);
    if (owner == group.static_members.end()) return GroupError::kUnknownMemberId;
    if (owner->second != id) return GroupError::kFencedInstanceId;
  }
  const auto member = group.members.find(id);
  if (member == group.members.end() || !member->second.classic) return GroupError::kUnknownMemberId;
  return group.Current(id).epoch == generation ? GroupError::kNone : GroupError::kIllegalGeneration;
}

void ConsumerClassicMembers::KeepAlive(Group& group, const std::string& id) {
  ConsumerMemberDeadlines& deadlines = group.consumer()->deadlines[id];
  deadlines.session = core_.now.mono + group.consumer()->members.at(id).classic->session_timeout;
  core_.WakeBy(group, *deadlines.session);
}

void ConsumerClassicMembers::ExpectWithinRebalance(Group& group, const std::string& id) {
  const Duration timeout = group.consumer()->members.at(id).rebalance_timeout;
  ConsumerMemberDeadlines& deadlines = group.consumer()->deadlines[id];
  deadlines.rebalance = core_.now.mono + std::min(timeout, core_.options.max_consumer_rebalance_timeout);
  core_.WakeBy(group, *deadlines.rebalance);
}

// ---- JoinGroup ----

GroupError ConsumerClassicMembers::CheckJoin(const JoinGroup& request, const ConsumerGroup& group) const {
  const GroupError error = ClassicProtocol::CheckRequest(request, core_.options);
  if (error != GroupError::kNone) return error;
  const bool understood =
      request.protocol_type == "consumer" && std::ranges::all_of(request.protocols, [&](const Protocol& p) {
        return AsksForId(request) || ParseSubscription(p.metadata).has_value();
      });
  const bool may_mix = core_.options.upgrades || core_.options.downgrades || group.members.contains(request.member);
  if (!understood || !may_mix || !SharesProtocol(request, group)) return GroupError::kInconsistentGroupProtocol;
  if (!request.instance || request.member.empty()) return GroupError::kNone;
  const auto owner = group.static_members.find(*request.instance);
  if (owner == group.static_members.end()) return GroupError::kUnknownMemberId;
  return owner->second == request.member ? GroupError::kNone : GroupError::kFencedInstanceId;
}

void ConsumerClassicMembers::Join(uint64_t token, const JoinGroup& request, Group& group) {
  const ConsumerGroup& consumer = *group.consumer();
  JoinGroupReply reply;
  reply.error = CheckJoin(request, consumer);
  if (reply.error == GroupError::kNone)
    reply.member = request.member.empty() ? classic_.MakeId(request) : request.member;
  const auto subscription = reply.error == GroupError::kNone
                                ? ParseSubscription(request.protocols.front().metadata).value_or(ConsumerSubscription{})
                                : ConsumerSubscription{};
  const ConsumerMemberValue value = ValueOf(request, subscription);
  if (reply.error == GroupError::kNone && !consumer_.HasRoom(consumer, reply.member, value))
    reply.error = GroupError::kGroupMaxSizeReached;
  if (reply.error == GroupError::kNone && AsksForId(request)) reply.error = GroupError::kMemberIdRequired;
  if (reply.error != GroupError::kNone) {
    core_.Answer(token, std::move(reply));
    return core_.End(&group);
  }

  const std::string id = reply.member;
  const auto owner = consumer.static_members.find(request.instance.value_or(""));
  if (owner != consumer.static_members.end() && owner->second != id) {
    const std::optional<std::string> leader = LeaderIfStable(consumer, owner->second, value);
    consumer_.ReplaceStatic(std::string(owner->second), id, group);
    core_.Emit(ConsumerMemberRecord{group.name, id, value});
    if (consumer_.MaybeDowngrade(group, leader)) {  // it took the place of the last one of the other protocol
      JoinGroup again = request;
      again.member = id;
      return classic_.Join(token, again);
    }
  }
  const auto known = consumer.members.find(id);
  const bool is_new = known == consumer.members.end();
  const bool changed = is_new || known->second.topics != value.topics;
  if (is_new || known->second != value) core_.Emit(ConsumerMemberRecord{group.name, id, value});
  if (changed) core_.NoteSubscription(group, id, is_new);
  const CurrentAssignmentValue current = consumer_.Advance(group, id, changed, ToSet(subscription.owned, topics_));
  KeepAlive(group, id);
  ExpectWithinRebalance(group, id);
  reply.generation = current.epoch;
  reply.protocol_type = "consumer";
  reply.protocol = request.protocols.front().name;
  core_.Answer(token, std::move(reply));
  core_.End(&group);
}

// ---- SyncGroup, Heartbeat ----

void ConsumerClassicMembers::Sync(uint64_t token, const SyncGroup& request, Group& group) {
  const ConsumerGroup& consumer = *group.consumer();
  SyncGroupReply reply;
  reply.error = CheckMember(consumer, request.member, request.instance, request.generation);
  if (reply.error == GroupError::kNone) {
    const ClassicMemberMetadata& member = *consumer.members.at(request.member).classic;
    const bool other_type = request.protocol_type && request.protocol_type != "consumer";
    const bool other_protocol = request.protocol && request.protocol != member.protocols.front().name;
    if (other_type || other_protocol) {
      reply.error = GroupError::kInconsistentGroupProtocol;
    } else if (IsBehind(consumer, request.member)) {
      reply.error = GroupError::kRebalanceInProgress;
    } else {
      reply.protocol_type = "consumer";
      reply.protocol = member.protocols.front().name;
      reply.assignment = AssignmentFor(member, consumer.Current(request.member).assigned, topics_);
      group.consumer()->deadlines[request.member].rebalance.reset();
      KeepAlive(group, request.member);
    }
  }
  core_.Answer(token, std::move(reply));
  core_.End(&group);
}

void ConsumerClassicMembers::Beat(uint64_t token, const Heartbeat& request, Group& group) {
  const ConsumerGroup& consumer = *group.consumer();
  HeartbeatReply reply{CheckMember(consumer, request.member, request.instance, request.generation)};
  if (reply.error == GroupError::kNone) {
    KeepAlive(group, request.member);
    if (core_.takes_records) consumer_.RefreshEpoch(group, false);  // there is no leader that would watch the topics
    const bool gives_up = consumer.Current(request.member).state == MemberState::kUnrevokedPartitions;
    if (gives_up || IsBehind(consumer, request.member) || CanGetMore(consumer, request.member)) {
      reply.error = GroupError::kRebalanceInProgress;
      if (!group.consumer()->deadlines[request.member].rebalance) ExpectWithinRebalance(group, request.member);
    }
  }
  core_.Answer(token, reply);
  core_.End(&group);
}

// ---- LeaveGroup ----

// Administrators remove members of either protocol this way.
GroupError ConsumerClassicMembers::LeaveOne(const LeaveGroup::Member& who, Group& group) {
  const ConsumerGroup& consumer = *group.consumer();
  std::string id = who.id;
  if (who.instance) {
    const auto owner = consumer.static_members.find(*who.instance);
    if (owner == consumer.static_members.end()) return GroupError::kUnknownMemberId;
    if (!id.empty() && owner->second != id) return GroupError::kFencedInstanceId;
    id = owner->second;
  }
  const auto member = consumer.members.find(id);
  if (member == consumer.members.end()) return GroupError::kUnknownMemberId;
  core_.NoteLeave(group, id, who);
  consumer_.RemoveMember(group, id);
  return GroupError::kNone;
}

void ConsumerClassicMembers::Leave(uint64_t token, const LeaveGroup& request, Group& group) {
  LeaveGroupReply reply;
  for (const LeaveGroup::Member& who : request.members)
    reply.members.push_back({who.id, who.instance, LeaveOne(who, group)});
  const bool any = std::ranges::any_of(reply.members, [](const auto& m) { return m.error == GroupError::kNone; });
  core_.Answer(token, std::move(reply));
  if (any) consumer_.AfterRemoval(group);
  core_.End(&group);
}

}  // namespace chronik::groups
