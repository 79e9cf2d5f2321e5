// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue.h"

#include <optional>
#include <set>

#include "features/queues/ctl/rights.h"
#include "kernel/protocol/generated/describe_share_group_offsets.h"

namespace chronik::ctl {
namespace {

void RequireShareGroup(const ListedGroup& group) {
  if (group.type != "share") throw Failure(kFailed, "'" + group.id + "' is a consumer group, not a queue");
}

}  // namespace

ListedGroup FindQueue(const KafkaCluster& cluster, const std::string& group) {
  ListedGroup found = FindGroup(cluster, group);
  RequireShareGroup(found);
  return found;
}

std::optional<ListedGroup> FindQueueIfAny(const KafkaCluster& cluster, const std::string& group) {
  std::optional<ListedGroup> found = FindGroupIfAny(cluster, group);
  if (found) RequireShareGroup(*found);
  return found;
}

Json::Value QueuePartitions(const KafkaCluster& cluster, const ListedGroup& group) {
  const protocol::DescribeShareGroupOffsetsRequest request{{{group.id, std::nullopt}}};
  const auto described =
      Ask<protocol::DescribeShareGroupOffsetsResponse>(cluster.At(group.coordinator), request).groups.at(0);
  CheckKafka(described.error_code, "queue '" + group.id + "'", described.error_message);
  Json::Value rows(Json::arrayValue);
  for (const auto& topic : described.topics) {
    for (const auto& partition : topic.partitions) {
      Json::Value& row = rows.append(Json::Value());
      row["topic"] = topic.topic_name;
      row["partition"] = partition.partition_index;
      row["start_offset"] = partition.error_code == 0 ? Json::Int64(partition.start_offset) : Json::Value();
      row["lag"] = partition.error_code == 0 ? Json::Int64(partition.lag) : Json::Value();
    }
  }
  return rows;
}

std::optional<std::set<std::string>> TopicsOfQueue(const Globals& globals, const std::string& group) {
  std::optional<std::set<std::string>> topics;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    return Needing("describe", [&] {
      const auto found = FindQueueIfAny(cluster, group);
      if (!found) {
        // A listing also leaves out a group that the client may not describe.
        CoordinatorOf(globals, group);
        return kOk;
      }
      std::set<std::string> names;
      for (const Json::Value& row : QueuePartitions(cluster, *found)) names.insert(row["topic"].asString());
      topics = names;
      return kOk;
    });
  });
  return topics;
}

}  // namespace chronik::ctl
