// SPDX-License-Identifier: Apache-2.0
// DescribeQuorum (key 55): the Raft group of the cluster's metadata, under the name that Kafka gives its own. Positions
// are indexes of the Raft log.
#include "kernel/protocol/generated/describe_quorum.h"

#include <string>
#include <utility>

#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/api/table.h"
#include "kernel/metadata/image.h"

namespace chronik::api {
namespace {

using protocol::DescribeQuorumRequest;
using protocol::DescribeQuorumResponse;

constexpr const char* kMetadataTopic = "__cluster_metadata";

DescribeQuorumResponse::ReplicaState ToWire(const model::QuorumMember& member) {
  DescribeQuorumResponse::ReplicaState out;
  out.replica_id = static_cast<int32_t>(member.node.value);
  out.log_end_offset = static_cast<int64_t>(member.match.value) + 1;
  out.last_fetch_timestamp = out.last_caught_up_timestamp = member.caught_up_ms;
  return out;
}

void FillQuorum(const model::QuorumReport& report, DescribeQuorumResponse::PartitionData& out) {
  out.leader_id = static_cast<int32_t>(report.leader.leader.value);
  out.leader_epoch = report.leader.epoch;
  out.high_watermark = static_cast<int64_t>(report.commit_index.value) + 1;
  for (const model::QuorumMember& member : report.members)
    (member.votes ? out.current_voters : out.observers).push_back(ToWire(member));
}

void AddNodes(const Call& call, DescribeQuorumResponse& response) {
  for (const metadata::Broker& broker : call.broker.cluster.image()->Brokers()) {
    if (const auto endpoint = EndpointOf(call, broker))
      response.nodes.push_back(
          {static_cast<int32_t>(broker.id.value), {{endpoint->listener, endpoint->host, endpoint->port}}});
  }
}

void Respond(const CallPtr& call, const DescribeQuorumRequest& request, const Result<model::QuorumReport>& report) {
  DescribeQuorumResponse response;
  if (!report.ok()) {
    response.error_code = ToCode(report.error().code);
    response.error_message = report.error().message;
    return call->Reply(response);
  }
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.topic_name = topic.topic_name;
    for (const auto& partition : topic.partitions) {
      auto& p = out.partitions.emplace_back();
      p.partition_index = partition.partition_index;
      if (topic.topic_name == kMetadataTopic && partition.partition_index == 0) {
        FillQuorum(*report, p);
      } else {
        p.error_code = ToCode(ErrorCode::kUnknownPartition);
      }
    }
  }
  AddNodes(*call, response);
  call->Reply(response);
}

}  // namespace

void HandleDescribeQuorum(CallPtr call) {
  DescribeQuorumRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(DescribeQuorumResponse(), kDescribeCluster)) return;
  broker::Broker& broker = call->broker;
  broker.cluster.DescribeMetadataQuorum(
      [call = std::move(call), request = std::move(request)](const Result<model::QuorumReport>& report) {
        Respond(call, request, report);
      });
}

}  // namespace chronik::api
