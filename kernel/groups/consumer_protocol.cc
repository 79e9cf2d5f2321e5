// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/consumer_protocol.h"

#include <algorithm>

#include "kernel/base/regular_expression.h"
#include "kernel/groups/assignor.h"
#include "kernel/groups/migration.h"
#include "kernel/groups/reconcile.h"

namespace chronik::groups {
namespace {

bool Joins(const ConsumerGroupHeartbeat& request) { return request.epoch == kJoiningEpoch; }

bool NamesFit(const ConsumerGroupHeartbeat& request) {
  const auto fits = [](const std::string& name) { return name.size() <= kMaxNameBytes; };
  const auto fits_if = [&](const std::optional<std::string>& name) { return !name || fits(*name); };
  return fits(request.member) && fits_if(request.instance) && fits_if(request.rack) && fits(request.client.id) &&
         fits(request.client.host) && (!request.topics || std::ranges::all_of(*request.topics, fits));
}

}  // namespace

// ---- what is refused ----

ConsumerProtocol::Refusal ConsumerProtocol::CheckRequest(const ConsumerGroupHeartbeat& request) {
  const auto invalid = [](std::string why) { return Refusal{GroupError::kInvalidRequest, std::move(why)}; };
  if (request.group.empty()) return invalid("the group id is empty");
  if (request.group.size() > kMaxGroupNameBytes)
    return {GroupError::kInvalidGroupId, "the group id is longer than 1000 bytes"};
  if (!NamesFit(request)) return invalid("a name is longer than 32767 bytes");
  if (request.epoch < kStaticLeavingEpoch) return invalid("the member epoch is invalid");
  if (request.member.empty() && !Joins(request)) return invalid("the member id is empty");
  if (request.instance && request.instance->empty()) return invalid("the instance id is empty");
  if (request.epoch == kStaticLeavingEpoch && !request.instance)
    return invalid("only static members leave for a while");
  if (request.epoch < 0) return {};
  if (request.assignor && !IsAssignor(*request.assignor))
    return {GroupError::kUnsupportedAssignor, "the assignors here are uniform and range"};
  if (request.topic_pattern && !request.topic_pattern->empty()) {
    const auto pattern = CompileExpression(*request.topic_pattern);
    if (!pattern) return {GroupError::kInvalidRegularExpression, pattern.error().message};
  }
  if (!Joins(request)) return {};
  if (!request.rebalance_timeout) return invalid("a joining member must say its rebalance timeout");
  if (!request.topics && !request.topic_pattern) return invalid("a joining member must say its topics");
  if (!request.owned || !request.owned->empty()) return invalid("a joining member owns no partitions");
  return {};
}

ConsumerProtocol::Refusal ConsumerProtocol::CheckMember(const ConsumerGroupHeartbeat& request,
                                                        const ConsumerGroup& group) const {
  if (request.instance) {
    const auto owner = group.static_members.find(*request.instance);
    const bool unknown = owner == group.static_members.end();
    if (unknown && !Joins(request)) return {GroupError::kUnknownMemberId, "no member has this instance id"};
    if (!unknown && owner->second != request.member) {
      if (!Joins(request)) return {GroupError::kFencedInstanceId, "another member has this instance id"};
      const bool has_left = group.Current(owner->second).epoch == kStaticLeavingEpoch;
      if (!has_left && !group.members.at(owner->second).classic)  // a classic one is replaced as classic groups do it
        return {GroupError::kUnreleasedInstanceId, "another member has this instance id and has not left"};
    }
  }
  if (Joins(request)) return {};
  if (!group.members.contains(request.member)) return {GroupError::kUnknownMemberId, "not a member of the group"};
  if (request.epoch < 0) return {};
  const CurrentAssignmentValue current = group.Current(request.member);
  if (request.epoch == current.epoch) return {};
  // The answer that told the new epoch may have been lost; then it has nothing that it must not have.
  const PartitionSet assigned = ToSet(current.assigned);
  const bool knows_less = request.epoch < current.epoch && request.epoch == current.previous_epoch && request.owned &&
                          std::ranges::includes(assigned, ToSet(*request.owned));
  if (knows_less) return {};
  return {GroupError::kFencedMemberEpoch, "the member's epoch is not that of the coordinator; it must join again"};
}

bool ConsumerProtocol::HasRoom(const ConsumerGroup& group, const std::string& id,
                               const ConsumerMemberValue& member) const {
  const auto replaced = group.static_members.find(member.instance.value_or(""));
  const auto old = group.members.find(replaced == group.static_members.end() ? id : replaced->second);
  const bool is_new = old == group.members.end();
  const size_t less = is_new ? 0 : BytesOf(old->first, old->second);
  if (is_new && group.members.size() >= core_.options.max_consumer_group_size) return false;
  const size_t after = group.bytes - less + BytesOf(id, member);
  return after <= core_.options.max_group_bytes && core_.MayGrow(group.bytes, after);
}

bool ConsumerProtocol::ChangesNothing(const ConsumerGroupHeartbeat& request, const ConsumerGroup& group) {
  if (request.epoch <= 0) return false;  // it joins or leaves
  const CurrentAssignmentValue current = group.Current(request.member);
  return current.state == MemberState::kStable && current.epoch == group.target_epoch &&
         ValueOf(request, group) == group.members.at(request.member);
}

void ConsumerProtocol::Refuse(uint64_t token, Refusal refusal) {
  ConsumerGroupHeartbeatReply reply;
  reply.error = refusal.error;
  reply.message = std::move(refusal.message);
  core_.Answer(token, std::move(reply));
}

// ---- heartbeat ----

void ConsumerProtocol::Beat(uint64_t token, const ConsumerGroupHeartbeat& request) {
  Refusal refusal = CheckRequest(request);
  Group* group = refusal.error == GroupError::kNone ? core_.Find(request.group) : nullptr;
  if (group != nullptr && group->classic() == nullptr && group->consumer() == nullptr) {
    Refuse(token, {GroupError::kGroupIdNotFound, "a " + std::string(group->TypeName()) + " group has this id"});
    return core_.End(group);
  }
  const bool is_consumer = group != nullptr && group->consumer() != nullptr;
  const bool is_classic = group != nullptr && !is_consumer && group->HasMembers();
  auto upgrade = is_classic && Joins(request) ? ToConsumerGroup(group->name, *group->classic(), topics_)
                                              : std::optional(std::vector<Record>());
  if (refusal.error == GroupError::kNone && !is_consumer && !Joins(request)) {
    refusal = {GroupError::kGroupIdNotFound, "there is no such consumer group"};
  } else if (is_classic && !core_.options.upgrades) {
    refusal = {GroupError::kGroupIdNotFound,
               "a classic group has this id, and groups.migration_policy forbids converting it"};
  } else if (!upgrade) {
    refusal = {GroupError::kGroupIdNotFound,
               "a classic group has this id, and its members use a protocol or assignor of their own"};
  }
  ConsumerGroup upgraded;  // as it would be; what is refused changes nothing
  if (upgrade) upgraded.ApplyAll(*upgrade);
  const ConsumerGroup& members = is_consumer ? *group->consumer() : upgraded;
  if (refusal.error == GroupError::kNone) refusal = CheckMember(request, members);
  if (refusal.error == GroupError::kNone && request.epoch >= 0 &&
      !HasRoom(members, request.member, ValueOf(request, members)))
    refusal = {GroupError::kGroupMaxSizeReached, "the group is full"};
  if (refusal.error == GroupError::kNone && !core_.takes_records && !ChangesNothing(request, members)) {
    refusal = {GroupError::kCoordinatorNotAvailable, "nothing can be written now"};
    if (request.epoch > 0) {  // it is there, and cannot say that it gave something up
      KeepAlive(*group, request.member, SessionTimeout(*group));
      if (members.deadlines.at(request.member).rebalance) ExpectRevocation(*group, request.member);
    }
  }
  if (refusal.error == GroupError::kNone && group == nullptr && !core_.HasRoomForGroup())
    refusal = {GroupError::kPolicyViolation, "this coordinator takes no more groups (broker.max_groups)"};
  if (refusal.error != GroupError::kNone) {
    Refuse(token, std::move(refusal));
    return core_.End(group);
  }
  if (group == nullptr) group = &core_.FindOrMake(request.group);
  if (!is_consumer) Upgrade(*group, *std::move(upgrade));
  if (request.epoch < 0) {
    Leave(token, request, *group);
  } else {
    Alive(token, request, *group);
  }
  core_.End(group);
}

void ConsumerProtocol::ReplaceStatic(const std::string& old_id, const std::string& new_id, Group& group) {
  const ConsumerGroup& consumer = *group.consumer();
  const ConsumerMemberValue value = consumer.members.at(old_id);
  const auto target = consumer.targets.find(old_id);
  const std::vector<TopicPartitions> wanted =
      target == consumer.targets.end() ? std::vector<TopicPartitions>() : target->second;
  core_.Emit(CurrentAssignmentRecord{group.name, old_id, std::nullopt});
  core_.Emit(TargetMemberRecord{group.name, old_id, std::nullopt});
  core_.Emit(ConsumerMemberRecord{group.name, old_id, std::nullopt});
  core_.Emit(ConsumerMemberRecord{group.name, new_id, value});
  core_.Emit(TargetMemberRecord{group.name, new_id, wanted});
}

ConsumerMemberValue ConsumerProtocol::ValueOf(const ConsumerGroupHeartbeat& request, const ConsumerGroup& group) {
  const auto replaced = group.static_members.find(request.instance.value_or(""));
  const auto known = group.members.find(replaced == group.static_members.end() ? request.member : replaced->second);
  ConsumerMemberValue value;
  // A join says everything, and a static member may have restarted with other settings.
  if (known != group.members.end() && !Joins(request)) value = known->second;
  if (known != group.members.end()) value.instance = known->second.instance;
  value.classic.reset();
  if (request.instance) value.instance = request.instance;  // null: as before
  value.client_id = request.client.id;
  value.client_host = request.client.host;
  if (request.rack) value.rack = request.rack;
  if (request.rebalance_timeout) value.rebalance_timeout = *request.rebalance_timeout;
  if (request.assignor) value.assignor = request.assignor;
  if (request.topic_pattern) value.topic_pattern = request.topic_pattern;
  if (value.topic_pattern == "") value.topic_pattern.reset();
  if (request.topics) {
    const std::set<std::string> sorted(request.topics->begin(), request.topics->end());
    value.topics.assign(sorted.begin(), sorted.end());
  }
  return value;
}

bool ConsumerProtocol::Register(const ConsumerGroupHeartbeat& request, Group& group) {
  const auto known = group.consumer()->members.find(request.member);
  const bool is_new = known == group.consumer()->members.end();
  const ConsumerMemberValue before = is_new ? ConsumerMemberValue{} : known->second;
  const ConsumerMemberValue value = ValueOf(request, *group.consumer());
  if (is_new || value != before) core_.Emit(ConsumerMemberRecord{group.name, request.member, value});
  const bool changed = is_new || value.topics != before.topics || value.topic_pattern != before.topic_pattern ||
                       value.assignor != before.assignor;
  if (changed) core_.NoteSubscription(group, request.member, is_new);
  return changed;
}

CurrentAssignmentValue ConsumerProtocol::Advance(Group& group, const std::string& member, bool subscriptions_changed,
                                                 std::optional<PartitionSet> owned) {
  const bool patterns_changed = RefreshPatterns(group);
  RefreshEpoch(group, subscriptions_changed || patterns_changed);
  AssignTargets(group);
  const ConsumerGroup& consumer = *group.consumer();
  const CurrentAssignmentValue before = consumer.Current(member);
  const auto is_free = [&](const TopicPartition& partition) {
    const auto owner = consumer.owners.find(partition);
    return owner == consumer.owners.end() || owner->second == member;
  };
  const CurrentAssignmentValue next =
      Reconcile({before, consumer.target_epoch, consumer.Target(member), std::move(owned), is_free});
  if (next != before) core_.Emit(CurrentAssignmentRecord{group.name, member, next});
  return next;
}

Duration ConsumerProtocol::SessionTimeout(const Group& group) const {
  return topics_.SessionTimeoutOf(group.name, "consumer").value_or(core_.options.consumer_session_timeout);
}

void ConsumerProtocol::KeepAlive(Group& group, const std::string& member, Duration timeout) {
  ConsumerMemberDeadlines& deadlines = group.consumer()->deadlines[member];
  deadlines.session = core_.now.mono + timeout;
  core_.WakeBy(group, *deadlines.session);
}

void ConsumerProtocol::ExpectRevocation(Group& group, const std::string& member) {
  const Duration timeout = group.consumer()->members.at(member).rebalance_timeout;
  ConsumerMemberDeadlines& deadlines = group.consumer()->deadlines[member];
  deadlines.rebalance = core_.now.mono + std::min(timeout, core_.options.max_consumer_rebalance_timeout);
  core_.WakeBy(group, *deadlines.rebalance);
}

void ConsumerProtocol::Alive(uint64_t token, const ConsumerGroupHeartbeat& given, Group& group) {
  ConsumerGroup& consumer = *group.consumer();
  ConsumerGroupHeartbeat request = given;
  if (request.member.empty()) request.member = core_.uuid();
  if (Joins(request)) {
    const auto owner = consumer.static_members.find(request.instance.value_or(""));
    if (owner != consumer.static_members.end() && owner->second != request.member)
      ReplaceStatic(std::string(owner->second), request.member, group);
    // It has nothing, so what it had is free.
    if (consumer.currents.contains(request.member))
      core_.Emit(CurrentAssignmentRecord{group.name, request.member, CurrentAssignmentValue{}});
  }
  consumer.assignment_interval = request.assignment_interval;
  const bool changed = Register(request, group);
  TakeFilter(request, consumer);
  const CurrentAssignmentValue before = consumer.Current(request.member);
  const auto owned = request.owned ? std::optional(ToSet(*request.owned)) : std::nullopt;
  const CurrentAssignmentValue next = core_.takes_records ? Advance(group, request.member, changed, owned) : before;

  KeepAlive(group, request.member, SessionTimeout(group));
  ConsumerMemberDeadlines& deadlines = consumer.deadlines[request.member];
  if (next.state != MemberState::kUnrevokedPartitions) {
    deadlines.rebalance.reset();
  } else if (next != before || !deadlines.rebalance) {
    ExpectRevocation(group, request.member);
  }

  ConsumerGroupHeartbeatReply reply;
  reply.member = request.member;
  reply.epoch = next.epoch;
  reply.heartbeat_interval = request.heartbeat_interval.value_or(
      std::chrono::duration_cast<Milliseconds>(core_.options.consumer_heartbeat_interval));
  const bool says_all = request.rebalance_timeout && (request.topics || request.topic_pattern) && request.owned;
  if (says_all || request.epoch < before.epoch || next.assigned != before.assigned) reply.assignment = next.assigned;
  core_.Answer(token, std::move(reply));
}

}  // namespace chronik::groups
