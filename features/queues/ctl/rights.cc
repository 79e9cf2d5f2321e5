// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/rights.h"

#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/fetch.h"
#include "kernel/protocol/generated/heartbeat.h"

namespace chronik::ctl {

bool TopicExists(const KafkaCluster& cluster, const std::string& topic) {
  try {
    cluster.Topic(topic);
    return true;
  } catch (const Failure& failure) {
    if (failure.code != kNotFound) throw;
    return false;
  }
}

// A broker checks the rights before it looks for the member or the partition, and these requests name none that exists.
void RequireReadRights(const Globals& globals, const std::string& group, const std::string& topic) {
  constexpr int16_t kFetchByName = 12;
  protocol::HeartbeatRequest heartbeat;
  heartbeat.group_id = group;
  protocol::FetchRequest fetch;
  fetch.topics.emplace_back().topic = topic;
  fetch.topics.back().partitions.emplace_back().partition = INT32_MAX;
  Needing("read", [&] {
    const int16_t of_group = Ask<protocol::HeartbeatResponse>(globals, heartbeat).error_code;
    if (of_group == protocol::ToInt16(protocol::KafkaError::kGroupAuthorizationFailed))
      CheckKafka(of_group, "group '" + group + "'");
    for (const auto& response : Ask<protocol::FetchResponse>(globals, fetch, kFetchByName).responses) {
      const int16_t of_topic = response.partitions.at(0).error_code;
      if (of_topic == protocol::ToInt16(protocol::KafkaError::kTopicAuthorizationFailed))
        CheckKafka(of_topic, "topic '" + topic + "'");
    }
  });
}

}  // namespace chronik::ctl
