// SPDX-License-Identifier: Apache-2.0
// DescribeShareGroupOffsets (key 90, KIP-932): start offsets and lag, as the partitions' leaders report them.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "features/queues/node/apis.h"
#include "features/queues/node/share_call.h"
#include "kernel/api/group_call.h"
#include "kernel/protocol/generated/describe_share_group_offsets.h"

namespace chronik::api {
namespace {

using protocol::DescribeShareGroupOffsetsResponse;
using AskedShareGroup = protocol::DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using ShareGroupOffsets = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using SharePartitionOffset = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

SharePartitionOffset ToShareOffset(int32_t partition, const share::Report& report) {
  const int64_t lag = report.start < Offset(0) ? -1 : static_cast<int64_t>(report.lag);
  return {partition, report.start.value, report.leader_epoch, lag, ToCode(report.error), ToMessage(report.error)};
}

ShareGroupOffsets SelectShareOffsets(const Call& call, const AskedShareGroup& asked,
                                     const groups::ShareOffsetsReply& reply) {
  ShareGroupOffsets out{asked.group_id, {}, ToCode(reply.error), std::nullopt};
  if (out.error_code != 0) return out;
  if (!asked.topics) {
    for (const auto& one : reply.partitions) {
      if (!call.access.Allows(kDescribeTopic, one.topic)) continue;
      if (out.topics.empty() || out.topics.back().topic_name != one.topic)
        out.topics.push_back({one.topic, one.topic_id, {}});
      out.topics.back().partitions.push_back(ToShareOffset(one.partition, one.report));
    }
    return out;
  }
  std::map<std::pair<TopicId, int32_t>, share::Report> reports;
  for (const auto& one : reply.partitions) reports[{one.topic_id, one.partition}] = one.report;
  for (const auto& [name, partitions] : *asked.topics) {
    const int16_t denied = call.access.Check(kDescribeTopic, name);
    const metadata::TopicPtr topic = denied == 0 ? call.broker.cluster.image()->FindTopic(name) : nullptr;
    out.topics.push_back({name, topic ? topic->id : TopicId(), {}});
    for (const int32_t partition : partitions) {
      const auto found = reports.find({out.topics.back().topic_id, partition});
      IsDenied(out.topics.back().partitions.emplace_back(
                   ToShareOffset(partition, found != reports.end() ? found->second : share::Report())),
               denied);
    }
  }
  return out;
}

}  // namespace

void HandleDescribeShareGroupOffsets(CallPtr call) {
  protocol::DescribeShareGroupOffsetsRequest request;
  if (!call->Decode(&request)) return;
  std::vector<std::string> names;
  std::map<std::string, AskedShareGroup> wanted;
  for (const AskedShareGroup& group : request.groups) {
    if (wanted.try_emplace(group.group_id, group).second) names.push_back(group.group_id);
  }
  DescribeShareGroupOffsetsResponse response;
  auto requests = AllowedGroups(*call, kDescribeGroup, names, response.groups,
                                [](const std::string& group) { return groups::ShareOffsets{group}; });
  auto respond = [wanted = std::move(wanted), response = std::move(response)](
                     CallPtr asked, const std::vector<groups::ShareOffsetsReply>& replies) mutable {
    for (const auto& reply : replies)
      response.groups.push_back(SelectShareOffsets(*asked, wanted.at(reply.request.group), reply));
    asked->Reply(response);
  };
  AskGroups<groups::ShareOffsetsReply>(std::move(call), std::move(requests), std::move(respond));
}

}  // namespace chronik::api
