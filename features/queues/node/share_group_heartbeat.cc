// SPDX-License-Identifier: Apache-2.0
// ShareGroupHeartbeat (key 76, KIP-932): joins, stays in or leaves a share group, and returns the assignment.
#include <algorithm>
#include <string>

#include "features/queues/node/apis.h"
#include "features/queues/node/share_call.h"
#include "features/queues/pure/share_config.h"
#include "kernel/api/group_call.h"
#include "kernel/protocol/generated/share_group_heartbeat.h"

namespace chronik::api {

void HandleShareGroupHeartbeat(CallPtr call) {
  using Response = protocol::ShareGroupHeartbeatResponse;
  protocol::ShareGroupHeartbeatRequest request;
  if (!call->Decode(&request) || !AdmitShareRequest<Response>(*call, kReadGroup, request.group_id)) return;
  const auto allowed = [&](const std::string& topic) { return call->Authorize(Response(), kDescribeTopic, topic); };
  if (request.subscribed_topic_names && !std::ranges::all_of(*request.subscribed_topic_names, allowed)) return;

  const broker::ClusterView& cluster = call->broker.cluster;
  const metadata::ShareSettings settings =
      metadata::ShareSettingsOf(*cluster.image(), cluster.settings().static_configs, request.group_id);
  groups::ShareGroupHeartbeat beat{.group = request.group_id,
                                   .member = std::move(request.member_id),
                                   .epoch = request.member_epoch,
                                   .topics = std::move(request.subscribed_topic_names),
                                   .rack = std::move(request.rack_id),
                                   .client = ClientOf(*call),
                                   .session_timeout = settings.session_timeout,
                                   .heartbeat_interval = settings.heartbeat_interval,
                                   .assignment_interval = settings.assignment_interval};
  AskGroup<groups::ConsumerGroupHeartbeatReply>(std::move(call), request.group_id, std::move(beat),
                                                &RespondToHeartbeat<Response>);
}

}  // namespace chronik::api
