// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/rejoin_loss.h"

#include <format>
#include <vector>

#include "kernel/archive/sweep.h"
#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/metadata.h"
#include "tools/ctl/kafka_request.h"

namespace chronik::ctl {
namespace {

// The topics are named, because a list of all would silently lack those that the user may not see.
Result<protocol::MetadataResponse> AskOtherNodes(Globals globals, const metadata::MetadataImage& image, NodeId self) {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  auto& topics = request.topics.emplace();
  image.ForEachTopic([&](const metadata::TopicPtr& topic) { topics.emplace_back().name = topic->name; });
  std::string failure = "another cluster answers";
  for (metadata::Broker& broker : image.Brokers()) {
    if (broker.id == self) continue;
    if (broker.listeners.empty()) broker.listeners = {{"", broker.host, broker.port}};
    for (const metadata::Endpoint& listener : broker.listeners) {
      const bool is_ipv6 = listener.host.contains(':');
      globals.bootstrap = std::format("{}:{}", is_ipv6 ? "[" + listener.host + "]" : listener.host, listener.port);
      try {
        auto response = Ask<protocol::MetadataResponse>(globals, request);
        if (response.cluster_id == image.cluster_id()) return response;
      } catch (const Failure& refused) {
        failure = refused.what();
      }
    }
  }
  return Error{ErrorCode::kTimedOut, failure};
}

// Whether the partition is known to have been deleted, to wait for this node, or to have gone on from a log of `term`.
bool IsAccountedFor(const protocol::MetadataResponse& cluster, const metadata::Topic& topic, PartitionId index,
                    NodeId self, Term term) {
  for (const auto& now : cluster.topics) {
    if (now.name != topic.name) continue;
    if (now.error_code != 0)
      return now.error_code == static_cast<int16_t>(protocol::KafkaError::kUnknownTopicOrPartition);
    if (now.topic_id != topic.id) return true;
    for (const auto& partition : now.partitions) {
      if (partition.partition_index != index.value) continue;
      return partition.replica_nodes == std::vector{static_cast<int32_t>(self.value)} ||
             (partition.leader_epoch > 0 && !archive::IsRecoveryBetween(term, Term(partition.leader_epoch)));
    }
  }
  return false;
}

}  // namespace

std::string LossOfRejoin(const Globals& globals, OfflineStore& store, const metadata::MetadataImage& image,
                         NodeId self) {
  const auto cluster = AskOtherNodes(globals, image, self);
  if (!cluster.ok()) {
    return "no other node says which partitions were recovered without this directory (" + cluster.error().message +
           "; a locked cluster needs --client-config), and the node would delete their records";
  }
  std::string names;
  for (const GroupId group : store.Groups()) {
    const auto place = image.FindGroup(group);
    const auto log = store.Open(group);
    if (!place || !log.ok() || log->terms.empty() || log->bounds.next_offset == log->bounds.first_offset) continue;
    const metadata::Topic& topic = *image.FindTopic(place->topic);
    if (!IsAccountedFor(*cluster, topic, place->partition, self, log->terms.back().term))
      names += std::format("{}{}-{}", names.empty() ? "" : ", ", topic.name, place->partition.value);
  }
  if (names.empty()) return names;
  return "the node may delete its records of these partitions, which were recovered without them or have no known "
         "leader: " +
         names;
}

}  // namespace chronik::ctl
