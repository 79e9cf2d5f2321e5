// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_describe.h"

#include <format>
#include <functional>
#include <iostream>

#include "features/queues/ctl/blocking_keys.h"
#include "features/queues/ctl/queue.h"
#include "features/queues/ctl/rights.h"
#include "kernel/base/printable.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

// Null if the admin API is closed to this client, or the broker lacks the route.
Json::Value AskForHeld(Globals globals, const std::string& group) {
  try {
    ChooseAdminRoute(globals);
    Json::Value answer = GetAdmin(globals, "/v1/queues/held?group=" + Escape(group));
    if (!answer["complete"].asBool())
      NoteOmission(kNotReachable, "the list of held jobs is partial, because a node did not answer or it is too long");
    return answer;
  } catch (const Failure& failure) {
    const std::string text = std::string("the held jobs are not shown: ") + failure.what();
    // Teams use this command without access to the admin API, and then have the whole of their result.
    if (failure.code == kNotReachable) {
      NoteOmission(kNotReachable, text);
    } else {
      std::println(std::cerr, "chronikctl: {}", Printable(text));
    }
    return {};
  }
}

Table HeldTable(const Json::Value& held) {
  Table table({"TOPIC", "PARTITION", "FIRST", "LAST", "STATE", "DELIVERIES", "MEMBER", "REMAINING-MS"});
  for (const Json::Value& row : held)
    table.Add({Text(row["topic"]), Text(row["partition"]), Text(row["first_offset"]), Text(row["last_offset"]),
               Text(row["state"]), Text(row["deliveries"]), Text(row["member_id"]), Text(row["remaining_ms"])});
  return table;
}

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
    for (const auto& [topic, number] : member.assigned) row["partitions"].append(std::format("{}-{}", topic, number));
    members.Add({member.id, member.client_id, member.host, Text(row["partitions"])});
  }
  if (out["partitions"].empty())
    std::println(std::cerr, "chronikctl: the queue has no topic on which this client has the operation 'describe'");

  const Json::Value answer = AskForHeld(globals, id);
  out["held"] = answer["held"];
  out["held_complete"] = answer["complete"].asBool();
  out["blockers"] = answer.isNull() ? Json::Value() : NameBlockingKeys(globals, cluster, answer["blockers"]);
  if (globals.json()) {
    PrintJson(out);
    return kOk;
  }
  partitions.Print();
  std::println(std::cout);
  members.Print();
  if (!out["held"].isNull()) {
    std::println(std::cout);
    HeldTable(out["held"]).Print();
  }
  if (!out["blockers"].empty()) {
    std::println(std::cout);
    BlockingKeysTable(out["blockers"]).Print();
  }
  return kOk;
}

}  // namespace

int QueueDescribe(const Globals& globals, const std::string& group) {
  return Needing("describe",
                 [&] { return WithCurrentLeaders(globals, std::bind_front(TryQueueDescribe, globals, group)); });
}

}  // namespace chronik::ctl
