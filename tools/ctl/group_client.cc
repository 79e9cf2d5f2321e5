// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/group_client.h"

#include <algorithm>
#include <format>

#include "kernel/groups/subscription.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/alter_share_group_offsets.h"
#include "kernel/protocol/generated/consumer_group_describe.h"
#include "kernel/protocol/generated/describe_groups.h"
#include "kernel/protocol/generated/describe_share_group_offsets.h"
#include "kernel/protocol/generated/find_coordinator.h"
#include "kernel/protocol/generated/list_groups.h"
#include "kernel/protocol/generated/offset_commit.h"
#include "kernel/protocol/generated/offset_fetch.h"
#include "kernel/protocol/generated/share_group_describe.h"
#include "kernel/protocol/generated/streams_group_describe.h"
#include "tools/ctl/waiting.h"

namespace chronik::ctl {
namespace {

// The last versions that name one group, and topics by name.
constexpr int16_t kOffsetFetchVersion = 7;
constexpr int16_t kOffsetCommitVersion = 8;
constexpr int16_t kFindCoordinatorVersion = 3;

std::string Subject(const std::string& group) { return "group '" + group + "'"; }

std::vector<GroupMember> ClassicMembers(const Globals& coordinator, const std::string& id) {
  std::vector<GroupMember> members;
  const auto response = Ask<protocol::DescribeGroupsResponse>(coordinator, protocol::DescribeGroupsRequest{{id}});
  for (const auto& group : response.groups) {
    CheckKafka(group.error_code, Subject(id), group.error_message);
    for (const auto& member : group.members) {
      members.push_back({member.member_id, member.client_id, member.client_host, {}});
      if (group.protocol_type != "consumer") continue;  // others, such as Connect, have their own format
      const std::string bytes(member.member_assignment.view().begin(), member.member_assignment.view().end());
      const auto assignment = groups::ParseAssignment(bytes);
      if (!assignment) continue;
      for (const auto& [topic, partitions] : *assignment) {
        for (const int32_t partition : partitions) members.back().assigned.emplace(topic, partition);
      }
    }
  }
  return members;
}

template <class Request, class Response>
std::vector<GroupMember> AssignedMembers(const Globals& coordinator, const std::string& id) {
  std::vector<GroupMember> members;
  const auto response = Ask<Response>(coordinator, Request{{id}});
  for (const auto& group : response.groups) {
    CheckKafka(group.error_code, Subject(id), group.error_message);
    for (const auto& member : group.members) {
      members.push_back({member.member_id, member.client_id, member.client_host, {}});
      for (const auto& topic : member.assignment.topic_partitions) {
        for (const int32_t partition : topic.partitions) members.back().assigned.emplace(topic.topic_name, partition);
      }
    }
  }
  return members;
}

// The topics that each subtopology reads.
std::multimap<std::string, std::string> InputsOf(const protocol::StreamsGroupDescribeResponse::DescribedGroup& group) {
  std::multimap<std::string, std::string> inputs;
  if (!group.topology || !group.topology->subtopologies) return inputs;
  for (const auto& part : *group.topology->subtopologies) {
    for (const std::string& topic : part.source_topics) inputs.emplace(part.subtopology_id, topic);
    for (const auto& topic : part.repartition_source_topics) inputs.emplace(part.subtopology_id, topic.name);
  }
  return inputs;
}

// A member has the partitions of its active tasks. A topic may have fewer partitions than its subtopology has tasks.
std::vector<GroupMember> StreamsMembers(const KafkaCluster& cluster, const Globals& coordinator,
                                        const std::string& id) {
  std::vector<GroupMember> members;
  const auto response =
      Ask<protocol::StreamsGroupDescribeResponse>(coordinator, protocol::StreamsGroupDescribeRequest{{id}});
  for (const auto& group : response.groups) {
    CheckKafka(group.error_code, Subject(id), group.error_message);
    const auto inputs = InputsOf(group);
    for (const auto& member : group.members) {
      members.push_back({member.member_id, member.client_id, member.client_host, {}});
      for (const auto& [subtopology, topic] : inputs) members.back().subscribed.insert(topic);
      for (const auto& tasks : member.assignment.active_tasks) {
        for (auto [input, end] = inputs.equal_range(tasks.subtopology_id); input != end; ++input) {
          if (!cluster.HasTopic(input->second)) continue;
          const auto existing = cluster.Partitions(input->second);
          for (const int32_t partition : tasks.partitions) {
            if (existing.contains({input->second, partition}))
              members.back().assigned.emplace(input->second, partition);
          }
        }
      }
    }
  }
  return members;
}

protocol::FindCoordinatorResponse AskForCoordinator(const Globals& globals, const std::string& id) {
  protocol::FindCoordinatorRequest request;
  request.key = id;
  return Ask<protocol::FindCoordinatorResponse>(globals, request, kFindCoordinatorVersion);
}

bool IsDenied(int16_t code) { return code == protocol::ToInt16(protocol::KafkaError::kGroupAuthorizationFailed); }

// Returns the first error code.
template <class Response, class Request>
int16_t TryToCommit(const Globals& globals, const Request& request, int16_t version) {
  const auto found = AskForCoordinator(globals, request.group_id);
  if (found.error_code != 0) return found.error_code;
  int16_t first = 0;
  auto note = [&first](int16_t code) { first = first != 0 ? first : code; };
  Ask<Response>(KafkaCluster(globals).At(found.node_id), request, version).ForEachError(note);
  return first;
}

template <class Response, class Request>
void Commit(const Globals& globals, const Request& request, int16_t version) {
  int16_t code = 0;
  WaitUntil({true, globals.timeout_s}, [&] {
    code = TryToCommit<Response>(globals, request, version);
    return !CoordinatorIsMoving(code);
  });
  const auto error = static_cast<protocol::KafkaError>(code);
  if (error == protocol::KafkaError::kUnknownMemberId || error == protocol::KafkaError::kNonEmptyGroup)
    throw Failure(kFailed, Subject(request.group_id) + " has members; stop its consumers first");
  CheckKafka(code, Subject(request.group_id));
}

std::map<TopicPartition, int64_t> StartOffsets(const Globals& coordinator, const std::string& id) {
  const protocol::DescribeShareGroupOffsetsRequest request{{{id, std::nullopt}}};
  std::map<TopicPartition, int64_t> offsets;
  for (const auto& group : Ask<protocol::DescribeShareGroupOffsetsResponse>(coordinator, request).groups) {
    if (IsDenied(group.error_code)) throw GroupDenied(kFailed, Subject(id) + ": GROUP_AUTHORIZATION_FAILED");
    CheckKafka(group.error_code, Subject(id));
    for (const auto& topic : group.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != 0)
          throw ShareOffsetsUnknown(
              kFailed, std::format("{}, {}-{}: {}", Subject(id), topic.topic_name, partition.partition_index,
                                   partition.error_message.value_or("")));
        offsets[{topic.topic_name, partition.partition_index}] = partition.start_offset;
      }
    }
  }
  return offsets;
}

}  // namespace

int32_t CoordinatorOf(const Globals& globals, const std::string& id) {
  const auto found = AskForCoordinator(globals, id);
  CheckKafka(found.error_code, Subject(id));
  return found.node_id;
}

std::vector<ListedGroup> ListGroups(const KafkaCluster& cluster) {
  std::vector<ListedGroup> groups;
  for (const int32_t broker : cluster.Brokers()) {
    const auto response = Ask<protocol::ListGroupsResponse>(cluster.At(broker), protocol::ListGroupsRequest{});
    CheckKafka(response.error_code, std::format("the groups of node {}", broker));
    for (const auto& group : response.groups)
      groups.push_back({group.group_id, group.group_type, group.group_state, broker});
  }
  std::ranges::sort(groups, {}, &ListedGroup::id);
  // A group whose coordinator changed during the listing may be listed by both brokers.
  groups.erase(std::ranges::unique(groups, {}, &ListedGroup::id).begin(), groups.end());
  return groups;
}

void ConfirmAbsence(const KafkaCluster& cluster, const std::string& id) {
  if (!cluster.HasAllCoordinators())
    throw StaleMetadata(kFailed, Subject(id) + " is not known now, because a coordinator is down");
  if (!cluster.HasTopic("__consumer_offsets")) return;
  // A group whose coordinator changes during the listing is listed by neither broker.
  const auto found = AskForCoordinator(cluster.At(cluster.Brokers().front()), id);
  if (IsDenied(found.error_code)) return;
  CheckKafka(found.error_code, Subject(id));
  if (!CommittedOffsets(cluster, {id, "", "", found.node_id}).empty())
    throw StaleMetadata(kFailed, "the coordinator of " + Subject(id) + " is changing");
}

std::optional<ListedGroup> FindGroupIfAny(const KafkaCluster& cluster, const std::string& id) {
  const std::vector<ListedGroup> groups = ListGroups(cluster);
  const auto found = std::ranges::find(groups, id, &ListedGroup::id);
  if (found != groups.end()) return *found;
  ConfirmAbsence(cluster, id);
  return std::nullopt;
}

ListedGroup FindGroup(const KafkaCluster& cluster, const std::string& id) {
  const std::optional<ListedGroup> found = FindGroupIfAny(cluster, id);
  if (!found)
    throw Failure(kNotFound, "no live broker coordinates a " + Subject(id) + " that this client may describe");
  return *found;
}

std::vector<GroupMember> MembersOf(const KafkaCluster& cluster, const ListedGroup& group) {
  const Globals at = cluster.At(group.coordinator);
  if (group.type == "consumer")
    return AssignedMembers<protocol::ConsumerGroupDescribeRequest, protocol::ConsumerGroupDescribeResponse>(at,
                                                                                                            group.id);
  if (group.type == "share")
    return AssignedMembers<protocol::ShareGroupDescribeRequest, protocol::ShareGroupDescribeResponse>(at, group.id);
  if (group.type == "streams") return StreamsMembers(cluster, at, group.id);
  return ClassicMembers(at, group.id);
}

std::map<TopicPartition, int64_t> CommittedOffsets(const KafkaCluster& cluster, const ListedGroup& group) {
  if (group.type == "share") return StartOffsets(cluster.At(group.coordinator), group.id);
  protocol::OffsetFetchRequest request;
  request.group_id = group.id;
  const auto response = Ask<protocol::OffsetFetchResponse>(cluster.At(group.coordinator), request, kOffsetFetchVersion);
  if (IsDenied(response.error_code)) throw GroupDenied(kFailed, Subject(group.id) + ": GROUP_AUTHORIZATION_FAILED");
  CheckKafka(response.error_code, Subject(group.id));
  std::map<TopicPartition, int64_t> offsets;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.committed_offset >= 0)
        offsets[{topic.name, partition.partition_index}] = partition.committed_offset;
    }
  }
  return offsets;
}

void CommitOffsets(const Globals& globals, const std::string& group, const std::map<TopicPartition, int64_t>& offsets) {
  protocol::OffsetCommitRequest request;
  request.group_id = group;
  for (const auto& [partition, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name != partition.first)
      request.topics.emplace_back().name = partition.first;
    request.topics.back().partitions.push_back({partition.second, offset, -1, ""});
  }
  Commit<protocol::OffsetCommitResponse>(globals, request, kOffsetCommitVersion);
}

void AlterStartOffsets(const Globals& globals, const std::string& group,
                       const std::map<TopicPartition, int64_t>& offsets) {
  protocol::AlterShareGroupOffsetsRequest request{group, {}};
  for (const auto& [partition, offset] : offsets)
    request.topics.push_back({partition.first, {{partition.second, offset}}});
  Commit<protocol::AlterShareGroupOffsetsResponse>(globals, request, 0);
}

}  // namespace chronik::ctl
