// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/migration.h"

#include <algorithm>
#include <map>
#include <utility>

namespace chronik::groups {
namespace {

struct Converted {
  ConsumerMemberValue member;
  PartitionSet assigned;
  PartitionSet reported;  // what it owned when it last joined
};

std::optional<Converted> Convert(const ClassicGroup& group, const ClassicMember& member, const Topics& topics) {
  // A consumer group expects a member's first protocol in its SyncGroup, which may be under way with the selected one.
  std::vector<Protocol> protocols = member.protocols;
  std::ranges::stable_partition(protocols, [&group](const Protocol& one) { return one.name == group.protocol; });
  const auto subscription = protocols.empty() ? std::nullopt : ParseSubscription(protocols.front().metadata);
  const auto assigned = ParseAssignment(member.assignment);
  // The coordinator's assignors could not supply the user data that such members depend on.
  if (!subscription || !assigned || HasUserData(member.assignment)) return std::nullopt;
  Converted converted;
  const std::set<std::string> sorted(subscription->topics.begin(), subscription->topics.end());
  converted.member = {member.instance,
                      subscription->rack,
                      member.client.id,
                      member.client.host,
                      {sorted.begin(), sorted.end()},
                      std::nullopt,
                      member.rebalance_timeout,
                      std::nullopt,
                      ClassicMemberMetadata{member.session_timeout, std::move(protocols)}};
  converted.assigned = ToSet(*assigned, topics);
  converted.reported = ToSet(subscription->owned, topics);
  return converted;
}

// Returns those of `wanted` that were not `taken` yet.
std::vector<TopicPartitions> Take(PartitionSet wanted, PartitionSet& taken) {
  std::erase_if(wanted, [&taken](const TopicPartition& partition) { return !taken.insert(partition).second; });
  return ToTopics(wanted);
}

// A target that another member still owns is left out: the next upgrade takes an assignment for ownership.
PartitionSet OwnedOrFree(const ConsumerGroup& group, const std::string& id) {
  const CurrentAssignmentValue current = group.Current(id);
  PartitionSet partitions = group.Target(id);
  std::erase_if(partitions, [&group](const TopicPartition& partition) { return group.owners.contains(partition); });
  partitions.merge(ToSet(current.assigned));
  partitions.merge(ToSet(current.pending_revocation));
  return partitions;
}

}  // namespace

PartitionSet ToSet(const std::vector<PartitionsOfTopic>& partitions, const Topics& topics) {
  PartitionSet set;
  for (const PartitionsOfTopic& p : partitions) {
    const std::optional<Topics::Topic> topic = topics.Find(p.topic);
    if (!topic) continue;
    for (const int32_t partition : p.partitions) {
      if (partition >= 0 && partition < topic->partitions) set.emplace(topic->id, partition);
    }
  }
  return set;
}

std::string AssignmentFor(const ClassicMemberMetadata& member, const std::vector<TopicPartitions>& partitions,
                          const Topics& topics) {
  std::vector<PartitionsOfTopic> named;
  for (const TopicPartitions& p : partitions) {
    if (const std::optional<Topics::Topic> topic = topics.Find(p.topic)) named.push_back({topic->name, p.partitions});
  }
  const auto subscription =
      member.protocols.empty() ? std::nullopt : ParseSubscription(member.protocols.front().metadata);
  return EncodeAssignment(subscription ? subscription->version : int16_t{0}, named);
}

std::optional<std::vector<Record>> ToConsumerGroup(const std::string& name, const ClassicGroup& classic,
                                                   const Topics& topics) {
  if (!classic.uses_consumer_protocol()) return std::nullopt;
  std::map<std::string, Converted> members;
  for (const auto& [id, member] : classic.members) {
    std::optional<Converted> converted = Convert(classic, member, topics);
    if (!converted) return std::nullopt;
    members.emplace(id, *std::move(converted));
  }
  std::vector<Record> records;
  const int32_t generation = classic.generation;
  records.emplace_back(ConsumerGroupRecord{name, ConsumerGroupValue{std::max(generation, kJoiningEpoch + 1), 0}});
  records.emplace_back(TargetEpochRecord{name, generation});
  PartitionSet taken;  // an assignor of the members' own may give a partition to two; here it has one owner
  std::map<std::string, std::vector<TopicPartitions>> assigned;
  for (const auto& [id, member] : members) assigned[id] = Take(member.assigned, taken);
  for (auto& [id, member] : members) {
    // In a cooperative rebalance, a moving partition is in no assignment while its old owner still reads it.
    const std::vector<TopicPartitions> revoking = Take(member.reported, taken);
    const MemberState state = revoking.empty() ? MemberState::kStable : MemberState::kUnrevokedPartitions;
    records.emplace_back(ConsumerMemberRecord{name, id, std::move(member.member)});
    records.emplace_back(TargetMemberRecord{name, id, assigned[id]});
    records.emplace_back(CurrentAssignmentRecord{
        name, id, CurrentAssignmentValue{generation, generation, state, assigned[id], revoking}});
  }
  return records;
}

ClassicGroup ToClassicGroup(const ConsumerGroup& consumer, const Topics& topics, WallTime now) {
  ClassicGroup classic;
  classic.protocol_type = "consumer";
  classic.generation = consumer.epoch;
  for (const auto& [id, value] : consumer.members) {
    ClassicMember member;
    member.id = id;
    member.instance = value.instance;
    member.client = {value.client_id, value.client_host};
    member.session_timeout = value.classic->session_timeout;
    member.rebalance_timeout = value.rebalance_timeout;
    member.protocols = value.classic->protocols;
    member.assignment = AssignmentFor(*value.classic, ToTopics(OwnedOrFree(consumer, id)), topics);
    classic.Add(std::move(member));
  }
  classic.leader.reset();
  classic.protocol = classic.SelectProtocol();
  classic.Enter(ClassicState::kStable, now);
  classic.ReadTopics();
  return classic;
}

}  // namespace chronik::groups
