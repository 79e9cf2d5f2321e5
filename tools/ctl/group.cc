// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/group.h"

#include <algorithm>
#include <ctime>
#include <format>
#include <iostream>

#include "kernel/protocol/errors.h"
#include "kernel/protocol/generated/delete_groups.h"
#include "kernel/protocol/generated/describe_configs.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/lag.h"
#include "tools/ctl/output.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

void AddPartitionsOf(const OffsetMap& offsets, std::set<TopicPartition>& partitions) {
  for (const auto& [partition, offset] : offsets) partitions.insert(partition);
}

Json::Value RowFor(const TopicPartition& partition) {
  Json::Value row;
  row["topic"] = partition.first;
  row["partition"] = partition.second;
  return row;
}

// Where each partition is to go, before that is limited to its log.
OffsetMap Wanted(const KafkaCluster& cluster, const GroupOptions& options, const std::set<TopicPartition>& partitions,
                 const OffsetMap& committed) {
  constexpr int64_t kFarthest = INT64_MAX / 2;
  const auto everywhere = [&partitions](int64_t offset) {
    OffsetMap same;
    for (const TopicPartition& partition : partitions) same[partition] = offset;
    return same;
  };
  if (options.shift_by) {
    OffsetMap shifted = everywhere(std::clamp(*options.shift_by, -kFarthest, kFarthest));
    for (auto& [partition, offset] : shifted) {
      if (!committed.contains(partition))
        throw Failure(kFailed, std::format("{}-{} has no offset to shift", partition.first, partition.second));
      offset += std::min(committed.at(partition), kFarthest);
    }
    return shifted;
  }
  const auto [offset, timestamp] = ParsePosition("--to", options.to);
  if (offset) {
    RefuseOffsetBeyondEnds("--to", *offset, cluster.Offsets(partitions, kLatest));
    return everywhere(*offset);
  }
  if (timestamp < 0) return everywhere(timestamp == kLatest ? kFarthest : 0);
  OffsetMap at_time = cluster.Offsets(partitions, timestamp);
  for (auto& [partition, found] : at_time) found = found < 0 ? kFarthest : found;
  return at_time;
}

struct OffsetReset {
  OffsetMap committed;
  OffsetMap targets;
  bool of_share_group = false;
  bool is_new = false;
};

OffsetReset PlanReset(const GroupOptions& options, const KafkaCluster& cluster) {
  // With --topic the group may be new: its consumers then begin at these offsets.
  const std::vector<ListedGroup> groups =
      options.topic.empty() ? std::vector{FindGroup(cluster, options.id)} : ListGroups(cluster);
  const auto group = std::ranges::find(groups, options.id, &ListedGroup::id);
  if (group == groups.end()) ConfirmAbsence(cluster, options.id);
  const OffsetMap committed = group != groups.end() ? CommittedOffsets(cluster, *group) : OffsetMap();
  std::set<TopicPartition> partitions;
  if (options.topic.empty()) {
    AddPartitionsOf(committed, partitions);
  } else {
    partitions = cluster.Partitions(options.topic, options.partitions);
  }
  if (partitions.empty()) throw Failure(kFailed, "group '" + options.id + "' has no offsets; name a --topic");
  OffsetMap targets = Wanted(cluster, options, partitions, committed);
  const OffsetMap starts = cluster.Offsets(partitions, kEarliest);
  const OffsetMap ends = cluster.Offsets(partitions, kLatest);
  for (const TopicPartition& p : partitions) {
    if (!targets.contains(p) || !starts.contains(p) || !ends.contains(p))
      throw StaleMetadata(kFailed, std::format("{}-{} has no leader; nothing was changed", p.first, p.second));
    targets[p] = std::min(std::max(targets[p], starts.at(p)), ends.at(p));
  }
  return {committed, targets, group != groups.end() && group->type == "share", group == groups.end()};
}

// False also if the client may not read the configs.
bool HasShareConfigs(const Globals& globals, const std::string& id) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({kGroupResource, id, std::nullopt});
  const auto result = Ask<protocol::DescribeConfigsResponse>(globals, request).results.at(0);
  return std::ranges::any_of(result.configs, [](const auto& config) {
    return config.config_source == kGroupSource &&
           (config.name.starts_with("share.") || config.name.starts_with("errors.deadletterqueue."));
  });
}

void DeleteAtCoordinator(const Globals& coordinator, const std::string& id) {
  const std::string subject = "group '" + id + "'";
  for (const auto& result :
       Ask<protocol::DeleteGroupsResponse>(coordinator, protocol::DeleteGroupsRequest{{id}}).results) {
    if (result.error_code == protocol::ToInt16(protocol::KafkaError::kNonEmptyGroup))
      throw Failure(kFailed, subject + " has members; stop its consumers first");
    CheckKafka(result.error_code, subject, result.error_message);
  }
}

}  // namespace

int GroupResetOffsets(const Globals& globals, const GroupOptions& options) {
  if (options.to.empty() && !options.shift_by) throw Failure(kUsage, "give --to or --shift-by");
  OffsetReset reset;
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    reset = PlanReset(options, cluster);
    return kOk;
  });
  if (reset.is_new) reset.of_share_group = HasShareConfigs(globals, options.id);
  // A commit without a response may have succeeded, so a second plan could shift twice.
  if (options.execute) (reset.of_share_group ? AlterStartOffsets : CommitOffsets)(globals, options.id, reset.targets);

  Json::Value out;
  out["group"] = options.id;
  out["executed"] = options.execute;
  Table table({"TOPIC", "PARTITION", "COMMITTED", "NEW"});
  for (const auto& [partition, target] : reset.targets) {
    Json::Value& row = out["partitions"].append(RowFor(partition));
    row["committed_offset"] = OffsetIn(reset.committed, partition);
    row["new_offset"] = Json::Int64(target);
    table.Add({partition.first, Text(row["partition"]), Text(row["committed_offset"]), Text(row["new_offset"])});
  }
  if (!globals.json()) table.Print();
  if (!globals.json() && reset.is_new && !reset.of_share_group)
    std::println(std::cerr,
                 "chronikctl: this is a new consumer group; for share consumers, use `queue create` instead");
  return PrintOutcome(globals, out,
                      options.execute ? "the offsets are committed" : "nothing was changed; --execute does it");
}

void DeleteGroup(const Globals& globals, const std::string& id) {
  bool sent = false;
  try {
    WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
      const Globals coordinator = cluster.At(FindGroup(cluster, id).coordinator);
      sent = true;
      DeleteAtCoordinator(coordinator, id);
      return kOk;
    });
  } catch (const Failure& failure) {
    // A request whose response was lost may have deleted the group.
    if (!sent || failure.code != kNotFound) throw;
  }
}

int GroupDelete(const Globals& globals, const GroupOptions& options) {
  DeleteGroup(globals, options.id);
  Json::Value out;
  out["group"] = options.id;
  out["deleted"] = true;
  return PrintOutcome(globals, out, "group " + Text(out["group"]) + " deleted");
}

}  // namespace chronik::ctl
