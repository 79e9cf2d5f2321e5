// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/group_call.h"

#include <numeric>

namespace chronik::api {
namespace {

constexpr size_t kNumbersBytes = 32;  // about, of each thing that has a name

template <class Things, class BytesOf>
size_t Sum(const Things& things, BytesOf bytes_of) {
  return std::accumulate(things.begin(), things.end(), size_t{0},
                         [&](size_t sum, const auto& thing) { return sum + kNumbersBytes + bytes_of(thing); });
}

size_t BytesOf(const std::vector<groups::NamedPartitions>& topics) {
  return Sum(topics, [](const auto& topic) { return topic.name.size() + topic.partitions.size() * sizeof(int32_t); });
}

}  // namespace

size_t AnswerBytes(const groups::DescribeGroupsReply& reply) {
  return Sum(reply.groups, [](const auto& group) {
    return group.id.size() + Sum(group.members, [](const auto& member) {
             return member.id.size() + member.client_id.size() + member.client_host.size() + member.metadata.size() +
                    member.assignment.size();
           });
  });
}

size_t AnswerBytes(const groups::ConsumerGroupDescribeReply& reply) {
  return Sum(reply.groups, [](const auto& group) {
    return group.id.size() + Sum(group.members, [](const auto& member) {
             return member.id.size() + member.client_id.size() + member.client_host.size() +
                    Sum(member.topics, [](const std::string& topic) { return topic.size(); }) +
                    BytesOf(member.assignment) + BytesOf(member.target);
           });
  });
}

size_t AnswerBytes(const groups::OffsetFetchReply& reply) {
  return Sum(reply.partitions,
             [](const auto& partition) { return partition.topic.size() + partition.metadata.size(); });
}

size_t AnswerBytes(const groups::DeleteGroupsReply& reply) {
  return Sum(reply.groups, [](const auto& group) { return group.id.size(); });
}

bool MayDescribeTopics(const Call& call, const groups::ConsumerGroupDescribeReply::Group& group) {
  const auto allowed = [&](const auto& topic) { return call.access.Check(kDescribeTopic, topic.name) == 0; };
  return std::ranges::all_of(group.members, [&](const auto& member) {
    return std::ranges::all_of(member.assignment, allowed) && std::ranges::all_of(member.target, allowed);
  });
}

size_t AnswerBytes(const groups::ShareOffsetsReply& reply) {
  return Sum(reply.partitions, [](const auto& partition) { return sizeof partition + partition.topic.size(); });
}

}  // namespace chronik::api
