// SPDX-License-Identifier: Apache-2.0
// How members of consumer groups end, and how groups change between the protocols.
#include <algorithm>

#include "kernel/groups/consumer_protocol.h"
#include "kernel/groups/migration.h"

namespace chronik::groups {

void ConsumerProtocol::BumpEpoch(Group& group) {
  const ConsumerGroup& consumer = *group.consumer();
  core_.Emit(ConsumerGroupRecord{group.name, ConsumerGroupValue{consumer.epoch + 1, MetadataHash(consumer)}});
}

void ConsumerProtocol::RemoveMember(Group& group, const std::string& member) {
  const std::string id = member;  // the argument may go with it
  if (group.consumer()->currents.contains(id)) core_.Emit(CurrentAssignmentRecord{group.name, id, std::nullopt});
  if (group.consumer()->targets.contains(id)) core_.Emit(TargetMemberRecord{group.name, id, std::nullopt});
  core_.Emit(ConsumerMemberRecord{group.name, id, std::nullopt});
}

bool ConsumerProtocol::MaybeDowngrade(Group& group, const std::optional<std::string>& leader) {
  if (!core_.options.downgrades) return false;
  const auto& members = group.consumer()->members;
  const bool all_classic =
      std::ranges::all_of(members, [](const auto& entry) { return entry.second.classic.has_value(); });
  if (members.empty() || !all_classic || members.size() > core_.options.max_group_size) return false;
  ClassicGroup classic = ToClassicGroup(*group.consumer(), topics_, core_.now.wall);
  classic.leader = leader;
  core_.EmitTombstones(group);
  core_.Emit(ClassicGroupRecord{group.name, classic.ToValue()});
  group.state = std::move(classic);  // with all protocols that the members support; the record has one
  classic_.Start(group);
  return true;
}

void ConsumerProtocol::AfterRemoval(Group& group) {
  if (MaybeDowngrade(group)) return;
  RefreshPatterns(group);
  BumpEpoch(group);
}

void ConsumerProtocol::Leave(uint64_t token, const ConsumerGroupHeartbeat& request, Group& group) {
  core_.NoteMember(kMemberLeft, group, request.member,
                   request.epoch == kStaticLeavingEpoch ? "left, and keeps its partitions for its return" : "left");
  if (request.epoch == kStaticLeavingEpoch) {
    CurrentAssignmentValue current = group.consumer()->Current(request.member);
    if (current.epoch != kStaticLeavingEpoch) current.previous_epoch = current.epoch;
    current.epoch = kStaticLeavingEpoch;
    current.state = MemberState::kStable;
    current.pending_revocation.clear();
    core_.Emit(CurrentAssignmentRecord{group.name, request.member, current});
    ConsumerMemberDeadlines& deadlines = group.consumer()->deadlines[request.member];
    deadlines = {core_.now.mono + SessionTimeout(group), std::nullopt};
    core_.WakeBy(group, *deadlines.session);
  } else {
    RemoveMember(group, request.member);
    AfterRemoval(group);
  }
  ConsumerGroupHeartbeatReply reply;
  reply.member = request.member;
  reply.epoch = request.epoch;
  core_.Answer(token, std::move(reply));
}

void ConsumerProtocol::Wake(Group& group) {
  std::vector<std::string> gone;
  for (const auto& [id, deadlines] : group.consumer()->deadlines) {
    const bool silent = deadlines.session && *deadlines.session <= core_.now.mono;
    const bool slow = deadlines.rebalance && *deadlines.rebalance <= core_.now.mono;
    if (!silent && !slow) continue;
    core_.NoteMember(kMemberTimedOut, group, id,
                     silent ? "sent no heartbeat within its session timeout"
                            : "did not give up its partitions in time (max.poll.interval.ms)");
    gone.push_back(id);
  }
  for (const std::string& id : gone) RemoveMember(group, id);
  if (!gone.empty()) {
    AfterRemoval(group);
  } else if (group.consumer()->scan_goes_on && RefreshPatterns(group)) {
    BumpEpoch(group);
  }
  if (group.consumer() != nullptr) core_.SetWake(group, group.consumer()->Earliest());
  core_.End(&group);
}

void ConsumerProtocol::Upgrade(Group& group, std::vector<Record> records) {
  classic_.Abandon(group, GroupError::kRebalanceInProgress);
  if (group.classic()->generation > 0) core_.EmitTombstones(group);
  group.state = ConsumerGroup{};
  for (Record& record : records) core_.Emit(std::move(record));
  Start(group);
}

void ConsumerProtocol::Start(Group& group) {
  ConsumerGroup& consumer = *group.consumer();
  for (const auto& [id, member] : consumer.members) {
    KeepAlive(group, id, member.classic ? Duration(member.classic->session_timeout) : SessionTimeout(group));
    if (member.classic || consumer.Current(id).state != MemberState::kUnrevokedPartitions) continue;
    ExpectRevocation(group, id);
  }
}

}  // namespace chronik::groups
