// SPDX-License-Identifier: Apache-2.0
// DescribeLogDirs (key 35): the replicas on this broker and their bytes. Each log store is one directory.
#include "kernel/protocol/generated/describe_log_dirs.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;

// Whether it is asked for, of each replica here. The request may be far longer than their list, and repeat itself.
std::map<std::pair<std::string_view, int32_t>, bool> AskedFor(const DescribeLogDirsRequest& request,
                                                              const std::vector<model::StoredReplica>& replicas) {
  std::map<std::pair<std::string_view, int32_t>, bool> asked;
  for (const model::StoredReplica& replica : replicas)
    asked.emplace(std::pair(std::string_view(replica.topic), replica.partition.value), !request.topics);
  if (!request.topics) return asked;
  for (const auto& topic : *request.topics) {
    for (const int32_t partition : topic.partitions) {
      if (const auto here = asked.find({topic.topic, partition}); here != asked.end()) here->second = true;
    }
  }
  return asked;
}

DescribeLogDirsResponse::DescribeLogDirsResult Describe(const DescribeLogDirsRequest& request,
                                                        const model::StoreReport& store) {
  DescribeLogDirsResponse::DescribeLogDirsResult directory;
  directory.log_dir = store.directory.empty() ? store.name : store.directory;
  if (!model::IsReadable(store.state)) {
    directory.error_code = ToCode(ErrorCode::kStorage);
    return directory;
  }
  directory.total_bytes = store.space.total_bytes;
  directory.usable_bytes = store.space.usable_bytes;
  directory.is_cordoned = store.draining;
  const std::vector<model::StoredReplica>& replicas = store.replicas;
  std::map<std::string, DescribeLogDirsResponse::DescribeLogDirsTopic> topics;
  const auto asked = AskedFor(request, replicas);
  for (const model::StoredReplica& replica : replicas) {
    if (!asked.at({replica.topic, replica.partition.value})) continue;
    auto& topic = topics[replica.topic];
    topic.name = replica.topic;
    topic.partitions.push_back(
        {replica.partition.value, static_cast<int64_t>(replica.bytes), replica.lag, replica.incoming});
  }
  for (auto& [name, topic] : topics) directory.topics.push_back(std::move(topic));
  return directory;
}

}  // namespace

void HandleDescribeLogDirs(CallPtr call) {
  DescribeLogDirsRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(DescribeLogDirsResponse(), kDescribeCluster)) return;
  broker::Broker& broker = call->broker;
  broker.admin.DescribeStores(
      [call = std::move(call), request = std::move(request)](const model::StoreReports& stores) {
        DescribeLogDirsResponse response;
        for (const model::StoreReport& store : stores) response.results.push_back(Describe(request, store));
        call->Reply(response);
      });
}

}  // namespace chronik::api
