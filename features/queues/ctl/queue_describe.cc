// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_describe.h"

#include <functional>
#include <iostream>

#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/rights.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

int TryQueueDescribe(const Globals& globals, const std::string& id, const KafkaCluster& cluster) {
  const ListedGroup group = FindQueue(cluster, id);
  Json::Value out;
  out["group"] = id;
  out["partitions"] = QueuePartitions(cluster, group);
  Table partitions({"TOPIC", "PARTITION", "START", "LAG"});
  for (const Json::Value& row : out["partitions"])
    partitions.Add({Text(row["topic"]), Text(row["partition"]), Text(row["start_offset"]), Text(row["lag"])});

  out["members"] = Json::Value(Json::arrayValue);
  Table members({"MEMBER", "CLIENT", "HOST", "PARTITIONS"});
  for (const GroupMember& member : MembersOf(cluster, group)) {
    Json::Value& row = out["members"].append(Json::Value());
    row["member_id"] = member.id;
    row["client_id"] = member.client_id;
    row["host"] = member.host;
    row["partitions"] = Json::Value(Json::arrayValue);
    for (const auto& [topic, number] : member.assigned) row["partitions"].append(topic + "-" + std::to_string(number));
    members.Add({member.id, member.client_id, member.host, Text(row["partitions"])});
  }
  if (out["partitions"].empty())
    std::cerr << "chronikctl: the queue has no topic on which this client has the operation 'describe'\n";
  if (!globals.json()) {
    partitions.Print();
    std::cout << "\n";
  }
  return PrintOutcome(globals, out, members);
}

}  // namespace

int QueueDescribe(const Globals& globals, const std::string& group) {
  return Needing("describe",
                 [&] { return WithCurrentLeaders(globals, std::bind_front(TryQueueDescribe, globals, group)); });
}

}  // namespace chronik::ctl
