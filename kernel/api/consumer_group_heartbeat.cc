// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupHeartbeat (key 68, KIP-848): joins, lives in and leaves a consumer group; the answer brings its
// partitions.
#include "kernel/protocol/generated/consumer_group_heartbeat.h"

#include <utility>

#include "kernel/api/group_call.h"
#include "kernel/api/table.h"
#include "kernel/metadata/dynamic_config.h"

namespace chronik::api {
namespace {

using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;

constexpr int16_t kFirstWithOwnMemberId = 1;  // KIP-1082

// The coordinator uses it on its own shard, and after the request has ended.
std::shared_ptr<const groups::TopicFilter> DescribableTopics(const Call& call, const metadata::ImagePtr& image) {
  const security::PrincipalGroups& member_of = call.access.Groups(*image);
  auto admits = [member_of, authorizer = call.services.security().authorizer, image,
                 principal = call.session.principal(), listener = call.session.listener(),
                 address = call.session.address()](const std::string& topic) {
    return authorizer->Allows(image->clients().acls, {principal, listener, address, kDescribeTopic.operation,
                                                      kDescribeTopic.type, topic, member_of.principals()});
  };
  return std::make_shared<groups::TopicFilter>(
      groups::TopicFilter{std::move(admits), static_cast<int64_t>(image->version()), member_of.Digest()});
}

groups::ConsumerGroupHeartbeat ToBeat(const Call& call, ConsumerGroupHeartbeatRequest request) {
  groups::ConsumerGroupHeartbeat beat;
  beat.group = std::move(request.group_id);
  beat.member = std::move(request.member_id);
  beat.epoch = request.member_epoch;
  beat.instance = std::move(request.instance_id);
  beat.rack = std::move(request.rack_id);
  beat.client = ClientOf(call);
  if (request.rebalance_timeout_ms != -1) beat.rebalance_timeout = groups::Milliseconds(request.rebalance_timeout_ms);
  beat.topics = std::move(request.subscribed_topic_names);
  beat.topic_pattern = std::move(request.subscribed_topic_regex);
  beat.assignor = std::move(request.server_assignor);
  const metadata::ImagePtr image = call.broker.cluster.image();
  if (const auto ms = metadata::GroupConfigInteger(*image, beat.group, metadata::kGroupHeartbeatInterval))
    beat.heartbeat_interval = groups::Milliseconds(*ms);
  beat.assignment_interval =
      std::chrono::ceil<groups::Milliseconds>(call.broker.cluster.settings().groups.consumer_assignment_interval);
  if (const auto ms = metadata::GroupConfigInteger(*image, beat.group, metadata::kGroupAssignmentInterval))
    beat.assignment_interval = groups::Milliseconds(*ms);
  if (call.access.enforced()) beat.filter = DescribableTopics(call, image);
  if (!request.topic_partitions) return beat;
  beat.owned.emplace();
  for (auto& topic : *request.topic_partitions) beat.owned->push_back({topic.topic_id, std::move(topic.partitions)});
  return beat;
}

}  // namespace

void HandleConsumerGroupHeartbeat(CallPtr call) {
  ConsumerGroupHeartbeatRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(ConsumerGroupHeartbeatResponse(), kReadGroup, request.group_id)) return;
  if (request.subscribed_topic_names) {
    for (const std::string& topic : *request.subscribed_topic_names) {
      if (!call->Authorize(ConsumerGroupHeartbeatResponse(), kDescribeTopic, topic)) return;
    }
  }
  ConsumerGroupHeartbeatResponse refusal;
  if (!call->broker.cluster.settings().groups.consumer_protocol) {
    refusal.error_code = ToCode(groups::GroupError::kUnsupportedVersion);  // clients then advise the classic protocol
  } else if (call->version() >= kFirstWithOwnMemberId && request.member_id.empty()) {
    refusal.error_code = ToCode(groups::GroupError::kInvalidRequest);
    refusal.error_message = "the member id is empty";
  }
  if (refusal.error_code != 0) return call->Reply(refusal);
  const std::string group = request.group_id;
  groups::ConsumerGroupHeartbeat beat = ToBeat(*call, std::move(request));
  AskGroup<groups::ConsumerGroupHeartbeatReply>(std::move(call), group, std::move(beat),
                                                &RespondToHeartbeat<ConsumerGroupHeartbeatResponse>);
}

}  // namespace chronik::api
