// SPDX-License-Identifier: Apache-2.0
// ShareGroupDescribe (key 77, KIP-932): the members of share groups, and their partitions.
#include <string>
#include <vector>

#include "features/queues/node/apis.h"
#include "features/queues/node/share_call.h"
#include "kernel/api/distinct.h"
#include "kernel/api/group_call.h"
#include "kernel/protocol/generated/share_group_describe.h"

namespace chronik::api {
namespace {

using protocol::ShareGroupDescribeResponse;

ShareGroupDescribeResponse::DescribedGroup DescribeShareGroup(const Call& call,
                                                              const groups::ConsumerGroupDescribeReply::Group& group,
                                                              bool with_operations) {
  ShareGroupDescribeResponse::DescribedGroup out;
  out.group_id = group.id;
  out.error_code = MayDescribeTopics(call, group) ? ToCode(group.error)
                                                  : protocol::ToInt16(protocol::KafkaError::kTopicAuthorizationFailed);
  if (group.error == groups::GroupError::kGroupIdNotFound)
    out.error_message = "there is no share group '" + group.id + "'";
  if (out.error_code != 0) return out;
  out.group_state = group.state;
  out.group_epoch = out.assignment_epoch = group.epoch;
  out.assignor_name = group.assignor;
  if (with_operations) out.authorized_operations = call.access.Operations(ResourceType::kGroup, group.id);
  for (const auto& member : group.members) {
    out.members.push_back(
        {member.id, member.rack, member.epoch, member.client_id, member.client_host, member.topics, {}});
    for (const auto& topic : member.assignment)
      out.members.back().assignment.topic_partitions.push_back({topic.topic, topic.name, topic.partitions});
  }
  return out;
}

}  // namespace

void HandleShareGroupDescribe(CallPtr call) {
  protocol::ShareGroupDescribeRequest request;
  if (!call->Decode(&request)) return;
  ShareGroupDescribeResponse response;
  auto requests = AllowedGroups(*call, kDescribeGroup, Distinct(request.group_ids), response.groups,
                                [](const std::string& group) { return groups::ShareGroupDescribe{group}; });
  auto respond = [operations = request.include_authorized_operations, response = std::move(response)](
                     CallPtr asked, const std::vector<groups::ConsumerGroupDescribeReply>& replies) mutable {
    for (const auto& reply : replies)
      response.groups.push_back(DescribeShareGroup(*asked, reply.groups.front(), operations));
    asked->Reply(response);
  };
  AskGroups<groups::ConsumerGroupDescribeReply>(std::move(call), std::move(requests), std::move(respond));
}

}  // namespace chronik::api
