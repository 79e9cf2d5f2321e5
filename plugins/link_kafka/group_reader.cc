// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/group_reader.h"

#include <algorithm>

#include "plugins/link_kafka/remarks.h"
#include "sdk/kafka/messages.h"

namespace chronik::link_kafka {
namespace {

constexpr size_t kGroupsPerRequest = 100;
// A resource type and a config source of DescribeConfigs.
constexpr int8_t kGroupResource = 32;
constexpr int8_t kDynamicGroupConfig = 8;

}  // namespace

void GroupReader::Read(uint32_t parts) {
  const Topology& topology = source_.topology();
  const auto offsets = topology.topics.find("__consumer_offsets");
  const auto is_led = [&](const auto& partition) { return topology.brokers.contains(partition.second.broker); };
  if (offsets != topology.topics.end() && !std::ranges::all_of(offsets->second.leaders, is_led))
    Remark(to_, "some groups of the source have no coordinator", Severity::kProblem);
  for (const auto& [id, address] : topology.brokers) {
    try {
      ReadCoordinator(address, parts);
    } catch (const sdk::Error& error) {
      Remark(to_, error.what(), Severity::kProblem);
    }
  }
}

// A broker lists the groups that it coordinates.
void GroupReader::ReadCoordinator(const std::string& broker, uint32_t parts) {
  const auto listed = source_.Call<protocol::ListGroupsResponse>(broker, protocol::ListGroupsRequest(), kListGroups);
  if (!Readable(to_, listed.error_code, "the groups of " + broker)) return;
  const bool reads_share_groups = (parts & CHR_LINK_SHARE_GROUPS) != 0 && to_.share_offset != nullptr &&
                                  source_.Supports(broker, kDescribeShareGroupOffsets);
  Names consumer_groups;
  Names share_groups;
  Names with_configs;
  for (const auto& group : listed.groups) {
    const bool is_share = group.protocol_type == "share";
    if ((!is_share && (parts & CHR_LINK_GROUPS) == 0) || to_.group(to_.ctx, sdk::ToStr(group.group_id)) == 0) continue;
    if (is_share && !reads_share_groups) {
      NoteUncopied(group.group_id);
    } else {
      (is_share ? share_groups : consumer_groups).push_back(group.group_id);
      if (is_share || group.protocol_type == "streams") with_configs.push_back(group.group_id);
    }
  }
  ReadOffsets(broker, consumer_groups);
  ReadShareOffsets(broker, share_groups);
  if ((parts & CHR_LINK_GROUP_CONFIGS) != 0 && to_.group_config != nullptr) ReadGroupConfigs(broker, with_configs);
}

template <class Request, class Response, class Tell>
void GroupReader::ReadBatched(const std::string& broker, const Names& groups, const Api& api, const Tell& tell) {
  std::vector<Request> requests;
  for (const std::string& name : groups) {
    if (requests.empty() || requests.back().groups.size() == kGroupsPerRequest) requests.emplace_back();
    requests.back().groups.emplace_back().group_id = name;
  }
  std::set<std::string> missing(groups.begin(), groups.end());
  source_.Pipeline<Response>(broker, requests, api, [&](const Request&, const Response& response) {
    for (const auto& group : response.groups) {
      if (missing.erase(group.group_id) != 0) tell(group);
    }
  });
  if (!missing.empty()) Remark(to_, "the source's response lacks group '" + *missing.begin() + "'", Severity::kProblem);
}

template <class Group>
void GroupReader::TellOffsets(const std::string& name, const Group& group) const {
  if (!HasOffsets(name, group.error_code)) return;
  for (const auto& topic : group.topics) {
    if (!topics_.contains(topic.name)) continue;
    for (const auto& at : topic.partitions) {
      if (HasOffsets(name, at.error_code) && at.committed_offset >= 0)
        to_.offset(to_.ctx, sdk::ToStr(name), sdk::ToStr(topic.name), at.partition_index, at.committed_offset,
                   sdk::ToStr(at.metadata.value_or("")));
    }
  }
}

void GroupReader::ReadOffsets(const std::string& broker, const Names& groups) {
  using Request = protocol::OffsetFetchRequest;
  using Response = protocol::OffsetFetchResponse;
  constexpr int16_t kWithManyGroups = 8;  // Kafka 3.0
  if (source_.Supports(broker, kOffsetFetch.Only(kWithManyGroups)))
    return ReadBatched<Request, Response>(broker, groups, kOffsetFetch.Only(kWithManyGroups),
                                          [this](const auto& group) { TellOffsets(group.group_id, group); });
  std::vector<Request> requests;
  for (const std::string& name : groups) requests.emplace_back().group_id = name;
  source_.Pipeline<Response>(
      broker, requests, kOffsetFetch.Below(kWithManyGroups),
      [this](const Request& request, const Response& response) { TellOffsets(request.group_id, response); });
}

void GroupReader::ReadShareOffsets(const std::string& broker, const Names& groups) {
  const auto tell = [this](const auto& group) {
    // Kafka lists the API even if share groups are switched off.
    if (group.error_code == ToInt16(protocol::KafkaError::kUnsupportedVersion)) return NoteUncopied(group.group_id);
    if (!HasOffsets(group.group_id, group.error_code)) return;
    for (const auto& topic : group.topics) {
      if (!topics_.contains(topic.topic_name)) continue;
      for (const auto& at : topic.partitions) {
        if (HasOffsets(group.group_id, at.error_code) && at.start_offset >= 0)
          to_.share_offset(to_.ctx, sdk::ToStr(group.group_id), sdk::ToStr(topic.topic_name), at.partition_index,
                           at.start_offset);
      }
    }
  };
  ReadBatched<protocol::DescribeShareGroupOffsetsRequest, protocol::DescribeShareGroupOffsetsResponse>(
      broker, groups, kDescribeShareGroupOffsets, tell);
}

// A user that may read only the offsets gets a note, and its link goes on.
void GroupReader::ReadGroupConfigs(const std::string& broker, const Names& groups) {
  std::vector<protocol::DescribeConfigsRequest> requests;
  for (const std::string& name : groups) {
    if (requests.empty() || requests.back().resources.size() == kGroupsPerRequest) requests.emplace_back();
    requests.back().resources.push_back({kGroupResource, name, std::nullopt});
  }
  source_.Pipeline<protocol::DescribeConfigsResponse>(
      broker, requests, kDescribeConfigs, [this](const auto&, const auto& response) {
        for (const auto& group : response.results) {
          if (!Readable(to_, group.error_code, "the configs of group '" + group.resource_name + "'", Severity::kNote))
            continue;
          for (const auto& config : group.configs) {
            if (config.value && !config.is_sensitive && config.config_source == kDynamicGroupConfig)
              to_.group_config(to_.ctx, sdk::ToStr(group.resource_name), sdk::ToStr(config.name),
                               sdk::ToStr(*config.value));
          }
        }
      });
}

// A group that was deleted after it was listed is no problem.
bool GroupReader::HasOffsets(const std::string& group, int16_t code) const {
  return code == 0 || (code != ToInt16(protocol::KafkaError::kGroupIdNotFound) &&
                       Readable(to_, code, "the offsets of group '" + group + "'"));
}

void GroupReader::NoteUncopied(const std::string& share_group) const {
  Remark(to_, "share group '" + share_group + "' is not copied; reset its offsets here", Severity::kNote);
}

}  // namespace chronik::link_kafka
