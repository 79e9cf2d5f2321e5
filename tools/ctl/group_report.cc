// SPDX-License-Identifier: Apache-2.0
// `chronikctl group list`, `describe` and `queues`.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <format>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/age_text.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/group.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/lag.h"
#include "tools/ctl/omissions.h"
#include "tools/ctl/output.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

struct GroupProgress {
  OffsetMap committed;
  std::vector<GroupMember> members;
  std::set<TopicPartition> partitions;  // with an offset or a member
  std::set<TopicPartition> others;      // of the same topics. A client commits nothing for a partition without records
};

std::string PartitionText(const TopicPartition& partition) {
  return std::format("{}-{}", partition.first, partition.second);
}

GroupProgress ProgressOf(const KafkaCluster& cluster, const ListedGroup& group) {
  GroupProgress progress{CommittedOffsets(cluster, group), {}, {}, {}};
  if (group.state != "Empty") progress.members = MembersOf(cluster, group);
  for (const auto& [partition, offset] : progress.committed) progress.partitions.insert(partition);
  for (const GroupMember& member : progress.members) {
    progress.partitions.insert(member.assigned.begin(), member.assigned.end());
    for (const std::string& topic : member.subscribed) {
      if (cluster.HasTopic(topic)) progress.partitions.merge(cluster.Partitions(topic));
    }
  }
  std::set<std::string> topics;
  for (const auto& [partition, offset] : progress.committed) topics.insert(partition.first);
  for (const std::string& topic : topics) {
    if (group.type != "share" && cluster.HasTopic(topic)) progress.others.merge(cluster.Partitions(topic));
  }
  std::erase_if(progress.others, [&](const TopicPartition& one) { return progress.partitions.contains(one); });
  return progress;
}

std::set<TopicPartition> AllPartitionsOf(const GroupProgress& progress) {
  std::set<TopicPartition> all = progress.partitions;
  all.insert(progress.others.begin(), progress.others.end());
  return all;
}

// A consumer that assigns its own partitions may never read the others, so their records only rule out a lag of 0.
Json::Value TotalLag(const GroupProgress& progress, const LogBounds& bounds) {
  const Json::Value lag = bounds.LagOf(progress.partitions, progress.committed);
  return lag.isNull() || lag.asInt64() > 0 ? lag : bounds.LagOf(progress.others, progress.committed);
}

Json::Value GroupSummary(const ListedGroup& group, const Json::Value& lag) {
  Json::Value out;
  out["group"] = group.id;
  out["type"] = group.type;
  out["state"] = group.state;
  out["coordinator"] = group.coordinator;
  out["lag"] = lag;
  return out;
}

void NoteLeaderless(const std::set<TopicPartition>& partitions, const LogBounds& bounds) {
  for (const TopicPartition& partition : partitions) {
    if (!bounds.Has(partition))
      NoteOmission(kNotReachable, "the lag in " + PartitionText(partition) + " is unknown, because no leader answers");
  }
}

enum class Leaders { kRequired, kOptional };

void RequireLeaders(const std::set<TopicPartition>& partitions, const LogBounds& bounds) {
  if (!std::ranges::all_of(partitions, std::bind_front(&LogBounds::Has, &bounds)))
    throw StaleMetadata(kNotReachable, "a partition has no leader");
}

int ReportPatiently(const Globals& globals, const std::function<int(Leaders, const KafkaCluster&)>& report) {
  int code = kOk;
  auto cluster = std::make_unique<KafkaCluster>(globals);  // a wrong address fails at once
  const bool complete = WaitUntil(PatienceForLeaders(globals), [&] {
    try {
      code = report(Leaders::kRequired, *cluster);
      return true;
    } catch (const StaleMetadata&) {
      cluster = std::make_unique<KafkaCluster>(globals);
      return false;
    }
  });
  return complete ? code : WithCurrentLeaders(globals, std::bind_front(report, Leaders::kOptional));
}

int TryGroupList(const Globals& globals, Leaders leaders, const KafkaCluster& cluster) {
  if (leaders == Leaders::kRequired && !cluster.HasAllCoordinators())
    throw StaleMetadata(kNotReachable, "a coordinator is down");
  const std::vector<ListedGroup> groups = ListGroups(cluster);
  // A group whose coordinator changes during the listing may be listed by neither broker.
  if (KafkaCluster(globals).Coordinators() != cluster.Coordinators())
    throw StaleMetadata(kFailed, "the coordinators keep changing");
  std::map<std::string, GroupProgress> known;
  std::map<std::string, Failure> unknown;
  std::set<TopicPartition> partitions;
  for (const ListedGroup& group : groups) {
    try {
      const GroupProgress& progress = known.emplace(group.id, ProgressOf(cluster, group)).first->second;
      partitions.merge(AllPartitionsOf(progress));
    } catch (const AccessDenied& denied) {
      unknown.emplace(group.id, denied);
    } catch (const ShareOffsetsUnknown& leaderless) {
      unknown.emplace(group.id, Failure(kNotReachable, leaderless.what()));
    }
  }
  const LogBounds bounds(cluster, partitions);
  if (leaders == Leaders::kRequired) RequireLeaders(partitions, bounds);
  Json::Value out;
  out["groups"] = Json::Value(Json::arrayValue);
  Table table({"GROUP", "TYPE", "STATE", "COORDINATOR", "LAG"});
  for (const ListedGroup& group : groups) {
    const auto progress = known.find(group.id);
    const Json::Value lag = progress != known.end() ? TotalLag(progress->second, bounds) : Json::Value();
    out["groups"].append(GroupSummary(group, lag));
    table.Add({group.id, group.type, group.state, std::to_string(group.coordinator), Text(lag)});
  }
  out["complete"] = cluster.HasAllCoordinators();
  if (!cluster.HasAllCoordinators()) NoteOmission(kNotReachable, "the list is partial, because a coordinator is down");
  for (const auto& [id, failure] : unknown)
    NoteOmission(failure.code, std::string("the lag is unknown: ") + failure.what());
  NoteLeaderless(partitions, bounds);
  return PrintOutcome(globals, out, table);
}

// The offsets of the oldest records that wait for the group.
OffsetMap OldestUnread(const GroupProgress& progress, const LogBounds& bounds) {
  OffsetMap oldest;
  for (const auto& [partition, offset] : progress.committed) {
    if (bounds.LagOf(partition, progress.committed).asInt64() > 0)
      oldest[partition] = std::max(offset, bounds.starts.at(partition));
  }
  return oldest;
}

// Explains a row of `group describe` whose figures alone would mislead. Empty if they do not.
std::string RemarkOn(const Json::Value& row) {
  const int64_t committed = row["committed_offset"].asInt64();
  const int64_t start = row["log_start_offset"].asInt64();
  const int64_t stable = row["last_stable_offset"].asInt64();
  const int64_t end = row["high_watermark"].asInt64();
  if (row["high_watermark"].isNull() || row["log_start_offset"].isNull()) return "";
  if (row["committed_offset"].isNull())
    return start < end ? std::format("no offset is committed, so up to {} records wait", end - start) : "";
  if (committed < start) return std::format("the committed offset is no longer in the log, which begins at {}", start);
  if (row["last_stable_offset"].isNull() || stable == end || committed < stable || committed >= end) return "";
  return std::format(
      "an open transaction holds back the records from offset {} from read_committed consumers; see `chronikctl "
      "transaction list`",
      stable);
}

// By topic. Only the admin API can count records that are gone. Null if this client cannot use it, because the rest of
// a description needs only rights on the group and its topics.
Json::Value MissedRecords(Globals globals, const ListedGroup& group) {
  try {
    ChooseAdminRoute(globals, /*one_broker=*/false);
    const Json::Value answer = GetAdmin(globals, "/v1/groups");
    for (const Json::Value& one : answer["groups"]) {
      if (one["id"] == group.id) return one.get("missed_records", Json::objectValue);
    }
    return {};
  } catch (const Failure&) {
    return {};
  }
}

void PrintGroup(const Json::Value& group, const std::map<TopicPartition, Json::Value>& owners) {
  std::println(std::cout, "group {}: {}, {}, {} members, lag {}", Text(group["group"]), Text(group["state"]),
               Text(group["type"]), group["members"].size(), Text(group["lag"]));
  Table table({"TOPIC", "PARTITION", "COMMITTED", "HIGH-WATERMARK", "LAG", "CLIENT", "HOST", "AGE"});
  std::string remarks;
  if (group["state"] == "NotReady")
    remarks =
        "no task runs; `chronikctl event list --about group` on node " + Text(group["coordinator"]) + " says why\n";
  for (const Json::Value& row : group["partitions"]) {
    const TopicPartition partition{row["topic"].asString(), row["partition"].asInt()};
    const Json::Value owner = owners.contains(partition) ? owners.at(partition) : Json::Value();
    const std::string age =
        row["lag_seconds"].isNull() ? "-" : AgeText(std::chrono::seconds(row["lag_seconds"].asInt64()));
    table.Add({partition.first, Text(row["partition"]), Text(row["committed_offset"]), Text(row["high_watermark"]),
               Text(row["lag"]), Text(owner["client_id"]), Text(owner["host"]), age});
    if (row.isMember("remark")) remarks += std::format("{}: {}\n", PartitionText(partition), Text(row["remark"]));
  }
  const Json::Value& missed = group["missed_records"];
  for (const std::string& topic : missed.getMemberNames())
    remarks += std::format("{}: {} records were deleted before the group read them\n", Text(Json::Value(topic)),
                           Text(missed[topic]));
  table.Print();
  FlushOutput();
  std::cerr << remarks;
}

int TryGroupDescribe(const Globals& globals, const std::string& id, Leaders leaders, const KafkaCluster& cluster) {
  const ListedGroup group = FindGroup(cluster, id);
  const GroupProgress progress = ProgressOf(cluster, group);
  std::set<TopicPartition> shown = AllPartitionsOf(progress);
  const LogBounds bounds(cluster, shown);
  if (leaders == Leaders::kRequired) RequireLeaders(shown, bounds);
  std::erase_if(shown, [&](const TopicPartition& one) {
    return progress.others.contains(one) && !bounds.LagOf(one, progress.committed).isNull();
  });
  const OffsetMap stable = cluster.Offsets(shown, kLatest, true);
  const std::map<TopicPartition, double> ages = AgesAt(cluster, OldestUnread(progress, bounds));

  Json::Value out = GroupSummary(group, TotalLag(progress, bounds));
  out["missed_records"] = MissedRecords(globals, group);
  out["members"] = out["partitions"] = Json::Value(Json::arrayValue);
  std::map<TopicPartition, Json::Value> owners;
  for (const GroupMember& member : progress.members) {
    Json::Value& one = out["members"].append(Json::Value());
    one["member_id"] = member.id;
    one["client_id"] = member.client_id;
    one["host"] = member.host;
    for (const TopicPartition& partition : member.assigned) owners[partition] = one;
  }
  for (const TopicPartition& partition : shown) {
    Json::Value& row = out["partitions"].append(Json::Value());
    row["topic"] = partition.first;
    row["partition"] = partition.second;
    row["committed_offset"] = OffsetIn(progress.committed, partition);
    row["log_start_offset"] = OffsetIn(bounds.starts, partition);
    row["last_stable_offset"] = OffsetIn(stable, partition);
    row["high_watermark"] = OffsetIn(bounds.ends, partition);
    row["lag"] = bounds.LagOf(partition, progress.committed);
    row["lag_seconds"] =
        ages.contains(partition) ? Json::Value(Json::Int64{std::llround(ages.at(partition))}) : Json::Value();
    row["member_id"] = owners[partition]["member_id"];
    if (const std::string remark = RemarkOn(row); !remark.empty()) row["remark"] = remark;
    if (bounds.Has(partition) && !stable.contains(partition))
      NoteOmission(kNotReachable, "the leader of " + PartitionText(partition) + " has stopped answering");
  }
  NoteLeaderless(shown, bounds);
  if (globals.json()) return PrintOutcome(globals, out, "");
  PrintGroup(out, owners);
  return kOk;
}

}  // namespace

int GroupList(const Globals& globals) { return ReportPatiently(globals, std::bind_front(TryGroupList, globals)); }

int GroupDescribe(const Globals& globals, const GroupOptions& options) {
  return ReportPatiently(globals, std::bind_front(TryGroupDescribe, globals, options.id));
}

int GroupQueues(const Globals& globals) {
  const Json::Value answer = GetAdmin(globals, "/v1/queues");
  if (!answer["complete"].asBool())
    NoteOmission(kNotReachable, "the list is partial, because a coordinator is missing");
  Table table({"GROUP", "TOPIC", "LAG", "LOCKS", "REDELIVERED", "GIVEN-UP"});
  for (const Json::Value& one : answer["queues"]) {
    table.Add({Text(one["group"]), Text(one["topic"]), Text(one["lag"]), Text(one["locks"]), Text(one["redelivered"]),
               Text(one["given_up"])});
    if (one["lag"].isNull())
      NoteOmission(kNotReachable, "the counts of topic '" + one["topic"].asString() +
                                      "' are unknown, because a leader does not answer");
  }
  return PrintOutcome(globals, answer, table);
}

}  // namespace chronik::ctl
