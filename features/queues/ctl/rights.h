// SPDX-License-Identifier: Apache-2.0
// Kafka's denials do not name the operation, so the commands of queues add it.
#pragma once

#include <format>
#include <string>

#include "tools/ctl/kafka_cluster.h"

namespace chronik::ctl {

// Returns the result of `request`, which needs `operation` on one topic or group.
template <class Request>
auto Needing(const std::string& operation, const Request& request) {
  try {
    return request();
  } catch (const AccessDenied& denied) {
    throw Failure(kFailed, std::format("{}; this needs the operation '{}' on it", denied.what(), operation));
  }
}

// Unlike KafkaCluster::HasTopic, this throws AccessDenied for a topic that an ACL hides.
bool TopicExists(const KafkaCluster& cluster, const std::string& topic);
// Fails unless the client may read both, which need not exist. Changes nothing.
void RequireReadRights(const Globals& globals, const std::string& group, const std::string& topic);

}  // namespace chronik::ctl
