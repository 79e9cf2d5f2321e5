// SPDX-License-Identifier: Apache-2.0
#include "kernel/groups/migration.h"

#include <algorithm>
#include <utility>

namespace chronik::groups {
namespace {

struct Converted {
  ConsumerMemberValue member;
  PartitionSet assigned;
};

std::optional<Converted> Convert(const ClassicGroup& group, const ClassicMember& member, const Topics& topics) {
  const Protocol* const chosen = group.protocol ? member.Find(*group.protocol) : nullptr;
  const Protocol* const spoken = chosen != nullptr || member.protocols.empty() ? chosen : &member.protocols.front();
  const auto subscription = spoken != nullptr ? ParseSubscription(spoken->metadata) : std::nullopt;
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
                      ClassicMemberMetadata{member.session_timeout, member.protocols}};
  converted.assigned = ToSet(*assigned, topics);
  return converted;
}

}  // namespace

PartitionSet ToSet(const std::vector<PartitionsOfTopic>& partitions, const Topics& topics) {
  PartitionSet set;
  for (const PartitionsOfTopic& p : partitions) {
    const std::optional<Topics::Topic> topic = topics.Find(p.topic);
    if (!topic) continue;
    for (const int32_t partition : p.partitions) set.emplace(topic->id, partition);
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
  std::vector<Record> records;
  records.emplace_back(ConsumerGroupRecord{name, ConsumerGroupValue{classic.generation, 0}});
  records.emplace_back(TargetEpochRecord{name, classic.generation});
  PartitionSet taken;  // an assignor of the members' own may give a partition to two; here it has one owner
  for (const auto& [id, member] : classic.members) {
    std::optional<Converted> converted = Convert(classic, member, topics);
    if (!converted) return std::nullopt;
    std::erase_if(converted->assigned, [&](const TopicPartition& p) { return !taken.insert(p).second; });
    const std::vector<TopicPartitions> assigned = ToTopics(converted->assigned);
    records.emplace_back(ConsumerMemberRecord{name, id, std::move(converted->member)});
    records.emplace_back(TargetMemberRecord{name, id, assigned});
    records.emplace_back(CurrentAssignmentRecord{
        name, id, CurrentAssignmentValue{classic.generation, classic.generation, MemberState::kStable, assigned, {}}});
  }
  return records;
}

ClassicGroup ToClassicGroup(const ConsumerGroup& consumer, const Topics& topics, WallTime now) {
  ClassicGroup classic;
  classic.protocol_type = "consumer";
  classic.generation = consumer.epoch;
  for (const auto& [id, value] : consumer.members) {
    const auto target = consumer.targets.find(id);
    ClassicMember member;
    member.id = id;
    member.instance = value.instance;
    member.client = {value.client_id, value.client_host};
    member.session_timeout = value.classic->session_timeout;
    member.rebalance_timeout = value.rebalance_timeout;
    member.protocols = value.classic->protocols;
    if (target != consumer.targets.end()) member.assignment = AssignmentFor(*value.classic, target->second, topics);
    classic.Add(std::move(member));
  }
  classic.leader.reset();
  classic.protocol = classic.SelectProtocol();
  classic.Enter(ClassicState::kStable, now);
  classic.ReadTopics();
  return classic;
}

}  // namespace chronik::groups
