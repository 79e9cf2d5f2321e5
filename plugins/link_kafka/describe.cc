// SPDX-License-Identifier: Apache-2.0
#include "plugins/link_kafka/describe.h"

#include <chronik/sdk/guard.h>
#include <algorithm>
#include <string>
#include <utility>

#include "kernel/protocol/generated/describe_acls.h"
#include "kernel/protocol/generated/describe_configs.h"
#include "kernel/protocol/generated/list_groups.h"
#include "kernel/protocol/generated/offset_fetch.h"

namespace chronik::link_kafka {
namespace {

using sdk::ToStr;

void Remark(const chr_link_listener& to, const std::string& text, bool is_problem) {
  to.remark(to.ctx, ToStr(text), is_problem ? 1 : 0);
}

bool Readable(const chr_link_listener& to, int16_t code, const std::string& subject) {
  if (code != 0) Remark(to, "the source responds with " + ErrorName(code) + " for " + subject, true);
  return code == 0;
}

void TellConfigs(SourceCluster& source, const protocol::DescribeConfigsRequest& request, const chr_link_listener& to) {
  constexpr int8_t kDefaultConfig = 5;
  const auto response = source.Call<protocol::DescribeConfigsResponse>(source.contact(), request, 1, 4);
  for (const auto& result : response.results) {
    if (!Readable(to, result.error_code, "the configs of topic '" + result.resource_name + "'")) continue;
    for (const auto& config : result.configs) {
      if (config.value && !config.is_sensitive)
        to.config(to.ctx, ToStr(result.resource_name), ToStr(config.name), ToStr(*config.value),
                  config.config_source == kDefaultConfig ? 1 : 0);
    }
  }
}

void TellTopics(SourceCluster& source, const chr_link_listener& to) {
  constexpr int8_t kTopicResource = 2;
  constexpr size_t kTopicsPerRequest = 100;
  protocol::DescribeConfigsRequest request;
  for (const auto& [name, topic] : source.topology().topics) {
    if (topic.internal ||
        to.topic(to.ctx, ToStr(name), ToStr(topic.id.ToString()), static_cast<int32_t>(topic.leaders.size())) == 0 ||
        !Readable(to, topic.error, "topic '" + name + "'"))
      continue;
    if (topic.id.IsZero()) Remark(to, "topic '" + name + "' has no id, so its replacement may go unnoticed", false);
    request.resources.push_back({kTopicResource, name, std::nullopt});
    if (request.resources.size() == kTopicsPerRequest) TellConfigs(source, std::exchange(request, {}), to);
  }
  if (!request.resources.empty()) TellConfigs(source, request, to);
}

void TellOffsets(SourceCluster& source, const std::string& coordinator, const std::string& group,
                 const chr_link_listener& to) {
  protocol::OffsetFetchRequest request;
  request.group_id = group;
  const auto response = source.Call<protocol::OffsetFetchResponse>(coordinator, request, 3, 7);
  const std::string subject = "the offsets of group '" + group + "'";
  if (!Readable(to, response.error_code, subject)) return;
  for (const auto& topic : response.topics) {
    for (const auto& at : topic.partitions) {
      if (Readable(to, at.error_code, subject) && at.committed_offset >= 0)
        to.offset(to.ctx, ToStr(group), ToStr(topic.name), at.partition_index, at.committed_offset,
                  ToStr(at.metadata.value_or("")));
    }
  }
}

// A broker lists the groups that it coordinates.
void TellGroups(SourceCluster& source, const std::string& broker, const chr_link_listener& to) {
  const auto listed = source.Call<protocol::ListGroupsResponse>(broker, protocol::ListGroupsRequest(), 1, 5);
  if (!Readable(to, listed.error_code, "the groups of " + broker)) return;
  for (const auto& group : listed.groups) {
    if (to.group(to.ctx, ToStr(group.group_id)) == 0) continue;
    if (group.protocol_type == "share") {
      Remark(to, "share group '" + group.group_id + "' is not copied; reset its offsets here", false);
    } else {
      TellOffsets(source, broker, group.group_id, to);
    }
  }
}

void TellAllGroups(SourceCluster& source, const chr_link_listener& to) {
  const Topology& topology = source.topology();
  const auto offsets = topology.topics.find("__consumer_offsets");
  const auto is_led = [&](const auto& partition) { return topology.brokers.contains(partition.second.broker); };
  if (offsets != topology.topics.end() && !std::ranges::all_of(offsets->second.leaders, is_led))
    Remark(to, "some groups of the source have no coordinator", true);
  for (const auto& [id, address] : topology.brokers) {
    try {
      TellGroups(source, address, to);
    } catch (const sdk::Error& error) {
      Remark(to, error.what(), true);
    }
  }
}

void TellAcls(SourceCluster& source, const chr_link_listener& to) {
  constexpr int8_t kAny = 1;
  const auto response = source.Call<protocol::DescribeAclsResponse>(
      source.contact(), protocol::DescribeAclsRequest{kAny, {}, kAny, {}, {}, kAny, kAny}, 1, 3);
  if (!Readable(to, response.error_code, "its ACLs")) return;
  for (const auto& resource : response.resources) {
    for (const auto& one : resource.acls) {
      const chr_link_acl acl{ToStr(one.principal),   ToStr(one.host),       ToStr(resource.resource_name),
                             resource.resource_type, resource.pattern_type, one.operation,
                             one.permission_type};
      to.acl(to.ctx, &acl);
    }
  }
}

}  // namespace

void DescribeSource(SourceCluster& source, uint32_t parts, const chr_link_listener& listener) {
  source.Refresh(std::nullopt);
  listener.cluster(listener.ctx, ToStr(source.topology().cluster_id));
  TellTopics(source, listener);
  if ((parts & CHR_LINK_GROUPS) != 0) TellAllGroups(source, listener);
  if ((parts & CHR_LINK_ACLS) != 0) TellAcls(source, listener);
}

}  // namespace chronik::link_kafka
