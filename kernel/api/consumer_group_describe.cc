// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupDescribe (key 69, KIP-848): members, their partitions and the state of consumer groups.
#include "kernel/protocol/generated/consumer_group_describe.h"

#include <algorithm>
#include <utility>

#include "kernel/api/distinct.h"
#include "kernel/api/group_call.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::ConsumerGroupDescribeResponse;

constexpr int8_t kClassicMember = 0;  // KIP-1099
constexpr int8_t kConsumerMember = 1;

ConsumerGroupDescribeResponse::Assignment ToWire(const std::vector<groups::NamedPartitions>& partitions) {
  ConsumerGroupDescribeResponse::Assignment out;
  for (const auto& topic : partitions) out.topic_partitions.push_back({topic.topic, topic.name, topic.partitions});
  return out;
}

ConsumerGroupDescribeResponse::Member ToWire(const groups::ConsumerGroupDescribeReply::Member& member) {
  ConsumerGroupDescribeResponse::Member out;
  out.member_id = member.id;
  out.instance_id = member.instance;
  out.rack_id = member.rack;
  out.member_epoch = member.epoch;
  out.client_id = member.client_id;
  out.client_host = member.client_host;
  out.subscribed_topic_names = member.topics;
  out.subscribed_topic_regex = member.topic_pattern.value_or("");
  out.assignment = ToWire(member.assignment);
  out.target_assignment = ToWire(member.target);
  out.member_type = member.classic ? kClassicMember : kConsumerMember;
  return out;
}

ConsumerGroupDescribeResponse::DescribedGroup ToWire(const groups::ConsumerGroupDescribeReply::Group& group) {
  ConsumerGroupDescribeResponse::DescribedGroup out;
  out.error_code = ToCode(group.error);
  if (group.error == groups::GroupError::kGroupIdNotFound)
    out.error_message = "there is no consumer group '" + group.id + "'";
  out.group_id = group.id;
  out.group_state = group.state;
  out.group_epoch = group.epoch;
  out.assignment_epoch = group.assignment_epoch;
  out.assignor_name = group.assignor;
  for (const auto& member : group.members) out.members.push_back(ToWire(member));
  return out;
}

}  // namespace

void HandleConsumerGroupDescribe(CallPtr call) {
  protocol::ConsumerGroupDescribeRequest request;
  if (!call->Decode(&request)) return;
  if (!call->broker.cluster.settings().groups.consumer_protocol) {
    protocol::ConsumerGroupDescribeResponse refusal;
    for (const std::string& group : request.group_ids) {
      refusal.groups.emplace_back().group_id = group;
      refusal.groups.back().error_code = ToCode(groups::GroupError::kUnsupportedVersion);
    }
    return call->Reply(refusal);
  }
  ConsumerGroupDescribeResponse response;
  auto requests = AllowedGroups(*call, kDescribeGroup, Distinct(request.group_ids), response.groups,
                                [](const std::string& group) { return groups::ConsumerGroupDescribe{{group}}; });
  AskGroups<groups::ConsumerGroupDescribeReply>(
      std::move(call), std::move(requests),
      [operations = request.include_authorized_operations, response = std::move(response)](
          CallPtr asked, const std::vector<groups::ConsumerGroupDescribeReply>& replies) mutable {
        for (const auto& reply : replies) {
          const auto& group = reply.groups.front();
          auto& out = response.groups.emplace_back();
          out.group_id = group.id;
          out.error_code = protocol::ToInt16(protocol::KafkaError::kTopicAuthorizationFailed);
          if (!MayDescribeTopics(*asked, group)) continue;
          out = ToWire(group);
          if (operations && out.error_code == 0)
            out.authorized_operations = asked->access.Operations(ResourceType::kGroup, group.id);
        }
        asked->Reply(response);
      });
}

}  // namespace chronik::api
