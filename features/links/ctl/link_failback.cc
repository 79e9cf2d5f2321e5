// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_failback.h"

#include <algorithm>
#include <format>
#include <set>
#include <string>

#include "features/links/ctl/link_status.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

// A consumer that runs on keeps its position, which names other records behind the cut.
void RefuseRunningConsumers(const KafkaCluster& cluster, const Json::Value& topics) {
  for (const ListedGroup& group : ListGroups(cluster)) {
    for (const GroupMember& member : MembersOf(cluster, group)) {
      const auto read =
          std::ranges::find_if(member.assigned, [&](const auto& one) { return ListsName(topics, one.first); });
      if (read == member.assigned.end()) continue;
      throw Failure(
          kFailed,
          std::format(
              "group '{}' still reads topic '{}' here, and would skip records after the failback; stop its consumers",
              Text(group.id), read->first));
    }
  }
}

// A topic that takes records has not failed over, as after a drill. It is watched for as long as a promotion watches
// its source.
void RefuseRunningProducers(const KafkaCluster& cluster, const Json::Value& topics) {
  constexpr int kQuietSeconds = 2;
  std::set<TopicPartition> partitions;
  for (const Json::Value& name : topics) {
    if (cluster.HasTopic(name.asString())) partitions.merge(cluster.Partitions(name.asString()));
  }
  if (partitions.empty()) return;
  const auto before = cluster.Offsets(partitions, kLatest);
  WaitUntil({true, kQuietSeconds}, [&] {
    for (const auto& [partition, end] : cluster.Offsets(partitions, kLatest)) {
      if (!before.contains(partition) || end <= before.at(partition)) continue;
      throw Failure(kFailed, "topic '" + partition.first +
                                 "' still takes records here, and the failback would replace it with the source's; "
                                 "stop its producers first. A drill needs no failback");
    }
    return false;
  });
}

}  // namespace

void RefuseFailbackInUse(const Globals& globals, const Json::Value& topics) {
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    RefuseRunningConsumers(cluster, topics);
    RefuseRunningProducers(cluster, topics);
    return kOk;
  });
}

}  // namespace chronik::ctl
