// SPDX-License-Identifier: Apache-2.0
// The consumer group protocol (KIP-848): one request, the heartbeat, joins, leaves, changes subscriptions and moves
// partitions. A step of a heartbeat:
//   1. the member: new, known, or a static one that comes back          consumer_protocol.cc
//   2. what it is subscribed to; patterns; does the group's epoch grow?  consumer_subscriptions.cc
//   3. the target assignment of the group's epoch                       consumer_subscriptions.cc
//   4. the member's own way to it                                       reconcile.h
// Members of the classic protocol in such a group: consumer_classic_members.h; how a group changes its kind:
// migration.h.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/groups/classic_protocol.h"
#include "kernel/groups/core.h"

namespace chronik::groups {

class ConsumerProtocol {
 public:
  ConsumerProtocol(Core& core, const Topics& topics, ClassicProtocol& classic)
      : core_(core), topics_(topics), classic_(classic) {}

  void Beat(uint64_t token, const ConsumerGroupHeartbeat& request);
  void Start(Group& group);
  void Wake(Group& group);
  ConsumerGroupDescribeReply::Group Describe(const std::string& name);

  // ---- what members of both protocols share ----
  // Is there room for what this member is, or is to be?
  bool HasRoom(const ConsumerGroup& group, const std::string& id, const ConsumerMemberValue& member) const;
  void ReplaceStatic(const std::string& old_id, const std::string& new_id, Group& group);
  // Subscriptions or their topics have changed: another epoch.
  void RefreshEpoch(Group& group, bool subscriptions_changed);
  // Topics, epoch and targets are brought up to date, then the member's own assignment. `owned`: see reconcile.h.
  CurrentAssignmentValue Advance(Group& group, const std::string& member, bool subscriptions_changed,
                                 std::optional<PartitionSet> owned);
  void RemoveMember(Group& group, const std::string& member);
  // The others share what it had: as a classic group if nobody speaks the consumer protocol any more.
  void AfterRemoval(Group& group);
  // True if it has become a classic group. That rebalances, unless it is given a `leader`.
  bool MaybeDowngrade(Group& group, const std::optional<std::string>& leader = std::nullopt);

 private:
  struct Refusal {
    GroupError error = GroupError::kNone;
    std::string message;
  };
  static Refusal CheckRequest(const ConsumerGroupHeartbeat& request);
  Refusal CheckMember(const ConsumerGroupHeartbeat& request, const ConsumerGroup& group) const;
  // What the member is once it has said this.
  static ConsumerMemberValue ValueOf(const ConsumerGroupHeartbeat& request, const ConsumerGroup& group);
  // A classic group becomes a consumer group, with these records.
  void Upgrade(Group& group, std::vector<Record> records);
  // Of a member that CheckMember took, as long as its topics are what they were.
  static bool ChangesNothing(const ConsumerGroupHeartbeat& request, const ConsumerGroup& group);
  void Refuse(uint64_t token, Refusal refusal);
  Duration SessionTimeout(const Group& group) const;
  void KeepAlive(Group& group, const std::string& member, Duration timeout);
  void ExpectRevocation(Group& group, const std::string& member);
  void Alive(uint64_t token, const ConsumerGroupHeartbeat& request, Group& group);
  void Leave(uint64_t token, const ConsumerGroupHeartbeat& request, Group& group);
  // True if what the member wants is not what it was.
  bool Register(const ConsumerGroupHeartbeat& request, Group& group);
  void BumpEpoch(Group& group);

  static void TakeFilter(const ConsumerGroupHeartbeat& request, ConsumerGroup& consumer);
  // True if a pattern stands for other topics than before.
  bool RefreshPatterns(Group& group);
  std::set<std::string> DropUnusedPatterns(Group& group);  // returns the others
  bool EndScan(Group& group);
  int64_t MetadataHash(const ConsumerGroup& group) const;
  void AssignTargets(Group& group);
  std::string PreferredAssignor(const ConsumerGroup& group) const;
  std::vector<NamedPartitions> Named(const std::vector<TopicPartitions>& topics) const;

  Core& core_;
  const Topics& topics_;
  ClassicProtocol& classic_;
};

}  // namespace chronik::groups
