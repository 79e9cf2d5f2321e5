// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_offsets.h"

#include <algorithm>
#include <exception>
#include <format>
#include <functional>
#include <string>
#include <utility>

#include "features/links/ctl/link_sides.h"
#include "features/links/ctl/link_status.h"
#include "kernel/protocol/generated/describe_share_group_offsets.h"
#include "kernel/protocol/generated/list_groups.h"
#include "kernel/protocol/generated/offset_fetch.h"
#include "tools/ctl/group_client.h"

namespace chronik::ctl {
namespace {

using PartitionOffsets = std::map<TopicPartition, int64_t>;
using OffsetsByGroup = std::map<std::string, PartitionOffsets>;
using GroupFilter = std::function<bool(const std::string&)>;

PartitionOffsets ReadConsumerOffsets(client::KafkaConnection& coordinator, const std::string& group) {
  constexpr int16_t kVersionForOneGroup = 7;
  protocol::OffsetFetchRequest request;
  request.group_id = group;
  const auto response = coordinator.Call<protocol::OffsetFetchResponse>(request, kVersionForOneGroup);
  auto check = [&group](int16_t code) { CheckKafka(code, "group '" + group + "'"); };
  response.ForEachError(check);
  PartitionOffsets offsets;
  for (const auto& topic : response.topics) {
    for (const auto& at : topic.partitions) offsets[{topic.name, at.partition_index}] = at.committed_offset;
  }
  return offsets;
}

PartitionOffsets ReadShareOffsets(client::KafkaConnection& coordinator, const std::string& group) {
  const protocol::DescribeShareGroupOffsetsRequest request{{{group, std::nullopt}}};
  const auto response = coordinator.Call<protocol::DescribeShareGroupOffsetsResponse>(request, 0);
  auto check = [&group](int16_t code) { CheckKafka(code, "share group '" + group + "'"); };
  response.ForEachError(check);
  PartitionOffsets offsets;
  for (const auto& topic : response.groups.at(0).topics) {
    for (const auto& at : topic.partitions) offsets[{topic.topic_name, at.partition_index}] = at.start_offset;
  }
  return offsets;
}

// Uses one connection for each broker, since the source may be far away.
OffsetsByGroup TryToReadGroups(const KafkaCluster& cluster, const GroupFilter& wanted) {
  constexpr int16_t kListGroupsVersion = 3;
  if (!cluster.HasAllCoordinators()) throw StaleMetadata(kFailed, "some groups have no coordinator");
  OffsetsByGroup groups;
  for (const int32_t broker : cluster.Brokers()) {
    const auto listed =
        Ask<protocol::ListGroupsResponse>(cluster.At(broker), protocol::ListGroupsRequest{}, kListGroupsVersion);
    CheckKafka(listed.error_code, std::format("the groups of node {}", broker));
    Globals coordinator = cluster.At(broker);
    coordinator.timeout_s += static_cast<int>(listed.groups.size() / 2);  // the timeout covers the whole connection
    AskBroker(coordinator, [&](client::KafkaConnection& connection) {
      for (const auto& group : listed.groups) {
        const auto read = group.protocol_type == "share" ? ReadShareOffsets : ReadConsumerOffsets;
        if (wanted(group.group_id)) groups[group.group_id] = read(connection, group.group_id);
      }
    });
  }
  return groups;
}

OffsetsByGroup ReadGroups(const Globals& globals, const GroupFilter& wanted) {
  OffsetsByGroup groups;
  std::exception_ptr stale;
  const bool done = WaitUntil({true, globals.timeout_s}, [&] {
    try {
      groups = TryToReadGroups(ReadAnyCluster(globals), wanted);
      return true;
    } catch (const StaleMetadata&) {
      stale = std::current_exception();
      return false;
    }
  });
  if (!done) std::rethrow_exception(stale);
  return groups;
}

// A listing leaves out the groups that the client may not describe, which then seem to have no offsets.
void RequireAccessToGroup(const Globals& globals, const std::string& group) {
  try {
    CoordinatorOf(globals, group);
  } catch (const StaleMetadata&) {
    return;  // the broker authorizes the request before it looks for the coordinator
  }
}

int64_t OffsetIn(const OffsetsByGroup& groups, const std::string& group, const TopicPartition& partition) {
  return groups.contains(group) && groups.at(group).contains(partition) ? groups.at(group).at(partition) : -1;
}

Json::Value OffsetDifference(const std::string& group, const TopicPartition& partition, int64_t theirs, int64_t ours) {
  Json::Value row;
  row["group"] = group;
  row["topic"] = partition.first;
  row["partition"] = partition.second;
  row["source_offset"] = Json::Int64{theirs};
  row["offset"] = ours < 0 ? Json::Value() : Json::Int64{ours};
  return row;
}

// The source's listing hides such groups too, but the link has brought their names here.
void RequireAccessToCopiedGroups(const Globals& source, const Globals& here, const GroupFilter& unlisted,
                                 const PartitionOffsets& partitions) {
  const auto is_copied = [&partitions](const auto& offset) { return partitions.contains(offset.first); };
  for (const auto& [group, offsets] : ReadGroups(here, unlisted)) {
    if (std::ranges::any_of(offsets, is_copied)) RequireAccessToGroup(source, group);
  }
}

}  // namespace

Json::Value CompareGroupOffsets(const Globals& source, const Globals& here, Json::Value link,
                                const std::map<TopicPartition, int64_t>& source_ends, int within_s) {
  const GroupFilter is_selected = [&](const std::string& id) {
    return MatchesLinkPattern(link["patterns"]["groups"], id);
  };
  OffsetsByGroup pending = ReadGroups(source, is_selected);
  const GroupFilter is_pending = [&pending](const std::string& id) { return pending.contains(id); };
  const GroupFilter is_unlisted = [&](const std::string& id) { return is_selected(id) && !is_pending(id); };
  RequireAccessToCopiedGroups(source, here, is_unlisted, source_ends);
  Json::Value result;
  result["moved"] = Json::arrayValue;
  uint64_t equal = 0;
  WaitUntil({true, within_s}, [&] {
    // A group may commit all the time, so its offset here has to lie between two readings of the source.
    const OffsetsByGroup copied = ReadGroups(here, is_pending);
    const OffsetsByGroup later = ReadGroups(source, is_pending);
    link = GetLink(here, link["name"].asString());
    result["differences"] = Json::arrayValue;
    for (auto& [group, offsets] : pending) {
      if (ListsName(link["moved_groups"], group)) {
        result["moved"].append(group);
        offsets.clear();
      }
      std::erase_if(offsets, [&, &id = group](const auto& entry) {
        const auto& [partition, before] = entry;
        const int64_t ours = OffsetIn(copied, id, partition);
        const int64_t after = OffsetIn(later, id, partition);
        if (before < 0 || !source_ends.contains(partition)) return true;
        // A link copies no offset beyond the end of the log.
        const int64_t least = std::min({before, after < 0 ? before : after, source_ends.at(partition)});
        const bool fits = ours >= least && ours <= std::max(before, after);
        equal += fits ? 1 : 0;
        if (!fits) result["differences"].append(OffsetDifference(id, partition, before, ours));
        return fits;
      });
    }
    std::erase_if(pending, [](const auto& group) { return group.second.empty(); });
    return pending.empty() || link["state"] == "paused";
  });
  for (const auto& [group, offsets] : pending) RequireAccessToGroup(here, group);
  result["equal_offsets"] = Json::UInt64{equal};
  return result;
}

}  // namespace chronik::ctl
