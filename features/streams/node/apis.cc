// SPDX-License-Identifier: Apache-2.0
#include "features/streams/node/apis.h"

#include <functional>

namespace chronik::api {

void AddStreamsApis(const streams::StreamsService& service, Rows& rows) {
  const auto heartbeat = std::bind_front(HandleStreamsGroupHeartbeat, service.options());
  rows.Add(ApiEntry{88, "StreamsGroupHeartbeat", 0, 1, heartbeat,
                    Rule(kReadGroup, kDescribeTopic, kCreateTopic, kCreateCluster)});
  rows.Add(
      ApiEntry{89, "StreamsGroupDescribe", 0, 1, &HandleStreamsGroupDescribe, Rule(kDescribeGroup, kDescribeTopic)});
  rows.features.push_back({"streams.version", 1});
  rows.group_configs.push_back(service.config_keys().Row());
}

Status CheckStreamsEnabled(const Call& call) {
  if (!call.broker.cluster.settings().groups.streams_protocol)
    return Error{ErrorCode::kUnsupportedVersion, "streams groups are turned off (streams.enabled)"};
  return {};
}

}  // namespace chronik::api
