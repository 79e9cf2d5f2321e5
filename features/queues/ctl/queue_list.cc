// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_list.h"

#include <functional>
#include <iostream>
#include <map>

#include "features/queues/ctl/queue.h"
#include "kernel/base/printable.h"
#include "tools/ctl/group.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

// The lag is null if a partition has no leader. A queue that the client may not describe has no topics.
std::map<std::string, Json::Value> LagByTopic(const KafkaCluster& cluster, const ListedGroup& group) {
  std::map<std::string, Json::Value> lags;
  try {
    for (const Json::Value& row : QueuePartitions(cluster, group)) {
      Json::Value& sum = lags.try_emplace(row["topic"].asString(), 0).first->second;
      sum = sum.isNull() || row["lag"].isNull() ? Json::Value() : Json::Value(sum.asInt64() + row["lag"].asInt64());
    }
  } catch (const AccessDenied&) {
    return {};
  }
  return lags;
}

int TryListLags(const Globals& globals, const KafkaCluster& cluster) {
  Json::Value out;
  out["complete"] = cluster.HasAllCoordinators();
  out["queues"] = Json::Value(Json::arrayValue);
  Table table({"GROUP", "TOPIC", "LAG"});
  for (const ListedGroup& group : ListGroups(cluster)) {
    if (group.type != "share") continue;
    for (const auto& [topic, lag] : LagByTopic(cluster, group)) {
      Json::Value& row = out["queues"].append(Json::Value());
      row["group"] = group.id;
      row["topic"] = topic;
      row["lag"] = lag;
      row["locks"] = row["redelivered"] = row["given_up"] = Json::Value();
      table.Add({group.id, topic, Text(lag)});
      if (lag.isNull())
        NoteOmission(kNotReachable, "the lag in topic '" + topic + "' is unknown, because a leader does not answer");
    }
  }
  if (!cluster.HasAllCoordinators()) NoteOmission(kNotReachable, "the list is partial, because a coordinator is down");
  return PrintOutcome(globals, out, table);
}

}  // namespace

int QueueList(const Globals& globals) {
  try {
    return GroupQueues(globals);
  } catch (const SecurityFailure&) {
    throw;
  } catch (const Failure& failure) {
    if (!globals.remote || failure.code != kFailed) throw;
    std::println(std::cerr, "chronikctl: only the lag is shown, because the admin API refuses: {}",
                 Printable(failure.what()));
  }
  return WithCurrentLeaders(globals, std::bind_front(TryListLags, globals));
}

}  // namespace chronik::ctl
