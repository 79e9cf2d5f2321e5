// SPDX-License-Identifier: Apache-2.0
// DescribeCluster (key 60): cluster id, controller, brokers.
#include "kernel/protocol/generated/describe_cluster.h"

#include <utility>

#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/metadata/cluster_id.h"

namespace chronik::api {

void HandleDescribeCluster(CallPtr call) {
  protocol::DescribeClusterRequest request;
  if (!call->Decode(&request)) return;
  protocol::DescribeClusterResponse response;
  constexpr int8_t kBrokers = 1;
  constexpr int8_t kControllers = 2;
  response.endpoint_type = request.endpoint_type;
  if (request.endpoint_type != kBrokers) {
    response.error_code =
        protocol::ToInt16(request.endpoint_type == kControllers ? protocol::KafkaError::kMismatchedEndpointType
                                                                : protocol::KafkaError::kUnsupportedEndpointType);
    response.error_message = "this listener is a broker's";
    return call->Reply(response);
  }
  const metadata::ImagePtr image = call->broker.cluster.image();
  response.cluster_id = metadata::ClusterIdForClient(image->cluster_id(), call->header.client_id.value_or(""));
  response.controller_id = static_cast<int32_t>(call->broker.cluster.settings().node_id.value);
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = call->access.Operations(ResourceType::kCluster);
  for (const metadata::Broker& b : image->Brokers()) {
    const bool alive = call->broker.cluster.IsAlive(b.id);
    if (!alive && !request.include_fenced_brokers) continue;
    auto* const out =
        AddBroker(*call, b, &protocol::DescribeClusterResponse::DescribeClusterBroker::broker_id, response.brokers);
    if (out != nullptr) out->is_fenced = !alive;
  }
  call->Reply(response);
}

}  // namespace chronik::api
