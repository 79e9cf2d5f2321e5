// SPDX-License-Identifier: Apache-2.0
// DescribeLogDirs (key 35): the replicas on this broker and their bytes. A broker has one log store, shown as one
// directory.
#include "kernel/protocol/generated/describe_log_dirs.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;

// Whether it is asked for, of each replica here. The request may be far longer than their list, and repeat itself.
std::map<std::pair<std::string_view, int32_t>, bool> AskedFor(const DescribeLogDirsRequest& request,
                                                              const std::vector<model::ReplicaSize>& replicas) {
  std::map<std::pair<std::string_view, int32_t>, bool> asked;
  for (const model::ReplicaSize& replica : replicas)
    asked.emplace(std::pair(std::string_view(replica.topic), replica.partition.value), !request.topics);
  if (!request.topics) return asked;
  for (const auto& topic : *request.topics) {
    for (const int32_t partition : topic.partitions) {
      if (const auto here = asked.find({topic.topic, partition}); here != asked.end()) here->second = true;
    }
  }
  return asked;
}

void Respond(CallPtr call, const DescribeLogDirsRequest& request, const std::vector<model::ReplicaSize>& replicas) {
  DescribeLogDirsResponse response;
  auto& directory = response.results.emplace_back();
  directory.log_dir = call->broker.cluster.settings().log_dir;
  if (const auto& space = call->broker.cluster.settings().disk_space) {
    const model::DiskSpace found = space();
    directory.total_bytes = found.total_bytes;
    directory.usable_bytes = found.usable_bytes;
  }
  std::map<std::string, DescribeLogDirsResponse::DescribeLogDirsTopic> topics;
  const auto asked = AskedFor(request, replicas);
  for (const model::ReplicaSize& replica : replicas) {
    if (!asked.at({replica.topic, replica.partition.value})) continue;
    auto& topic = topics[replica.topic];
    topic.name = replica.topic;
    topic.partitions.push_back({replica.partition.value, static_cast<int64_t>(replica.bytes), 0, false});
  }
  for (auto& [name, topic] : topics) directory.topics.push_back(std::move(topic));
  call->Reply(response);
}

}  // namespace

void HandleDescribeLogDirs(CallPtr call) {
  DescribeLogDirsRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(DescribeLogDirsResponse(), kDescribeCluster)) return;
  broker::Broker& broker = call->broker;
  broker.data.SizesOfReplicas(
      [call = std::move(call), request = std::move(request)](const std::vector<model::ReplicaSize>& replicas) mutable {
        Respond(std::move(call), request, replicas);
      });
}

}  // namespace chronik::api
