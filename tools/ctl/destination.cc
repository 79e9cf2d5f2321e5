// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/destination.h"

#include <format>

#include "kernel/protocol/generated/metadata.h"

namespace chronik::ctl {

std::string CheckDestination(client::KafkaConnection& connection, const Destination& destination) {
  constexpr int16_t kMetadataVersion = 9;  // a link's source may be Kafka 2.8
  protocol::MetadataRequest request;
  request.topics.emplace();
  const auto answer = connection.Call<protocol::MetadataResponse>(request, kMetadataVersion);
  std::string cluster_id = answer.cluster_id.value_or("");
  const std::string advertiser = destination.node != 0 ? std::format("node {}", destination.node) : "a broker";
  const std::string subject = std::format("{} advertises {}, which leads to ", advertiser, connection.server());
  if (!cluster_id.empty() && !destination.cluster_id.empty() && cluster_id != destination.cluster_id)
    throw WrongDestination(
        std::format("{}another cluster: {} instead of {}", subject, cluster_id, destination.cluster_id));
  // A chronik broker names itself as the controller.
  if (destination.only_that_node && answer.controller_id != destination.node)
    throw WrongDestination(std::format("{}node {}", subject, answer.controller_id));
  return cluster_id;
}

}  // namespace chronik::ctl
